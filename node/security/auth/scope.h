/* SPDX-License-Identifier: Apache-2.0 */
/*
 * scope - keeps a token that is limited to stacks from naming or reading the things of other
 * stacks.
 *
 * The records of the API mark each field that tells a stack, as in FIELD(.scope = SCOPE_STACK). The
 * dispatcher refuses a request in which such a field names another stack, and removes from each
 * reply the rows that belong to one. So a handler need not know who calls.
 *
 * Each method that is open to limited tokens has a row in scope_table.c, or the daemon does not
 * link. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_SCOPE_H
#define WHERRY_NODE_SECURITY_AUTH_SCOPE_H

#include "base/reason.h"
#include "base/record/record.h"
#include "cluster/api/methods.h"

struct caller;
struct store;
struct verb;

enum scope_guard {
    GUARD_MARKS,  /* The marks of its request and reply are enough. */
    GUARD_PUBLIC, /* It neither takes nor shows anything of a stack. */
    GUARD_CHANGE, /* It only proposes a change, which rights_check_change() judges. */
    /* Its handler also decides, with caller_sees() or visible_rows.h, what no mark can express. */
    GUARD_HANDLER,
};

/* What a method accepts as a name. Anything else is invalid rather than missing. */
enum scope_form {
    FORM_ANY,
    FORM_OBJECT,  /* STACK, STACK.SERVICE or STACK.SERVICE.N */
    FORM_SERVICE, /* STACK.SERVICE */
    FORM_TASK,    /* STACK.SERVICE.N */
};

struct scope {
    enum scope_guard guard;
    enum field_scope name; /* what a field with SCOPE_BY_METHOD names in its request */
    enum field_scope row;  /* the same in its reply */
    /* These make the refusal of a name what the handler says about an object that is not there.
     * Without a reason, it is no_such_service if the name has a dot, and else no_such_stack. */
    enum scope_form form;
    enum reason missing;
};

#define X(name, request, reply, handler, flags) extern const struct scope handler##_scope;
API_METHODS(X)
#undef X

/* The scope of a row of API_METHODS, or NULL if limited tokens may not call it. */
#define SCOPE_OF(handler, flags) ((flags)&VERB_SCOPED ? &handler##_scope : NULL)

/* Fail if a marked field of @request, at any depth, names a stack that @caller does not see. The
 * error is the same whether or not that object exists. */
int scope_check_request(struct store *store, const struct caller *caller, const struct verb *verb,
                        const void *request, struct err *err);

/* Fail as a method with @scope does for a field with SCOPE_STACK_OR_NONE that is @name. This is for
 * a field whose meaning depends on another. */
int scope_check_name(const struct caller *caller, const struct scope *scope, const char *name,
                     struct err *err);

/* Remove from the lists of @reply, at any depth, each string and row with a marked field that names
 * a stack that @caller does not see. Fail like scope_check_request() if such a field is in no list.
 */
int scope_filter_reply(struct store *store, const struct caller *caller, const struct verb *verb,
                       void *reply, struct err *err);

#endif
