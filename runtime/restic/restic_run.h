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
    RESTIC_READS = 1 << 0,    /* it takes no lock and changes nothing */
    RESTIC_CREATES = 1 << 1,  /* the repository may be missing */
    RESTIC_UNCACHED = 1 << 2, /* everything comes from the target */
    RESTIC_BRIEF = 1 << 3,    /* it transfers little, so it may stall less long */
    RESTIC_STRICT = 1 << 4,   /* a known error fails it, even with exit status 0 */
    RESTIC_COPIES = 1 << 5,   /* the bytes that it writes are its progress */
};

/* Gets a line without its end. For stderr, true means that it is dealt with and no error. */
typedef bool (*restic_line_cb)(void *arg, const char *line);

struct restic_run {
    const struct restic *r;
    unsigned flags;
    const char *program; /* "restic", or another one that reaches the target */
    const char *holder;
    struct sandbox box;
    uint64_t capabilities; /* the bits that the program keeps */ /* the caller may add to it */
    char **arguments;
    size_t arguments_n;
    int in_fd;                /* its stdin; -1: none */
    int out_fd;               /* its stdout; -1: on_output or @out gets it */
    restic_line_cb on_output; /* may be NULL; status lines go to r->progress instead */
    const char *line_ends;    /* of stdout */
    restic_line_cb on_error;  /* may be NULL */
    void *arg;

    struct buf out;
    struct restic_errors errors;
    int status; /* its exit status; -1 if it did not exit by itself */
};

/* Prepare a run with these arguments, up to a NULL. */
void restic_run_init(struct restic_run *run, const struct restic *r, unsigned flags, ...)
    __attribute__((sentinel));

/* Wipe the output, and free everything. */
void restic_run_release(struct restic_run *run);
#define cleanup_restic_run __attribute__((cleanup(restic_run_release)))

/* Append one argument. */
void restic_run_add(struct restic_run *run, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Run it to its end, once. Any exit status but 0 is an error. */
int restic_run(struct restic_run *run, struct err *err);

/* Read the output of @pid from @out_fd (may be -1) and @error_fd until it ends, and reap it. Stops
 * it when it is canceled, stalls or keeps failing. Sets run->status. */
int restic_run_watch(struct restic_run *run, pid_t pid, int out_fd, int error_fd, struct err *err);

/* True for the 64 hexadecimal digits of a snapshot, pack or blob. */
bool restic_is_id(const char *text);

/* The IDs of the repository's files of a @kind ("locks", "index", "keys", …), one a line. */
int restic_list_files(const struct restic *r, const char *kind, struct buf *ret, struct err *err);

#endif
