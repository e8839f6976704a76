/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_text - what `why` says of a task with sleep. Pure.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEP_TEXT_H
#define WHERRY_NODE_TASK_SLEEP_SLEEP_TEXT_H

struct sleep_entry;
struct sleep_spec;

struct sleep_text {
    const char *state; /* "sleeping", "waking" or "awake" */
    int reason;        /* base/reason.h */
    char *cause;       /* the caller frees it */
    const char *advice;
};

/* Describe a task of a service with @spec. @entry is what its node says of it, or NULL. */
struct sleep_text sleep_describe(const struct sleep_spec *spec, const struct sleep_entry *entry);

#endif
