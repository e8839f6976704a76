/* SPDX-License-Identifier: Apache-2.0 */
/* configs: and secrets:, of the top level and of services. */
#include "cli/compose/compose_files.h"
#include "cli/compose/compose_sops.h"
#include "cli/compose/compose_tree.h"
#include "cli/compose/keys/compose_container.h"
#include "cli/compose/keys/compose_secret_env.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/lfs_pointer.h"
#include "store/network/route.h"
#include "store/secret/secret_variable.h"

static const char *word_of(enum content_kind kind)
{
    return kind == CONTENT_CONFIG ? "config" : "secret";
}

/* --- of a service -------------------------------------------------------------------------- */

/* While the file is read a reference's source is the key under configs: or secrets:. */
struct reference {
    struct content_ref ref;
    struct content_ref env; /* of x-wherry: variable and format */
    const struct yaml *at;
};

static bool has_room(struct reader *r, const struct yaml *at, const struct spec *spec)
{
    if (spec->configs_n + spec->secrets_n < COMPOSE_CONTENTS_MAX)
        return true;
    compose_limit_error(r, at, "too many %s (limit %d together)",
                        r->tree ? "keys of Secrets and mounted ConfigMaps" : "configs and secrets",
                        COMPOSE_CONTENTS_MAX);
    return false;
}

static void add_reference(struct reader *r, struct compose_draft *draft, enum content_kind kind,
                          struct reference *reference)
{
    struct spec *spec = &draft->service->spec;
    struct content_ref **list = kind == CONTENT_CONFIG ? &spec->configs : &spec->secrets;
    size_t *n = kind == CONTENT_CONFIG ? &spec->configs_n : &spec->secrets_n;
    struct content_ref *ref = &reference->ref;
    const char *folder = kind == CONTENT_CONFIG ? "/" : "/run/secrets/";
    if (!*str_or_empty(ref->target)) {
        free(ref->target);
        ref->target = str_printf("%s%s", folder, ref->source);
    } else if (ref->target[0] != '/') {
        char *full = str_printf("%s%s", folder, ref->target);
        free(ref->target);
        ref->target = full;
    }
    if (!option_ok(OPTION_PATH, ref->target) || ref->target[1] == '\0')
        compose_error(r, reference->at, "target '%.100s' must be %s", ref->target,
                      option_meant(OPTION_PATH));
    if (!has_room(r, reference->at, spec)) {
        record_release(&content_ref_type, ref);
        return;
    }
    ARRAY_ADD(*list, *n) = *ref;
    *ref = (struct content_ref){0};
    compose_use(kind == CONTENT_CONFIG ? &r->config_uses : &r->secret_uses, draft,
                (*list)[*n - 1].source, reference->at);
}

static void add_variable(struct reader *r, struct compose_draft *draft, enum content_kind kind,
                         struct reference *reference)
{
    struct spec *spec = &draft->service->spec;
    struct content_ref *env = &reference->env;
    struct err err;
    if (kind == CONTENT_CONFIG) {
        compose_error(r, reference->at, "only a secret can become a variable; use environment:");
    } else if (!env->variable) {
        compose_error(r, reference->at, "format: requires env:");
    } else if (secret_variable_check(env, &err) < 0) {
        compose_error(r, reference->at, "%s", err.msg);
    } else if (!secret_variable_is_list(env) &&
               compose_secret_env_has(spec->secrets, spec->secrets_n, env->variable)) {
        compose_error(r, reference->at, "two secrets set variable '%.64s'", env->variable);
    } else if (has_room(r, reference->at, spec)) {
        env->source = str_copy(reference->ref.source);
        compose_use(&r->secret_uses, draft, env->source, reference->at);
        record_copy(&content_ref_type, env, &LIST_ADD(spec->secrets));
    }
}

static void read_id(struct reader *r, const struct yaml *value, char **ret)
{
    int64_t number;
    if (!compose_read_number(r, value, 0, 65535999, &number))
        return;
    free(*ret);
    *ret = str_printf("%lld", (long long)number);
}

static void read_uid(struct reader *r, const struct yaml *value, void *object)
{
    read_id(r, value, &((struct reference *)object)->ref.uid);
}

