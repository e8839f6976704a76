/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RUN with its mounts, its network and its here-documents. What buildah cannot do is asked of
 * wherry-image, by the targets of mounts (runtime/image/format/run_step_mounts.h).
 */
#include "runtime/builder/script.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "runtime/image/format/run_step_mounts.h"

#include <ctype.h>
#include <fcntl.h>
#include <jansson.h>
#include <sys/stat.h>

#define SCRIPT_PATH "/dev/pipes/script"

enum {
    ARGUMENT_MAX = 120 << 10, /* the kernel refuses an argument of 128 KiB */
};

/* The options of a --mount that we act on. They point into the flag. */
struct mount {
    const char *type, *target, *source, *id, *env;
    bool writable, read_only;
    struct buf others; /* for buildah */
};

static bool is_true(const char *value)
{
    return !value || str_equal(value, "1") || tolower((unsigned char)*value) == 't';
}

static void read_option(struct mount *m, const char *key, const char *value)
{
    if (str_equal(key, "type")) {
        m->type = value;
    } else if (str_equal(key, "target") || str_equal(key, "dst") || str_equal(key, "destination")) {
        m->target = value;
    } else if (str_equal(key, "source") || str_equal(key, "src")) {
        m->source = value;
    } else if (str_equal(key, "id")) {
        m->id = value;
    } else if (str_equal(key, "env")) {
        m->env = value;
    } else if (str_equal(key, "rw") || str_equal(key, "readwrite")) {
        m->read_only = !(m->writable = is_true(value));
    } else if (str_equal(key, "ro") || str_equal(key, "readonly")) {
        m->writable = !(m->read_only = is_true(value));
    } else if (str_equal(key, "required")) {
        buf_printf(&m->others, ",required=%s", is_true(value) ? "true" : "false");
    } else if (str_equal(key, "size") && value) { /* the kernel takes "10m", but not "10MiB" */
        buf_printf(&m->others, ",tmpfs-size=%.*s", (int)strcspn(value, "iIbB"), value);
    } else if (*key && !str_equal(key, "sharing") && !str_equal(key, "from")) {
        buf_printf(&m->others, ",%s%s%s", key, value ? "=" : "", str_or_empty(value));
    }
}

static void read_mount(char *options, struct mount *m)
{
    for (char *value; (value = strsep(&options, ","));) {
        char *key = strsep(&value, "=");
        for (char *c = key; *c && key[1]; c++) /* but not buildah's own Z and U */
            *c = (char)tolower((unsigned char)*c);
        read_option(m, key, value);
    }
    m->type = m->type ? m->type : "bind";
}

/* A single file counts by its content, a directory by its whole context, a stage by all inputs. */
void script_salt_source(const struct script *s, const char *source, const char *from,
                        struct buf *salt)
{
    const struct build *b = s->build;
    const struct build_base *base = from ? script_base(s, from) : NULL;
    char digest[DIGEST_TEXT];
    struct err ignored;
    if (base) {
        buf_puts(salt, str_or_empty(base->folder));
    } else if (from) {
        recipe_digest(&b->order->recipe, digest);
        buf_printf(salt, "%s%s", digest, str_or_empty(s->generation.data));
        for (size_t i = 0; i < b->file.inputs_n; i++)
            buf_puts(salt, b->bases[i].id);
    } else {
        cleanup_free char *path = str_printf("%s/work/context", b->root);
        cleanup_close int context = open(path, O_PATH | O_CLOEXEC);
        cleanup_close int fd = build_open_file(context, str_or_empty(source));
        bool single = fd >= 0 && digest_file_text(fd, digest, &ignored) == 0;
        buf_puts(salt, single ? digest : b->order->recipe.context);
    }
}

/* @path from the root, without "." and "..", which would also apply to a prefix. The root is "/.".
 * The caller frees it. */
static char *clean_path(const char *path)
{
    struct buf out = BUF_INIT;
    cleanup_free char *copy = str_copy(path);
    for (char *rest = copy, *name; (name = strsep(&rest, "/"));) {
        if (str_equal(name, "..") && out.len > 0) {
            out.len = (size_t)(strrchr(out.data, '/') - out.data);
            out.data[out.len] = '\0';
        } else if (*name && !str_equal(name, ".") && !str_equal(name, "..")) {
            buf_printf(&out, "/%s", name);
        }
    }
    buf_puts(&out, out.len > 0 ? "" : "/.");
    return buf_take(&out);
}

