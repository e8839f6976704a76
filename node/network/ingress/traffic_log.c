/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/traffic_log.h"

#include "base/base.h"
#include "cluster/api/api_ingress.h"
#include "node/network/ingress/haproxy_error_response.h"
#include "node/network/ingress/haproxy_retry_relay.h"
#include "node/network/ingress/haproxy_sync.h"

/* --- the log --------------------------------------------------------------------------------- */

#define TOO_LARGE   "exceed the limit of 'wherry ingress set --max-header-size'"
#define BAD_HEADERS "it repeats Transfer-Encoding, or its headers " TOO_LARGE

/* HAProxy 2.6 does not tell a message that is too large from a malformed one, and logs no header.
 * A proxy in the task easily adds a second Transfer-Encoding, which most clients accept. @state is
 * how the request ended (its manual, "Session state at disconnection"). */
static const char *explain(const char *path, const char *state, const char *server)
{
    if (str_equal(path, "<BADREQ>") && str_starts(state, "PR"))
        return "the request is malformed, or its URL and headers " TOO_LARGE;
    if (str_starts(state, "PH"))
        return "the response is malformed, " BAD_HEADERS;
    if (str_ends(server, HAPROXY_RELAY_FAILED))
        return "the task sent no valid response, " BAD_HEADERS;
    return NULL;
}

/* A line of the log-format in haproxy_config.c. */
static void add_request(char *line, struct ingress_log_reply *reply)
{
    enum {
        NUMBER,
        TIME,
        CLIENT,
        STATUS,
        BYTES,
        DURATION,
        SERVER,
        METHOD,
        PATH,
        BACKEND,
        SITE,
        HOST,
        STATE,
        FIELDS
    };
    char none[] = "-"; /* a request that cannot be parsed has no captures */
    char *f[FIELDS] = {[BACKEND] = none, none, none, none}, *dot;
    size_t n = haproxy_split(line, " ", f, FIELDS);
    if (n <= PATH)
        return;
    if (n == BACKEND + 1) {
        f[STATE] = f[BACKEND];
        f[BACKEND] = none;
    }
    const char *error = explain(f[PATH], f[STATE], f[SERVER]);
    if (str_equal(strchr(f[SERVER], '='), "=" HAPROXY_LOGGED))
        return;
    if (f[BACKEND][0] == 'r' && str_equal(f[SITE], none)) /* it took the shortcut */
        f[SITE] = f[HOST];
    int64_t seconds = strtoll(f[TIME], &dot, 10);
    if (*dot != '.' || seconds <= 0 || seconds > UINT32_MAX)
        return;
    if (str_starts(f[SERVER], HAPROXY_RELAY "=")) /* followed by the task, or by "-" */
        f[SERVER] += strlen(HAPROXY_RELAY "=");
    if (str_equal(f[SERVER], none))
        f[SERVER]++;
    f[SERVER][strcspn(f[SERVER], ":<=")] = '\0'; /* or "<NOSRV>" */
    LIST_ADD(reply->requests) =
        (struct access_info){.at_ms = seconds * 1000 + atoi(dot + 1),
                             .client = str_copy(f[CLIENT]),
                             .method = str_copy(f[METHOD]),
                             .host = str_copy(f[HOST]),
                             .path = str_copy(f[PATH]),
                             .status = atoi(f[STATUS]),
                             .bytes = atoll(f[BYTES]),
                             .duration_ms = atoll(f[DURATION]),
                             .task = str_copy(f[SERVER]),
                             .site = str_equal(f[SITE], "-") ? NULL : str_copy(f[SITE]),
                             .error = str_copy(error)};
}

