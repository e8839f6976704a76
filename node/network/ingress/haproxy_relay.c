/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/haproxy_relay.h"

#include "base/base.h"
#include "node/network/ingress/haproxy_answer.h"

enum {
    CONNECT_ATTEMPTS_MS = 10000, /* more than all attempts of a backend tN can take */
    BUSY_PER_SECOND = 20,
    DIRECT_BODY_MAX = 8192, /* half of the smallest buffer */
    DIRECT_PAUSE_S = 60,
};

/* The fourth field of a server's name is the task's id. The relay has none, and is not tracked. */
static const char track_streams[] =
    "    acl endless status 101\n"
    "    acl endless res.hdr(content-type) -m beg text/event-stream\n"
    "    http-response track-sc2 srv_name,field(4,:),concat(:,txn.port) table streams"
    " if endless { bc_src_port,set-var(txn.port) -m found }\n";

/* A gRPC error without messages must end with its headers, not with an empty chunk. */
static const char grpc_error_ends[] =
    "    http-response set-header content-length 0 if { res.hdr(grpc-status) -m found }\n";

void haproxy_relay_put_sender(struct buf *out)
{
    buf_puts(out, "    unique-id-format %[capture.req.hdr(0),map(relay.map)]\n"
                  "    http-response del-header wherry-task"
                  " if { srv_id 1 } { res.fhdr(wherry-task),set-var(txn.task) -m found }\n");
    buf_puts(out, track_streams);
}

void haproxy_relay_put_frontend(const struct haproxy_machine *machine, struct buf *out)
{
    buf_printf(out,
               "\nbackend streams\n"
               "    stick-table type string len 32 size 100k expire 1s store conn_cur\n"
               "frontend relay\n"
               "    bind unix@jail/relay accept-proxy uid %u mode 600\n"
               "    option httpclose\n"
               "%s"
               "%s"
               "    http-after-response set-header wherry-task %%s\n"
               "    http-after-response set-header wherry-task %%s" HAPROXY_RELAY_FAILED
               " if { status 502 } { res.body -m beg '" HAPROXY_BAD_GATEWAY "' }\n"
               "    http-request deny deny_status 502 unless { fc_pp_unique_id -m len 1: }\n"
               "    use_backend %%[fc_pp_unique_id,map(relay.map)]\n",
               machine->uid, track_streams, grpc_error_ends);
}

/* Send the request to the task whose turn it is, if @condition holds. @kind is the first letter of
 * the backend's name. */
static void put_turn(char kind, size_t number, const char *condition, struct buf *out)
{
    buf_printf(out,
               "    use-server %%[var(proc.%c%zu,0),add(1),set-var(proc.%c%zu),mod(txn.turns),"
               "concat(:r%zu),map(turns.map)]"
               " if %s { be_name,map(turns.map),set-var(txn.turns) -m found }\n",
               kind, number, kind, number, number, condition);
}

void haproxy_relay_put_first_attempt(size_t number, struct buf *out)
{
    put_turn('t', number, "TRUE", out);
}

int haproxy_relay_backup_weight(const struct route_spec *spec)
{
    return *str_or_empty(spec->rules.sticky) ? 0 : 1;
}

void haproxy_relay_put_timeout(const struct route_spec *spec, const char *condition,
                               struct buf *out)
{
    if (spec && spec->rules.timeout_ms) /* tN has the real one, which starts after connecting */
        buf_printf(out, "    http-request set-timeout server %" PRId64 "ms%s\n",
                   spec->rules.timeout_ms + CONNECT_ATTEMPTS_MS, condition);
}

/* The hash of "0" leads to the server with id 1, and that of "1" to id 2. It is computed at the
 * retry, when txn.sent says whether a connection was established. The body is there already, so the
 * wait is for the frame that ends it in HTTP/2, without which HAProxy does not retry. */
static void put_direct(size_t number, struct buf *out)
{
    buf_printf(out,
               "    http-request set-var(txn.direct) bool(1) if !safe { be_sess_rate ge %d }"
               " { req.body_len le %d } !{ date,sub(proc.p%zu) lt 0 }\n"
               "    http-request wait-for-body time 20s if direct\n"
               "    tcp-response content set-var(txn.sent) str(1) if direct"
               " !{ srv_id 2 } { srv_name,set-var(txn.task) -m found }\n"
               "    tcp-response content set-var(proc.p%zu) date(%d) if { srv_id 2 }\n"
               "    balance hash var(txn.sent,0)\n"
               "    hash-type consistent\n",
               BUSY_PER_SECOND, DIRECT_BODY_MAX, number, number, DIRECT_PAUSE_S);
}

