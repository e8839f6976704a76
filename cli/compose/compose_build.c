/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_build.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/compose/compose_files.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/compose_sops.h"
#include "cli/compose/keys/compose_container.h"

#include <ctype.h>

#include <sys/stat.h>

enum {
    LIST_MAX = 64,
};

static char *path_of(struct reader *r, const struct yaml *at, const char *text)
{
    if (strstr(text, "://") || str_starts(text, "git@"))
        return str_copy(text);
    if (str_starts(text, "~/"))
        return str_printf("%s%s", str_or_empty(getenv("HOME")), text + 1);
    return compose_path(r, at, text);
}

static void read_context(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_build *build = object;
    cleanup_free char *text = value->kind == YAML_NULL ? NULL : compose_text(r, value);
    if (text)
        build->context = path_of(r, value, text);
}

static void read_args(struct reader *r, const struct yaml *value, void *object)
{
    struct recipe *recipe = &((struct compose_build *)object)->order.recipe;
    struct compose_draft draft = {0};
    compose_read_environment(r, value, &draft);
    for (size_t i = 0; i < draft.environment.n; i++) {
        const struct pair *arg = &draft.environment.pairs[i];
        if (arg->value)
            recipe_set(&recipe->args, &recipe->args_n, arg->key, arg->value);
    }
    compose_env_release(&draft.environment);
}

static void read_labels(struct reader *r, const struct yaml *value, void *object)
{
    struct recipe *recipe = &((struct compose_build *)object)->order.recipe;
    struct compose_env all = {0};
    compose_read_pairs(r, value, &all);
    for (size_t i = 0; i < all.n; i++)
        recipe_set(&recipe->labels, &recipe->labels_n, all.pairs[i].key, all.pairs[i].value);
    compose_env_release(&all);
}

static const char *image_of(struct reader *r, const struct yaml *at, const char *service)
{
    for (size_t i = 0; i < r->drafts_n; i++)
        if (str_equal(r->drafts[i].key->text, service))
            return r->drafts[i].service->spec.image;
    compose_error(r, at, "service '%.64s' not found in any active profile", service);
    return NULL;
}

static void read_contexts(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_build *build = object;
    struct recipe *recipe = &build->order.recipe;
    struct compose_env all = {0};
    compose_read_pairs(r, value, &all);
    for (size_t i = 0; i < all.n; i++) {
        const char *name = all.pairs[i].key, *text = all.pairs[i].value;
        cleanup_free char *path = path_of(r, value, text);
        if (str_starts(text, "docker-image://"))
            recipe_set(&recipe->images, &recipe->images_n, name, text + strlen("docker-image://"));
        else if (str_starts(text, "service:"))
            recipe_set(&recipe->images, &recipe->images_n, name,
                       image_of(r, value, text + strlen("service:")));
        else if (str_starts(text, "oci-layout://"))
            compose_error(r, value,
                          "oci-layout:// is not supported; load the image with 'wherry image "
                          "load', then use docker-image://NAME here");
        else
            recipe_set(&build->contexts, &build->contexts_n, name, path);
    }
    compose_env_release(&all);
}

static void read_ssh(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_build *build = object;
    struct compose_env all = {0};
    compose_read_pairs(r, value, &all);
    for (size_t i = 0; i < all.n; i++) {
        const char *text = all.pairs[i].value;
        cleanup_free char *path = *text ? path_of(r, value, text) : NULL;
        recipe_set(&build->ssh, &build->ssh_n, all.pairs[i].key, path);
    }
    compose_env_release(&all);
}

/* False if the file is not encrypted. Others are read only if the image must be built. */
static bool add_encrypted_secret(struct reader *r, const struct compose_content *def,
                                 const char *path, const char *id, struct build_order *order)
{
    cleanup_buf struct buf data = BUF_INIT;
    struct stat st;
    struct err ignored;
    if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
        file_read(path, COMPOSE_FILE_MAX, &data, &ignored) < 0 ||
        !sops_is_encrypted(data.data, data.len))
        return false;
    struct build_secret secret = {.id = str_copy(id)};
    if (compose_sops_secret(r, def, &data))
        bytes_set(&secret.data, data.data, data.len);
    LIST_ADD(order->secrets) = secret;
    return true;
}

