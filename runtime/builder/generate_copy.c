/* SPDX-License-Identifier: Apache-2.0 */
/*
 * COPY and ADD. buildah 1.28 knows no here-documents, --parents, --exclude, --checksum or symbolic
 * modes. The files are staged in BUILD_FILES instead, and it copies them from there. Only buildah
 * has the files of a stage or an image, so wherry-image stages those in a stage of their own.
 */
#include "runtime/builder/script.h"

#include "base/base.h"
#include "base/dockerfile/chmod_mode.h"
#include "base/dockerfile/staging.h"
#include "base/fs/file.h"
#include "runtime/image/format/run_step_mounts.h"

#include <fcntl.h>
#include <jansson.h>
#include <sys/stat.h>

enum {
    FILES_MAX = 2000000, /* staged for one build */
    CHECK_EVERY = 256,
};

struct copy {
    const struct instruction *step;
    bool add;
    char *from, *mode, *checksum;
    bool parents;
    struct buf excluded;  /* a pattern on each line */
    struct buf options;   /* for buildah in any case */
    struct buf selection; /* for buildah unless the files are staged */
    struct build_arguments arguments;
    size_t sources_n;
    char *directory; /* for staged files, below the context BUILD_FILES */
    char *path;      /* the same on this node */
};

static void copy_release(struct copy *c)
{
    char *owned[] = {c->from, c->mode, c->checksum, c->directory, c->path};
    for (size_t i = 0; i < ARRAY_SIZE(owned); i++)
        free(owned[i]);
    buf_release(&c->excluded);
    buf_release(&c->options);
    buf_release(&c->selection);
    build_arguments_cleanup(&c->arguments);
}

static bool take_value(const char *flag, const char *name, char **value)
{
    if (!str_starts(flag, name))
        return false;
    free(*value);
    *value = str_copy(flag + strlen(name));
    return true;
}

static void read_flag(struct script *s, const char *written, struct copy *c)
{
    bool from = str_starts(written, "--from=");
    cleanup_free char *flag =
        dockerfile_expand(written, from ? &s->build->file.globals : &s->stage->scope, true);
    struct buf *out = &c->selection;
    if (take_value(flag, "--from=", &c->from) || take_value(flag, "--chmod=", &c->mode) ||
        str_starts(flag, "--link") || str_equal(flag, "--parents=false"))
        return;
    if (str_equal(flag, "--parents") || str_equal(flag, "--parents=true"))
        c->parents = true;
    else if (str_starts(flag, "--exclude="))
        buf_printf(&c->excluded, "%s\n", flag + strlen("--exclude="));
    else if (!take_value(flag, "--checksum=", &c->checksum))
        out = &c->options;
    script_simplify(s, written, out);
    buf_putc(out, ' ');
}

static bool has_symbolic_mode(const struct copy *c)
{
    return c->mode && c->mode[strspn(c->mode, "01234567")];
}

/* Append a COPY of @sources, JSON strings each followed by a comma, from @from. */
static void put_staged(const struct copy *c, const char *from, const char *sources, struct buf *out)
{
    cleanup_buf struct buf destination = BUF_INIT;
    script_put_quoted(c->arguments.words[c->sources_n], &destination);
    buf_printf(out, "COPY %s--from=%s ", str_or_empty(c->options.data), from);
    if (c->mode && !has_symbolic_mode(c))
        buf_printf(out, "--chmod=%s ", c->mode);
    buf_printf(out, "[%s", sources);
    buf_put_json(out, destination.data);
    buf_putc(out, ']');
}

static int put_heredocs(const struct script *s, struct copy *c, struct buf *out, struct err *err)
{
    const struct build_scope *scope = &s->stage->scope;
    cleanup_buf struct buf sources = BUF_INIT;
    const char *rest = c->step->rest;
    mode_t mode = S_IFREG | 0644;
    if (has_symbolic_mode(c))
        chmod_mode_apply(c->mode, &mode);
    for (size_t i = 0; i < c->step->heredocs_n; i++) {
        const struct heredoc *doc = &c->step->heredocs[i];
        cleanup_free char *directory = str_printf("%s/%zu", c->path, i);
        cleanup_free char *path = str_printf("%s/%s", directory, doc->name);
        cleanup_free char *text =
            doc->quoted ? str_copy(doc->text) : dockerfile_expand(doc->text, scope, false);
        if (*rest != '<' || strpbrk(doc->name, "/ \t"))
            break;
        if ((!doc->quoted && dockerfile_check_variables(doc->text, scope, false, err) < 0) ||
            file_mkdirs(directory, 0755, err) < 0 ||
            file_write_fast(path, text, strlen(text), 0644, err) < 0)
            return err->code;
        chmod(path, mode & ALLPERMS);
        rest += strspn(rest, "<- \t");
        free(dockerfile_word(&rest));
        buf_printf(&sources, "\"%s/%zu/*\",", c->directory, i);
    }
    free(dockerfile_word(&rest));
    if (*rest || sources.len == 0)
        return err_set(err, ERR_INVALID,
                       "invalid COPY with a here-document: expected COPY <<NAME DESTINATION; use a "
                       "separate COPY for other files");
    put_staged(c, BUILD_FILES, sources.data, out);
    return 0;
}

