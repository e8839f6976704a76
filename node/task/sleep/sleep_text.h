/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_text - writes the explanation that `wherry why` gives for a task that is frozen or
 * stopped while idle (spec.sleep). Pure.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEP_TEXT_H
#define WHERRY_NODE_TASK_SLEEP_SLEEP_TEXT_H

struct sleep_entry;
struct sleep_spec;

struct sleep_text {
    const char *state;  /* "sleeping", "waking" or "awake" */
    int reason;         /* a REASON_ code of base/reason.h */
    char *cause;        /* why it is in that state; the caller frees it */
    const char *advice; /* what the user can do, or ""; not to be freed */
};

/* Describe a task whose service has the sleep settings @spec. @entry is the status that its node
 * has reported (sleep_status.h). If @entry is NULL, the task is awake because it has traffic. */
struct sleep_text sleep_text_of(const struct sleep_spec *spec, const struct sleep_entry *entry);

#endif
