/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings of a stage, where buildah 1.28 gets them wrong:
 * - It drops what RUN writes below a VOLUME, and ignores EXPOSE 53/udp after EXPOSE 53/tcp. So
 *   volumes and ports, the base image's too, move to the very end.
 * - A stage does not inherit the arguments of the stage that it starts from.
 * - CMD and ENTRYPOINT ignore SHELL.
 */
#include "runtime/builder/script.h"

#include "base/base.h"

#include <jansson.h>

#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static void set(struct build_scope *scope, const char *key, const char *value)
{
    recipe_set(&scope->pairs, &scope->pairs_n, key, value);
}

static void put_variable(const char *name, const char *value, struct buf *out)
{
    buf_printf(out, "%s%s", name, value ? "=" : "");
    if (value)
        script_put_quoted(value, out);
    buf_putc(out, ' ');
}

static void inherit_image(struct script_stage *stage, const struct build_base *base)
{
    const struct image *image = &base->image;
    set(&stage->scope, SCRIPT_WORKDIR, image->working_dir);
    for (char **variable = image->env; variable && *variable; variable++) {
        cleanup_free char *key = str_copy(*variable);
        char *value = key;
        strsep(&value, "=");
        set(&stage->scope, key, value);
    }
    for (char **path = image->volumes; path && *path; path++)
        set(&stage->volumes, *path, "");
    for (char **port = image->exposed; port && *port; port++)
        set(&stage->ports, *port, "");
    stage->shell = str_copy(base->shell);
    stage->has_user = *str_or_empty(image->user);
    stage->has_layer = image->layer_dirs && *image->layer_dirs;
}

void script_inherit(struct script *s, const char *base)
{
    cleanup_buf struct buf args = BUF_INIT;
    struct script_stage *stage = s->stage;
    int index = dockerfile_stage(&s->build->file, base, s->index);
    if (index < 0) {
        set(&stage->scope, "PATH", DEFAULT_PATH);
        if (script_base(s, base))
            inherit_image(stage, script_base(s, base));
        return;
    }
    const struct script_stage *parent = &s->stages[index];
    record_copy(&build_scope_type, &parent->scope, &stage->scope);
    record_copy(&build_scope_type, &parent->args, &stage->args);
    record_copy(&build_scope_type, &parent->ports, &stage->ports);
    record_copy(&build_scope_type, &parent->volumes, &stage->volumes);
    stage->shell = str_copy(parent->shell);
    stage->has_user = parent->has_user;
    stage->has_layer = parent->has_layer;
    for (size_t i = 0; i < stage->args.pairs_n; i++)
        put_variable(stage->args.pairs[i].key, str_or_empty(stage->args.pairs[i].value), &args);
    if (args.len > 0)
        script_add(s, NULL, "ARG", args.data);
}

/* The next name in the arguments of an ARG, or NULL. The caller frees it. */
static char *next_name(const char **rest)
{
    char *word = dockerfile_word(rest);
    if (word)
        word[strcspn(word, "=")] = '\0';
    return word;
}

static const char *value_of(const struct build_scope *scope, const char *name)
{
    for (size_t i = 0; i < scope->pairs_n; i++)
        if (str_equal(scope->pairs[i].key, name))
            return str_or_empty(scope->pairs[i].value);
    return NULL;
}

void script_put_args(const struct instruction *step, const struct build_scope *scope,
                     struct buf *out)
{
    const char *rest = step->rest;
    for (char *name; (name = next_name(&rest)); free(name))
        put_variable(name, value_of(scope, name), out);
}

/* For buildah, as for Docker's classic builder, ENV wins over a later ARG. For BuildKit it loses.
 */
