/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_errors - classify the error output of restic and ssh. Pure.
 *
 * restic 0.14 exits with 1 for every failure, and all versions exit with 0 after some, so the text
 * decides.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_ERRORS_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_ERRORS_H

#include <stdint.h>

struct err;

/* The kinds of failure. If a run reports several, the later value in this list wins. For example,
 * data that could not be downloaded does not count as damaged. */
enum restic_fault {
    RESTIC_FAULT_NONE,
    RESTIC_FAULT_OTHER,
    RESTIC_FAULT_NO_ENTRY, /* the snapshot has no such file */
    RESTIC_FAULT_NO_SNAPSHOT,
    RESTIC_FAULT_DAMAGED,
    RESTIC_FAULT_NO_REPOSITORY,
    RESTIC_FAULT_WRONG_KEY,
    RESTIC_FAULT_LOCKED,
    RESTIC_FAULT_UNREACHABLE,
    RESTIC_FAULT_DENIED,
    RESTIC_FAULT_LOCK_GONE, /* another restic process removed a lock that this run had listed */
    RESTIC_FAULT_HOST_KEY,  /* the SSH server's host key was not accepted */
    RESTIC_FAULT_CERTIFICATE,
    RESTIC_FAULT_CLOCK,      /* this node's clock differs too much from the server's */
    RESTIC_FAULT_FULL,       /* the backup target is full */
    RESTIC_FAULT_LOCAL_FULL, /* this node's disk is full */
};

/* The most serious errors that one run has printed. A zeroed struct means no errors. */
struct restic_errors {
    enum restic_fault fault;   /* the worst fault, not counting operations that restic retries */
    char detail[160];          /* restic's message for @fault */
    enum restic_fault retried; /* the fault of the last operation that restic retried */
    char retried_detail[160];
    /* restic's wait before that retry; grows with each failure, 0 after success */
    int64_t retry_ms;
};

/* Return the fault that @line reports, or RESTIC_FAULT_NONE if the line is not recognized. */
enum restic_fault restic_fault_of(const char *line);

/* Classify one plain-text @line of error output, and update @errors. */
void restic_errors_add(struct restic_errors *errors, const char *line);

/* True if there is no point in letting restic continue: the fault is permanent, or restic would
 * wait more than @patience_ms before its next retry. */
bool restic_errors_are_final(const struct restic_errors *errors, int64_t patience_ms);

/* Set @err for a failed run on the target at @url. Returns the code. */
int restic_errors_explain(const struct restic_errors *errors, const char *url, struct err *err);

#endif