static void read_gid(struct reader *r, const struct yaml *value, void *object)
{
    read_id(r, value, &((struct reference *)object)->ref.gid);
}

static const struct compose_key reference_wherry_keys[] = {
    {"env", IN(struct reference, env.variable, VALUE_TEXT)},
    {"format", IN(struct reference, env.format, VALUE_TEXT)},
};

static const struct compose_key reference_keys[] = {
    {"x-wherry", SECTION(reference_wherry_keys)},
    {"source", IN(struct reference, ref.source, VALUE_TEXT)},
    {"target", IN(struct reference, ref.target, VALUE_TEXT)},
    {"uid", .read = read_uid},
    {"gid", .read = read_gid},
    {"mode", IN(struct reference, ref.mode, VALUE_MODE)},
};

static void read_references(struct reader *r, const struct yaml *value, struct compose_draft *draft,
                            enum content_kind kind)
{
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        struct reference reference = {.at = value->items[i]};
        if (value->items[i]->kind == YAML_MAP)
            compose_section(r, value->items[i], reference_keys, ARRAY_SIZE(reference_keys),
                            &reference);
        else
            reference.ref.source = compose_text(r, value->items[i]);
        const bool has_source = *str_or_empty(reference.ref.source);
        const bool is_variable = reference.env.variable || reference.env.format;
        if (!has_source && value->items[i]->kind == YAML_MAP)
            compose_error(r, value->items[i], "a %s requires source:", word_of(kind));
        if (has_source && is_variable)
            add_variable(r, draft, kind, &reference);
        if (has_source && (!is_variable || reference.ref.target))
            add_reference(r, draft, kind, &reference);
        record_release(&content_ref_type, &reference.ref);
        record_release(&content_ref_type, &reference.env);
    }
}

void compose_read_configs(struct reader *r, const struct yaml *value, void *object)
{
    read_references(r, value, object, CONTENT_CONFIG);
}

void compose_read_secrets(struct reader *r, const struct yaml *value, void *object)
{
    read_references(r, value, object, CONTENT_SECRET);
}

/* --- the top level ------------------------------------------------------------------------- */

static void read_file(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_content *def = object;
    def->source_at = value;
    compose_read_text(r, value, &def->file);
}

static void read_variable(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_content *def = object;
    def->source_at = value;
    compose_read_text(r, value, &def->variable);
}

static void read_content(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_content *def = object;
    def->source_at = value;
    compose_read_text(r, value, &def->text);
    if (!def->text)
        def->text = str_copy(""); /* that was reported, and the source is not missing too */
    if (def->content.kind == CONTENT_SECRET)
        compose_error(
            r, value,
            "secrets cannot be written inline in a Compose file; use file: or environment:");
}

static void read_name(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_content *def = object;
    compose_read_text(r, value, &def->base);
    if (def->base && !content_name_is_valid(def->base))
        compose_error(r, value, "invalid name '%.100s': use letters, digits, '.', '_' and '-'",
                      def->base);
}

static const struct compose_key external_keys[] = {
    {"name", .read = read_name},
};

static void read_external(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_content *def = object;
    def->external = true;
    if (value->kind == YAML_MAP)
        compose_section(r, value, external_keys, ARRAY_SIZE(external_keys), object);
    else
        compose_read_bool(r, value, &def->external);
}

static void read_labels(struct reader *r, const struct yaml *value, void *object)
{
    struct content *content = &((struct compose_content *)object)->content;
    compose_read_label_pairs(r, value, &content->labels, &content->labels_n);
}

static void read_decrypt(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_content *def = object;
    cleanup_free char *text = compose_text(r, value);
    bool decrypt = true;
    def->decrypt_json = str_equal(text, "json");
    def->decrypt_binary = str_equal(text, "binary");
    if (text && !def->decrypt_json && !def->decrypt_binary)
        compose_read_bool(r, value, &decrypt);
    def->keep_encrypted = !decrypt;
}

static const struct compose_key secret_wherry_keys[] = {
    {"generate", IN(struct compose_content, content.generate, VALUE_NUMBER), .min = GENERATE_MIN,
     .max = GENERATE_MAX},
    {"keep", IN(struct compose_content, keep, VALUE_BOOL)},
    {"decrypt", .read = read_decrypt},
};