static int note_args(struct script *s, const struct instruction *step, struct err *err)
{
    cleanup_of(build_scope) struct build_scope before = {0};
    struct script_stage *stage = s->stage;
    struct build *b = s->build;
    const char *rest = step->rest;
    record_copy(&build_scope_type, &stage->scope, &before);
    if (dockerfile_declare(&b->file, &b->order->recipe, step, &stage->scope, err) < 0)
        return err->code;
    for (char *name; (name = next_name(&rest)); free(name)) {
        const char *old = value_of(&before, name), *value = value_of(&stage->scope, name);
        if (old && !str_equal(old, value) && !str_equal(old, value_of(&stage->args, name))) {
            build_say(b,
                      "warning: %s:%lld: ARG %.60s is ignored, because ENV has set it: rename it",
                      b->file.name, (long long)step->line, name);
            set(&stage->scope, name, old);
        } else if (value) {
            set(&stage->args, name, value);
        }
    }
    return 0;
}

int script_note(struct script *s, const struct instruction *step, struct err *err)
{
    struct script_stage *stage = s->stage;
    const char *keyword = step->keyword;
    if (str_equal(keyword, "EXPOSE"))
        return dockerfile_add_ports(step, &stage->scope, &stage->ports, err);
    if (str_equal(keyword, "VOLUME"))
        return dockerfile_add_volumes(step, &stage->scope, &stage->volumes, err);
    if (str_equal(keyword, "ARG"))
        return note_args(s, step, err);
    if (str_equal(keyword, "ENV"))
        return dockerfile_declare(&s->build->file, &s->build->order->recipe, step, &stage->scope,
                                  err);
    if (str_equal(keyword, "WORKDIR")) {
        cleanup_free char *expanded = dockerfile_expand(step->rest, &stage->scope, true);
        cleanup_free char *path = script_absolute(s, expanded);
        set(&stage->scope, SCRIPT_WORKDIR, path);
    } else if (str_equal(keyword, "SHELL")) {
        free(stage->shell);
        stage->shell = str_copy(step->rest);
    }
    stage->has_user |= str_equal(keyword, "USER");
    return 0;
}

void script_put_command(const struct script *s, const struct instruction *step, struct buf *out)
{
    json_auto_t *exec = dockerfile_exec_form(step->rest);
    json_auto_t *words = dockerfile_exec_form(str_or_empty(s->stage->shell));
    bool wrapped = !exec && *step->rest && json_array_size(words) > 0 &&
                   json_array_append_new(words, json_string(step->rest)) == 0;
    cleanup_free char *text = wrapped ? json_dumps(words, JSON_COMPACT) : NULL;
    buf_puts(out, text ? text : step->rest);
}

/* The last step of the current stage that has @keyword, or NULL. */
static const struct instruction *last_step(const struct script *s, const char *keyword)
{
    const struct dockerfile *file = &s->build->file;
    for (int64_t i = file->stages[s->index].end; i-- > file->stages[s->index].first;)
        if (str_equal(file->steps[i].keyword, keyword))
            return &file->steps[i];
    return NULL;
}

void script_add_settings(struct script *s)
{
    const struct recipe *recipe = &s->build->order->recipe;
    const struct script_stage *stage = s->stage;
    cleanup_buf struct buf ports = BUF_INIT, volumes = BUF_INIT, labels = BUF_INIT;
    for (size_t i = 0; i < stage->ports.pairs_n; i++) {
        script_put_quoted(stage->ports.pairs[i].key, &ports);
        buf_putc(&ports, ' ');
    }
    for (size_t i = 0; i < stage->volumes.pairs_n; i++) {
        cleanup_buf struct buf path = BUF_INIT;
        script_put_quoted(stage->volumes.pairs[i].key, &path);
        buf_putc(&volumes, i ? ',' : '[');
        buf_put_json(&volumes, path.data);
        buf_puts(&volumes, i + 1 == stage->volumes.pairs_n ? "]" : "");
    }
    /* Not by --label: buildah would add a step that we do not count. */
    for (size_t i = 0; i < recipe->labels_n; i++) {
        script_put_quoted(str_or_empty(recipe->labels[i].key), &labels);
        put_variable("", str_or_empty(recipe->labels[i].value), &labels);
    }
    if (ports.len > 0)
        script_add(s, last_step(s, "EXPOSE"), "EXPOSE", ports.data);
    if (volumes.len > 0)
        script_add(s, last_step(s, "VOLUME"), "VOLUME", volumes.data);
    if (labels.len > 0)
        script_add(s, NULL, "LABEL", labels.data);
}
