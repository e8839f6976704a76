/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/scope.h"

#include "base/base.h"
#include "node/security/auth/other_stacks.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/stack_access.h"
#include "node/security/auth/visible_rows.h"
#include "store/object_name.h"

#include <inttypes.h>

/* One pass over a record. */
struct walk {
    struct store *store;
    const struct caller *caller;
    const struct scope *scope;
    enum field_scope by_method;
    bool removes; /* an item of a list that fails is removed, and the list passes */
    struct err *err;
};

/* --- values ----------------------------------------------------------------------------------- */

static int check_form(enum scope_form form, const char *text, struct err *err)
{
    struct object_name name;
    if (form == FORM_ANY)
        return 0;
    if (object_name_parse(text, &name, err) < 0)
        return err->code;
    const bool is_service = name.service && name.slot == 0, is_task = name.slot != 0;
    object_name_release(&name);
    if (form == FORM_SERVICE && !is_service)
        return err_set(err, ERR_INVALID, "invalid service name '%.60s': expected STACK.SERVICE",
                       text);
    if (form == FORM_TASK && !is_task)
        return err_set(err, ERR_INVALID, "invalid task name '%.60s': expected STACK.SERVICE.SLOT",
                       text);
    return 0;
}

static int refuse_name(const struct scope *scope, const char *name, struct err *err)
{
    static const struct {
        enum reason reason;
        const char *noun, *command;
    } wordings[] = {
        {REASON_NO_SUCH_STACK, "stack", "ls"},
        {REASON_NO_SUCH_SERVICE, "service", "ls"},
        {REASON_NO_SUCH_STACK_OR_SERVICE, "stack or service", "ls"},
        {REASON_NO_SUCH_TASK, "task", "ps"},
        {REASON_NO_SUCH_JOB, "job", "job ls"},
        {REASON_NO_SUCH_GIT_SOURCE, "git source", "git ls"},
    };
    const enum reason reason =
        scope->missing ?: (strchr(name, '.') ? REASON_NO_SUCH_SERVICE : REASON_NO_SUCH_STACK);
    size_t i = 0;
    while (wordings[i].reason != reason)
        check(++i < ARRAY_SIZE(wordings));
    if (check_form(scope->form, name, err) < 0)
        return err->code;
    return err_set_reason(err, ERR_NOTFOUND, (int)reason, name,
                          "no such %s: %.130s (see 'wherry %s')", wordings[i].noun, name,
                          wordings[i].command);
}

int scope_check_name(const struct caller *caller, const struct scope *scope, const char *name,
                     struct err *err)
{
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    return !*name || caller_sees(caller, stack) ? 0 : refuse_name(scope, name, err);
}

static int check_task(const struct walk *w, int64_t id)
{
    cleanup_of(task) struct task task = {0};
    if (visible_rows_get(w->store, w->caller, TABLE_TASK, id, &task) == 0)
        return 0;
    return err_set_reason(w->err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, NULL,
                          "task %" PRId64 " no longer exists", id);
}

static int check_network(const struct walk *w, const char *name)
{
    if (!other_stacks_own(w->store, w->caller, OWNED_NETWORK, name))
        return 0;
    return err_set_reason(w->err, ERR_NOTFOUND, REASON_NO_SUCH_NETWORK, name,
                          "no such network: %.130s", name);
}

/* @text is for the marks of strings, and @id for those of numbers. */
static int check_value(const struct walk *w, enum field_scope scope, const char *text, int64_t id)
{
    switch (scope == SCOPE_BY_METHOD ? w->by_method : scope) {
    case SCOPE_NONE:
    case SCOPE_BY_METHOD:
        return 0;
    case SCOPE_STACK:
        if (!*text)
            return err_set(w->err, ERR_DENIED,
                           "this is cluster-wide, but you are limited to specific stacks");
        return scope_check_name(w->caller, w->scope, text, w->err);
    case SCOPE_STACK_OR_NONE:
        return scope_check_name(w->caller, w->scope, text, w->err);
    case SCOPE_OWN_STACK:
        return stack_access_check(w->caller, text, w->err);
    case SCOPE_TASK_ID:
        return id ? check_task(w, id) : 0;
    case SCOPE_NETWORK:
        return check_network(w, text);
    }
    return 0;
}

/* --- records ---------------------------------------------------------------------------------- */

static int walk_record(const struct walk *w, const struct record_type *type, char *record);

static int walk_list(const struct walk *w, const struct field *f, char *record)
{
    const size_t size = f->kind == FIELD_KIND_LIST ? f->type->size : sizeof(char *);
    char *items = *(char **)(void *)(record + f->offset);
    size_t *n = (void *)(record + f->count_offset);
    size_t kept = 0;
    if (!items)
        return 0;
    for (size_t i = 0; i < *n; i++) {
        char *item = items + i * size;
        char **text = f->kind == FIELD_KIND_STRINGS ? (void *)item : NULL;
        const int rv =
            text ? check_value(w, f->scope, str_or_empty(*text), 0) : walk_record(w, f->type, item);
        if (rv < 0 && !w->removes)
            return rv;
        if (rv == 0 && kept++ < i)
            memcpy(items + (kept - 1) * size, item, size);
        else if (rv < 0 && text)
            free(*text);
        else if (rv < 0)
            record_release(f->type, item);
    }
    if (w->removes)
        *n = kept;
    return 0;
}

static int walk_record(const struct walk *w, const struct record_type *type, char *record)
{
    int rv = 0;
    for (const struct field *f = type->fields; f < type->fields + type->fields_n && rv == 0; f++) {
        void *value = record + f->offset;
        if (f->kind == FIELD_KIND_STRING)
            rv = check_value(w, f->scope, str_or_empty(*(char **)value), 0);
        else if (f->kind == FIELD_KIND_INT)
            rv = check_value(w, f->scope, "", *(int64_t *)value);
        else if (f->kind == FIELD_KIND_RECORD && !(w->removes && record_field_is_empty(f, record)))
            rv = walk_record(w, f->type, value);
        else if (f->kind == FIELD_KIND_LIST || f->kind == FIELD_KIND_STRINGS)
            rv = walk_list(w, f, record);
    }
    return rv;
}

int scope_check_request(struct store *store, const struct caller *caller, const struct verb *verb,
                        const void *request, struct err *err)
{
    if (!caller_is_limited(caller))
        return 0;
    const struct walk w = {store, caller, verb->scope, verb->scope->name, .err = err};
    return walk_record(&w, verb->request, (char *)(uintptr_t)request);
}

int scope_filter_reply(struct store *store, const struct caller *caller, const struct verb *verb,
                       void *reply, struct err *err)
{
    if (!caller_is_limited(caller))
        return 0;
    const struct walk w = {store,           caller,    verb->scope, verb->scope->row,
                           .removes = true, .err = err};
    return walk_record(&w, verb->reply, reply);
}