static void add_secret(struct reader *r, const struct yaml *at, struct compose_build *build,
                       const char *source, const char *id)
{
    struct build_order *order = &build->order;
    const struct compose_content *def = NULL;
    for (size_t i = 0; i < r->content_defs_n; i++)
        if (r->content_defs[i].content.kind == CONTENT_SECRET &&
            str_equal(r->content_defs[i].key, source))
            def = &r->content_defs[i];
    if (def && def->file) {
        cleanup_free char *path = path_of(r, def->source_at, def->file);
        compose_note_secret_file(r->options, path, true);
        if (!add_encrypted_secret(r, def, path, id, order))
            recipe_set(&build->secret_files, &build->secret_files_n, id, path);
    } else if (def && def->variable) {
        struct compose_place place = {r, def->source_at};
        struct compose_scope scope = compose_scope_at(&place);
        r->unrecorded = true;
        const char *text = str_or_empty(scope.get(scope.data, def->variable));
        r->unrecorded = false;
        struct build_secret secret = {.id = str_copy(id)};
        bytes_set(&secret.data, text, strlen(text));
        if (!*text && !(r->options->inputs && r->options->inputs->replay))
            compose_warn(r, at, "variable %.100s is not set, so the secret is empty",
                         def->variable);
        LIST_ADD(order->secrets) = secret;
    } else {
        compose_error(r, at,
                      "cannot use secret '%.64s' in a build; declare it under secrets: with file: "
                      "or environment:",
                      source);
    }
}

static bool is_short_list(struct reader *r, const struct yaml *value)
{
    return value->kind != YAML_NULL && compose_is_list(r, value, "a list") && value->n > 0 &&
           compose_has_room(r, value, value->n - 1, LIST_MAX);
}

static void read_secrets(struct reader *r, const struct yaml *value, void *object)
{
    /* Owner and mode are for RUN --mount to say, as with Docker. */
    static const struct compose_key keys[] = {
        {"source", IN(struct pair, key, VALUE_TEXT)},
        {"target", IN(struct pair, value, VALUE_TEXT)},
        {"uid", .state = KEY_NOTED},
        {"gid", .state = KEY_NOTED},
        {"mode", .state = KEY_NOTED},
    };
    if (!is_short_list(r, value))
        return;
    for (size_t i = 0; i < value->n; i++) {
        cleanup_of(pair) struct pair names = {0};
        if (value->items[i]->kind == YAML_MAP)
            compose_section(r, value->items[i], keys, ARRAY_SIZE(keys), &names);
        else
            names.key = compose_text(r, value->items[i]);
        const char *source = str_or_empty(names.key);
        add_secret(r, value->items[i], object, source,
                   *str_or_empty(names.value) ? names.value : source);
    }
}

static void read_texts(struct reader *r, const struct yaml *value, char ***list, size_t *n)
{
    if (!is_short_list(r, value))
        return;
    for (size_t i = 0; i < value->n; i++) {
        cleanup_free char *text = compose_text(r, value->items[i]);
        if (text && *text)
            compose_strings_add(list, n, steal(&text));
    }
}

static void read_tags(struct reader *r, const struct yaml *value, void *object)
{
    struct build_order *order = &((struct compose_build *)object)->order;
    read_texts(r, value, &order->tags, &order->tags_n);
}

static void read_platforms(struct reader *r, const struct yaml *value, void *object)
{
    struct recipe *recipe = &((struct compose_build *)object)->order.recipe;
    read_texts(r, value, &recipe->platforms, &recipe->platforms_n);
}

/* "IMAGE" or "type=registry,ref=IMAGE". The specification has other types ignored. */
static void read_cache_from(struct reader *r, const struct yaml *value, void *object)
{
    struct build_order *order = &((struct compose_build *)object)->order;
    cleanup_free char **all = NULL;
    size_t n = 0;
    read_texts(r, value, &all, &n);
    for (size_t i = 0; i < n; i++) {
        const char *ref = strstr(all[i], "ref=");
        const char *name = ref ? ref + strlen("ref=") : all[i];
        if (ref || !strchr(name, '='))
            compose_strings_add(&order->cache_from, &order->cache_from_n,
                                str_printf("%.*s", (int)strcspn(name, ","), name));
        else
            compose_warn(r, value, "'%.64s' is ignored: only images can be used as a build cache",
                         name);
        free(all[i]);
    }
}

static void read_extra_hosts(struct reader *r, const struct yaml *value, void *object)
{
    struct recipe *recipe = &((struct compose_build *)object)->order.recipe;
    cleanup_of(compose_service) struct compose_service service = {0};
    compose_read_extra_hosts(r, value, &(struct compose_draft){.service = &service});
    for (size_t i = 0; i < service.spec.options.extra_hosts_n; i++) {
        char *host = service.spec.options.extra_hosts[i];
        host[strcspn(host, " ")] = ':';
        if (str_ends(host, ":host-gateway"))
            compose_warn(r, value, "host-gateway is ignored: builds cannot reach the host");
        else
            compose_strings_add(&recipe->extra_hosts, &recipe->extra_hosts_n, str_copy(host));
    }
}

static void read_network(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (str_equal(text, "none"))
        ((struct compose_build *)object)->order.recipe.no_network = true;
    else if (text && *text && !str_equal(text, "default"))
        compose_warn(r, value,
                     "is ignored: builds can reach external networks, but not nodes or services");
}

