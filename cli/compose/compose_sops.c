/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_sops.h"

#include "base/base.h"
#include "base/text/text_decode.h"
#include "cli/compose/compose_files.h"

/* --- variables -------------------------------------------------------------------------------- */

/* The parser of env files sees the variables of the project, but gives no line numbers here. */
struct source {
    struct compose_place *place;
    struct compose_scope scope;
    const char *path;
};

static const char *source_get(void *data, const char *name)
{
    const struct source *source = data;
    return source->scope.get(source->scope.data, name);
}

static bool source_is_secret(void *data, const char *name)
{
    const struct source *source = data;
    return compose_scope_is_secret(&source->scope, name);
}

static void source_warn(void *data, const char *key, int line)
{
    const struct source *source = data;
    (void)line;
    compose_warn_at(source->place->reader->errs, source->path, 0,
                    "the value of '%.64s' uses a variable that is not set, which is left out; to "
                    "keep a literal '$', put the value in single quotes",
                    key);
}

/* Parse @text, which is cut up, as a plain env file would be. The parser's messages are not passed
 * on, because they quote the text. */
static bool parse(struct source *source, char *text, bool raw, struct compose_env *env, int *line)
{
    const struct compose_scope scope = {.get = source_get,
                                        .on_unset_in_line = source_warn,
                                        .data = source,
                                        .is_secret = source_is_secret};
    struct err ignored;
    if (raw)
        compose_env_parse_raw(text, &scope, env);
    return raw || compose_env_parse(text, &scope, env, line, &ignored) == 0;
}

static int add_whole(struct source *source, const struct buf *plain, bool raw,
                     struct compose_env *env, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    const size_t first = env->n;
    int line = 0;
    text_decode(str_or_empty(plain->data), plain->len, &text);
    if (text.len > 0 && memchr(text.data, 0, text.len))
        return err_set(err, ERR_INVALID, "contains a NUL byte; is it a text file?");
    if (text.len > 0 && !parse(source, text.data, raw, env, &line))
        return err_set(err, ERR_INVALID,
                       "line %d of the decrypted file is invalid: expected NAME=VALUE; check its "
                       "quotes and '$' signs",
                       line);
    compose_env_mark_secret(env, first);
    return 0;
}

static int add_entry(struct source *source, enum sops_format format, const struct sops_entry *entry,
                     bool raw, struct compose_env *env, struct err *err)
{
    const size_t first = env->n;
    int line;
    if (!entry->value)
        return err_set(err, ERR_INVALID,
                       "'%.64s' is a list or a mapping, but a variable must be a single value",
                       entry->name);
    if (format != SOPS_DOTENV && (!*entry->name || strchr(entry->name, '=')))
        return err_set(err, ERR_INVALID, "invalid variable name '%.64s'", entry->name);
    cleanup_free char *text = str_printf("%s=%s", entry->name, entry->value);
    text[strcspn(text, "\r")] = '\0'; /* sops keeps the line endings of Windows in the values */
    if (format != SOPS_DOTENV)
        compose_env_add(env, entry->name, entry->value);
    else if (!parse(source, text, raw, env, &line))
        return err_set(err, ERR_INVALID,
                       "the value of '%.64s' is invalid; check its quotes and '$' signs",
                       entry->name);
    if (entry->encrypted)
        compose_env_mark_secret(env, first);
    return 0;
}

static int read_env(struct compose_place *place, const char *path, const struct buf *text, bool raw,
                    sops_unwrap_cb unwrap, struct compose_env *env, struct err *err)
{
    struct source source = {place, compose_scope_at(place), path};
    cleanup_sops_file struct sops_file file = {0};
    size_t bytes = 0;
    if (sops_decrypt(sops_format_by_name(path), text->data, text->len, unwrap,
                     place->reader->options->unwrap_data, &file, err) < 0)
        return err_wrap(err, "cannot decrypt");
    if (file.format == SOPS_BINARY)
        return add_whole(&source, &file.plain, raw, env, err);
    for (size_t i = 0; i < file.entries_n; i++) {
        const size_t first = env->n;
        if (add_entry(&source, file.format, &file.entries[i], raw, env, err) < 0)
            return err->code;
        bytes += env->n > first ? strlen(env->pairs[first].value) : 0;
        if (bytes > COMPOSE_TEXTS_MAX)
            return err_set(err, ERR_TOOBIG,
                           "the values are too large after variable substitution (limit %d MiB)",
                           COMPOSE_TEXTS_MAX >> 20);
    }
    return 0;
}

int compose_sops_env(struct compose_place *place, const char *path, const struct buf *text,
                     bool raw, struct compose_env *env, struct err *err)
{
    return read_env(place, path, text, raw, place->reader->options->unwrap, env, err);
}

static bool is_overridden(struct compose_place *place, const char *path, const struct buf *text,
                          struct compose_env *env)
{
    struct compose_env unread = {0};
    struct err ignored;
    bool all = read_env(place, path, text, false, NULL, &unread, &ignored) == 0 && unread.n > 0;
    for (size_t i = 0; i < unread.n && all; i++)
        all = !compose_env_is_secret_at(&unread, i) || getenv(unread.pairs[i].key);
    if (all)
        compose_env_add_all(env, &unread);
    compose_env_release(&unread);
    return all;
}

int compose_sops_defaults(struct compose_place *place, const char *path, const struct buf *text,
                          struct compose_env *env, struct err *err)
{
    return is_overridden(place, path, text, env)
               ? 0
               : compose_sops_env(place, path, text, false, env, err);
}

/* --- secrets ---------------------------------------------------------------------------------- */

static bool cluster_has_keys(const struct compose_options *o)
{
    unsigned char key[SOPS_KEY_BYTES];
    struct err ignored;
    return o->unwrap(o->unwrap_data, NULL, 0, key, &ignored) != ERR_NOTFOUND;
}

bool compose_sops_secret(struct reader *r, const struct compose_content *def, struct buf *data)
{
    const struct compose_options *o = r->options;
    cleanup_sops_file struct sops_file file = {0};
    struct err err;
    if (def->keep_encrypted || !sops_is_encrypted(data->data, data->len))
        return true;
    const enum sops_format assumed = def->decrypt_json     ? SOPS_JSON
                                     : def->decrypt_binary ? SOPS_BINARY
                                                           : sops_format_by_name(def->file);
    if (sops_decrypt(assumed, data->data, data->len, o->unwrap, o->unwrap_data, &file, &err) == 0) {
        /* Every binary file is ambiguous, but JSON with only that key is rare. */
        if (file.ambiguous && assumed == SOPS_JSON && !def->decrypt_json)
            compose_warn(r, def->source_at,
                         "'%.100s' is read as JSON whose only key is 'data'; if sops encrypted it "
                         "as binary, set x-wherry: {decrypt: binary}, or else {decrypt: json}",
                         def->file);
        buf_reset(data);
        buf_append(data, file.plain.data, file.plain.len);
        return true;
    }
    if (!o->unwrap)
        return true;
    if (cluster_has_keys(o)) {
        compose_error(r, def->source_at, "'%.100s': cannot decrypt: %s", def->file, err.msg);
        return false;
    }
    /* Release 0.9.0 passed such files on, and some programs decrypt them on their own. */
    compose_warn(r, def->source_at,
                 "'%.100s' stays encrypted, because the cluster has no age key; see 'wherry secret "
                 "key --help', or set x-wherry: {decrypt: false}",
                 def->file);
    return true;
}
