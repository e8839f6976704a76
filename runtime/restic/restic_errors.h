/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_errors - classify the error output of restic and ssh. Pure.
 *
 * restic 0.14 exits with 1 for every failure, and all versions exit with 0 after some, so the text
 * decides.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_ERRORS_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_ERRORS_H

#include <stdbool.h>
#include <stdint.h>

struct err;

/* A later one outranks an earlier: data that could not be downloaded is not damaged. */
enum restic_fault {
    RESTIC_FAULT_NONE,
    RESTIC_FAULT_OTHER,
    RESTIC_FAULT_NO_ENTRY,
    RESTIC_FAULT_NO_SNAPSHOT,
    RESTIC_FAULT_DAMAGED,
    RESTIC_FAULT_NO_REPOSITORY,
    RESTIC_FAULT_WRONG_KEY,
    RESTIC_FAULT_LOCKED,
    RESTIC_FAULT_UNREACHABLE,
    RESTIC_FAULT_DENIED,
    RESTIC_FAULT_LOCK_GONE, /* another restic removed its lock after this one had listed it */
    RESTIC_FAULT_HOST_KEY,
    RESTIC_FAULT_CERTIFICATE,
    RESTIC_FAULT_CLOCK,
    RESTIC_FAULT_FULL,
    RESTIC_FAULT_LOCAL_FULL,
};

/* The worst of what one run has printed. Zeroed is empty. */
struct restic_errors {
    enum restic_fault fault; /* apart from what is being retried */
    char detail[160];
    enum restic_fault retried; /* by the last operation that was retried */
    char retried_detail[160];
    int64_t retry_ms; /* its wait, which grows with each failure; 0 after a success */
};

/* The fault that @line reports. RESTIC_FAULT_NONE for a line that is not known. */
enum restic_fault restic_fault_of(const char *line);

/* Add a @line of plain text. */
void restic_errors_add(struct restic_errors *errors, const char *line);

/* True when waiting is pointless: the fault will stay, or a retry waits over @patience_ms. */
bool restic_errors_are_final(const struct restic_errors *errors, int64_t patience_ms);

/* Set @err for a failed run on the target at @url. Returns the code. */
int restic_errors_explain(const struct restic_errors *errors, const char *url, struct err *err);

#endif
