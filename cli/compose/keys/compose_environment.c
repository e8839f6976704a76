/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_files.h"
#include "cli/compose/compose_sops.h"
#include "cli/compose/keys/compose_container.h"
#include "cli/compose/keys/compose_secret_env.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/text_file.h"
#include "cli/compose/compose_inputs.h"

#include <sys/stat.h>

/* --- mappings and lists of NAME=VALUE ------------------------------------------------------- */

/* Add one; @value NULL: take it from the environment, and away when it is not there either. */
static void add_variable(struct reader *r, const struct yaml *at, struct compose_env *env,
                         const char *name, const char *value)
{
    if (strchr(name, ' '))
        compose_warn(
            r, at, "'%.64s' contains a space, so programs will not find it; use NAME=VALUE", name);
    if (!*name || strchr(name, '=')) {
        compose_error(r, at, "invalid variable name '%.64s'; use NAME=VALUE", name);
        return;
    }
    if (env->n == COMPOSE_ENVIRONMENT_MAX) {
        compose_limit_error(r, at, "too many variables (limit %d)", COMPOSE_ENVIRONMENT_MAX);
        return;
    }
    struct compose_scope scope = compose_scope_at(&(struct compose_place){r, at});
    struct err err;
    const bool secret = !value && compose_scope_is_secret(&scope, name);
    if (!value)
        value = scope.get(scope.data, name);
    if (value && compose_env_check(name, value, &err) < 0)
        compose_error(r, at, "%s", err.msg);
    else
        compose_env_put(env, name, value, secret);
}

/* containerd's limit. Labels travel in every list and revision of a service, but longer ones have
 * always worked here, so they are not refused. */
enum {
    LABEL_BYTES_USUAL = 4096,
};

static void warn_of_long_label(struct reader *r, const struct yaml *at, const char *name,
                               const char *value)
{
    size_t bytes = strlen(name) + strlen(str_or_empty(value));
    if (bytes > LABEL_BYTES_USUAL)
        compose_warn(r, at,
                     "label '%.64s' is %zu bytes long, but other tools accept at most %d; use a "
                     "config for long values",
                     name, bytes, LABEL_BYTES_USUAL);
}

static void add_label(struct reader *r, const struct yaml *at, struct compose_env *env,
                      const char *name, const char *value)
{
    value = str_or_empty(value);
    if (!*name) {
        compose_error(r, at, "the label name must not be empty");
        return;
    }
    if (env->n == COMPOSE_ENVIRONMENT_MAX) {
        compose_limit_error(r, at, "too many labels (limit %d)", COMPOSE_ENVIRONMENT_MAX);
        return;
    }
    const char *other = compose_env_get(env, name);
    if (other && strcmp(other, value) != 0)
        compose_warn(r, at, "duplicate label '%.64s'; using the last value", name);
    warn_of_long_label(r, at, name, value);
    compose_env_add(env, name, value);
}

typedef void (*add_cb)(struct reader *r, const struct yaml *at, struct compose_env *env,
                       const char *name, const char *value);

/* The names of variables are not secret, so no encrypted value may become one. */
static bool has_literal_name(const struct yaml *item)
{
    return item->kind == YAML_SCALAR && item->text[strcspn(item->text, "$=")] == '=';
}

