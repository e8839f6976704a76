/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Dockerfile that buildah gets: the needed stages, with images named by their ids.
 *
 * People write for BuildKit. Where buildah 1.28 differs, this file makes up for it:
 * - It knows no here-documents, no --link, no secret in a variable, and no relative target of a
 * mount.
 * - It drops what RUN writes below a VOLUME, so those, the base image's too, move to the very end.
 * - Its cache overlooks the content of bind mounts, the options of COPY, and the values of
 *   variables outside RUN. A step before such a one carries their digest: its salt.
 * - Of two cached layers it takes the older, which would undo a build with --no-cache. The time of
 *   the last such build is a salt too.
 */
#include "runtime/builder/build.h"

#include "base/base.h"
#include "base/file.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

/* WORKDIR is kept among the variables, under a name that none can have. */
#define WORKDIR "."

struct script {
    struct build *build;
    struct buf text;
    struct buf generation;
    size_t stage;   /* of the Dockerfile */
    size_t written; /* stages */
    size_t salts;   /* of this stage: buildah sees them as a set, so they are numbered */
    struct build_scope *scopes; /* of each stage */
};

static void add_step(struct script *s, const struct instruction *shown, const char *keyword,
                     const char *text)
{
    struct build *b = s->build;
    LIST_ADD(b->steps) = (struct build_step){.stage = s->written, .shown = shown};
    buf_printf(&s->text, "%s %s\n", keyword, text);
}

static void add_salt(struct script *s, const struct buf *salt)
{
    unsigned char raw[DIGEST_BYTES];
    char hex[25];
    digest_of(salt->data, salt->len, raw);
    hex_encode(raw, 12, hex);
    cleanup_free char *name = str_printf("wherry_%zu_%s=1", s->salts++, hex);
    add_step(s, NULL, "ARG", name);
}

/* NULL for a stage, and for scratch. */
static const struct build_base *base_of(const struct script *s, const char *name)
{
    const struct dockerfile *file = &s->build->file;
    for (size_t i = 0; i < file->inputs_n; i++)
        if (str_equal(file->inputs[i].name, name) && dockerfile_stage(file, name, s->stage) < 0)
            return &s->build->bases[i];
    return NULL;
}

/* Append what buildah calls the stage, image or context @name. */
static void put_name(const struct script *s, const char *name, struct buf *out)
{
    const struct build_base *base = base_of(s, name);
    int stage = dockerfile_stage(&s->build->file, name, s->stage);
    if (stage >= 0)
        buf_printf(out, "wherry-stage-%d", stage);
    else
        buf_puts(out, base ? base->id : name);
}

static char *absolute(const struct build_scope *scope, const char *path)
{
    const char *here = str_or_empty(pair_get(scope->pairs, scope->pairs_n, WORKDIR));
    return *path == '/' ? str_copy(path) : str_printf("%s/%s", here, path);
}

/* A single file counts by its content, a folder by its whole context, a stage by the recipe. */
static void salt_bind(const struct script *s, const char *flag, const char *from, struct buf *salt)
{
    const struct build *b = s->build;
    const struct build_base *base = from ? base_of(s, from) : NULL;
    cleanup_free char *source = dockerfile_mount_option(flag, "source");
    char digest[DIGEST_TEXT];
    struct err ignored;
    if (from) {
        recipe_digest(&b->order->recipe, digest);
        buf_puts(salt, base ? str_or_empty(base->folder) : digest);
        return;
    }
    if (!source)
        source = dockerfile_mount_option(flag, "src");
    struct open_how how = {.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK, .resolve = RESOLVE_IN_ROOT};
    cleanup_free char *path = str_printf("%s/work/context", b->root);
    cleanup_close int context = open(path, O_PATH | O_CLOEXEC);
    cleanup_close int fd =
        (int)syscall(SYS_openat2, context, str_or_empty(source), &how, sizeof(how));
    bool single = fd >= 0 && digest_file_text(fd, digest, &ignored) == 0;
    buf_puts(salt, single ? digest : b->order->recipe.context);
}

