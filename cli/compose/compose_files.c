/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_files.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/text_file.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/compose_sops.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>

char *compose_path(struct reader *r, const struct yaml *at, const char *path)
{
    const struct compose_file *file = at ? at->source : NULL;
    return *path == '/' ? str_copy(path)
                        : str_printf("%s/%s", file ? file->directory : r->directory, path);
}

/* What messages call the file that @at names as @path: as from where the first one is named. */
static char *shown_name(const struct reader *r, const struct yaml *at, const char *path)
{
    const struct compose_file *file = at->source;
    const char *from = file && !file->named ? file->name : r->file, *slash = strrchr(from, '/');
    size_t len = slash ? (size_t)(slash - from) : 0;
    if (*path == '/')
        return str_copy(path);
    for (;;) {
        size_t last = len; /* the last part of the folder begins here */
        while (last > 0 && from[last - 1] != '/')
            last--;
        if (str_starts(path, "./")) {
            path += 2;
        } else if (str_starts(path, "../") && len > last && strncmp(from + last, "..", 2) != 0) {
            path += 3;
            len = last > 0 ? last - 1 : 0;
        } else {
            break;
        }
    }
    return len == 0 && *from != '/' ? str_copy(path) : str_printf("%.*s/%s", (int)len, from, path);
}

static void file_free(struct compose_file *file)
{
    free(file->name);
    free(file->path);
    free(file->directory);
    compose_env_release(&file->defaults);
    yaml_release(&file->document);
    free(file);
}

void compose_files_release(struct reader *r)
{
    for (size_t i = 0; i < r->files_n; i++)
        file_free(r->files[i]);
    free(r->files);
    yaml_release(&r->merged);
}

static struct compose_file *find_open(const struct reader *r, const struct compose_file *like)
{
    for (size_t i = 0; i < r->files_n; i++) {
        struct compose_file *file = r->files[i];
        if (!like->included && !file->included && !file->named && file->outer == like->outer &&
            strcmp(file->path, like->path) == 0)
            return file;
    }
    return NULL;
}

static int take_length(struct reader *r, size_t len, struct err *err)
{
    if (len >= r->text_left) {
        r->text_left = 0;
        return err_set(
            err, ERR_TOOBIG,
            "the files are too large in total (limit %d MiB); split them into several stacks",
            COMPOSE_TEXTS_MAX >> 20);
    }
    r->text_left -= len;
    return 0;
}

static int read_text(struct reader *r, const struct yaml *at, const char *path, struct buf *text)
{
    struct stat st;
    struct err err;
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
        compose_error(r, at, "'%.200s' is not a regular file", path);
        return ERR_INVALID;
    }
    int rv = file_read(path, COMPOSE_FILE_MAX, text, &err);
    if (rv == 0)
        rv = take_length(r, text->len, &err);
    if (rv < 0)
        compose_error(r, at, "%s", err.msg);
    return rv;
}

void compose_merge_documents(struct reader *r, struct yaml_document *document)
{
    const struct yaml *later = document->later;
    for (size_t i = 0; later && i < later->n && document->root->kind == YAML_MAP; i++)
        if (compose_is_map(r, later->items[i], "a mapping"))
            document->root = compose_merge_roots(r, document->root, later->items[i]);
}

static int parse(struct reader *r, const struct buf *text, struct compose_file *file)
{
    struct yaml_error error;
    if (yaml_parse(str_or_empty(text->data), text->len, &file->document, &error) < 0) {
        compose_error_at(r->errs, file->name, error.line, error.column, "%s", error.msg);
        return ERR_INVALID;
    }
    /* Projects ship override files that hold only comments. */
    if (!file->document.root || file->document.root->kind == YAML_NULL)
        file->document.root = yaml_new(&file->document, YAML_MAP, &(struct yaml){0});
    for (size_t i = 0; i < file->document.nodes_n; i++)
        file->document.nodes[i]->source = file;
    compose_merge_documents(r, &file->document);
    const struct yaml *root = file->document.root;
    if (root->kind == YAML_MAP)
        return 0;
    compose_error_at(r->errs, file->name, root->line, root->column, "must be a mapping");
    return ERR_INVALID;
}

static void keep(struct reader *r, struct compose_file *file)
{
    LIST_ADD(r->files) = file;
}

struct compose_file *compose_file_open(struct reader *r, const struct yaml *at, const char *path,
                                       const char *directory, bool included)
{
    if (strstr(path, "://") || str_starts(path, "git@")) {
        compose_error(r, at, "'%.100s' is not a local file; download it and use its local path",
                      path);
        return NULL;
    }
    cleanup_free char *full = compose_path(r, at, path), *real = realpath(full, NULL);
    if (!real) {
        compose_error(r, at, "'%.200s': %s", path,
                      errno == ENOENT ? "no such file" : strerror(errno));
        return NULL;
    }
    /* What is there for extends has no variables of its own. */
    const struct compose_file *by = at->source, *outer = by && !by->included ? by->outer : by;
    struct compose_file *file = mem_alloc(1, sizeof(*file));
    *file = (struct compose_file){.name = shown_name(r, at, path),
                                  .path = steal(&real),
                                  .outer = outer,
                                  .included = included};
    struct compose_file *open = find_open(r, file);
    if (open) {
        file_free(file);
        return open;
    }
    file->directory =
        directory ? str_copy(directory)
                  : str_printf("%.*s", (int)(strrchr(file->path, '/') - file->path), file->path);
    if (r->files_n == COMPOSE_FILES_MAX)
        compose_limit_error(r, at, "too many files (limit %d)", COMPOSE_FILES_MAX);
    cleanup_buf struct buf text = BUF_INIT;
    if (r->files_n == COMPOSE_FILES_MAX || read_text(r, at, file->path, &text) < 0 ||
        parse(r, &text, file) < 0) {
        file_free(file);
        return NULL;
    }
    compose_inputs_add_file(r->options->inputs, STORED_INCLUDED, file->path, &text);
    keep(r, file);
    return file;
}

