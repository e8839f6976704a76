/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/scope.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/stack_access.h"

/* One pass over a record. */
struct walk {
    struct store *store;
    const struct caller *caller;
    enum field_scope by_method;
    bool removes; /* an item of a list that fails is removed, and the list passes */
    struct err *err;
};

/* --- values ----------------------------------------------------------------------------------- */

static int check_object(const struct walk *w, const char *name)
{
    const char *dot = strchr(name, '.');
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    if (caller_sees(w->caller, stack))
        return 0;
    if (!*name)
        return err_set(w->err, ERR_DENIED,
                       "this is cluster-wide, but this token is limited to specific stacks");
    return err_set_reason(w->err, ERR_NOTFOUND, dot ? REASON_NO_SUCH_SERVICE : REASON_NO_SUCH_STACK,
                          name, "no such %s: %.150s (run 'wherry ls' to list services)",
                          dot ? "service" : "stack", name);
}

static int check_task(const struct walk *w, int64_t id)
{
    cleanup_of(task) struct task task = {0};
    if (store_get(w->store, TABLE_TASK, id, &task) == 0 && caller_sees(w->caller, task.stack))
        return 0;
    return err_set_reason(w->err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, NULL, "no such task");
}

static int check_service(const struct walk *w, int64_t id)
{
    cleanup_of(service) struct service service = {0};
    if (store_get(w->store, TABLE_SERVICE, id, &service) == 0 &&
        caller_sees(w->caller, service.stack))
        return 0;
    return err_set_reason(w->err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, NULL, "no such service");
}

/* @text is for the marks of strings, and @id for those of numbers. */
static int check_value(const struct walk *w, enum field_scope scope, const char *text, int64_t id)
{
    switch (scope == SCOPE_BY_METHOD ? w->by_method : scope) {
    case SCOPE_NONE:
    case SCOPE_BY_METHOD:
        return 0;
    case SCOPE_STACK:
        return check_object(w, text);
    case SCOPE_STACK_OR_NONE:
        return *text ? check_object(w, text) : 0;
    case SCOPE_OWN_STACK:
        return stack_access_check(w->caller, text, w->err);
    case SCOPE_TASK_ID:
        return id ? check_task(w, id) : 0;
    case SCOPE_SERVICE_ID:
        return id ? check_service(w, id) : 0;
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
    const struct walk w = {store, caller, verb->scope->name, .err = err};
    return walk_record(&w, verb->request, (char *)(uintptr_t)request);
}

int scope_filter_reply(struct store *store, const struct caller *caller, const struct verb *verb,
                       void *reply, struct err *err)
{
    const struct walk w = {store, caller, .removes = true, .err = err};
    return caller_is_limited(caller) ? walk_record(&w, verb->reply, reply) : 0;
}
