/* SPDX-License-Identifier: Apache-2.0 */
/*
 * legacy_reason - derive a reason (a machine-readable cause, base/reason.h) from the text of a
 * message. Releases 0.8.0 and 0.9.0 send messages without reasons.
 *
 * This is the only place that matches the text of Wherry's own messages. It is used for replies
 * from those releases, and for rows that were stored while the cluster's feature level (the version
 * of behavior that all nodes have agreed on) was below 10. The patterns are the released texts:
 * never reword them. Results are values of enum reason. Pure functions; any thread.
 */
#ifndef WHERRY_BASE_LEGACY_REASON_H
#define WHERRY_BASE_LEGACY_REASON_H

#include <stddef.h>

struct err;

/* Fill in the reason and object of @err from its code and message, if they are recognized. */
void legacy_reason_classify(struct err *err);

/* Return the reason for a task's state. If the name @reason is given, it is parsed. If it is NULL
 * or "", the reason is derived from @message. */
int legacy_reason_of_task(const char *reason, const char *message);

/* Like legacy_reason_of_task(), for a slot (one replica of a service) that has no task yet. */
int legacy_reason_of_slot(const char *reason, const char *message);

/* Like legacy_reason_of_task(), for a finding of `wherry status` or a stored alert. The reason is
 * derived from @kind and @text. */
int legacy_reason_of_finding(const char *reason, const char *kind, const char *text);

/* Like legacy_reason_of_task(), for a check of `wherry machine check` that did not pass. @line has
 * the form "WHAT: TEXT". */
int legacy_reason_of_host_check(const char *reason, const char *line);

/* Return how many leading bytes of @text identify an alert that was stored without a reason. */
size_t legacy_reason_alert_key_length(const char *text);

#endif
