/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_action - describes for the audit trail the API calls that act without changing the state,
 * and those that read keys or data.
 *
 * The node that does the work records it, once the call has succeeded. Docker's API and the
 * registry call the same methods. Only the fields that a rule names are recorded, so no command,
 * variable or password is. audit_action_test.c says for each other method why it needs no rule.
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_AUDIT_AUDIT_ACTION_H
#define WHERRY_NODE_API_AUDIT_AUDIT_ACTION_H

#include "store/audit_trail.h"

struct api_call;
struct verb;

/* All members but @method, @kind and @text name a field of the request, or are NULL. A dot leads
 * into a record, as in "order.stack". */
struct audit_rule {
    const char *method;
    const char *kind;   /* of the object; NULL: it is the call's container, or else the node */
    const char *object; /* if this field is empty, the object is the node */
    const char *text;
    const char *detail; /* follows @text */
    const char *only;   /* the rule applies only if this field is set */
    const char *unless; /* the rule applies only if this field is empty */
};

/* The first rule that applies to a call counts. The list ends with a rule without a method. */
extern const struct audit_rule audit_rules[];

struct audit_action {
    const struct audit_rule *rule;
    char object[AUDIT_TEXT_SIZE];
    char text[AUDIT_TEXT_SIZE - 70]; /* leaves room for the node's name */
};

/* Describe a call of @verb with @request, or return NULL if no rule applies. The caller frees it.
 */
struct audit_action *audit_action_new(const struct verb *verb, const void *request);

/* @c has succeeded. Queue its action, unless it has none, no person made it, or it was handed on.
 */
void audit_action_record(const struct api_call *c);

#endif