static int put_secret(const struct script *s, const struct mount *m, struct buf *out,
                      struct err *err)
{
    const char *id = m->source ? m->source : m->id ? m->id : basename(str_or_empty(m->target));
    const char *others = str_or_empty(m->others.data);
    if (!*id)
        return err_set(err, ERR_INVALID, "a secret mount requires id= or target=");
    cleanup_free char *absolute =
        m->target ? script_absolute(s, m->target) : str_printf("/run/secrets/%s", id);
    cleanup_free char *path = clean_path(absolute);
    if (m->env)
        buf_printf(out, "--mount=type=secret,id=%s,target=" BUILD_STEP_ENV "%s%s ", id, m->env,
                   others);
    if (m->target || !m->env)
        buf_printf(out, "--mount=type=secret,id=%s,target=" BUILD_STEP_MOUNT "%s%s ", id, path,
                   others);
    return 0;
}

/* Append @source with its links resolved inside the context that is called @name. */
static int put_source(const struct script *s, const char *name, const char *source, struct buf *out,
                      struct err *err)
{
    cleanup_free char *path = str_printf("%s/work/%s", s->build->root, name);
    cleanup_free char *top = realpath(path, NULL);
    cleanup_close int context = open(path, O_PATH | O_CLOEXEC);
    cleanup_close int fd = open_inside(context, source, O_PATH);
    cleanup_free char *link = str_printf("/proc/self/fd/%d", fd);
    cleanup_free char *resolved = fd < 0 ? NULL : realpath(link, NULL);
    if (!top || !resolved || !str_starts(resolved, top))
        return err_set(err, ERR_NOTFOUND,
                       "%.100s not found in the build context, or excluded by .dockerignore",
                       source);
    if (strpbrk(resolved + strlen(top), ", \t\r\n\"'$\\"))
        return err_set(err, ERR_UNSUPPORTED, "cannot mount %.100s: its path has special characters",
                       source);
    buf_printf(out, ",source=.%s", resolved + strlen(top));
    return 0;
}

static int put_file_system(const struct script *s, const struct mount *m, const char *from,
                           struct buf *out, struct buf *salt, struct err *err)
{
    /* A cache that starts from a stage would write into that stage. It is not kept instead. */
    bool seeded = from && str_equal(m->type, "cache"), bind = seeded || str_equal(m->type, "bind");
    bool ssh = str_equal(m->type, "ssh"); /* its target is also in SSH_AUTH_SOCK */
    bool overlay = seeded ? !m->read_only : bind && m->writable;
    cleanup_free char *absolute = script_absolute(s, str_or_empty(m->target));
    cleanup_free char *path = clean_path(absolute);
    if (!m->target && !ssh)
        return err_set(err, ERR_INVALID, "a %.20s mount requires target=", m->type);
    if (bind)
        script_salt_source(s, m->source, from, salt);
    buf_printf(out, "--mount=type=%s", bind ? "bind" : m->type);
    if (from) {
        buf_puts(out, ",from=");
        script_put_name(s, from, out);
    }
    const struct build_base *base = from ? script_base(s, from) : NULL;
    bool narrowed = bind && *str_or_empty(m->source), in_context = !from || (base && base->folder);
    if (narrowed && in_context &&
        put_source(s, base ? base->id : "context", m->source, out, err) < 0)
        return err->code;
    if (m->id && !bind)
        buf_printf(out, ",id=%s", m->id);
    if (m->target)
        buf_printf(out, ",target=%s%s",
                   ssh       ? ""
                   : overlay ? BUILD_STEP_OVERLAY
                             : BUILD_STEP_MOUNT,
                   path);
    if (narrowed && !in_context) {
        cleanup_free char *source = clean_path(m->source);
        buf_printf(out, BUILD_STEP_SOURCE "%s", source);
    }
    buf_printf(out, "%s%s ", m->read_only ? ",ro" : "", seeded ? "" : str_or_empty(m->others.data));
    return 0;
}