static bool has_direct(const struct route_spec *spec, bool http2)
{
    return !http2 && !(spec && *str_or_empty(spec->rules.sticky));
}

void haproxy_relay_put_choice(const struct route_spec *spec, size_t number, bool http2, bool jailed,
                              struct buf *out)
{
    /* HAProxy cannot repeat a request whose body it has not buffered. */
    buf_puts(out, "    retries 1\n"
                  "    acl safe method GET HEAD OPTIONS\n"
                  "    acl direct var(txn.direct) -m found\n"
                  "    acl body req.hdr_val(content-length) gt 0\n"
                  "    acl body req.hdr(transfer-encoding) -m found\n");
    buf_printf(out, "    acl grpc %s\n",
               http2 ? "req.hdr(content-type),field(1,+;) -m str application/grpc"
                     : "always_false");
    if (has_direct(spec, http2))
        put_direct(number, out);
    buf_puts(out, "    http-request disable-l7-retry unless safe || direct\n");
    haproxy_relay_put_timeout(spec, " if !safe !grpc !direct", out);
    if (spec && *str_or_empty(spec->rules.sticky)) {
        /* Only tN can set the cookie. So a first visit starts at the relay, and may return there.
         */
        cleanup_free char *first_call =
            str_printf("grpc !{ 'req.cook(%s)' -m found }", spec->rules.sticky);
        buf_printf(out,
                   "    retry-on conn-failure empty-response 502\n"
                   "    cookie '%s' dynamic\n"
                   "    dynamic-cookie-key '%s'\n"
                   "    use-server " HAPROXY_RELAY " if !safe !grpc || safe body\n",
                   spec->rules.sticky, spec->host);
        put_turn('r', number, first_call, out);
    } else {
        buf_puts(out, "    retry-on conn-failure empty-response\n");
        put_turn('r', number, "safe !body", out);
        put_turn('r', number, http2 ? "grpc" : "direct", out);
    }
    haproxy_relay_put_server(jailed, out);
    if (has_direct(spec, http2))
        buf_printf(out, "    server " HAPROXY_RELAY_REFUSAL " unix@%s/relay id 2 send-proxy-v2\n",
                   jailed ? "" : "jail");
}

void haproxy_relay_put_server(bool jailed, struct buf *out)
{
    buf_printf(out,
               "    server " HAPROXY_RELAY " unix@%s/relay id 1 send-proxy-v2"
               " proxy-v2-options unique-id\n",
               jailed ? "" : "jail");
}

void haproxy_relay_put_address(const char *address, size_t number, struct buf *out)
{
    char mark[HAPROXY_MARK];
    haproxy_config_mark(address, strlen(address), mark);
    buf_printf(out, "r%zu %s\n%s t%zu\n", number, mark, mark, number);
}

static size_t gcd(size_t a, size_t b)
{
    while (b > 0) {
        size_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

static size_t turn_weight(const struct haproxy_server *server)
{
    return server->backup ? 0 : (size_t)server->weight;
}

void haproxy_relay_put_turns(const struct haproxy_server *servers, size_t n, size_t number,
                             struct buf *out)
{
    size_t total = 0, unit = 0;
    bool has_backups = false;
    for (size_t i = 0; i < n; i++) {
        total += turn_weight(&servers[i]);
        unit = gcd(unit, turn_weight(&servers[i]));
        has_backups |= servers[i].backup && servers[i].weight > 0;
    }
    if (unit == 0)
        return;
    /* Whole hundreds keep percentages exact, and five turns a task keep tasks about even. */
    const size_t most = 100 * (1 + n / 20);
    const size_t turns = total / unit < most ? total / unit : most;
    /* Steps of the golden ratio spread a server's turns over the round. */
    size_t step = turns * 618 / 1000;
    while (gcd(step, turns) != 1)
        step++;
    buf_printf(out, "r%zu %zu\n", number, turns);
    size_t server = 0, before = 0;
    for (size_t i = 0; i < turns; i++) {
        const size_t at = (2 * i + 1) * total / (2 * turns);
        while (before + turn_weight(&servers[server]) <= at)
            before += turn_weight(&servers[server++]);
        buf_printf(out, "%zu:r%zu %s\n", i * step % turns, number, servers[server].name);
    }
    if (has_backups)
        buf_printf(out, "t%zu %zu\n", number, turns);
}
