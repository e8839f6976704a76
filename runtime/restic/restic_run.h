/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_run - one run of restic in its sandbox. Blocking; any thread.
 *
 *     cleanup_restic_run struct restic_run run;
 *     restic_run_init(&run, r, RESTIC_READS, "cat", "config", NULL);
 *     rv = restic_run(&run, err);           its output is in run.out
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_RUN_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_RUN_H

#include "base/buf.h"
#include "runtime/restic/restic.h"
#include "runtime/restic/restic_errors.h"
#include "runtime/restic/restic_sandbox.h"

enum restic_run_flags {
    RESTIC_WRITES = 0,
    RESTIC_READS = 1 << 0,    /* restic takes no lock and changes nothing */
    RESTIC_CREATES = 1 << 1,  /* the repository may be missing */
    RESTIC_UNCACHED = 1 << 2, /* bypass the local cache */
    RESTIC_BRIEF = 1 << 3,    /* little is transferred, so the stall timeout is shorter */
    RESTIC_STRICT = 1 << 4,   /* a recognized error fails the run, even with exit status 0 */
    RESTIC_COPIES = 1 << 5,   /* report the number of bytes written as the progress */
    RESTIC_GROWS = 1 << 6,    /* it adds data, so it ends when restic_check_room() would fail */
};

/* Receives one line of output, without its terminator. For stderr, return true if the line has been
 * handled and must not count as an error. */
typedef bool (*restic_line_cb)(void *arg, const char *line);

struct restic_run {
    const struct restic *r;
    unsigned flags;
    const char *program; /* "restic", or another program that accesses the repository */
    const char *holder;  /* the host name that restic writes into its locks */
    struct sandbox box;
    uint64_t capabilities; /* the Linux capabilities that the program keeps; callers may add more */
    char **arguments;
    size_t arguments_n;
    int in_fd;                /* its stdin; -1: none */
    int out_fd;               /* its stdout; -1: on_output or @out gets it */
    restic_line_cb on_output; /* may be NULL; status lines go to r->progress instead */
    const char *line_ends;    /* the characters that end a line of stdout */
    restic_line_cb on_error;  /* may be NULL */
    void *arg;

    bool shares_disk; /* it grows a target that is on this node's own disk */
    struct buf out;
    struct restic_errors errors;
    int status; /* its exit status; -1 if it did not exit by itself */
};

/* Initialize @run. The variable arguments are restic's command-line arguments, terminated by NULL.
 */
void restic_run_init(struct restic_run *run, const struct restic *r, unsigned flags, ...)
    __attribute__((sentinel));

/* Wipe the output, and free everything. */
void restic_run_release(struct restic_run *run);
#define cleanup_restic_run __attribute__((cleanup(restic_run_release)))

/* Append one argument. */
void restic_run_add(struct restic_run *run, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Run the program and wait for it to exit. Call this only once for each @run. Any exit status but 0
 * is an error. */
int restic_run(struct restic_run *run, struct err *err);

/* Read the output of @pid from @out_fd (may be -1) and @error_fd until the process exits, and reap
 * it. Stops the process if the run is canceled, stalls or keeps failing. Sets run->status. */
int restic_run_watch(struct restic_run *run, pid_t pid, int out_fd, int error_fd, struct err *err);

/* restic_check_room() for a target that is known to be on this node's own disk. With @is_full, it
 * always fails. */
int restic_check_own_disk(const struct restic *r, bool is_full, struct err *err);

/* True if @text has the form of a restic ID: 64 hexadecimal digits. */
bool restic_is_id(const char *text);

/* Append to @ret the IDs of the repository's files of one @kind ("locks", "index", "keys", …), one
 * per line. */
int restic_list_files(const struct restic *r, const char *kind, struct buf *ret, struct err *err);

#endif
