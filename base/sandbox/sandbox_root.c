/* SPDX-License-Identifier: Apache-2.0 */
/* The root directory of a sandbox: built from detached mounts, and then attached and entered. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/proxy.h"
#include "base/sandbox/sandbox_steps.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <poll.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    BUSY_TRIES = 1000,
    BUSY_PAUSE_MS = 10,
};

/* These have the same values for mount(2), mount_setattr(2) and statfs(2). */
#define RESTRICTIONS (MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC)
static_assert(MS_RDONLY == MOUNT_ATTR_RDONLY && MS_NOSUID == MOUNT_ATTR_NOSUID &&
                  MS_NODEV == MOUNT_ATTR_NODEV && MS_NOEXEC == MOUNT_ATTR_NOEXEC,
              "mount flags differ");

static const unsigned long restrictions[] = {
    [SANDBOX_READ] = MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_RDONLY,
    [SANDBOX_WRITE] = MS_NOSUID | MS_NODEV | MS_NOEXEC,
    [SANDBOX_EXECUTE] = MS_NOSUID | MS_NODEV | MS_RDONLY,
    [SANDBOX_DEVICE] = MS_NOSUID | MS_NOEXEC | MS_RDONLY,
    [SANDBOX_UNRESTRICTED] = 0,
};

struct sandbox_mount {
    char *path;          /* relative to the root */
    unsigned long flags; /* the restrictions that it does not have yet */
    int fd;              /* a detached copy of its source, or -1 for a new file system */
    bool is_cover;
    const char *type;
    char *options;
};

static void fail(struct sandbox *box, const char *verb, const char *path)
{
    if (box->failure.code == 0)
        err_errno(&box->failure, errno, "%s %s for %s", verb, path, box->name);
}

/* --- files ------------------------------------------------------------------------------------ */

static void make_parents(struct sandbox *box, const char *path)
{
    cleanup_free char *copy = str_copy(path + 1);
    for (char *slash = copy; (slash = strchr(slash, '/')); *slash++ = '/') {
        *slash = '\0';
        /* An unprivileged program must get through, whatever the umask is. */
        if (mkdirat(box->root_fd, copy, 0700) == 0 && fchmodat(box->root_fd, copy, 0711, 0) < 0)
            fail(box, "create", path);
    }
}

static void write_file(struct sandbox *box, const char *path, const char *text, mode_t mode)
{
    make_parents(box, path);
    cleanup_close int fd =
        openat(box->root_fd, path + 1, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || fd_write_all(fd, text, strlen(text)) < 0 || fchmod(fd, mode) < 0)
        fail(box, "write", path);
}

void sandbox_write(struct sandbox *box, const char *path, const char *text)
{
    write_file(box, path, text, 0600);
}

void sandbox_write_public(struct sandbox *box, const char *path, const char *text)
{
    write_file(box, path, text, 0644);
}

/* --- mounts ----------------------------------------------------------------------------------- */

/* A root on disk may have it from an earlier sandbox. */
static void make_mount_point(struct sandbox *box, const char *path, bool is_folder)
{
    make_parents(box, path);
    const int rv = is_folder ? mkdirat(box->root_fd, path + 1, 0700)
                             : mknodat(box->root_fd, path + 1, S_IFREG | 0600, 0);
    if (rv < 0 && errno != EEXIST)
        fail(box, "create", path);
}

bool sandbox_shows_submounts(void)
{
    return mount_setattr(-1, "", 0, NULL, 0) == 0 || errno != ENOSYS;
}