/* With @secrets, values may come from encrypted files, and are marked in @env. */
static void read_marked_pairs(struct reader *r, const struct yaml *value, struct compose_env *env,
                              add_cb add, bool secrets)
{
    if (value->kind == YAML_NULL)
        return;
    if (value->kind == YAML_MAP) {
        for (size_t i = 0; i < value->n; i++) {
            const struct yaml_pair *pair = &value->pairs[i];
            size_t before = compose_enter(r, pair->key->text);
            cleanup_free char *text = NULL;
            const size_t first = env->n;
            bool null = pair->value->kind == YAML_NULL, secret = false;
            if (!null)
                text = compose_secret_text(r, pair->value, secrets ? &secret : NULL);
            compose_leave(r, before);
            if (null || text)
                add(r, pair->key, env, pair->key->text, text);
            if (secret)
                compose_env_mark_secret(env, first);
        }
        return;
    }
    if (!compose_is_list(r, value, "a mapping or a list of NAME=VALUE"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        const size_t first = env->n;
        bool secret = false;
        cleanup_free char *text = compose_secret_text(
            r, value->items[i], secrets && has_literal_name(value->items[i]) ? &secret : NULL);
        if (!text || !*text) /* as of ${DEBUG:+LEVEL=debug} */
            continue;
        char *equals = strchr(text, '=');
        if (equals)
            *equals = '\0';
        add(r, value->items[i], env, text, equals ? equals + 1 : NULL);
        if (secret)
            compose_env_mark_secret(env, first);
    }
}

static void read_pairs(struct reader *r, const struct yaml *value, struct compose_env *env,
                       add_cb add)
{
    read_marked_pairs(r, value, env, add, false);
}

/* Report and empty the secret values of @env, which is about to be stored in the clear. */
static void refuse_secrets(struct reader *r, const struct yaml *at, struct compose_env *env)
{
    for (size_t i = 0; i < env->n; i++)
        if (compose_env_is_secret_at(env, i)) {
            compose_refuse_secret(r, at, env->pairs[i].key);
            *env->pairs[i].value = '\0'; /* an error in build: does not always stop a deploy */
        }
    free(steal(&env->secret));
}

static void add_pair(struct reader *r, const struct yaml *at, struct compose_env *env,
                     const char *name, const char *value)
{
    if (!*name)
        compose_error(r, at, "the name must not be empty");
    else if (env->n == COMPOSE_ENVIRONMENT_MAX)
        compose_limit_error(r, at, "too many entries (limit %d)", COMPOSE_ENVIRONMENT_MAX);
    else
        compose_env_add(env, name, str_or_empty(value));
}

void compose_read_pairs(struct reader *r, const struct yaml *value, struct compose_env *ret)
{
    read_pairs(r, value, ret, add_pair);
}

void compose_read_environment(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    /* Hooks and builds are read with a draft of no service. */
    read_marked_pairs(r, value, &draft->environment, add_variable, draft->service != NULL);
    if (!draft->service)
        refuse_secrets(r, value, &draft->environment);
}

void compose_read_labels(struct reader *r, const struct yaml *value, void *object)
{
    read_pairs(r, value, &((struct compose_draft *)object)->labels, add_label);
}

void compose_read_label_pairs(struct reader *r, const struct yaml *value, struct pair **list,
                              size_t *n)
{
    struct compose_env labels = {0};
    read_pairs(r, value, &labels, add_label);
    compose_env_settle(&labels);
    *list = labels.pairs;
    *n = labels.n;
}

/* --- env_file ------------------------------------------------------------------------------ */

struct env_entry {
    char *path;
    const struct yaml *at;
    bool required;
    bool raw;
};

static void read_path(struct reader *r, const struct yaml *value, void *object)
{
    struct env_entry *entry = object;
    entry->at = value;
    compose_read_text(r, value, &entry->path);
}

static void read_format(struct reader *r, const struct yaml *value, void *object)
{
    static const char *const names[] = {"raw", "dotenv", NULL};
    ((struct env_entry *)object)->raw = compose_read_choice(r, value, names) == 0;
}

static const struct compose_key entry_keys[] = {
    {"path", .read = read_path},
    {"required", IN(struct env_entry, required, VALUE_BOOL)},
    {"format", .read = read_format},
};

static void load_env_file(struct reader *r, const struct env_entry *entry, struct compose_env *env)
{
    cleanup_free char *path = compose_path(r, entry->at, entry->path);
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    struct stat st;
    if (r->text_left == 0 || str_equal(path, "/dev/null"))
        return;
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
        compose_error(r, entry->at, "'%.100s' is not a regular file", entry->path);
        return;
    }
    int rc = text_file_read(path, COMPOSE_FILE_MAX, &text, &err);
    cleanup_free char *input =
        str_printf("%s%s", strchr(entry->path, '/') ? "" : "./", entry->path);
    compose_note_input(r, input, rc == 0 && text.len > strspn(str_or_empty(text.data), " \t\r\n"));
    if (rc == ERR_NOTFOUND && !entry->required)
        return;
    if (rc < 0) {
        compose_error(r, entry->at, "%s%s", err.msg,
                      rc == ERR_NOTFOUND ? "; create it, or set required: false" : "");
        return;
    }
    compose_note_secret_file(r->options, path, true);
    compose_inputs_add_file(r->options->inputs, STORED_PRIVATE, path, &text);
    int line = 0;
    struct compose_place place = {r, entry->at};
    struct compose_scope scope = compose_scope_at(&place);
    if (text.len >= r->text_left) {
        r->text_left = 0;
        compose_error(r, entry->at, "the env files are too large in total (limit %d MiB)",
                      COMPOSE_TEXTS_MAX >> 20);
    } else if (sops_is_encrypted(text.data, text.len)) {
        r->text_left -= text.len;
        if (compose_sops_env(&place, path, &text, entry->raw, env, &err) < 0)
            compose_error(r, entry->at, "'%.100s': %s", entry->path, err.msg);
    } else if (!entry->raw && compose_parse_env_file(&place, path, str_or_empty(text.data), env,
                                                     &line, &err) < 0) {
        compose_error(r, entry->at, "'%.100s' line %d: %s", entry->path, line, err.msg);
    } else {
        if (entry->raw)
            compose_env_parse_raw(text.data, &scope, env);
        r->text_left -= text.len;
        if (env->n > 4 * COMPOSE_ENVIRONMENT_MAX)
            compose_error(r, entry->at,
                          "too many variables in the env files (%zu, limit %d per service)", env->n,
                          COMPOSE_ENVIRONMENT_MAX);
    }
}