static bool is_download(const struct copy *c)
{
    const char *url = c->arguments.words[0];
    return c->add && c->sources_n == 1 && str_starts(c->checksum, "sha256:") &&
           (str_starts(url, "http://") || str_starts(url, "https://")) && !strstr(url, ".git#") &&
           !str_ends(url, ".git") && !has_symbolic_mode(c);
}

static int put_download(const struct script *s, const struct copy *c, struct buf *out,
                        struct err *err)
{
    cleanup_buf struct buf sources = BUF_INIT, text = BUF_INIT, url = BUF_INIT;
    cleanup_free char *path = str_printf("%s.Dockerfile", c->path);
    const char *source = c->arguments.words[0];
    script_put_quoted(source, &url);
    buf_puts(&text, "FROM scratch\nADD [");
    buf_put_json(&text, url.data);
    buf_puts(&text, ",\"/\"]\n");
    struct build *b = s->build;
    struct build_download *download = &LIST_ADD(b->downloads);
    *download = (struct build_download){.step = c->step};
    str_fill(download->directory, sizeof(download->directory), c->directory);
    if (!str_fill(download->digest, sizeof(download->digest), c->checksum))
        return err_set(err, ERR_INVALID, "invalid checksum '%.80s'", c->checksum);
    buf_printf(&sources, "\"%s/*\",", c->directory);
    put_staged(c, BUILD_FILES, sources.data, out);
    return file_write_fast(path, text.data, text.len, 0644, err);
}

static int on_file(void *arg, int64_t bytes, struct err *err)
{
    struct script *s = arg;
    const struct build *b = s->build;
    if (++s->files > FILES_MAX)
        return err_set(err, ERR_TOOBIG, "too many files to copy (limit %d)", FILES_MAX);
    if (bytes == 0 && s->files % CHECK_EVERY != 0)
        return 0;
    if (!b->host->is_wanted(b->host->arg))
        return err_set(err, ERR_CANCELED, "the build was canceled");
    if (builder_room(b->rt) <= bytes)
        return err_set(err, ERR_NOSPACE, "not enough disk space to copy the files");
    return 0;
}

static int put_selected(struct script *s, const struct copy *c, int context, struct buf *out,
                        struct err *err)
{
    cleanup_free char *sources = str_printf("\"%s" STAGING_SOURCES "\",", c->directory);
    struct dockerignore excluded = {0};
    struct staging staging = {.top = context,
                              .path = c->path,
                              .excluded = &excluded,
                              .mode = has_symbolic_mode(c) ? c->mode : NULL,
                              .parents = c->parents,
                              .on_file = on_file,
                              .arg = s};
    int rv = 0;
    dockerignore_parse(&excluded, str_or_empty(c->excluded.data));
    for (size_t i = 0; i < c->sources_n && rv == 0; i++)
        rv = staging_add(&staging, c->arguments.words[i], err);
    dockerignore_release(&excluded);
    if (rv == 0 && staging.count > 0)
        put_staged(c, BUILD_FILES, sources, out);
    return rv;
}

/* The argument of "wherry-image select-files", with a salt. NULL if a name is not UTF-8. */
static char *describe_selection(const struct script *s, const struct copy *c)
{
    cleanup_buf struct buf salt = BUF_INIT;
    json_auto_t *sources = json_array();
    script_salt_source(s, NULL, c->from, &salt);
    for (size_t i = 0; i < c->sources_n; i++)
        if (json_array_append_new(sources, json_string(c->arguments.words[i])) < 0)
            return NULL;
    json_auto_t *request =
        json_pack("{sO ss ss* sb ss}", "sources", sources, "exclude",
                  str_or_empty(c->excluded.data), "mode", has_symbolic_mode(c) ? c->mode : NULL,
                  "parents", c->parents, "salt", str_or_empty(salt.data));
    return json_dumps(request, JSON_COMPACT);
}

