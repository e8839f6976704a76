/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox - confine a program that handles untrusted input: restic, lego, git, buildah,
 * wireguard-go, wherry-image, and Wherry's own readers of databases and Compose files.
 *
 *     sandbox_init() ─► sandbox_add_*(), sandbox_mount(), … ─┬─► sandbox_start()
 *                                                            └─► sandbox_enter()
 *
 * A sandbox has a root directory with only what was added to it, and mount, IPC and UTS namespaces
 * of its own. The first failure while the root is built is kept, and the last step returns it.
 * Everything works on Linux 5.10. Requires root. Blocking; any thread.
 */
#ifndef WHERRY_BASE_SANDBOX_SANDBOX_H
#define WHERRY_BASE_SANDBOX_SANDBOX_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum {
    SANDBOX_FAILED = 125, /* the exit status when it cannot be entered */
    SANDBOX_NOBODY = 65534,
    SANDBOX_GROUPS_MAX = 16,
};

/* What may be done with the files of a mount. Only the last mode honors set-user-ID bits. */
enum sandbox_mode {
    SANDBOX_READ,
    SANDBOX_WRITE,
    SANDBOX_EXECUTE,
    SANDBOX_DEVICE,
    SANDBOX_UNRESTRICTED,
};

/* The system calls that are refused unless they are asked for. Mounts, namespaces, tracing and the
 * like are always refused. */
enum sandbox_calls {
    SANDBOX_CALLS_EXEC = 1 << 0,
    SANDBOX_CALLS_SIGNALS = 1 << 1, /* without it, kill(2) finds no process */
    SANDBOX_CALLS_INTERNET = 1 << 2,
    SANDBOX_CALLS_UNIX_SOCKETS = 1 << 3, /* these reach the abstract sockets of the machine */
};

/* What a process keeps of root's rights. It can never gain more. */
struct sandbox_rights {
    uid_t user;            /* also its only group */
    uint64_t capabilities; /* the bits that user 0 keeps */
    unsigned calls;        /* enum sandbox_calls */
};

/* A limit of 0 is left as it is. */
struct sandbox_limits {
    int64_t cpu_s;
    int64_t file_bytes;
    int64_t data_bytes;
    int64_t address_bytes;
    int64_t open_files;
    int64_t processes;
};

struct sandbox {
    /* The caller may set these after sandbox_init(). */
    const char *host_name; /* NULL: the machine's */
    const char *directory; /* where it starts; NULL: the root */
    bool offline;          /* it gets an empty network namespace */
    bool expendable;       /* it is killed first when the machine runs out of memory */

    /* The rest is private. */
    const char *name;
    int root_fd;
    unsigned long root_flags;
    struct sandbox_mount *mounts;
    size_t mounts_n;
    char **environment;
    size_t environment_n;
    struct err failure;
};

#define cleanup_sandbox __attribute__((cleanup(sandbox_release)))

/* --- building the root ------------------------------------------------------------------------ */

/* Start an empty root in memory, which is read-only from the inside. Errors call the program @name,
 * which must outlive @box. */
void sandbox_init(struct sandbox *box, const char *name);

/* Start with this machine's directory @folder as the root, without the mounts below it. */
void sandbox_init_in(struct sandbox *box, const char *name, const char *folder,
                     enum sandbox_mode mode);

/* Wipe the environment, and close everything. What was started or entered is not affected. */
void sandbox_release(struct sandbox *box);

/* Add the machine's libraries, for a program that is mounted by itself. */
void sandbox_add_libraries(struct sandbox *box);

/* Add what such a program may expect beside them: the loader's cache, the bundles of CA
 * certificates, root as the only user, PATH and HOME. */
void sandbox_add_settings(struct sandbox *box);

/* Add all binaries and libraries of the machine, and its directories of CA certificates. */
void sandbox_add_programs(struct sandbox *box);

/* Add /dev/null and the other harmless devices. */
void sandbox_add_devices(struct sandbox *box, enum sandbox_mode mode);

/* Add the machine's resolver files, and the variables that name its proxies (base/net/proxy.h).
 * With the IP address @name_server, use that server instead of the machine's. */
void sandbox_add_internet(struct sandbox *box, const char *name_server);

/* Create the file at the absolute @path, which only root can read. In a root from sandbox_init() it
 * never reaches a disk. */
void sandbox_write(struct sandbox *box, const char *path, const char *text);

/* Create a file that every user can read. */
void sandbox_write_public(struct sandbox *box, const char *path, const char *text);

/* Show this machine's directory or file @source at the absolute @path. The mounts below it are
 * shown too if sandbox_shows_submounts(). */
void sandbox_mount(struct sandbox *box, const char *source, const char *path,
                   enum sandbox_mode mode);

/* False before Linux 5.12, which cannot restrict a tree of mounts. */
bool sandbox_shows_submounts(void);

/* Show the open file @fd read-only in place of the file at @path, which is inside an earlier mount.
 * Nothing happens if that file is gone by the start, or if its path has a link in it. */
void sandbox_cover(struct sandbox *box, int fd, const char *path);

/* Mount a new file system of @type at @path, from inside the sandbox's namespaces and after all
 * other mounts. @options may be NULL. */
void sandbox_mount_new(struct sandbox *box, const char *type, const char *path,
                       enum sandbox_mode mode, const char *options);

/* Set a variable for sandbox_start(), unless @value is NULL or empty. */
void sandbox_setenv(struct sandbox *box, const char *name, const char *value);

/* --- starting a program ----------------------------------------------------------------------- */

/* Open namespaces that a program enters. The network namespace belongs to the user namespace. */
struct sandbox_namespaces {
    int user_fd;
    int net_fd;
};

struct sandbox_program {
    char *const *argv;
    int stdio[3]; /* stderr must be a pipe that the caller reads */
    mode_t umask;
    bool background;      /* it yields to other processes for CPU and disk */
    const int *group_fds; /* cgroup.procs files, open for writing, whose groups it enters */
    size_t groups_n;
    struct sandbox_limits limits;
    struct sandbox_rights rights;
    /* If set, it is root of that user namespace with all its rights, in place of @rights. */
    const struct sandbox_namespaces *namespaces;
};

/* Start @program as process 1 of a PID namespace. It dies with the calling thread. Returns its pid;
 * the caller waits for it. If the sandbox cannot be entered, the child prints one line that starts
 * with "Error: ", and exits with SANDBOX_FAILED. */
pid_t sandbox_start(struct sandbox *box, const struct sandbox_program *program, struct err *err);

/* --- confining the caller --------------------------------------------------------------------- */

/* Move the calling thread into the sandbox. It keeps its rights, descriptors and environment. */
int sandbox_enter(const struct sandbox *box, struct err *err);

/* Lower the limits of this process, and make it dump no core. */
int sandbox_set_limits(const struct sandbox_limits *limits, struct err *err);

/* Leave only @rights to the calling thread. A change of user is refused if the process has other
 * threads, and it clears the parent death signal. */
int sandbox_drop_rights(const struct sandbox_rights *rights, struct err *err);

#endif
