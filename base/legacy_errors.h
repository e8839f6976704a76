/* SPDX-License-Identifier: Apache-2.0 */
/*
 * legacy_errors - reasons for the messages of releases 0.8.0 and 0.9.0, which have none.
 *
 * This is the only place that matches the text of Wherry's own messages. It serves replies of those
 * releases, and rows stored below feature level 10. The patterns are the released texts: never
 * reword them. Results are values of enum reason. Pure functions; any thread.
 */
#ifndef WHERRY_BASE_LEGACY_ERRORS_H
#define WHERRY_BASE_LEGACY_ERRORS_H

#include <stddef.h>

struct err;

/* Fill in the reason and object of @err from its code and message, if they are recognized. */
void legacy_error_classify(struct err *err);

/* The reason of a task: the one called @reason or, if that is NULL or "", the one that its
 * @message implies. */
int legacy_task_reason(const char *reason, const char *message);

/* The same for a slot that has no task yet. */
int legacy_task_slot_reason(const char *reason, const char *message);

/* The same for a finding of `wherry status`, or a stored alert, of @kind with @text. */
int legacy_finding_reason(const char *reason, const char *kind, const char *text);

/* The same for a @line of `wherry machine check`, in the form "WHAT: TEXT", that is not "ok". */
int legacy_host_check_reason(const char *reason, const char *line);

/* How many leading bytes of @text identify an alert that was stored without a reason. */
size_t legacy_alert_key_length(const char *text);

#endif
