/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/traffic_log.h"

#include "base/base.h"
#include "cluster/api/api_ingress.h"
#include "node/network/ingress/haproxy_answer.h"
#include "node/network/ingress/haproxy_relay.h"
#include "node/network/ingress/haproxy_sync.h"

#include <sys/param.h>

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
    if (str_starts(server, HAPROXY_RELAY_REFUSAL "="))
        return "the task sent no valid response, so this route uses new connections for a minute; "
               "it may have just closed an idle connection, " BAD_HEADERS;
    if (str_ends(server, HAPROXY_RELAY_FAILED))
        return "the task sent no valid response, " BAD_HEADERS;
    return NULL;
}

/* The fields of a line of the log-format in haproxy_config.c. */
enum {
    LOGGED_NUMBER,
    LOGGED_TIME,
    LOGGED_CLIENT,
    LOGGED_STATUS,
    LOGGED_BYTES,
    LOGGED_DURATION,
    LOGGED_SERVER,
    LOGGED_METHOD,
    LOGGED_PATH,
    LOGGED_BACKEND,
    LOGGED_SITE,
    LOGGED_HOST,
    LOGGED_STATE,
    LOGGED_FIELDS
};

static void add_request(char *line, struct ingress_log_reply *reply)
{
    char none[] = "-"; /* a request that cannot be parsed has no captures */
    char *f[LOGGED_FIELDS] = {[LOGGED_BACKEND] = none, none, none, none}, *dot;
    size_t n = haproxy_split(line, " ", f, LOGGED_FIELDS);
    if (n <= LOGGED_PATH)
        return;
    if (n == LOGGED_BACKEND + 1) {
        f[LOGGED_STATE] = f[LOGGED_BACKEND];
        f[LOGGED_BACKEND] = none;
    }
    const char *error = explain(f[LOGGED_PATH], f[LOGGED_STATE], f[LOGGED_SERVER]);
    if (str_equal(strchr(f[LOGGED_SERVER], '='), "=" HAPROXY_LOGGED))
        return;
    if (f[LOGGED_BACKEND][0] == 'r' && str_equal(f[LOGGED_SITE], none)) /* it took the shortcut */
        f[LOGGED_SITE] = f[LOGGED_HOST];
    int64_t seconds = strtoll(f[LOGGED_TIME], &dot, 10);
    if (*dot != '.' || seconds <= 0 || seconds > UINT32_MAX)
        return;
    if (str_starts(f[LOGGED_SERVER], HAPROXY_RELAY "=") ||
        str_starts(f[LOGGED_SERVER], HAPROXY_RELAY_REFUSAL "="))
        f[LOGGED_SERVER] = strchr(f[LOGGED_SERVER], '=') + 1; /* the task, or "-" */
    if (str_equal(f[LOGGED_SERVER], none))
        f[LOGGED_SERVER]++;
    f[LOGGED_SERVER][strcspn(f[LOGGED_SERVER], ":<=")] = '\0'; /* or "<NOSRV>" */
    LIST_ADD(reply->requests) = (struct access_info){
        .at_ms = seconds * 1000 + atoi(dot + 1),
        .client = str_copy(f[LOGGED_CLIENT]),
        .method = str_copy(f[LOGGED_METHOD]),
        .host = str_copy(f[LOGGED_HOST]),
        .path = str_copy(f[LOGGED_PATH]),
        .status = atoi(f[LOGGED_STATUS]),
        .bytes = atoll(f[LOGGED_BYTES]),
        .duration_ms = atoll(f[LOGGED_DURATION]),
        .task = str_copy(f[LOGGED_SERVER]),
        .site = str_equal(f[LOGGED_SITE], "-") ? NULL : str_copy(f[LOGGED_SITE]),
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
        haproxy_config_mark(line, strlen(line), cursor);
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

/* --- counts ----------------------------------------------------------------------------------- */

enum {
    COLUMN_1XX = 39,
    COLUMN_5XX = 43,
    STATUS_SWITCHING = 101, /* its duration is that of a WebSocket */
    TIMED_MAX_MS = 60000,   /* one long download must not hide all else */
};

char *traffic_address(const struct route_spec *route)
{
    return str_printf("%s%s%s", route->host, str_or_empty(route->path), route->exact ? "$" : "");
}

static int64_t count_responses(char *const *columns)
{
    int64_t n = 0;
    for (size_t i = COLUMN_1XX; i <= COLUMN_5XX; i++)
        n += atoll(columns[i]);
    return n;
}

/* Return the site of a backend such as "r7" or "u7", or NULL. */
static struct traffic_site *find_counted_site(struct traffic_counts *counts, const char *backend)
{
    char *end;
    if (*backend != 'r' && *backend != 'u')
        return NULL;
    const size_t number = strtoul(backend + 1, &end, 10);
    return !*end && end > backend + 1 && number < counts->sites_n ? &counts->sites[number] : NULL;
}

/* Returns -1 if HAProxy does not answer. */
static int64_t count_all_responses(const struct runtime *rt)
{
    cleanup_buf struct buf table = BUF_INIT;
    struct err err;
    int64_t n = 0;
    if (haproxy_ask(rt, "show stat -1 1 -1", &table, &err) < 0)
        return -1;
    for (char *rest = table.data; rest;) {
        char *f[COLUMNS];
        if (haproxy_split(strsep(&rest, "\n"), ",", f, COLUMNS) == COLUMNS)
            n += count_responses(f);
    }
    return n;
}

static void time_requests(char *log, const char *after, struct traffic_counts *counts)
{
    char *rest = after ? strstr(log, after) : NULL;
    const char *last = after;
    cleanup_free char *copy = NULL;
    for (rest = rest ? rest + strlen(after) : log; rest;) {
        char *line = strsep(&rest, "\n"), *f[LOGGED_FIELDS];
        if (!*line)
            continue;
        last = line;
        free(copy);
        copy = str_copy(line);
        if (haproxy_split(copy, " ", f, LOGGED_FIELDS) <= LOGGED_BACKEND ||
            atoi(f[LOGGED_STATUS]) == STATUS_SWITCHING ||
            str_equal(strchr(f[LOGGED_SERVER], '='), "=" HAPROXY_LOGGED))
            continue;
        struct traffic_site *site = find_counted_site(counts, f[LOGGED_BACKEND]);
        if (site) {
            site->timed++;
            site->timed_ms += MIN(MAX(atoll(f[LOGGED_DURATION]), 0), TIMED_MAX_MS);
        }
    }
    counts->last_line = last ? str_copy(last) : NULL;
}

/* @before is of the same process, or has no sites. */
static bool count_sites(const struct runtime *rt, const struct traffic_counts *before,
                        struct traffic_counts *counts)
{
    cleanup_backends struct haproxy_backends backends;
    cleanup_buf struct buf table = BUF_INIT, log = BUF_INIT;
    struct err err;
    haproxy_backends_init(&backends, rt);
    if (haproxy_ask(rt, "show stat -1 2 -1", &table, &err) < 0 ||
        haproxy_ask(rt, "show events access", &log, &err) < 0 || backends.pid != counts->pid ||
        haproxy_pid(rt, &err) != counts->pid) /* a reload has just renumbered them */
        return false;
    counts->sites = mem_alloc(backends.n, sizeof(*counts->sites));
    for (; counts->sites_n < backends.n; counts->sites_n++)
        counts->sites[counts->sites_n].address = steal(&backends.items[counts->sites_n].address);
    for (char *rest = table.data; rest;) {
        char *f[COLUMNS];
        struct traffic_site *site = haproxy_split(strsep(&rest, "\n"), ",", f, COLUMNS) == COLUMNS
                                        ? find_counted_site(counts, f[0])
                                        : NULL;
        if (site) {
            site->total_requests += count_responses(f);
            site->total_errors += atoll(f[COLUMN_5XX]);
        }
    }
    time_requests(log.data, before ? before->last_line : NULL, counts);
    for (size_t i = 0; before && i < counts->sites_n; i++) {
        struct traffic_site *site = &counts->sites[i];
        const struct traffic_site *old =
            i < before->sites_n ? &before->sites[i] : &(struct traffic_site){0};
        site->requests = site->address ? MAX(site->total_requests - old->total_requests, 0) : 0;
        site->errors = MAX(site->total_errors - old->total_errors, 0);
    }
    return true;
}

static void keep_totals(const struct traffic_counts *before, struct traffic_counts *counts)
{
    *counts = *before;
    counts->last_line = before->last_line ? str_copy(before->last_line) : NULL;
    counts->sites = mem_alloc(before->sites_n, sizeof(*counts->sites));
    for (size_t i = 0; i < before->sites_n; i++)
        counts->sites[i] = (struct traffic_site){.total_requests = before->sites[i].total_requests,
                                                 .total_errors = before->sites[i].total_errors};
}

/* The table of all backends is large, so it is read only if there has been a request. */
void traffic_counts_read(const struct runtime *rt, const struct traffic_counts *before,
                         struct traffic_counts *counts)
{
    const struct traffic_counts none = {0};
    struct err err;
    counts->pid = haproxy_pid(rt, &err);
    counts->responses = counts->pid > 0 ? count_all_responses(rt) : -1;
    const bool is_same = before && before->pid == counts->pid;
    if (counts->responses < 0 || (is_same && before->responses == counts->responses) ||
        !count_sites(rt, is_same || !before ? before : &none, counts))
        keep_totals(before ?: &none, counts);
}

void traffic_counts_release(struct traffic_counts *counts)
{
    for (size_t i = 0; i < counts->sites_n; i++)
        free(counts->sites[i].address);
    free(counts->sites);
    free(counts->last_line);
}
