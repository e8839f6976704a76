/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A config or secret whose file: is a directory. Docker Compose mounts the directory. Here each
 * file in it becomes a config or secret of its own, so that secrets stay encrypted.
 */
#include "base/base.h"
#include "base/digest.h"
#include "cli/compose/compose_files.h"

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

enum {
    DEPTH_MAX = 8,
    HASH_BYTES = 4,
};

/* Paths below a directory, each with a leading '/'. */
struct listing {
    char **paths;
    size_t paths_n;
    size_t visited; /* files and directories: links can make these grow exponentially */
};

static int is_entry(const struct dirent *entry)
{
    return !str_equal(entry->d_name, ".") && !str_equal(entry->d_name, "..");
}

/* Add the files at and below @root + @path. Follows symbolic links. */
static int list_files(const char *root, const char *path, int depth, struct listing *out,
                      struct err *err)
{
    cleanup_free char *full = str_printf("%s%s", root, path);
    struct dirent **entries;
    struct stat st;
    if (stat(full, &st) < 0)
        return err_errno(err, errno, "%.180s", full);
    if (++out->visited > COMPOSE_CONTENTS_MAX || depth > DEPTH_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the directory is too large (limit %d files, %d levels); mount it under "
                       "volumes: instead",
                       COMPOSE_CONTENTS_MAX - 1, DEPTH_MAX);
    if (S_ISREG(st.st_mode)) {
        LIST_ADD(out->paths) = str_copy(path);
        return 0;
    }
    int n = scandir(full, &entries, is_entry, alphasort);
    if (n < 0)
        return err_errno(err, errno, "%.180s", full);
    int rv = 0;
    for (int i = 0; i < n; i++) {
        cleanup_free char *below = str_printf("%s/%s", path, entries[i]->d_name);
        if (rv == 0)
            rv = list_files(root, below, depth + 1, out, err);
        free(entries[i]);
    }
    free(entries);
    return rv;
}

char *compose_content_part_name(const char *base, const char *part)
{
    unsigned char hash[DIGEST_BYTES];
    char hex[2 * HASH_BYTES + 1];
    cleanup_free char *name = str_printf("%s.%s", base, part);
    if (content_name_is_valid(name))
        return steal(&name);
    digest_of(name, strlen(name), hash);
    hex_encode(hash, HASH_BYTES, hex);
    return str_printf("%.*s.%s", CONTENT_NAME_MAX - (int)sizeof(hex), base, hex);
}

/* Its key has a '/', which no key of the file may have. */
static void add_definition(struct reader *r, size_t index, const char *path)
{
    const struct compose_content *directory = &r->content_defs[index];
    cleanup_free char *base = *str_or_empty(directory->base)
                                  ? str_copy(directory->base)
                                  : str_printf("%s_%s", r->project.name, directory->key);
    struct compose_content def = {.key = str_printf("%s%s", directory->key, path),
                                  .at = directory->at,
                                  .base = compose_content_part_name(base, path + 1),
                                  .file = str_printf("%s%s", directory->file, path),
                                  .source_at = directory->source_at,
                                  .keep = directory->keep,
                                  .keep_encrypted = directory->keep_encrypted};
    record_copy(&content_type, &directory->content, &def.content);
    LIST_ADD(r->content_defs) = def;
}

/* Replace each reference to @key by one for each of its @files. */
static void expand_references(const char *key, const struct listing *files,
                              struct content_ref **refs, size_t *n)
{
    struct content_ref *all = NULL;
    size_t all_n = 0;
    for (size_t i = 0; i < *n; i++) {
        const struct content_ref *ref = &(*refs)[i];
        bool expands = str_equal(ref->source, key);
        for (size_t k = 0; k < (expands ? files->paths_n : 1); k++) {
            const char *path = expands ? files->paths[k] : "";
            cleanup_free char *source = str_printf("%s%s", ref->source, path);
            cleanup_free char *target = str_printf("%s%s", ref->target, path);
            struct content_ref file = *ref;
            file.source = source;
            file.target = target;
            record_copy(&content_ref_type, &file, &ARRAY_ADD(all, all_n));
        }
    }
    record_free_list(&content_ref_type, *refs, *n);
    *refs = all;
    *n = all_n;
}

static void expand(struct reader *r, size_t index, const char *root)
{
    const struct compose_content def = r->content_defs[index]; /* the list grows below */
    struct listing files = {0};
    struct err err;
    if (list_files(root, "", 0, &files, &err) < 0)
        compose_error(r, def.source_at, "%.100s: %s", def.file, err.msg);
    else if (files.paths_n == 0)
        compose_error(r, def.source_at, "%.100s is an empty directory; expected a file", def.file);
    for (size_t i = 0; i < files.paths_n; i++)
        add_definition(r, index, files.paths[i]);
    for (size_t i = 0; i < r->project.services_n; i++) {
        struct spec *spec = &r->project.services[i].spec;
        if (def.content.kind == CONTENT_CONFIG)
            expand_references(def.key, &files, &spec->configs, &spec->configs_n);
        else
            expand_references(def.key, &files, &spec->secrets, &spec->secrets_n);
    }
    for (size_t i = 0; i < files.paths_n; i++)
        free(files.paths[i]);
    free(files.paths);
}

static bool is_used(const struct reader *r, const struct compose_content *def)
{
    const struct compose_uses *uses =
        def->content.kind == CONTENT_CONFIG ? &r->config_uses : &r->secret_uses;
    for (size_t i = 0; i < uses->n; i++)
        if (str_equal(uses->items[i].name, def->key))
            return true;
    return false;
}

void compose_expand_directories(struct reader *r)
{
    const size_t n = r->content_defs_n;
    for (size_t i = 0; i < n && r->errs->n == 0 && !r->tree; i++) {
        const struct compose_content *def = &r->content_defs[i];
        struct stat st;
        /* An unset variable leaves an empty path, which must not upload the whole project. */
        if (!*str_or_empty(def->file) || !is_used(r, def))
            continue;
        cleanup_free char *path = compose_path(r, def->source_at, def->file);
        if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
            expand(r, i, path);
    }
}
