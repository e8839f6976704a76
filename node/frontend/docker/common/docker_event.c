/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_event.h"

#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/docker_stream.h"
#include "node/frontend/docker/common/routes.h"
#include "node/task/daemon_state_for_tasks.h"

enum {
    JOURNAL_MAX = 2048,
    HISTORY_MAX = 256, /* a new reader goes back no further, as in Docker */
    UNUSED_MS = 3600 * 1000,
};

/* The state of a fork. */
struct journal {
    /* Each event is two strings: its stack, and its JSON. They share one block, because many small
     * ones that live this long would each keep a page of the heap resident. */
    struct buf text;
    size_t dropped;             /* bytes that have been cut from the front of @text */
    size_t starts[JOURNAL_MAX]; /* a ring of offsets into @text, plus @dropped */
    size_t first;               /* the oldest that is kept */
    size_t count;               /* of all so far */
    json_t *known;
    int64_t used_ms, last_ns;
};

struct reader {
    json_t *filters;
    size_t next;
    int64_t since_ns, until_ns;
    bool full, woken;
    bool follows; /* it has set no end, as proxies do */
};

static const char *stack_at(const struct journal *j, size_t number)
{
    return j->text.data + (j->starts[number % JOURNAL_MAX] - j->dropped);
}

static void keep_newest(struct journal *j, size_t n)
{
    if (j->count - j->first <= n)
        return;
    j->first = j->count - n;
    const size_t unused = (size_t)(stack_at(j, j->first) - j->text.data);
    if (unused < j->text.len / 4)
        return;
    struct buf kept = BUF_INIT;
    buf_append(&kept, j->text.data + unused, j->text.len - unused);
    buf_release(&j->text);
    j->text = kept;
    j->dropped += unused;
}

static void release_journal(struct docker_request *fork)
{
    struct journal *j = fork->state;
    buf_release(&j->text);
    json_decref(j->known);
}

static void release_reader(struct docker_request *q)
{
    struct reader *r = q->state;
    q->daemon->task->event_followers -= r->follows;
    json_decref(r->filters);
}

static struct journal *journal_of(const struct docker_request *q)
{
    const struct docker_request *fork = docker_stream_next_of(q, NULL, release_journal);
    return fork ? fork->state : NULL;
}

static bool names(const json_t *filters, const char *key, const char *id, const char *name)
{
    return docker_filter(filters, key, DOCKER_PREFIX, id) ||
           docker_filter(filters, key, DOCKER_EXACT, name);
}

static bool passes(const json_t *filters, const json_t *event)
{
    static const char *const nouns[] = {"container", "service", "node",   "network", "volume",
                                        "secret",    "config",  "daemon", "plugin"};
    const json_t *attributes = docker_json_get(event, "Actor.Attributes");
    const char *type = docker_json_string(event, "Type"),
               *action = docker_json_string(event, "Action");
    const char *id = docker_json_string(event, "Actor.ID"),
               *name = docker_json_string(attributes, "name");
    const char *image = str_equal(type, "image") ? name : docker_json_string(attributes, "image");
    const char *alias = json_string_value(json_object_get(attributes, DOCKER_NAME_LABEL));
    cleanup_free char *verb = str_printf("%.*s", (int)strcspn(action, ":"), action);
    cleanup_free char *repository = str_copy(image);
    char *last = basename(repository);
    last[strcspn(last, ":@")] = '\0';
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++)
        if (json_object_get(filters, nouns[i]) &&
            !(str_equal(type, nouns[i]) &&
              (names(filters, type, id, name) ||
               (alias && docker_filter(filters, type, DOCKER_EXACT, alias)))))
            return false;
    return docker_filter(filters, "type", DOCKER_EXACT, type) &&
           docker_filter(filters, "scope", DOCKER_EXACT, docker_json_string(event, "scope")) &&
           (docker_filter(filters, "event", DOCKER_EXACT, action) ||
            docker_filter(filters, "event", DOCKER_EXACT, verb)) &&
           (docker_filter(filters, "image", DOCKER_EXACT, image) ||
            docker_filter(filters, "image", DOCKER_EXACT, repository)) &&
           docker_filter_labels(filters, attributes);
}

static void send_news(struct docker_request *q)
{
    const struct journal *j = journal_of(q);
    struct reader *r = q->state;
    r->woken = false;
    if (!j || r->next < j->first) /* it must know that it has missed some */
        return docker_request_abort(q);
    while (!r->full && r->next < j->count) {
        const char *stack = stack_at(j, r->next++);
        json_auto_t *event = json_loads(stack + strlen(stack) + 1, JSON_ALLOW_NUL, NULL);
        int64_t at_ns = docker_json_int(event, "timeNano");
        if (event && at_ns >= r->since_ns && at_ns <= r->until_ns &&
            caller_sees(&q->caller, stack) && passes(r->filters, event))
            r->full = !docker_request_write(q, json_incref(event));
    }
    if (!r->full && clock_wall_ms() > r->until_ns / 1000000)
        docker_request_end(q);
}

