/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Dockerfile that buildah gets: the needed stages, with images named by their ids.
 *
 * People write for BuildKit. Where buildah 1.28 differs, this file and generate_*.c make up for it:
 * - It stops reading, without an error, at a line of 64 KiB. Long lines are continued.
 * - It knows only ${NAME:-word} and ${NAME:+word}. An ARG carries the value of each other form.
 * - It commits no layer for WORKDIR, so the directory would be lost, or get the wrong owner.
 * - Its cache overlooks the content of bind mounts, the options of COPY, and the values of
 *   variables outside RUN. A step before such a one carries their digest: its salt.
 * - Of two cached layers it takes the older, which would undo a build with --no-cache. The time of
 *   the last such build is a salt too.
 */
#include "runtime/builder/script.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <ctype.h>

enum {
    LINE_BYTES = 16 << 10,
};

/* A continuation line must not look like a comment or end the one before with an escape. */
static void put_line(struct script *s, const char *line)
{
    for (size_t len = 0; *line; line++, len++) {
        if (len >= LINE_BYTES && isalnum((unsigned char)*line) && !strchr("\\`", line[-1])) {
            buf_puts(&s->text, s->build->file.backtick ? "`\n" : "\\\n");
            len = 0;
        }
        buf_putc(&s->text, *line);
    }
    buf_putc(&s->text, '\n');
}

void script_add(struct script *s, const struct instruction *shown, const char *keyword,
                const char *text)
{
    struct build *b = s->build;
    cleanup_free char *line = str_printf("%s %s", keyword, str_or_empty(text));
    LIST_ADD(b->steps) = (struct build_step){.stage = s->written, .shown = shown};
    s->stage->has_layer |=
        str_equal(keyword, "RUN") || str_equal(keyword, "COPY") || str_equal(keyword, "ADD");
    put_line(s, line);
}

void script_add_layer(struct script *s, const struct instruction *shown)
{
    script_add(s, shown, "COPY", "--from=" BUILD_FILES " " BUILD_EMPTY " /");
}

void script_add_stage(struct script *s, const struct instruction *shown, const char *name,
                      const char *command)
{
    struct build *b = s->build;
    const struct build_step added[] = {{.stage = s->written},
                                       {.stage = s->written, .shown = shown}};
    cleanup_free char *current = str_copy(s->text.data + s->offset);
    cleanup_free char *run = str_printf("RUN %s", command);
    s->text.len = s->offset;
    buf_printf(&s->text, "FROM scratch AS %s\n", name);
    put_line(s, run);
    s->offset = s->text.len;
    buf_puts(&s->text, current);
    size_t at = b->steps_n;
    b->steps_n += ARRAY_SIZE(added);
    b->steps = mem_resize(b->steps, b->steps_n, sizeof(*b->steps));
    for (; at > 0 && b->steps[at - 1].stage == s->written; at--)
        b->steps[at - 1 + ARRAY_SIZE(added)] =
            (struct build_step){.stage = s->written + 1, .shown = b->steps[at - 1].shown};
    memcpy(&b->steps[at], added, sizeof(added));
    s->written++;
}

static void add_salt(struct script *s, const struct buf *salt)
{
    unsigned char raw[DIGEST_BYTES];
    char hex[25];
    digest_of(salt->data, salt->len, raw);
    hex_encode(raw, 12, hex);
    cleanup_free char *name = str_printf("wherry_%zu_%s=1", s->salts++, hex);
    script_add(s, NULL, "ARG", name);
}

const struct build_base *script_base(const struct script *s, const char *name)
{
    const struct dockerfile *file = &s->build->file;
    for (size_t i = 0; i < file->inputs_n; i++)
        if (str_equal(file->inputs[i].name, name) && dockerfile_stage(file, name, s->index) < 0)
            return &s->build->bases[i];
    return NULL;
}

void script_put_name(const struct script *s, const char *name, struct buf *out)
{
    const struct build_base *base = script_base(s, name);
    int stage = dockerfile_stage(&s->build->file, name, s->index);
    if (stage >= 0)
        buf_printf(out, "wherry-stage-%d", stage);
    else
        buf_puts(out, base ? base->id : name);
}