static void read_ignored(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    if (!str_equal(value->text, "false") && !str_equal(value->text, "default"))
        compose_warn(r, value, "is ignored: the image is built without it");
}

#define IN_ORDER(member, kind) IN(struct compose_build, order.member, kind)

static const struct compose_key limit_keys[] = {
    {"memory", IN_ORDER(limits.memory_bytes, VALUE_SIZE)},
    {"disk", IN_ORDER(limits.disk_bytes, VALUE_SIZE)},
    {"timeout", IN_ORDER(limits.time_ms, VALUE_DURATION)},
};

static const struct compose_key build_keys[] = {
    {"context", .read = read_context},
    {"dockerfile", IN(struct compose_build, dockerfile, VALUE_TEXT)},
    {"dockerfile_inline", IN_ORDER(recipe.dockerfile, VALUE_TEXT)},
    {"target", IN_ORDER(recipe.target, VALUE_TEXT)},
    {"args", .read = read_args},
    {"labels", .read = read_labels},
    {"additional_contexts", .read = read_contexts},
    {"secrets", .read = read_secrets},
    {"ssh", .read = read_ssh},
    {"tags", .read = read_tags},
    {"platforms", .read = read_platforms},
    {"cache_from", .read = read_cache_from},
    {"extra_hosts", .read = read_extra_hosts},
    {"network", .read = read_network},
    {"no_cache", IN_ORDER(no_cache, VALUE_BOOL)},
    {"pull", IN_ORDER(pull, VALUE_BOOL)},
    {"shm_size", IN_ORDER(shm_bytes, VALUE_SIZE)},
    {"x-wherry", SECTION(limit_keys)},
    {"cache_to", .read = read_ignored},
    {"entitlements", .read = read_ignored},
    {"isolation", .read = read_ignored},
    {"privileged", .read = read_ignored},
    {"provenance", .read = read_ignored},
    {"sbom", .read = read_ignored},
    {"ulimits", .read = read_ignored},
};

static void read_build(struct reader *r, const struct compose_draft *draft,
                       struct compose_build *build)
{
    struct recipe *recipe = &build->order.recipe;
    const char *platform = str_or_empty(draft->service->spec.platform);
    if (draft->build->kind == YAML_SCALAR)
        read_context(r, draft->build, build);
    else
        compose_section(r, draft->build, build_keys, ARRAY_SIZE(build_keys), build);
    if (!build->context)
        build->context = compose_path(r, draft->build, ".");
    if (*str_or_empty(build->dockerfile) && *str_or_empty(recipe->dockerfile))
        compose_error(r, draft->build, "dockerfile and dockerfile_inline cannot be used together");
    if (!*platform)
        return;
    while (recipe->platforms_n > 0)
        free(recipe->platforms[--recipe->platforms_n]);
    compose_strings_add(&recipe->platforms, &recipe->platforms_n, str_copy(platform));
}

/* Release 0.8.0 deployed the image without looking at its build:, whatever that said. */
static void read_named_build(struct reader *r, const struct compose_draft *draft,
                             struct compose_build *build)
{
    struct compose_errors notes = {0}, *errs = r->errs;
    r->errs = &notes;
    read_build(r, draft, build);
    r->errs = errs;
    build->mistake = notes.n > 0 ? str_copy(notes.items[0].text) : NULL;
    for (size_t i = 0; i < notes.warnings_n; i++)
        compose_strings_add(&build->warnings, &build->warnings_n, str_copy(notes.warnings[i].text));
    compose_errors_release(&notes);
}

static void add_build(struct reader *r, const struct compose_draft *draft, bool named)
{
    struct compose_project *p = &r->project;
    struct compose_build *build = &LIST_ADD(p->builds);
    *build = (struct compose_build){
        .service = (int64_t)draft->index,
        .named = named,
        .always = draft->build_always,
        .order = {.stack = str_copy(p->name), .image = str_copy(draft->service->spec.image)}};
    cleanup_free char *path = str_printf("services.%s.build", draft->key->text);
    size_t before = compose_enter(r, path);
    (named ? read_named_build : read_build)(r, draft, build);
    compose_leave(r, before);
}

void compose_build_settle(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        struct compose_draft *draft = &r->drafts[i];
        char **image = &draft->service->spec.image;
        if (!draft->build || *image)
            continue;
        draft->image = NULL;
        *image = str_printf("%s-%s", str_or_empty(r->project.name), draft->key->text);
        for (char *c = *image; *c; c++)
            *c = (char)tolower((unsigned char)*c);
    }
    for (size_t i = 0; i < r->drafts_n; i++)
        if (r->drafts[i].build)
            add_build(r, &r->drafts[i], r->drafts[i].image != NULL);
}
