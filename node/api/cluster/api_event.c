/* SPDX-License-Identifier: Apache-2.0 */
/* event.list: what happened, page by page, and as it happens. */
#include "base/base.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "store/level.h"

struct listing {
    struct api_call *call;
    struct event_request request;
    struct event_reply reply;
};

/* True when @object is @name, or below it: "shop.web.2" of "shop". */
static bool is_below(const char *object, const char *name)
{
    size_t n = strlen(name);
    return n == 0 || (strncmp(object, name, n) == 0 && (object[n] == '\0' || object[n] == '.'));
}

static bool is_of_kinds(const struct event_request *request, const char *kind)
{
    for (size_t i = 0; i < request->kinds_n; i++)
        if (str_equal(request->kinds[i], kind))
            return true;
    return request->kinds_n == 0;
}

/* True when @words are whole words of @author: "ann" of "user root (ann) on n1". */
static bool is_by(const char *author, const char *words)
{
    const size_t n = strlen(words);
    for (const char *at = author; n > 0 && (at = strstr(at, words)); at++)
        if ((at == author || strchr(" (", at[-1])) && (at[n] == '\0' || strchr(" )", at[n])))
            return true;
    return n == 0;
}

/* A token for some stacks sees what happens to them, and to the machines they are on. It does not
 * see what people do on those machines. */
static bool is_seen(const struct listing *l, const struct event *e)
{
    const struct caller *caller = &l->call->caller;
    static const char *const of_stacks[] = {"stack", "service", "task", "job"};
    if (caller->token.stacks_n == 0 || (str_equal(e->kind, "node") && !l->request.audit))
        return true;
    for (size_t i = 0; i < ARRAY_SIZE(of_stacks); i++) {
        if (!str_equal(e->kind, of_stacks[i]))
            continue;
        char *stack = str_copy(str_or_empty(e->object));
        stack[strcspn(stack, ".")] = '\0';
        bool sees = caller_sees(caller, stack);
        free(stack);
        return sees;
    }
    return false;
}

static bool is_wanted(const struct listing *l, const struct event *e)
{
    return e->at_ms >= l->request.since_ms && is_of_kinds(&l->request, str_or_empty(e->kind)) &&
           is_below(str_or_empty(e->object), str_or_empty(l->request.name)) &&
           is_by(str_or_empty(e->author.name), str_or_empty(l->request.by)) && is_seen(l, e);
}

/* Take those that are there; what is not wanted moves the cursor on. */
static void take(struct listing *l, size_t max)
{
    struct event_reply *reply = &l->reply;
    struct event *events;
    size_t n = EVENT_PAGE;
    while (n == EVENT_PAGE && reply->events_n < max) {
        bool lost;
        if (l->request.audit)
            audit_trail_read(l->call->daemon->store, reply->last, EVENT_PAGE, &events, &n, &lost);
        else
            store_events(l->call->daemon->store, reply->last, EVENT_PAGE, &events, &n, &lost);
        reply->lost |= lost && reply->last > 0;
        size_t i = 0;
        for (; i < n && reply->events_n < max; i++) {
            reply->last = events[i].id;
            if (!is_wanted(l, &events[i]))
                continue;
            LIST_ADD(reply->events) =
                (struct event_info){.id = events[i].id,
                                    .at_ms = events[i].at_ms,
                                    .severity = events[i].severity,
                                    .kind = steal(&events[i].kind),
                                    .object = steal(&events[i].object),
                                    .text = steal(&events[i].text),
                                    .by = steal(&events[i].author.name),
                                    .commit = steal(&events[i].author.commit)};
        }
        reply->more = i < n || n == EVENT_PAGE;
        record_free_list(&event_type, events, n);
    }
}

static bool poll_events(void *arg, bool last)
{
    struct listing *l = arg;
    int64_t max = l->request.max;
    take(l, max > 0 && max < EVENT_PAGE ? (size_t)max : EVENT_PAGE);
    if (l->reply.events_n == 0 && !last)
        return false;
    api_reply(l->call, &l->reply);
    record_release(&event_reply_type, &l->reply);
    record_release(&event_request_type, &l->request);
    free(l);
    return true;
}

void api_event_list(struct api_call *c, const void *request)
{
    const struct event_request *r = request;
    if (r->audit && store_level(c->daemon->store) < AUDIT_LEVEL) {
        api_fail_with(c, ERR_UNSUPPORTED,
                      "the audit trail begins once all nodes are upgraded (see 'wherry node ls')");
        return;
    }
    struct listing *l = mem_alloc(1, sizeof(*l));
    l->call = c;
    record_copy(&event_request_type, r, &l->request);
    l->reply.last = r->after > 0 ? r->after : 0;
    waiters_add(c->daemon->waiters, r->wait_ms, poll_events, l);
}
