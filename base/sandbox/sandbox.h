/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox - confine a program that handles untrusted input: restic, lego, git, buildah,
 * wireguard-go, wherry-image, and Wherry's own readers of databases and Compose files.
 *
 *     sandbox_init() ─► sandbox_add_*(), sandbox_mount(), … ─┬─► sandbox_start()
 *                                                            └─► sandbox_enter()
 *
 * A sandbox has a root directory with only what was added to it, and mount, IPC and UTS namespaces
 * of its own. The functions that build the root return no errors: the first failure is saved, and
 * sandbox_start() or sandbox_enter() returns it. Everything works on Linux 5.10. Requires root.
 * Blocking; any thread.
 */
#ifndef WHERRY_BASE_SANDBOX_SANDBOX_H
#define WHERRY_BASE_SANDBOX_SANDBOX_H

#include "base/err.h"

#include <stdint.h>
#include <sys/types.h>

enum {
    SANDBOX_FAILED = 125,   /* the child's exit status if it cannot enter the sandbox */
    SANDBOX_NOBODY = 65534, /* the ID of the user "nobody" */
    SANDBOX_GROUPS_MAX = 16,
};

/* What may be done with the files of a mount. Only SANDBOX_UNRESTRICTED honors set-user-ID bits. */
enum sandbox_mode {
    SANDBOX_READ,
    SANDBOX_WRITE,
    SANDBOX_EXECUTE, /* read and execute files */
    SANDBOX_DEVICE,  /* read files, and use device nodes */
    SANDBOX_UNRESTRICTED,
};

/* The system calls that are refused unless they are asked for. Mounts, namespaces, tracing and the
 * like are always refused. */
enum sandbox_calls {
    SANDBOX_CALLS_EXEC = 1 << 0,
    SANDBOX_CALLS_SIGNALS = 1 << 1, /* without it, kill(2) finds no process */
    SANDBOX_CALLS_INTERNET = 1 << 2,
    SANDBOX_CALLS_UNIX_SOCKETS = 1 << 3, /* this also exposes the machine's abstract sockets */
};

/* What a process keeps of root's rights. It can never gain more. */
struct sandbox_rights {
    uid_t user;            /* the user ID, which is also the process's only group ID */
    uint64_t capabilities; /* a bit mask of the capabilities to keep if @user is 0 */
    unsigned calls;        /* enum sandbox_calls */
};

/* Limits for setrlimit(2). A value of 0 leaves the current limit unchanged. */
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
    const char *host_name; /* NULL keeps the machine's host name */
    const char *directory; /* the working directory; NULL means "/" */
    bool offline;          /* give the program an empty network namespace */
    bool expendable;       /* the program is killed first when the machine runs out of memory */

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

/* Start an empty root in memory, which is read-only from the inside. @name is the program's name in
 * error messages, and must outlive @box. */
void sandbox_init(struct sandbox *box, const char *name);

/* Start with this machine's directory @folder as the root, without the mounts below it. */
void sandbox_init_in(struct sandbox *box, const char *name, const char *folder,
                     enum sandbox_mode mode);

/* Wipe the environment, and close everything. A program that already runs in the sandbox is not
 * affected. */
void sandbox_release(struct sandbox *box);

/* Add the machine's libraries, for a program whose binary is mounted as a single file. */
void sandbox_add_libraries(struct sandbox *box);

/* Add the basic settings that programs expect: the dynamic loader's cache, the CA certificate
 * bundles, passwd and group files with root as the only user, PATH and HOME. */
void sandbox_add_settings(struct sandbox *box);

/* Add all binaries and libraries of the machine, and its directories of CA certificates. */
void sandbox_add_programs(struct sandbox *box);

/* Add /dev/null and the other harmless devices. */
void sandbox_add_devices(struct sandbox *box, enum sandbox_mode mode);

/* Add the machine's resolver files, and the variables that name its proxies
 * (base/net/proxy.h). If the IP address @name_server is given, the sandbox uses that DNS
 * server instead of the machine's. */
void sandbox_add_internet(struct sandbox *box, const char *name_server);

/* Write @text to a new file at the absolute @path in the sandbox. Only the root user can read the
 * file. In a sandbox from sandbox_init(), the file never reaches a disk. */
void sandbox_write(struct sandbox *box, const char *path, const char *text);

/* Like sandbox_write(), but every user can read the file. */
void sandbox_write_public(struct sandbox *box, const char *path, const char *text);

/* Bind-mount this machine's directory or file @source at the absolute @path. The mounts below
 * @source are included if sandbox_shows_submounts() is true. */
void sandbox_mount(struct sandbox *box, const char *source, const char *path,
                   enum sandbox_mode mode);

/* Attach the detached mount @fd, from fsmount(2), at the absolute @path. It keeps its restrictions.
 * @is_directory says what its root is, because nothing is read from it. @fd is borrowed. */
void sandbox_attach(struct sandbox *box, int fd, const char *path, bool is_directory);

/* Return true if sandbox_mount() includes submounts. This requires Linux 5.12, because older
 * kernels cannot restrict a whole tree of mounts. */
bool sandbox_shows_submounts(void);

/* Mount the open file @fd read-only over the file at @path, which is inside an earlier mount.
 * Nothing happens if that file is gone when the sandbox starts, or if its path contains a symbolic
 * link. */
void sandbox_cover(struct sandbox *box, int fd, const char *path);

/* Mount a new file system of @type at @path, from inside the sandbox's namespaces and after all
 * other mounts. @options may be NULL. */
void sandbox_mount_new(struct sandbox *box, const char *type, const char *path,
                       enum sandbox_mode mode, const char *options);

/* Set an environment variable for sandbox_start(), unless @value is NULL or empty. */
void sandbox_setenv(struct sandbox *box, const char *name, const char *value);

/* --- starting a program ----------------------------------------------------------------------- */

/* Descriptors of existing namespaces for a program to enter. The network namespace belongs to the
 * user namespace. */
struct sandbox_namespaces {
    int user_fd;
    int net_fd;
};

struct sandbox_program {
    char *const *argv;
    int stdio[3]; /* stderr must be a pipe that the caller reads */
    mode_t umask;
    bool background;      /* run with low CPU and disk priority */
    const int *group_fds; /* the cgroups to join, as cgroup.procs files open for writing */
    size_t groups_n;
    struct sandbox_limits limits;
    struct sandbox_rights rights;
    /* If set, the program runs as root of this user namespace with full rights there, and @rights
     * is ignored. */
    const struct sandbox_namespaces *namespaces;
};

/* Start @program as process 1 of a PID namespace. The program is killed when the calling thread
 * ends. Returns its pid; the caller waits for it. If the sandbox cannot be entered, the child
 * prints one line that starts with "Error: ", and exits with SANDBOX_FAILED. */
pid_t sandbox_start(struct sandbox *box, const struct sandbox_program *program, struct err *err);

/* --- confining the caller --------------------------------------------------------------------- */

/* Move the calling thread into the sandbox. It keeps its rights, descriptors and environment. */
int sandbox_enter(const struct sandbox *box, struct err *err);

/* Lower the resource limits of this process, and disable core dumps. */
int sandbox_set_limits(const struct sandbox_limits *limits, struct err *err);

/* Drop all privileges of the calling thread except @rights. A change of user is refused if the
 * process has other threads, and it clears the parent death signal. */
int sandbox_drop_rights(const struct sandbox_rights *rights, struct err *err);

#endif
