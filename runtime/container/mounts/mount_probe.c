/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/mount_probe.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "runtime/shim/protocol.h"

#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    MOUNTINFO_MAX = 16 << 20,
    SYMLINKS_MAX = 40,
    PAUSE_FIRST_US = 500,
    PAUSE_MAX_US = 50000,
};

/* A mount that depends on a server. The strings point into the text of its table. */
struct remote_mount {
    const char *device, *path, *source;
};

struct mount_table {
    struct buf text;
    struct remote_mount *mounts;
    size_t mounts_n;
};

/* One file system. Its bind mounts have the same device. */
struct probe {
    char key[PATH_MAX]; /* the device, or the path while it is being mounted */
    bool mounting;
    struct hung_mount mount;
    pid_t pid; /* 0: it answered */
    int64_t began_ms;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char *shim;
static struct probe *probes;
static size_t probes_n;

static bool depends_on_server(const char *type)
{
    static const char *const types[] = {"nfs",  "nfs4",   "cifs",     "smb3",   "ceph",
                                        "9p",   "afs",    "lustre",   "gfs2",   "ocfs2",
                                        "gpfs", "beegfs", "virtiofs", "vboxsf", "autofs"};
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        if (strcmp(type, types[i]) == 0)
            return true;
    return str_starts(type, "fuse") && strcmp(type, "fusectl") != 0;
}

/* The kernel writes a space, tab, newline or backslash as \ooo. */
static char *unescape(char *text)
{
    char *to = text;
    for (const char *from = text; *from; from++) {
        if (*from == '\\' && strspn(from + 1, "01234567") >= 3) {
            *to++ = (char)((from[1] - '0') << 6 | (from[2] - '0') << 3 | (from[3] - '0'));
            from += 3;
        } else {
            *to++ = *from;
        }
    }
    *to = '\0';
    return text;
}

/* "36 35 0:52 / /mnt/nas rw shared:1 - nfs4 nas:/export rw" (proc(5)). */
static void add_line(struct mount_table *table, char *line)
{
    char *tail = strstr(line, " - ");
    char *fields[5] = {0};
    if (!tail)
        return;
    *tail = '\0';
    tail += strlen(" - ");
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        fields[i] = strsep(&line, " ");
    const char *type = strsep(&tail, " ");
    char *source = strsep(&tail, " ");
    if (fields[4] && source && depends_on_server(type))
        LIST_ADD(table->mounts) =
            (struct remote_mount){fields[2], unescape(fields[4]), unescape(source)};
}

static int table_read(struct mount_table *table)
{
    int rv = file_read("/proc/self/mountinfo", MOUNTINFO_MAX, &table->text, NULL);
    for (char *rest = table->text.data; rv == 0 && rest;)
        add_line(table, strsep(&rest, "\n"));
    return rv;
}

static void table_release(struct mount_table *table)
{
    buf_release(&table->text);
    free(table->mounts);
}

/* Of several mounts on one path, the last is on top. */
static const struct remote_mount *table_find(const struct mount_table *table, const char *path)
{
    for (size_t i = table->mounts_n; i > 0; i--)
        if (strcmp(table->mounts[i - 1].path, path) == 0)
            return &table->mounts[i - 1];
    return NULL;
}

/* The oldest mount of a file system is the one that its user knows; later ones are bind mounts. */
static const struct remote_mount *table_find_first(const struct mount_table *table,
                                                   const char *device)
{
    for (size_t i = 0; i < table->mounts_n; i++)
        if (strcmp(table->mounts[i].device, device) == 0)
            return &table->mounts[i];
    return NULL;
}

/* The caller of these four holds the lock. */

static bool is_pending(struct probe *probe)
{
    if (probe->pid > 0 && waitpid(probe->pid, NULL, WNOHANG) != 0)
        probe->pid = 0;
    return probe->pid > 0 || probe->mounting;
}

static struct probe *find_probe(const char *key)
{
    for (size_t i = 0; i < probes_n; i++)
        if (strcmp(probes[i].key, key) == 0)
            return &probes[i];
    return NULL;
}

static struct probe *begin_probe(const char *key, const char *path, const char *source)
{
    struct probe *probe = find_probe(key);
    if (!probe)
        probe = &ARRAY_ADD(probes, probes_n);
    *probe = (struct probe){.began_ms = clock_boot_ms()};
    str_fill(probe->key, sizeof(probe->key), key);
    str_fill(probe->mount.path, sizeof(probe->mount.path), path);
    str_fill(probe->mount.source, sizeof(probe->mount.source), source);
    return probe;
}

/* False when the probe is overdue. Releases the lock while it sleeps. */
static bool await_probe(const char *key)
{
    for (useconds_t pause_us = PAUSE_FIRST_US;;) {
        struct probe *probe = find_probe(key);
        if (!probe || !is_pending(probe))
            return true;
        if (clock_boot_ms() - probe->began_ms >= MOUNT_PROBE_MS)
            return false;
        pthread_mutex_unlock(&lock);
        usleep(pause_us);
        pthread_mutex_lock(&lock);
        if (pause_us < PAUSE_MAX_US)
            pause_us *= 2;
    }
}

static bool answers(const struct mount_table *table, const struct remote_mount *mount)
{
    const struct remote_mount *first = table_find_first(table, mount->device);
    check(first);
    pthread_mutex_lock(&lock);
    struct probe *probe = find_probe(mount->device);
    if (shim && !(probe && is_pending(probe))) {
        const char *const argv[] = {shim, SHIM_MODE_STATFS, "--", mount->path, NULL};
        pid_t pid = process_start(&(struct process){.argv = argv}, 0, NULL);
        begin_probe(mount->device, first->path, mount->source)->pid = pid > 0 ? pid : 0;
    }
    bool answered = await_probe(mount->device);
    pthread_mutex_unlock(&lock);
    return answered;
}

static int fail(const char *path, const char *source, struct err *err)
{
    return err_set_reason(err, ERR_UNAVAILABLE, REASON_MOUNT_NOT_RESPONDING, path,
                          "the file system at %.130s (%.60s) is not responding", path, source);
}

int mount_probe_begin_mount(const char *path, const char *source, struct err *err)
{
    pthread_mutex_lock(&lock);
    bool is_free = await_probe(path);
    if (is_free)
        begin_probe(path, path, source)->mounting = true;
    pthread_mutex_unlock(&lock);
    return is_free ? 0 : fail(path, source, err);
}

void mount_probe_end_mount(const char *path)
{
    pthread_mutex_lock(&lock);
    struct probe *probe = find_probe(path);
    if (probe)
        *probe = probes[--probes_n];
    pthread_mutex_unlock(&lock);
}

static void drop_last_name(struct buf *path)
{
    const char *slash = path->len > 0 ? strrchr(path->data, '/') : NULL;
    if (!slash)
        return;
    path->len = (size_t)(slash - path->data);
    path->data[path->len] = '\0';
}

/* Resolve @path name by name, and enter no file system before it has answered. */
static const struct remote_mount *find_hung(const struct mount_table *table, const char *path)
{
    cleanup_buf struct buf resolved = BUF_INIT;
    cleanup_free char *names = str_copy(path);
    int symlinks = 0;
    for (char *rest = names; rest && symlinks < SYMLINKS_MAX;) {
        const char *name = strsep(&rest, "/");
        char target[PATH_MAX] = "";
        if (strcmp(name, "..") == 0)
            drop_last_name(&resolved);
        if (!*name || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
            continue;
        buf_printf(&resolved, "/%s", name);
        const struct remote_mount *mount = table_find(table, resolved.data);
        if (mount && !answers(table, mount))
            return mount;
        if (mount || readlink(resolved.data, target, sizeof(target) - 1) < 0)
            continue;
        if (*target == '/')
            buf_reset(&resolved);
        drop_last_name(&resolved);
        rest = str_printf("%s/%s", target, str_or_empty(rest));
        free(names);
        names = rest;
        symlinks++;
    }
    return NULL;
}

int mount_probe(const char *path, struct err *err)
{
    __attribute__((cleanup(table_release))) struct mount_table table = {0};
    if (*str_or_empty(path) != '/' || table_read(&table) < 0 || table.mounts_n == 0)
        return 0;
    const struct remote_mount *hung = find_hung(&table, path);
    return hung ? fail(hung->path, hung->source, err) : 0;
}

size_t mount_probe_list_hung(int64_t min_ms, struct hung_mount *out, size_t max)
{
    size_t n = 0;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < probes_n && n < max; i++) {
        probes[i].mount.for_ms = clock_boot_ms() - probes[i].began_ms;
        if (is_pending(&probes[i]) && probes[i].mount.for_ms >= min_ms && *probes[i].key)
            out[n++] = probes[i].mount;
    }
    pthread_mutex_unlock(&lock);
    return n;
}

bool mount_probe_is_in_use(void)
{
    pthread_mutex_lock(&lock);
    bool used = probes_n > 0;
    pthread_mutex_unlock(&lock);
    return used;
}

void mount_probe_forget(int64_t since_ms)
{
    __attribute__((cleanup(table_release))) struct mount_table table = {0};
    size_t kept = 0;
    if (table_read(&table) < 0)
        return;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < probes_n; i++) {
        struct probe *probe = &probes[i];
        const struct remote_mount *first = table_find_first(&table, probe->key);
        if (first)
            str_fill(probe->mount.path, sizeof(probe->mount.path), first->path);
        /* It stays in the list, without a key, until it can be reaped. */
        if (is_pending(probe) && !probe->mounting && !first) {
            kill(probe->pid, SIGKILL);
            probe->key[0] = '\0';
        }
        if (is_pending(probe) || probe->began_ms >= since_ms)
            probes[kept++] = *probe;
    }
    probes_n = kept;
    pthread_mutex_unlock(&lock);
}

void mount_probe_open(const char *program_dir)
{
    pthread_mutex_lock(&lock);
    free(shim);
    shim = str_printf("%s/wherry-shim", program_dir);
    pthread_mutex_unlock(&lock);
}

void mount_probe_close(void)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < probes_n; i++)
        if (probes[i].pid > 0)
            kill(probes[i].pid, SIGKILL);
    free(steal(&probes));
    free(steal(&shim));
    probes_n = 0;
    pthread_mutex_unlock(&lock);
}
