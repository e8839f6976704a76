/* SPDX-License-Identifier: Apache-2.0 */
/*
 * view - a read-only file system that shows a moment (moment.h) to a program in a sandbox.
 *
 * A thread of this process serves it, by the kernel's protocol for FUSE (fuse(4), linux/fuse.h). It
 * is attached only inside the sandbox, so nothing stays mounted if the process dies. This process
 * must not read from it. Any thread.
 */
#ifndef WHERRY_RUNTIME_MOMENT_VIEW_H
#define WHERRY_RUNTIME_MOMENT_VIEW_H

struct err;
struct moment;
struct moment_draft;
struct view;

/* Return 0 if this machine can mount views. Otherwise the error says what is missing. */
int view_check(struct err *err);

/* Start to serve @moment, which nothing else may use until view_stop(). @draft is as for
 * moment_open(). */
int view_start(struct moment *moment, const struct moment_draft *draft, struct view **ret,
               struct err *err);

/* Return the detached mount of @view, for sandbox_attach(). It is borrowed. */
int view_mount_fd(const struct view *view);

/* Stop serving @view. Fails with the first error that a read has met. */
int view_stop(struct view *view, struct err *err);

/* Free @view, which must be stopped or NULL. It is unmounted in the background. */
void view_free(struct view *view);

#endif