static void read_wherry(struct reader *r, const struct yaml *value, void *object)
{
    const bool is_secret = ((struct compose_content *)object)->content.kind == CONTENT_SECRET;
    compose_section(r, value, secret_wherry_keys, is_secret ? ARRAY_SIZE(secret_wherry_keys) : 0,
                    object);
}

static const struct compose_key content_keys[] = {
    {"x-wherry", .read = read_wherry},
    {"file", .read = read_file},
    {"environment", .read = read_variable},
    {"content", .read = read_content},
    {"external", .read = read_external},
    {"name", .read = read_name},
    {"labels", .read = read_labels},
    {"driver", .state = KEY_LATER},
    {"driver_opts", .state = KEY_LATER},
    {"template_driver", KEY_LATER, .advice = "use Compose variables in content: instead"},
};

static void read_definition(struct reader *r, const struct yaml_pair *pair, enum content_kind kind)
{
    struct compose_content *def = &LIST_ADD(r->content_defs);
    *def = (struct compose_content){
        .key = str_copy(pair->key->text), .at = pair->key, .content = {.kind = kind}};
    compose_section(r, pair->value, content_keys, ARRAY_SIZE(content_keys), def);
    const struct yaml *wherry = yaml_get(pair->value, "x-wherry");
    int sources = (def->file != NULL) + (def->variable != NULL) + (def->text != NULL) +
                  (kind == CONTENT_SECRET && wherry && yaml_get(wherry, "generate"));
    if (def->external && (sources > 0 || def->keep))
        compose_error(r, pair->key, "is external, so its content cannot be set here");
    else if (!def->external && sources != 1)
        compose_error(r, pair->key,
                      "requires exactly one of file:, environment:%s or external: true",
                      kind == CONTENT_CONFIG ? ", content:" : ", x-wherry.generate");
    if (!*str_or_empty(def->base) && def->external)
        def->base = str_copy(def->key);
}