static void read_entry(struct reader *r, const struct yaml *value, struct compose_draft *draft)
{
    struct env_entry entry = {.required = true, .at = value};
    if (value->kind == YAML_MAP) {
        compose_section(r, value, entry_keys, ARRAY_SIZE(entry_keys), &entry);
        if (!yaml_get(value, "path"))
            compose_error(r, value, "an entry requires path:");
    } else {
        compose_read_text(r, value, &entry.path);
    }
    if (entry.path && !*entry.path)
        compose_error(r, value, "the path must not be empty");
    else if (entry.path && draft->env_files.n <= 4 * COMPOSE_ENVIRONMENT_MAX)
        load_env_file(r, &entry, &draft->env_files);
    free(entry.path);
}

void compose_read_env_file(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind == YAML_SCALAR) {
        read_entry(r, value, object);
        return;
    }
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a path or a list of paths"))
        return;
    for (size_t i = 0; i < value->n; i++)
        read_entry(r, value->items[i], object);
}

/* --- label_file ---------------------------------------------------------------------------- */

static void read_label_file(struct reader *r, const struct yaml *value, struct compose_draft *draft)
{
    struct env_entry entry = {.required = true, .at = value};
    compose_read_text(r, value, &entry.path);
    if (entry.path && !*entry.path)
        compose_error(r, value, "the path must not be empty");
    else if (entry.path)
        load_env_file(r, &entry, &draft->label_files);
    refuse_secrets(r, value, &draft->label_files);
    free(entry.path);
}

void compose_read_label_file(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind == YAML_SCALAR) {
        read_label_file(r, value, object);
        return;
    }
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a path or a list of paths"))
        return;
    for (size_t i = 0; i < value->n; i++)
        read_label_file(r, value->items[i], object);
}

/* --- into the spec ------------------------------------------------------------------------- */

void compose_settle_environment(struct reader *r, struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    struct compose_env *all = &draft->env_files;
    const size_t named_secrets = spec->secrets_n;
    compose_env_add_all(all, &draft->environment);
    compose_env_settle(all);
    if (all->n > COMPOSE_ENVIRONMENT_MAX)
        compose_error(r, draft->key, "too many variables (%zu, limit %d per service); use a config",
                      all->n, COMPOSE_ENVIRONMENT_MAX);
    for (size_t i = 0; i < all->n; i++) {
        const struct pair *pair = &all->pairs[i];
        struct err err;
        if (!pair->value || compose_secret_env_has(spec->secrets, named_secrets, pair->key))
            continue;
        if (compose_env_check(pair->key, pair->value, &err) < 0) /* of an env file */
            compose_error(r, draft->key, "%s", err.msg);
        if (compose_env_is_secret_at(all, i))
            compose_secret_env_add(r, draft, pair);
        else
            compose_strings_add(&spec->environment, &spec->environment_n,
                                str_printf("%s=%s", pair->key, pair->value));
    }
    /* Labels of the file itself have precedence. */
    struct compose_env *labels = &draft->label_files;
    for (size_t i = 0; i < labels->n; i++)
        warn_of_long_label(r, draft->key, labels->pairs[i].key, labels->pairs[i].value);
    for (size_t i = 0; i < draft->labels.n; i++)
        compose_env_add(labels, draft->labels.pairs[i].key, draft->labels.pairs[i].value);
    compose_env_settle(labels);
    if (labels->n > COMPOSE_ENVIRONMENT_MAX)
        compose_error(r, draft->key, "too many labels (limit %d)", COMPOSE_ENVIRONMENT_MAX);
    spec->labels = labels->pairs;
    spec->labels_n = labels->n;
    *labels = (struct compose_env){0};
}
