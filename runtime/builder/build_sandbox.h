/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sandbox of a build: its files, its namespaces, and how buildah is started in it.
 *
 * buildah confines RUN steps, but it follows untrusted paths and URLs itself, as root. So all of
 * buildah runs in this sandbox. buildah is root in a user namespace and unprivileged outside it. It
 * has its own namespaces and directories, and sees the machine's binaries read-only. It is process
 * 1 in the sandbox, and dies with the thread that started it, so no process and no mount outlives a
 * build.
 */
#ifndef WHERRY_RUNTIME_BUILDER_BUILD_SANDBOX_H
#define WHERRY_RUNTIME_BUILDER_BUILD_SANDBOX_H

#include <stdint.h>
#include <sys/types.h>

struct err;
struct proxy;
struct runtime;

struct build_sandbox {
    const char *root;    /* a folder that build_sandbox_prepare() filled */
    const char *cache;   /* a folder that becomes /cache */
    const char *secrets; /* a folder that becomes /secrets */
    /* The path of the network namespace that filters its traffic (sandbox_net.h). */
    const char *netns;
    const char *group;         /* the sandbox's cgroup, which must already exist */
    const struct proxy *proxy; /* the HTTP proxies to put into its environment, or NULL */
    int64_t file_bytes;        /* the size limit for a single file */
    int userns_fd;             /* its user namespace; -1 before build_sandbox_create_namespaces() */
    int net_fd; /* its network namespace; -1 before build_sandbox_create_namespaces() */
};

/* Return the path of the program @name in the system directories that a sandbox sees, or NULL if it
 * is not installed. The caller frees the path. */
char *build_sandbox_program(const char *name);

/* Make the folder @root with an /etc, and an empty /work. */
int build_sandbox_prepare(const char *root, struct err *err);

/* Make the sandbox's root user the owner of /work and the temporary folders in @root. From now on
 * their content is untrusted. The other folders keep their owner, so that the sandbox cannot
 * replace a mount point with a symlink. */
int build_sandbox_open(const char *root, struct err *err);

/* Make the sandbox's root user the owner of @path and all below it. No sandbox may be using @path
 * meanwhile. */
int build_sandbox_give(const char *path, struct err *err);

/* Create the user namespace of @box, and a network namespace that belongs to it. */
int build_sandbox_create_namespaces(struct build_sandbox *box, struct err *err);

/* Close the user and network namespaces of @box, if they were created. */
void build_sandbox_close_namespaces(struct build_sandbox *box);

/* Start @argv with its output going to @out_fd, and return its pid; the caller waits for it. If the
 * sandbox cannot be set up, the child process prints "Error: …" and fails. */
pid_t build_sandbox_start(const struct runtime *rt, const struct build_sandbox *box,
                          char *const *argv, int out_fd, struct err *err);

#endif