/* Returns the new entry, or NULL after a failure. */
static struct sandbox_mount *add_copy(struct sandbox *box, int dir_fd, const char *source,
                                      const char *path, enum sandbox_mode mode)
{
    const bool deep = sandbox_shows_submounts();
    struct mount_attr attr = {.attr_set = restrictions[mode], .propagation = MS_PRIVATE};
    cleanup_close int fd = open_tree(dir_fd, source,
                                     OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC |
                                         (deep ? AT_RECURSIVE : 0) | (*source ? 0 : AT_EMPTY_PATH));
    if (fd < 0 ||
        (deep && mount_setattr(fd, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)) {
        fail(box, "mount", *source ? source : path);
        return NULL;
    }
    LIST_ADD(box->mounts) = (struct sandbox_mount){
        .path = str_copy(path + 1), .flags = deep ? 0 : restrictions[mode], .fd = steal_fd(&fd)};
    return &box->mounts[box->mounts_n - 1];
}

void sandbox_mount(struct sandbox *box, const char *source, const char *path,
                   enum sandbox_mode mode)
{
    struct stat st;
    const struct sandbox_mount *m = add_copy(box, AT_FDCWD, source, path, mode);
    if (m && fstat(m->fd, &st) == 0)
        make_mount_point(box, path, S_ISDIR(st.st_mode));
}

void sandbox_attach(struct sandbox *box, int fd, const char *path, bool is_directory)
{
    const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (copy < 0) {
        fail(box, "mount", path);
        return;
    }
    LIST_ADD(box->mounts) = (struct sandbox_mount){.path = str_copy(path + 1), .fd = copy};
    make_mount_point(box, path, is_directory);
}

void sandbox_cover(struct sandbox *box, int fd, const char *path)
{
    struct sandbox_mount *m = add_copy(box, fd, "", path, SANDBOX_READ);
    if (m)
        m->is_cover = true;
}

void sandbox_mount_new(struct sandbox *box, const char *type, const char *path,
                       enum sandbox_mode mode, const char *options)
{
    make_mount_point(box, path, true);
    LIST_ADD(box->mounts) = (struct sandbox_mount){.path = str_copy(path + 1),
                                                   .flags = restrictions[mode],
                                                   .fd = -1,
                                                   .type = type,
                                                   .options = options ? str_copy(options) : NULL};
}

/* --- parts of the machine --------------------------------------------------------------------- */

/* Not every system has all of @paths. */
static void show(struct sandbox *box, const char *const *paths, enum sandbox_mode mode)
{
    for (; *paths; paths++)
        if (access(*paths, F_OK) == 0)
            sandbox_mount(box, *paths, *paths, mode);
}

#define SHOW(box, mode, ...) show(box, (const char *const[]){__VA_ARGS__, NULL}, mode)

void sandbox_add_libraries(struct sandbox *box)
{
    SHOW(box, SANDBOX_EXECUTE, "/lib", "/lib64", "/usr/lib", "/usr/lib64");
}

void sandbox_add_settings(struct sandbox *box)
{
    SHOW(box, SANDBOX_READ, "/etc/ld.so.cache", "/etc/ssl/certs/ca-certificates.crt",
         "/etc/pki/tls/certs/ca-bundle.crt");
    sandbox_write_public(box, "/etc/passwd", "root:x:0:0::/root:/bin/false\n");
    sandbox_write_public(box, "/etc/group", "root:x:0:\n");
    sandbox_setenv(box, "PATH", "/bin");
    sandbox_setenv(box, "HOME", "/root");
}

void sandbox_add_programs(struct sandbox *box)
{
    SHOW(box, SANDBOX_EXECUTE, "/usr", "/bin", "/sbin", "/lib", "/lib64");
    SHOW(box, SANDBOX_READ, "/etc/ld.so.cache", "/etc/ssl/certs", "/etc/pki/tls/certs",
         "/etc/pki/ca-trust/extracted");
}

void sandbox_add_devices(struct sandbox *box, enum sandbox_mode mode)
{
    SHOW(box, mode, "/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom",
         "/dev/tty");
}

void sandbox_setenv(struct sandbox *box, const char *name, const char *value)
{
    if (value && *value)
        LIST_ADD(box->environment) = str_printf("%s=%s", name, value);
}

static void set_proxy_variable(void *box, const char *name, const char *value)
{
    sandbox_setenv(box, name, value);
}

void sandbox_add_internet(struct sandbox *box, const char *name_server)
{
    cleanup_free char *resolver = name_server ? str_printf("nameserver %s\n", name_server) : NULL;
    struct proxy proxy;
    if (resolver)
        sandbox_write_public(box, "/etc/resolv.conf", resolver);
    else
        SHOW(box, SANDBOX_READ, "/etc/resolv.conf");
    SHOW(box, SANDBOX_READ, "/etc/hosts", "/etc/gai.conf");
    sandbox_write_public(box, "/etc/nsswitch.conf",
                         "passwd: files\ngroup: files\nhosts: files dns\n");
    proxy_read(&proxy);
    proxy_export(&proxy, set_proxy_variable, box);
    proxy_release(&proxy);
}

/* --- beginning and end ------------------------------------------------------------------------ */

void sandbox_init(struct sandbox *box, const char *name)
{
    cleanup_close int fs_fd = fsopen("tmpfs", FSOPEN_CLOEXEC);
    *box = (struct sandbox){.name = name, .root_fd = -1, .root_flags = restrictions[SANDBOX_READ]};
    if (fs_fd >= 0 && fsconfig(fs_fd, FSCONFIG_SET_STRING, "mode", "755", 0) == 0 &&
        fsconfig(fs_fd, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
        box->root_fd = fsmount(fs_fd, FSMOUNT_CLOEXEC, 0);
    if (box->root_fd < 0)
        fail(box, "create", "a root directory");
}

void sandbox_init_in(struct sandbox *box, const char *name, const char *folder,
                     enum sandbox_mode mode)
{
    *box = (struct sandbox){.name = name,
                            .root_fd =
                                open_tree(AT_FDCWD, folder, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC),
                            .root_flags = restrictions[mode]};
    if (box->root_fd < 0)
        fail(box, "mount", folder);
}

void sandbox_release(struct sandbox *box)
{
    for (size_t i = 0; i < box->mounts_n; i++) {
        cleanup_close_fn(&box->mounts[i].fd);
        free(box->mounts[i].path);
        free(box->mounts[i].options);
    }
    for (size_t i = 0; i < box->environment_n; i++) {
        explicit_bzero(box->environment[i], strlen(box->environment[i]));
        free(box->environment[i]);
    }
    free(box->mounts);
    free(box->environment);
    cleanup_close_fn(&box->root_fd);
    *box = (struct sandbox){.root_fd = -1};
}

/* --- entering --------------------------------------------------------------------------------- */

/* Add @flags to those that the mount at @path has. It is busy while a child that another thread
 * made has one of its files open for writing, which lasts until that child's exec. */
static int restrict_mount(const char *path, unsigned long flags)
{
    struct statfs now;
    if (flags == 0)
        return 0;
    if (statfs(path, &now) < 0)
        return -1;
    flags |= MS_REMOUNT | MS_BIND | ((unsigned long)now.f_flags & RESTRICTIONS);
    for (int tries = BUSY_TRIES;; poll(NULL, 0, BUSY_PAUSE_MS)) {
        const int rv = mount(NULL, path, NULL, flags, NULL);
        if (rv == 0 || errno != EBUSY || --tries == 0)
            return rv;
    }
}

static int attach_copy(const struct sandbox_mount *m)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_NO_SYMLINKS};
    const int at = (int)syscall(SYS_openat2, AT_FDCWD, m->path, &how, sizeof(how));
    if (at < 0)
        return m->is_cover && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP) ? 0 : -1;
    if (move_mount(m->fd, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0)
        return -1;
    close(at);
    /* A copy shares mount events with its source until it is private. */
    if (m->flags && mount(NULL, m->path, NULL, MS_PRIVATE, NULL) < 0)
        return -1;
    return restrict_mount(m->path, m->flags);
}

const char *sandbox_steps_attach_root(const struct sandbox *box)
{
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
        return "make mounts private";
    /* Any mount point will do: all sources are open already. */
    if (move_mount(box->root_fd, "", AT_FDCWD, "/proc", MOVE_MOUNT_F_EMPTY_PATH) < 0 ||
        fchdir(box->root_fd) < 0 || mount(NULL, ".", NULL, MS_PRIVATE, NULL) < 0)
        return "mount the root";
    for (size_t i = 0; i < box->mounts_n; i++)
        if (!box->mounts[i].type && attach_copy(&box->mounts[i]) < 0)
            return box->mounts[i].path;
    return NULL;
}

const char *sandbox_steps_change_root(const struct sandbox *box)
{
    for (size_t i = 0; i < box->mounts_n; i++) {
        const struct sandbox_mount *m = &box->mounts[i];
        if (m->type && mount(m->type, m->path, m->type, m->flags, m->options) < 0)
            return m->path;
    }
    if (restrict_mount(".", box->root_flags) < 0)
        return "restrict the root";
    if (syscall(SYS_pivot_root, ".", ".") < 0 || umount2(".", MNT_DETACH) < 0)
        return "change the root";
    const char *directory = box->directory ?: "/";
    return chdir(directory) < 0 ? directory : NULL;
}