int traffic_log(const struct runtime *rt, const char *after, struct ingress_log_reply *reply,
                struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    char cursor[HAPROXY_MARK] = "";
    struct err why;
    int rv = haproxy_ask(rt, "show events access", &text, &why);
    if (rv < 0)
        return rv == ERR_NOTFOUND ? 0 : err_set_from(err, &why, rv, "%s", why.msg);
    reply->gap = *after != '\0';
    for (char *rest = text.data; rest;) {
        char *line = strsep(&rest, "\n");
        if (!*line)
            continue;
        haproxy_mark(line, strlen(line), cursor);
        if (strcmp(cursor, after) == 0)
            record_release(&ingress_log_reply_type, reply); /* the caller has these */
        else
            add_request(line, reply);
    }
    reply->cursor = str_copy(cursor);
    return 0;
}

/* --- metrics --------------------------------------------------------------------------------- */

enum {
    COLUMNS = 64, /* of "show stat" that we look at; they keep their places (section 9.1) */
};

static const struct series {
    const char *name, *type, *help; /* without help: more of the one before */
    size_t column;
    const char *label;
    bool milliseconds;
    const char *backends; /* first letters of those to add up; NULL: rN and uN */
} series[] = {
    {"requests_total", "counter", "Responses sent by this node, by route and status.", .column = 39,
     .label = ",code=\"1xx\""},
    {"requests_total", .column = 40, .label = ",code=\"2xx\""},
    {"requests_total", .column = 41, .label = ",code=\"3xx\""},
    {"requests_total", .column = 42, .label = ",code=\"4xx\""},
    {"requests_total", .column = 43, .label = ",code=\"5xx\""},
    {"requests_active", "gauge", "Requests and WebSocket connections in progress.", .column = 4},
    {"received_bytes_total", "counter", "Request bytes received.", .column = 8},
    {"sent_bytes_total", "counter", "Response bytes sent.", .column = 9},
    {"tasks", "gauge", "Tasks that this node sends requests to.", .column = 19, .backends = "t"},
    {"response_seconds", "gauge", "Task response time, averaged over the last 1024 requests.",
     .column = 60, .milliseconds = true, .backends = "r"},
};

static void put_series(const struct series *s, const struct haproxy_backends *backends,
                       const char *table, struct buf *out)
{
    cleanup_free char *copy = str_copy(table);
    cleanup_free long long *sums = mem_alloc(backends->n, sizeof(*sums));
    if (s->help)
        buf_printf(out, "# HELP wherry_ingress_%s %s\n# TYPE wherry_ingress_%s %s\n", s->name,
                   s->help, s->name, s->type);
    for (char *rest = copy; rest;) {
        char *f[COLUMNS], *end;
        if (haproxy_split(strsep(&rest, "\n"), ",", f, COLUMNS) < COLUMNS || !f[0][0] ||
            !strchr(s->backends ? s->backends : "ru", f[0][0]))
            continue;
        size_t number = strtoul(f[0] + 1, &end, 10);
        if (!*end && number < backends->n)
            sums[number] += atoll(f[s->column]);
    }
    for (size_t number = 0; number < backends->n; number++) {
        const long long value = sums[number];
        if (!backends->items[number].in_use)
            continue;
        buf_printf(out, "wherry_ingress_%s{route=\"%s\"%s} ", s->name,
                   backends->items[number].address, str_or_empty(s->label));
        if (s->milliseconds)
            buf_printf(out, "%.3f\n", (double)value / 1000);
        else
            buf_printf(out, "%lld\n", value);
    }
}

void traffic_metrics(const struct runtime *rt, struct buf *out)
{
    cleanup_backends struct haproxy_backends backends;
    cleanup_buf struct buf table = BUF_INIT;
    struct err err;
    haproxy_backends_init(&backends, rt);
    if (backends.n == 0 || haproxy_ask(rt, "show stat -1 2 -1", &table, &err) < 0 ||
        haproxy_pid(rt, &err) != backends.pid) /* a reload has just renumbered them */
        return;
    for (size_t i = 0; i < ARRAY_SIZE(series); i++)
        put_series(&series[i], &backends, table.data, out);
}
