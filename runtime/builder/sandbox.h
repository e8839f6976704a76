/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sandbox of a build: its files, its namespaces, and how buildah is started in it.
 *
 * buildah confines RUN steps, but it follows untrusted paths and URLs itself, as root. So all of
 * buildah runs in this sandbox. It is root of a user namespace and unprivileged outside. It has its
 * own namespaces and directories, and sees the machine's binaries read-only. It is process 1 there,
 * and dies with the thread that started it, so no process and no mount outlives a build.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_H

#include <stdint.h>
#include <sys/types.h>

struct err;
struct proxy;
struct runtime;

struct build_sandbox {
    const char *root;          /* a folder that build_sandbox_prepare() filled */
    const char *cache;         /* a folder that becomes /cache */
    const char *secrets;       /* … and one that becomes /secrets */
    const char *netns;         /* the path of its router's network namespace: see sandbox_net.h */
    const char *group;         /* its control group, which exists */
    const struct proxy *proxy; /* for its environment; may be NULL */
    int64_t file_bytes;        /* the most that one file may have */
    int userns_fd;             /* from build_sandbox_create_namespaces(); -1 before */
    int net_fd;                /* … and its own network namespace */
};

/* The path of the program @name among those that a sandbox has, or NULL. The caller frees it. */
char *build_sandbox_program(const char *name);

/* Make the folder @root with an /etc, and an empty /work. */
int build_sandbox_prepare(const char *root, struct err *err);

/* Give /work and the temporary folders of @root to the sandbox; from now on their content is
 * untrusted. The rest stays ours, so that no mount point can become a link. */
int build_sandbox_open(const char *root, struct err *err);

/* Give @path, and all below it, to the sandbox's root. No sandbox may run on it meanwhile. */
int build_sandbox_give(const char *path, struct err *err);

/* Create the user namespace of @box, and a network namespace that belongs to it. */
int build_sandbox_create_namespaces(struct build_sandbox *box, struct err *err);

/* Close them, if they were created. */
void build_sandbox_close_namespaces(struct build_sandbox *box);

/* Start @argv with its output going to @out_fd, and return its pid; the caller waits for it. If the
 * sandbox cannot be set up, it prints "Error: …" and fails. */
pid_t build_sandbox_start(const struct runtime *rt, const struct build_sandbox *box,
                          char *const *argv, int out_fd, struct err *err);

#endif