void script_put_quoted(const char *text, struct buf *out)
{
    buf_putc(out, '"');
    for (; *text; text++) {
        if (strchr("\"\\$", *text))
            buf_putc(out, '\\');
        buf_append(out, *text == '\n' ? " " : text, 1);
    }
    buf_putc(out, '"');
}

static void on_value(void *arg, const char *value, struct buf *out)
{
    struct script *s = arg;
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "wherry_value_%zu=", s->values);
    script_put_quoted(value, &text);
    script_add(s, NULL, "ARG", text.data);
    buf_printf(out, "${wherry_value_%zu}", s->values++);
}

void script_simplify(struct script *s, const char *text, struct buf *out)
{
    dockerfile_simplify(text, &s->stage->scope, on_value, s, out);
}

char *script_absolute(const struct script *s, const char *path)
{
    const struct build_scope *scope = &s->stage->scope;
    const char *here = str_or_empty(pair_get(scope->pairs, scope->pairs_n, SCRIPT_WORKDIR));
    return *path == '/' ? str_copy(path) : str_printf("%s/%s", here, path);
}

static bool is_one_of(const struct instruction *step, const char *keywords)
{
    cleanup_free char *word = str_printf(" %s ", step->keyword);
    return strstr(keywords, word) != NULL;
}

/* Check the variables of @step, and append their effect to @salt. */
static int salt_variables(const struct script *s, const struct instruction *step, struct buf *salt,
                          struct err *err)
{
    const struct build_scope *scope = &s->stage->scope;
    bool expands = is_one_of(step, " ADD COPY ENV EXPOSE LABEL STOPSIGNAL USER VOLUME WORKDIR ");
    for (size_t i = 0; i < step->flags_n; i++) {
        cleanup_free char *value = dockerfile_expand(step->flags[i], scope, true);
        if (dockerfile_check_variables(step->flags[i], scope, true, err) < 0)
            return err->code;
        if (str_starts(value, "--chown=") || str_starts(value, "--chmod="))
            buf_puts(salt, value);
    }
    if ((expands || str_equal(step->keyword, "ARG")) && strchr(step->rest, '$')) {
        cleanup_free char *value = dockerfile_expand(step->rest, scope, true);
        buf_printf(salt, " %s", value);
    }
    return expands ? dockerfile_check_variables(step->rest, scope, true, err) : 0;
}

static void put_other(struct script *s, const struct instruction *step, struct buf *out)
{
    for (size_t i = 0; i < step->flags_n; i++) {
        if (str_starts(step->flags[i], "--start-interval="))
            build_say(s->build,
                      "warning: %s:%lld: --start-interval is ignored: set "
                      "healthcheck.start_interval on the service",
                      s->build->file.name, (long long)step->line);
        else
            buf_printf(out, "%s ", step->flags[i]);
    }
    if (is_one_of(step, " CMD ENTRYPOINT "))
        script_put_command(s, step, out);
    else if (is_one_of(step, " ENV LABEL STOPSIGNAL USER WORKDIR "))
        script_simplify(s, step->rest, out);
    else
        buf_puts(out, step->rest);
}

/* True when @next, which may be NULL, creates the working directory just as WORKDIR should. */
static bool creates_workdir(const struct script *s, const struct instruction *next)
{
    return next && (str_equal(next->keyword, "RUN") ||
                    (is_one_of(next, " ADD COPY ") && next->flags_n == 0 && !s->stage->has_user));
}

static int write_step(struct script *s, const struct instruction *step,
                      const struct instruction *next, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT, salt = BUF_INIT;
    bool copies = is_one_of(step, " ADD COPY ");
    int rv = salt_variables(s, step, &salt, err);
    if (rv < 0 || is_one_of(step, " EXPOSE VOLUME "))
        return rv < 0 ? rv : script_note(s, step, err);
    if (copies)
        rv = script_put_copy(s, step, &text, err);
    else if (str_equal(step->keyword, "RUN"))
        rv = script_put_run(s, step, &text, &salt, err);
    else
        put_other(s, step, &text);
    if (rv < 0 || script_note(s, step, err) < 0)
        return err->code;
    if (str_equal(step->keyword, "ARG") && strstr(step->rest, "${")) {
        buf_reset(&text);
        script_put_args(step, &s->stage->scope, &text);
    }
    if (salt.len > 0)
        add_salt(s, &salt);
    char *arguments = text.data;
    const char *keyword = copies ? strsep(&arguments, " ") : step->keyword;
    if (keyword)
        script_add(s, step, keyword, arguments);
    if (!keyword || (str_equal(keyword, "WORKDIR") && !creates_workdir(s, next)))
        script_add_layer(s, keyword ? NULL : step);
    if (s->text.len > 4UL * DOCKERFILE_BYTES_MAX)
        return err_set(err, ERR_INVALID, "instruction is too long after variable expansion");
    return 0;
}