void compose_read_contents(struct reader *r, const struct yaml *value, enum content_kind kind)
{
    if (value->kind == YAML_NULL || !compose_is_map(r, value, "a mapping"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        const struct yaml_pair *pair = &value->pairs[i];
        size_t before = compose_enter(r, pair->key->text);
        if (!content_name_is_valid(pair->key->text))
            compose_error(r, pair->key, "invalid name: use letters, digits, '.', '_' and '-'");
        read_definition(r, pair, kind);
        compose_leave(r, before);
    }
}

/* --- settled ------------------------------------------------------------------------------- */

static struct compose_content *find(struct reader *r, enum content_kind kind, const char *key)
{
    for (size_t i = 0; i < r->content_defs_n; i++)
        if (r->content_defs[i].content.kind == kind && strcmp(r->content_defs[i].key, key) == 0)
            return &r->content_defs[i];
    return NULL;
}

static void warn_of_lfs_pointer(struct reader *r, const struct compose_content *def,
                                const struct buf *text)
{
    cleanup_free char *what = str_printf("%s %s", word_of(def->content.kind), def->key);
    const char *message = lfs_pointer_report(&r->project, text, what, def->file);
    if (message)
        compose_warn(r, def->source_at, "%s", message);
}

static int read_source_file(struct reader *r, const struct compose_content *def, struct buf *out)
{
    cleanup_free char *path = compose_path(r, def->source_at, def->file);
    struct err err;
    /* An encrypted file is larger than what it holds. */
    int rv = file_read(path, COMPOSE_FILE_MAX, out, &err);
    if (rv == ERR_TOOBIG ||
        (rv == 0 && out->len > CONTENT_BYTES_MAX && !sops_is_encrypted(out->data, out->len)))
        rv = err_set(&err, ERR_TOOBIG, "%.150s is too large (limit %d bytes)", path,
                     CONTENT_BYTES_MAX);
    if (rv == ERR_NOTFOUND)
        compose_error(r, def->source_at, "no such file: %.200s", def->file);
    else if (rv < 0)
        compose_error(r, def->source_at, "%.200s", err.msg);
    else
        compose_inputs_add_file(r->options->inputs, STORED_PRIVATE, path, out);
    if (rv == 0)
        compose_note_secret_file(r->options, path, def->content.kind == CONTENT_SECRET);
    if (rv == 0)
        warn_of_lfs_pointer(r, def, out);
    if (rv == 0 && def->content.kind == CONTENT_SECRET && !compose_sops_secret(r, def, out))
        rv = ERR_INVALID;
    if (rv == 0 && def->content.kind == CONTENT_CONFIG && sops_is_encrypted(out->data, out->len))
        compose_warn(r, def->source_at,
                     "%.100s is encrypted with sops, and a config is not decrypted; to have it "
                     "decrypted, make it a secret",
                     def->file);
    return rv;
}

static int read_tree_file(struct reader *r, const struct compose_content *def, struct buf *out)
{
    for (size_t i = 0; i < r->tree->files_n; i++) {
        const struct compose_tree_file *file = &r->tree->files[i];
        if (str_equal(file->path, def->file)) {
            buf_append(out, str_or_empty(file->data.data), file->data.len);
            return 0;
        }
    }
    compose_error(r, def->source_at, "no such file: %.200s", def->file);
    return ERR_NOTFOUND;
}

/* Its content, for the deploy to carry. */
static void take_content(struct reader *r, struct compose_content *def)
{
    struct compose_project *p = &r->project;
    struct compose_scope scope = compose_scope_at(&(struct compose_place){r, def->source_at});
    cleanup_buf struct buf read = BUF_INIT;
    const char *value = def->content.generate ? "" : def->text;
    if (def->variable) {
        value = scope.get(scope.data, def->variable);
        if (!value) {
            compose_error(r, def->source_at, "environment variable '%.100s' is not set",
                          def->variable);
            return;
        }
        if (def->content.kind == CONTENT_CONFIG && compose_scope_is_secret(&scope, def->variable))
            compose_refuse_secret(r, def->source_at, def->variable);
    }
    if (!value && !def->file)
        return; /* it has no source, which was told */
    if (value)
        buf_puts(&read, value);
    else if ((r->tree ? read_tree_file(r, def, &read) : read_source_file(r, def, &read)) < 0)
        return;
    if (read.len > CONTENT_BYTES_MAX) {
        compose_error(r, def->source_at,
                      "is too large (%zu bytes, limit %d); put it in a volume or the image",
                      read.len, CONTENT_BYTES_MAX);
        return;
    }
    struct content *content = &LIST_ADD(p->contents);
    record_copy(&content_type, &def->content, content);
    content->base = str_copy(def->base);
    bytes_set(&content->data, read.data, read.len);
    if (def->keep && read.len > 0) /* so that it outlives its stack, like a generated one */
        content->generate = GENERATE_MIN;
}

static void settle(struct reader *r, enum content_kind kind, struct content_ref *refs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct compose_content *def = find(r, kind, refs[i].source);
        if (!def)
            continue; /* reported */
        if (!*str_or_empty(def->base)) {
            free(def->base);
            def->base = str_printf("%s_%s", r->project.name, def->key);
        }
        if (!def->used && !def->external) {
            size_t section = compose_enter(r, kind == CONTENT_CONFIG ? "configs" : "secrets");
            size_t key = compose_enter(r, def->key);
            take_content(r, def);
            compose_leave(r, key);
            compose_leave(r, section);
        }
        def->used = true;
        free(refs[i].source);
        refs[i].source = str_copy(def->base);
    }
}

void compose_settle_contents(struct reader *r)
{
    for (size_t i = 0; i < r->project.services_n; i++) {
        struct spec *spec = &r->project.services[i].spec;
        settle(r, CONTENT_CONFIG, spec->configs, spec->configs_n);
        settle(r, CONTENT_SECRET, spec->secrets, spec->secrets_n);
        for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
            cleanup_free char ***sources = route_contents(spec, kind);
            for (size_t k = 0; sources[k]; k++) {
                struct content_ref ref = {.source = *sources[k]};
                settle(r, kind, &ref, 1);
                *sources[k] = ref.source;
            }
        }
    }
    compose_secret_env_check(r);
}