static int put_selected_of_stage(struct script *s, const struct copy *c, struct buf *out,
                                 struct err *err)
{
    cleanup_buf struct buf command = BUF_INIT;
    cleanup_free char *name = str_printf("wherry-copy-%s", c->directory);
    cleanup_free char *request = describe_selection(s, c);
    if (!request)
        return err_set(err, ERR_INVALID, "a COPY source or exclude pattern is not UTF-8");
    buf_puts(&command, "--mount=type=tmpfs,target=" BUILD_STEP_HELPER " --mount=type=bind,from=");
    script_put_name(s, str_or_empty(c->from), &command);
    buf_puts(&command, ",target=" BUILD_STEP_MOUNT BUILD_SELECT_FROM " [\"" BUILD_HELPER_PATH
                       "\",\"select-files\",");
    buf_put_json(&command, request);
    buf_putc(&command, ']');
    script_add_stage(s, c->step, name, command.data);
    s->build->adjusts_steps = true;
    put_staged(c, name, "\"" BUILD_SELECT_TO STAGING_SOURCES "\",", out);
    return 0;
}

/* buildah would fail, where BuildKit copies nothing. */
static bool matches_nothing(const struct copy *c, int context)
{
    for (size_t i = 0; i < c->sources_n; i++) {
        const char *source = c->arguments.words[i];
        if (!strpbrk(source, "*?[") || strchr(source, ':') || staging_matches(context, source))
            return false;
    }
    return true;
}

static int put_plain(struct script *s, const struct copy *c, struct buf *out, struct err *err)
{
    if (has_symbolic_mode(c) || c->parents)
        return err_set(err, ERR_UNSUPPORTED, "%s works only with COPY",
                       c->parents ? "--parents" : "a symbolic --chmod");
    buf_printf(out, "%s %s%s", c->step->keyword, str_or_empty(c->options.data),
               str_or_empty(c->selection.data));
    if (c->mode)
        buf_printf(out, "--chmod=%s ", c->mode);
    if (c->from) {
        buf_puts(out, "--from=");
        script_put_name(s, c->from, out);
        buf_putc(out, ' ');
    }
    script_simplify(s, c->step->rest, out);
    return 0;
}

static int put_copy(struct script *s, struct copy *c, struct buf *out, struct err *err)
{
    const struct build_base *base = c->from ? script_base(s, c->from) : NULL;
    cleanup_free char *path = str_printf("%s/work/%s", s->build->root, base ? base->id : "context");
    cleanup_close int context =
        !c->from || (base && base->folder) ? open(path, O_PATH | O_CLOEXEC) : -1;
    if (c->arguments.words_n < 2)
        return err_set(err, ERR_INVALID, "%s requires a source and a destination",
                       c->step->keyword);
    if (c->mode && !*c->mode)
        free(steal(&c->mode));
    if (c->mode && !chmod_mode_apply(c->mode, &(mode_t){0}))
        return err_set(err, ERR_INVALID, "invalid --chmod value '%.40s'", c->mode);
    c->sources_n = c->arguments.words_n - 1;
    if (c->step->heredocs_n > 0)
        return put_heredocs(s, c, out, err);
    if (c->checksum && is_download(c))
        return put_download(s, c, out, err);
    if (!c->add && !c->checksum && (c->parents || c->excluded.len > 0 || has_symbolic_mode(c)))
        return context >= 0 ? put_selected(s, c, context, out, err)
                            : put_selected_of_stage(s, c, out, err);
    return context >= 0 && matches_nothing(c, context) ? 0 : put_plain(s, c, out, err);
}

int script_put_copy(struct script *s, const struct instruction *step, struct buf *out,
                    struct err *err)
{
    struct copy c = {.step = step,
                     .add = str_equal(step->keyword, "ADD"),
                     .arguments = dockerfile_arguments(step->rest, &s->stage->scope),
                     .directory = str_printf("%td", step - s->build->file.steps)};
    c.path = str_printf("%s/work/" BUILD_FILES "/%s", s->build->root, c.directory);
    for (size_t i = 0; i < step->flags_n; i++)
        read_flag(s, step->flags[i], &c);
    int rv = put_copy(s, &c, out, err);
    copy_release(&c);
    return rv;
}