static int write_from(struct script *s, struct err *err)
{
    const struct build *b = s->build;
    const struct build_stage *stage = &b->file.stages[s->index];
    const struct instruction *from = &b->file.steps[stage->first];
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *platform = builder_platform(&stage->platform, stage->platform != NULL);
    if (!platform)
        return dockerfile_error(&b->file, from->line, err,
                                "cannot build for the platform of this FROM, because this node "
                                "builds for %s; set 'platform: %.40s' on the service",
                                b->platform, stage->platform);
    script_put_name(s, stage->base, &text);
    buf_printf(&text, " AS wherry-stage-%zu", s->index);
    s->stage = &s->stages[s->index];
    s->written++;
    s->offset = s->text.len;
    s->salts = s->values = 0;
    script_add(s, from, "FROM", text.data);
    return 0;
}

static int write_stage(struct script *s, bool last, struct err *err)
{
    const struct build *b = s->build;
    const struct build_stage *stage = &b->file.stages[s->index];
    bool marked = last && b->order->cache_from_n > 0;
    if (write_from(s, err) < 0)
        return err->code;
    if (marked)
        script_add(s, NULL, "LABEL", BUILD_MARK_BEGIN);
    if (s->generation.len > 0)
        add_salt(s, &s->generation);
    script_inherit(s, stage->base);
    for (int64_t i = stage->first + 1; i < stage->end; i++) {
        const struct instruction *step = &b->file.steps[i];
        if (!last && str_equal(step->keyword, "ONBUILD"))
            continue; /* dockerfile_resolve() has passed it on */
        if (write_step(s, step, i + 1 < stage->end ? step + 1 : NULL, err) < 0)
            return err_wrap(err, "%s:%lld", b->file.name, (long long)step->line);
    }
    if (last && !s->stage->has_layer) /* a container needs one */
        script_add_layer(s, NULL);
    if (last)
        script_add_settings(s);
    if (marked)
        script_add(s, NULL, "LABEL", BUILD_MARK_END);
    return 0;
}

static void write_globals(struct script *s)
{
    const struct dockerfile *file = &s->build->file;
    if (file->backtick)
        buf_puts(&s->text, "# escape=`\n");
    for (int64_t i = 0; i < file->stages[0].first; i++) {
        cleanup_buf struct buf line = BUF_INIT;
        buf_puts(&line, "ARG ");
        script_put_args(&file->steps[i], &file->globals, &line);
        put_line(s, line.data);
    }
}

static void script_release(struct script *s)
{
    for (size_t i = 0; i < s->build->file.stages_n; i++) {
        struct script_stage *stage = &s->stages[i];
        build_scope_cleanup(&stage->scope);
        build_scope_cleanup(&stage->args);
        build_scope_cleanup(&stage->ports);
        build_scope_cleanup(&stage->volumes);
        free(stage->shell);
    }
    free(s->stages);
    buf_release(&s->text);
    buf_release(&s->generation);
}

int build_script(struct build *b, struct err *err)
{
    const struct dockerfile *file = &b->file;
    struct script s = {.build = b, .stages = mem_alloc(file->stages_n, sizeof(*s.stages))};
    cleanup_free char *path = str_printf("%s/work/Dockerfile", b->root);
    cleanup_free char *empty = str_printf("%s/work/" BUILD_FILES "/" BUILD_EMPTY, b->root);
    size_t last = file->stages_n - 1;
    int rv = file_mkdirs(empty, 0755, err);
    if (rv == 0)
        rv = build_generation(b, &s.generation, err);
    while (!file->stages[last].needed)
        last--;
    write_globals(&s);
    for (; s.index <= last && rv == 0; s.index++)
        if (file->stages[s.index].needed)
            rv = write_stage(&s, s.index == last, err);
    if (rv == 0)
        rv = file_write_fast(path, s.text.data, s.text.len, 0644, err);
    script_release(&s);
    return rv;
}