static void on_checked(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    (void)reply;
    (void)arg;
    if (err)
        docker_request_abort(q);
    else
        send_news(q);
}

/* By way of a call, since the caller's token may have been removed. */
static void wake(struct docker_request *q)
{
    struct reader *r = q->state;
    if (!r->woken)
        docker_request_call(q, "cluster.wait", NULL, on_checked, NULL);
    r->woken = true;
}

void docker_event(const struct docker_request *q, const char *type, const char *action,
                  const char *stack, const json_t *actor)
{
    struct journal *j = journal_of(q);
    int64_t now_ns = clock_wall_ms() * 1000000;
    bool swarm = str_equal(type, "service") || str_equal(type, "node");
    if (!j)
        return;
    j->last_ns = now_ns / 1000000 == j->last_ns / 1000000 ? j->last_ns + 1 : now_ns;
    keep_newest(j,
                (docker_stream_next_of(q, NULL, release_reader) ? JOURNAL_MAX : HISTORY_MAX) - 1);
    /* Clients before release 25 need status, id and from. */
    json_auto_t *event = json_pack(
        "{ss ss ss ss ss sO ss sI sI}", "status", action, "id", docker_json_string(actor, "ID"),
        "from", docker_json_string(actor, "Attributes.image"), "Type", type, "Action", action,
        "Actor", actor, "scope", swarm ? "swarm" : "local", "time", j->last_ns / DOCKER_SECOND_NS,
        "timeNano", (json_int_t)j->last_ns);
    cleanup_free char *text = json_dumps(event, JSON_COMPACT);
    j->starts[j->count++ % JOURNAL_MAX] = j->dropped + j->text.len;
    buf_append(&j->text, str_or_empty(stack), strlen(str_or_empty(stack)) + 1);
    buf_append(&j->text, str_or_empty(text), strlen(str_or_empty(text)) + 1);
    for (struct docker_request *reader = NULL;
         (reader = docker_stream_next_of(q, reader, release_reader));)
        wake(reader);
}

static void look(struct docker_request *fork)
{
    struct journal *j = fork->state;
    int64_t again_ms = UNUSED_MS;
    if (docker_stream_next_of(fork, NULL, release_reader))
        j->used_ms = clock_boot_ms();
    if (clock_boot_ms() - j->used_ms >= UNUSED_MS)
        return docker_request_end(fork);
    if (fork->daemon->waiters)
        j->known = docker_events_compare(fork, j->known, &again_ms);
    docker_request_after(fork, DOCKER_EVENT_TABLES, again_ms, look);
}

void docker_events_keep(const struct docker_request *q)
{
    struct journal *j = journal_of(q);
    struct docker_request *fork = NULL;
    if (!j) {
        fork = docker_request_fork(q);
        caller_release(&fork->caller); /* it serves all callers, and outlives this one's token */
        j = docker_request_state(fork, sizeof(*j), release_journal);
    }
    j->used_ms = clock_boot_ms();
    if (fork)
        look(fork);
}

static void on_room(void *arg)
{
    struct docker_request *q = arg;
    struct reader *r = q->state;
    r->full = false;
    wake(q);
}

static void await_until(struct docker_request *q)
{
    const struct reader *r = q->state;
    int64_t left_ms = r->until_ns / 1000000 - clock_wall_ms();
    if (left_ms >= 0)
        docker_request_after(q, 0, left_ms + 1, await_until);
    wake(q);
}

static void events(struct docker_request *q)
{
    const struct journal *j = journal_of(q);
    struct reader *r = docker_request_state(q, sizeof(*r), release_reader);
    check(j);
    struct err err;
    if (docker_filter_check(
            q->filters,
            "config container daemon event image label network node plugin scope secret "
            "service type volume",
            &err) < 0)
        return docker_request_fail(q, &err);
    r->filters = json_incref(q->filters);
    if (!docker_stream_read_period(q, &r->since_ns, &r->until_ns))
        return;
    bool past = *docker_request_query(q, "since") || r->until_ns;
    r->next = !past ? j->count : j->count > HISTORY_MAX ? j->count - HISTORY_MAX : 0;
    r->until_ns = r->until_ns ? r->until_ns : INT64_MAX;
    if (r->since_ns > r->until_ns)
        return docker_request_refuse(q, 400, "since cannot be after until");
    if (!docker_request_watch(q, &(struct http_events){.on_room = on_room}))
        return;
    r->follows = r->until_ns == INT64_MAX;
    q->daemon->task->event_followers += r->follows;
    http_stream(q->http, 200, "application/json");
    await_until(q);
}

const struct docker_route docker_events_routes[] = {
    {"GET", "/events", events, "event.list", 0},
    {0},
};