static int put_mount(const struct script *s, const char *written, struct buf *out, struct buf *salt,
                     struct err *err)
{
    cleanup_free char *global = dockerfile_expand(written, &s->build->file.globals, true);
    cleanup_free char *flag = dockerfile_expand(written, &s->stage->scope, true);
    cleanup_free char *from = dockerfile_mount_option(global, "from");
    struct mount m = {0};
    if (strpbrk(flag, " \t\n"))
        return err_set(err, ERR_UNSUPPORTED, "white space in --mount is not supported");
    read_mount(flag + strlen("--mount="), &m);
    int rv = str_equal(m.type, "secret") ? put_secret(s, &m, out, err)
                                         : put_file_system(s, &m, from, out, salt, err);
    buf_release(&m.others);
    return rv;
}

static int put_flag(const struct script *s, const struct instruction *step, const char *flag,
                    struct buf *out, struct buf *salt, struct err *err)
{
    cleanup_free char *value = dockerfile_expand(flag, &s->stage->scope, true);
    if (str_starts(flag, "--mount="))
        return put_mount(s, flag, out, salt, err);
    if (str_equal(value, "--network=none"))
        buf_puts(out, "--mount=type=tmpfs,target=" BUILD_STEP_NO_NETWORK " ");
    else if (str_equal(value, "--network=host"))
        build_say(s->build,
                  "warning: %s:%lld: --network=host is ignored: builds run in an isolated network",
                  s->build->file.name, (long long)step->line);
    else if (!str_equal(value, "--network=default") && !str_equal(value, "--security=sandbox"))
        return err_set(err, ERR_UNSUPPORTED,
                       "RUN %.60s is not supported; supported are --mount and --network=none",
                       value);
    return 0;
}

/* The script that the here-documents of @step make. True: it is a program with a #! line. */
static bool put_script(const struct instruction *step, struct buf *out)
{
    const char *rest = step->rest + strspn(step->rest, "<- \t");
    cleanup_free char *name = dockerfile_word(&rest);
    if (name && !*rest && *step->rest == '<') {
        buf_puts(out, step->heredocs[0].text);
        return str_starts(step->heredocs[0].text, "#!");
    }
    buf_printf(out, "%s\n", step->rest);
    for (size_t i = 0; i < step->heredocs_n; i++)
        buf_printf(out, "%s%s\n", step->heredocs[i].text, step->heredocs[i].name);
    return false;
}

/* The file is named after its content, so that the cache notices a change. */
static int put_heredocs(const struct script *s, const struct instruction *step, struct buf *out,
                        struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    unsigned char raw[DIGEST_BYTES];
    char name[DIGEST_HEX + 1];
    bool program = put_script(step, &text);
    json_auto_t *utf8 = json_string(str_or_empty(text.data));
    digest_of(str_or_empty(text.data), text.len, raw);
    hex_encode(raw, sizeof(raw), name);
    cleanup_free char *path = str_printf("%s/work/" BUILD_FILES "/%s", s->build->root, name);
    if (file_write_fast(path, str_or_empty(text.data), text.len, 0755, err) < 0)
        return err->code;
    chmod(path, 0755); /* whatever the umask */
    /* Newer versions of buildah hash the times of a mounted file. */
    utimensat(AT_FDCWD, path, (struct timespec[2]){{0}}, 0);
    buf_printf(out, "--mount=type=bind,from=" BUILD_FILES ",source=%s,target=%s", name,
               program                            ? SCRIPT_PATH " " SCRIPT_PATH
               : text.len > ARGUMENT_MAX || !utf8 ? SCRIPT_PATH " . " SCRIPT_PATH
                                                  : BUILD_STEP_SCRIPT " exit 1");
    return 0;
}

int script_put_run(struct script *s, const struct instruction *step, struct buf *out,
                   struct buf *salt, struct err *err)
{
    for (size_t i = 0; i < step->flags_n; i++)
        if (put_flag(s, step, step->flags[i], out, salt, err) < 0)
            return err->code;
    if (step->heredocs_n > 0 && put_heredocs(s, step, out, err) < 0)
        return err->code;
    s->build->adjusts_steps |= out->len > 0;
    if (step->heredocs_n == 0)
        buf_puts(out, step->rest);
    return 0;
}