static void put_mount(const struct script *s, const char *written, struct buf *out,
                      struct buf *salt)
{
    const struct build_scope *scope = &s->scopes[s->stage];
    cleanup_free char *global = dockerfile_expand(written, &s->build->file.globals, true);
    cleanup_free char *flag = dockerfile_expand(written, scope, true);
    cleanup_free char *from = dockerfile_mount_option(global, "from");
    cleanup_free char *type = dockerfile_mount_option(flag, "type");
    if (!type || str_equal(type, "bind"))
        salt_bind(s, flag, from, salt);
    buf_printf(out, "--mount=type=%s", type ? type : "bind");
    for (char *rest = flag + strlen("--mount="), *value; (value = strsep(&rest, ","));) {
        const char *key = strsep(&value, "=");
        if (str_equal(key, "from") && from) {
            buf_puts(out, ",from=");
            put_name(s, from, out);
        } else if (value && (str_equal(key, "target") || str_equal(key, "dst") ||
                             str_equal(key, "destination"))) {
            cleanup_free char *path = absolute(scope, value);
            buf_printf(out, ",target=%s", path);
        } else if (str_equal(key, "required") && !value) {
            buf_puts(out, ",required=true");
        } else if (str_equal(key, "env")) {
            /* The step's own user reads the file into the variable. */
            buf_puts(out, strstr(written, "mode=") ? "" : ",mode=0444");
        } else if (!str_equal(key, "type") && !str_equal(key, "sharing")) {
            buf_printf(out, ",%s%s%s", key, value ? "=" : "", str_or_empty(value));
        }
    }
}

static void put_flags(const struct script *s, const struct instruction *step, struct buf *out,
                      struct buf *salt)
{
    for (size_t i = 0; i < step->flags_n; i++) {
        const char *flag = step->flags[i];
        if (str_starts(flag, "--link") || str_starts(flag, "--start-interval=") ||
            str_equal(flag, "--network=default"))
            continue;
        if (str_starts(flag, "--mount=")) {
            put_mount(s, flag, out, salt);
        } else if (str_starts(flag, "--from=")) {
            cleanup_free char *name =
                dockerfile_expand(flag + strlen("--from="), &s->build->file.globals, true);
            buf_puts(out, "--from=");
            put_name(s, name, out);
        } else {
            cleanup_free char *value = dockerfile_expand(flag, &s->scopes[s->stage], true);
            buf_puts(out, flag);
            buf_puts(salt, value);
        }
        buf_putc(out, ' ');
    }
}

static int write_step(struct script *s, const struct instruction *step, struct err *err)
{
    const struct build *b = s->build;
    struct build_scope *scope = &s->scopes[s->stage];
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf salt = BUF_INIT;
    cleanup_free char *expanded = dockerfile_expand(step->rest, scope, true);
    bool run = str_equal(step->keyword, "RUN");
    put_flags(s, step, &text, &salt);
    if (run && build_secret_variables(b, step, &text, err) < 0)
        return err->code;
    if (!run && strchr(step->rest, '$'))
        buf_printf(&salt, " %s", expanded);
    if (salt.len > 0)
        add_salt(s, &salt);
    if (step->heredocs_n == 0)
        buf_puts(&text, step->rest);
    else if (run)
        build_heredoc_run(step, &text);
    else if (build_heredoc_copy(b, step, scope, &text, err) < 0)
        return err->code;
    add_step(s, step, step->heredocs_n && !run ? "COPY" : step->keyword, str_or_empty(text.data));
    if (str_equal(step->keyword, "ARG") || str_equal(step->keyword, "ENV"))
        dockerfile_declare(&b->file, &b->order->recipe, step, scope);
    if (str_equal(step->keyword, "WORKDIR")) {
        cleanup_free char *path = absolute(scope, expanded);
        recipe_set(&scope->pairs, &scope->pairs_n, WORKDIR, path);
    }
    if (s->text.len > 4UL * DOCKERFILE_BYTES_MAX)
        return dockerfile_error(&b->file, step->line, err,
                                "instruction is too long after variable expansion");
    return 0;
}

static void inherit(struct script *s, const char *name)
{
    struct build_scope *scope = &s->scopes[s->stage];
    const struct build_base *base = base_of(s, name);
    int parent = dockerfile_stage(&s->build->file, name, s->stage);
    if (parent >= 0)
        record_copy(&build_scope_type, &s->scopes[parent], scope);
    if (!base)
        return;
    recipe_set(&scope->pairs, &scope->pairs_n, WORKDIR, base->image.working_dir);
    for (char **variable = base->image.env; variable && *variable; variable++) {
        cleanup_free char *key = str_copy(*variable);
        char *value = key;
        strsep(&value, "=");
        recipe_set(&scope->pairs, &scope->pairs_n, key, value);
    }
}