/* --- files that the user names -------------------------------------------------------------------
 */

int compose_read_named(struct compose_errors *errs, const char *name, struct buf *text)
{
    struct stat st;
    struct err err;
    if (stat(name, &st) == 0 && S_ISDIR(st.st_mode)) {
        compose_error_at(errs, name, 0, 0, "is a directory; specify a file in it");
        return ERR_INVALID;
    }
    int rc = text_file_read_bytes(name, COMPOSE_FILE_MAX, text, &err);
    if (rc < 0)
        compose_error_at(errs, name, 0, 0, "%s", rc == ERR_NOTFOUND ? "no such file" : err.msg);
    return rc;
}

bool compose_input_is_override(const char *name)
{
    return strchr(name, '/') && (str_ends(name, ".yaml") || str_ends(name, ".yml"));
}

/* The file @name, which goes over the first; NULL after reporting. */
static struct compose_file *open_named(struct reader *r, const char *name)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    if (compose_read_named(r->errs, name, &text) < 0)
        return NULL;
    if (r->files_n == COMPOSE_FILES_MAX)
        err_set(&err, ERR_TOOBIG, "too many files (limit %d)", COMPOSE_FILES_MAX);
    if (r->files_n == COMPOSE_FILES_MAX || take_length(r, text.len, &err) < 0) {
        compose_error_at(r->errs, name, 0, 0, "%s", err.msg);
        return NULL;
    }
    char *real = realpath(name, NULL);
    struct compose_file *file = mem_alloc(1, sizeof(*file));
    *file = (struct compose_file){.name = str_copy(name),
                                  .path = real ? real : str_copy(name),
                                  .directory = str_copy(r->directory),
                                  .named = true};
    if (parse(r, &text, file) < 0) {
        file_free(file);
        return NULL;
    }
    compose_inputs_add_file(r->options->inputs, STORED_NAMED, file->path, &text);
    /* The name of a pipe, such as /dev/fd/63, says nothing. */
    cleanup_free char *input =
        str_printf("./%s", strrchr(name, '/') ? strrchr(name, '/') + 1 : name);
    if (compose_input_is_override(input))
        compose_note_input(r, input, true);
    keep(r, file);
    return file;
}

void compose_merge_named(struct reader *r, struct yaml **root)
{
    for (size_t i = 0; i < r->options->over_n && (*root)->kind == YAML_MAP; i++) {
        struct compose_file *file = open_named(r, r->options->over[i]);
        if (!file)
            continue;
        compose_gather(r, file->document.root);
        *root = compose_merge_roots(r, *root, file->document.root);
    }
}

struct env_source {
    struct compose_scope variables;
    struct compose_errors *errs;
    const char *path;
};

static const char *env_source_get(void *data, const char *name)
{
    const struct env_source *source = data;
    return source->variables.get(source->variables.data, name);
}

static bool env_source_is_secret(void *data, const char *name)
{
    const struct env_source *source = data;
    return compose_scope_is_secret(&source->variables, name);
}

/* The variable is not named: it is often a piece of a password. */
static void env_source_warn(void *data, const char *key, int line)
{
    const struct env_source *source = data;
    compose_warn_at(source->errs, source->path, line,
                    "the value of '%.64s' uses a variable that is not set, which is left out; to "
                    "keep a literal '$', put the value in single quotes",
                    key);
}

int compose_parse_env_file(struct compose_place *place, const char *path, const char *text,
                           struct compose_env *env, int *ret_line, struct err *err)
{
    struct env_source source = {compose_scope_at(place), place->reader->errs, path};
    const struct compose_scope scope = {.get = env_source_get,
                                        .on_unset_in_line = env_source_warn,
                                        .data = &source,
                                        .is_secret = env_source_is_secret};
    return compose_env_parse(text, &scope, env, ret_line, err);
}

int compose_read_defaults(struct reader *r, const struct yaml *at, const char *path, bool required,
                          struct compose_env *env)
{
    cleanup_free char *full = compose_path(r, at, path);
    cleanup_buf struct buf text = BUF_INIT;
    struct compose_place place = {r, at};
    struct err err;
    int line = 0;
    struct stat st;
    if (!required && stat(full, &st) == 0 && S_ISDIR(st.st_mode))
        return 0; /* Python's virtual environments are often called .env */
    int rc = text_file_read(full, COMPOSE_FILE_MAX, &text, &err);
    if (rc == ERR_NOTFOUND && !required)
        return 0;
    if (rc == 0)
        compose_note_secret_file(r->options, full, true);
    if (rc == 0 && !r->unrecorded)
        compose_inputs_add_file(r->options->inputs, STORED_PRIVATE, full, &text);
    if (rc == 0 && sops_is_encrypted(text.data, text.len))
        rc = compose_sops_defaults(&place, full, &text, env, &err);
    else if (rc == 0)
        rc = compose_parse_env_file(&place, full, str_or_empty(text.data), env, &line, &err);
    if (rc < 0 && line == 0 && at && sops_is_encrypted(text.data, text.len))
        compose_error(r, at, "'%.100s': %s", path, err.msg);
    else if (rc < 0 && line == 0 && at)
        compose_error(r, at, "%s", err.msg);
    else if (rc < 0)
        compose_error_at(r->errs, full, line, line ? 1 : 0, "%s", err.msg);
    return rc;
}
