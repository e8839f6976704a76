/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/os_update.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "base/fs/file.h"
#include "cli/machine/os_reboot.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FORMAT = 1,
    MANIFEST_MAX = 4096,
    PIECE_BYTES = 16 << 20, /* in memory at a time, for each node */
    PREFIX = sizeof("sha256:") - 1,
};

static const struct part {
    const char *file, *size_key;
} parts[] = {
    {"manifest", NULL},
    {"linux", "LINUX_SIZE"},
    {"initrd", "INITRD_SIZE"},
    {"root.erofs", "ROOT_SIZE"},
};

static bool has_file(const char *directory, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", directory, name);
    return file_exists(path);
}

bool os_update_is_at(const char *path)
{
    return path && (has_file(path, "manifest") || has_file(path, "root.erofs") ||
                    has_file(path, "disk.img"));
}

int os_update_refuse_file(const char *path, struct err *err)
{
    const char *slash = strrchr(str_or_empty(path), '/');
    const char *name = slash ? slash + 1 : path;
    if (!str_equal(name, "disk.img") && !str_equal(name, "root.erofs"))
        return 0;
    return err_set(err, ERR_INVALID,
                   "cannot update the OS image from a single file, only from the whole directory "
                   "that 'wherry machine os build' wrote: use --from %.*s",
                   slash ? (int)(name - path) : 1, slash ? path : ".");
}

/* 0 if it is missing or invalid. */
static int64_t number(const struct buf *manifest, const char *key)
{
    cleanup_free char *text = script_value(manifest, key);
    return strlen(text) <= 12 && !text[strspn(text, "0123456789")] ? strtoll(text, NULL, 10) : 0;
}

static bool copy_word(const struct buf *manifest, const char *key, char *out, size_t size)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._+~-";
    cleanup_free char *text = script_value(manifest, key);
    return *text && !text[strspn(text, allowed)] && (size_t)snprintf(out, size, "%s", text) < size;
}

static int add_sizes(struct os_update *u, const struct buf *manifest, struct err *err)
{
    for (const struct part *p = parts; p < parts + ARRAY_SIZE(parts); p++) {
        cleanup_free char *path = str_printf("%s/%s", u->directory, p->file);
        struct stat st;
        if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
            return err_set(err, ERR_NOTFOUND, "the update is incomplete: %s is missing", p->file);
        const int64_t wanted = p->size_key ? number(manifest, p->size_key) : st.st_size;
        if (st.st_size != wanted)
            return err_set(err, ERR_CORRUPT,
                           "the update is %s: %s has %" PRId64 " bytes instead of %" PRId64,
                           st.st_size < wanted ? "truncated" : "damaged", p->file,
                           (int64_t)st.st_size, wanted);
        u->bytes += st.st_size;
    }
    return 0;
}

int os_update_open(const char *directory, struct os_update *ret, struct err *err)
{
    cleanup_free char *path = str_printf("%s/manifest", directory);
    cleanup_buf struct buf manifest = BUF_INIT;
    struct os_update u = {.directory = directory, .offer.kind = "image"};
    if (file_read(path, MANIFEST_MAX, &manifest, err) < 0)
        return err_wrap(err, "this is not an update from 'wherry machine os build'");
    const int64_t format = number(&manifest, "FORMAT");
    if (format == 0)
        return err_set(
            err, ERR_INVALID,
            "this is not an update from 'wherry machine os build': its manifest has no FORMAT");
    if (format != FORMAT)
        return err_set(
            err, ERR_UNSUPPORTED,
            "the update has format %" PRId64
            ", but this version reads format %d: use the version of wherry that built the update",
            format, FORMAT);
    if (!copy_word(&manifest, "VERSION", u.offer.version, sizeof(u.offer.version)) ||
        !copy_word(&manifest, "ARCH", u.offer.architecture, sizeof(u.offer.architecture)) ||
        !copy_word(&manifest, "WHERRY", u.wherry, sizeof(u.wherry)))
        return err_set(err, ERR_CORRUPT,
                       "the update's manifest is damaged: copy or build the OS update again");
    u.built_ms = number(&manifest, "BUILT") * 1000;
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open manifest");
    if (add_sizes(&u, &manifest, err) < 0 || digest_file_text(fd, u.digest, err) < 0)
        return err->code;
    *ret = u;
    return 0;
}

static int send_file(const struct os_update *u, const char *name, struct machine *m, int64_t *sent,
                     struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", u->directory, name);
    cleanup_free char *piece = mem_alloc(1, PIECE_BYTES);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open %.150s", path);
    for (ssize_t n; (n = read(fd, piece, PIECE_BYTES)) != 0; *sent += n) {
        if (n < 0)
            return err_errno(err, errno, "read %.150s", path);
        machine_say(m, "uploading %s, %" PRId64 "%%", u->offer.version, *sent * 10 / u->bytes * 10);
        if (ssh_send(m, LIST("os_append", name), piece, (size_t)n, err) < 0)
            return err_wrap(err, "upload %s", name);
    }
    return 0;
}

static int check_fit(const struct os_update *u, const struct machine *m,
                     const struct os_slot *running, bool downgrade, struct err *err)
{
    const char *variant, *architecture = architecture_of(m->facts.architecture, &variant);
    const int order = strverscmp(u->wherry, running->wherry);
    if (!str_equal(u->offer.architecture, architecture))
        return err_set(err, ERR_UNSUPPORTED, "the update is for %s, but the node is %.20s",
                       u->offer.architecture, architecture);
    if (!downgrade && (order < 0 || (order == 0 && u->built_ms < running->built_ms)))
        return err_set(
            err, ERR_INVALID,
            "the node runs %.63s, and %s is older: use --allow-downgrade to install it anyway",
            running->version, u->offer.version);
    return 0;
}

int os_update_stage(const struct os_update *u, struct machine *m, bool downgrade, struct err *err)
{
    cleanup_of(os_slots) struct os_slots slots = {0};
    cleanup_free char *bytes = str_printf("%" PRId64, u->bytes);
    int64_t sent = 0;
    if (os_reboot_await_trial(m, &slots, err) < 0)
        return err->code;
    m->staged = &u->offer;
    m->current = str_equal(slots.running.id, u->digest + PREFIX);
    if (m->current) {
        machine_say(m, "up to date, %s", slots.running.version);
        return 0;
    }
    if (check_fit(u, m, &slots.running, downgrade, err) < 0 ||
        os_reboot_check(m, &slots, err) < 0 || ssh_step(m, LIST("os_prepare", bytes), err) < 0)
        return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        if (send_file(u, parts[i].file, m, &sent, err) < 0)
            return err->code;
    machine_say(m, "checking %s", u->offer.version);
    if (ssh_step(m, LIST("os_staged", "check"), err) < 0)
        return err->code;
    machine_say(m, "can upgrade from %s to %s", slots.running.version, u->offer.version);
    return 0;
}

int os_update_install(struct machine *m, struct err *err)
{
    machine_say(m, "writing %s to the other slot", m->staged->version);
    if (ssh_step(m, LIST("os_staged", "install"), err) < 0)
        return err->code;
    return ssh_step(m, LIST("clean"), err);
}