static int write_from(struct script *s, struct err *err)
{
    const struct build *b = s->build;
    const struct build_stage *stage = &b->file.stages[s->stage];
    const struct instruction *from = &b->file.steps[stage->first];
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *platform = builder_platform(&stage->platform, stage->platform != NULL);
    if (!platform)
        return dockerfile_error(&b->file, from->line, err,
                                "this node builds for %s; set platform: %.40s on the service",
                                b->platform, stage->platform);
    inherit(s, stage->base);
    put_name(s, stage->base, &text);
    buf_printf(&text, " AS wherry-stage-%zu", s->stage);
    s->written++;
    s->salts = 0;
    add_step(s, from, "FROM", text.data);
    return 0;
}

static void put_quoted(const char *text, struct buf *out)
{
    buf_putc(out, '"');
    for (; *text; text++) {
        if (strchr("\"\\$", *text))
            buf_putc(out, '\\');
        buf_append(out, *text == '\n' ? " " : text, 1);
    }
    buf_putc(out, '"');
}

/* Not by --label: buildah would add a step that we do not count. */
static void write_labels(struct script *s)
{
    const struct recipe *recipe = &s->build->order->recipe;
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < recipe->labels_n; i++) {
        put_quoted(str_or_empty(recipe->labels[i].key), &text);
        buf_putc(&text, '=');
        put_quoted(str_or_empty(recipe->labels[i].value), &text);
        buf_putc(&text, ' ');
    }
    if (text.len > 0)
        add_step(s, NULL, "LABEL", text.data);
}

/* Those of @index and of what it starts from. */
static void write_volumes(struct script *s, size_t index)
{
    const struct dockerfile *file = &s->build->file;
    const struct build_stage *stage = &file->stages[index];
    int parent = dockerfile_stage(file, stage->base, index);
    const struct build_base *base =
        base_of(&(struct script){.build = s->build, .stage = index}, stage->base);
    if (parent >= 0)
        write_volumes(s, (size_t)parent);
    for (char **path = base ? base->image.volumes : NULL; path && *path; path++) {
        cleanup_buf struct buf list = BUF_INIT;
        buf_putc(&list, '[');
        buf_put_json(&list, *path);
        buf_putc(&list, ']');
        add_step(s, NULL, "VOLUME", list.data);
    }
    for (int64_t i = stage->first; i < stage->end; i++) {
        if (!str_equal(file->steps[i].keyword, "VOLUME"))
            continue;
        cleanup_free char *text = dockerfile_expand(file->steps[i].rest, &s->scopes[index], false);
        add_step(s, &file->steps[i], "VOLUME", text);
    }
}

static int write_stage(struct script *s, bool last, struct err *err)
{
    const struct build *b = s->build;
    const struct build_stage *stage = &b->file.stages[s->stage];
    bool marked = last && b->order->cache_from_n > 0;
    int rv = write_from(s, err);
    if (marked)
        add_step(s, NULL, "LABEL", BUILD_MARK_BEGIN);
    if (s->generation.len > 0)
        add_salt(s, &s->generation);
    for (int64_t i = stage->first + 1; i < stage->end && rv == 0; i++)
        if (!str_equal(b->file.steps[i].keyword, "VOLUME"))
            rv = write_step(s, &b->file.steps[i], err);
    if (last) {
        write_volumes(s, s->stage);
        write_labels(s);
    }
    if (marked)
        add_step(s, NULL, "LABEL", BUILD_MARK_END);
    return rv;
}

int build_script(struct build *b, struct err *err)
{
    const struct dockerfile *file = &b->file;
    struct script s = {.build = b, .scopes = mem_alloc(file->stages_n, sizeof(*s.scopes))};
    cleanup_free char *path = str_printf("%s/work/Dockerfile", b->root);
    size_t last = file->stages_n - 1;
    int rv = build_generation(b, &s.generation, err);
    while (!file->stages[last].needed)
        last--;
    if (file->backtick)
        buf_puts(&s.text, "# escape=`\n");
    for (int64_t i = 0; i < file->stages[0].first; i++)
        buf_printf(&s.text, "ARG %s\n", file->steps[i].rest);
    for (; s.stage <= last && rv == 0; s.stage++)
        if (file->stages[s.stage].needed)
            rv = write_stage(&s, s.stage == last, err);
    if (rv == 0)
        rv = file_write_fast(path, s.text.data, s.text.len, 0644, err);
    record_free_list(&build_scope_type, s.scopes, file->stages_n);
    buf_release(&s.text);
    buf_release(&s.generation);
    return rv;
}
