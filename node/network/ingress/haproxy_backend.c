/* SPDX-License-Identifier: Apache-2.0 */
/* One route as a backend of HAProxy: its rules and its servers. */
#include "node/network/ingress/haproxy_config.h"

#include "base/base.h"
#include "node/network/ingress/haproxy_answer.h"
#include "node/network/ingress/haproxy_forward_auth.h"
#include "node/network/ingress/haproxy_relay.h"
#include "store/network/ui_site.h"

/* --- who may ask ----------------------------------------------------------------------------- */

/* Poul-Henning Kamp's MD5-crypt with Apache's prefix, which crypt(3) does not know. */
const char haproxy_apr1_script[] =
    "local digits = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'\n"
    "core.register_fetches('apr1', function(txn, user, salt)\n"
    "  local word = txn.sf:http_auth_pass()\n"
    "  if txn.sf:http_auth_user() ~= user or #word > 255 then return '' end\n"
    "  local function md5(text) return txn.c:digest(text, 'md5') end\n"
    "  local sum = word .. '$apr1$' .. salt .. md5(word .. salt .. word):rep(16):sub(1, #word)\n"
    "  local n, out = #word, ''\n"
    "  while n > 0 do sum, n = sum .. (n & 1 == 1 and '\\0' or word:sub(1, 1)), n >> 1 end\n"
    "  sum = md5(sum)\n"
    "  for i = 0, 999 do\n"
    "    local middle = (i % 3 > 0 and salt or '') .. (i % 7 > 0 and word or '')\n"
    "    sum = md5(i & 1 == 1 and word .. middle .. sum or sum .. middle .. word)\n"
    "  end\n"
    "  for _, group in ipairs{{1,7,13}, {2,8,14}, {3,9,15}, {4,10,16}, {5,11,6}, {12}} do\n"
    "    for _, at in ipairs(group) do n = n << 8 | sum:byte(at) end\n"
    "    for _ = 0, #group do out, n = out .. digits:sub(n % 64 + 1, n % 64 + 1), n >> 6 end\n"
    "  end\n"
    "  return out\n"
    "end)\n";

/* Hashes are slow on purpose. So a right password is remembered, and guessing is limited. */
static const char login[] =
    "    acl tries var(txn.login) -m found\n"
    "    acl known var(txn.login),in_table(logins)\n"
    "    acl admitted var(txn.admitted) -m found\n"
    "    http-request deny deny_status 429 if tries !known"
    " { src,table_http_req_rate(failures) ge 20 }\n"
    "    http-request set-var(txn.admitted) int(1) if known || tries password\n"
    "    http-request track-sc1 var(txn.login) table logins if admitted\n"
    "    http-request track-sc2 src table failures if tries !admitted\n";

/* A task may read /x/../admin, //admin or /%61dmin as /admin. Where paths have rules of their own,
 * a request must lead to the same route however it is read. */
static const char guard[] =
    "    http-request set-var(txn.clean)"
    " 'path,url_dec,regsub(\";[^/]*\",,g),regsub(\"[/\\x5c]+\",/,g)'\n"
    "    http-request deny deny_status 400 if !{ var(txn.clean) -m found }"
    " || { path,url_dec -m reg '[/\\x5c][.][.]?([/\\x5c;]|$)' }\n"
    "    http-request deny deny_status 400 unless"
    " { capture.req.hdr(1),concat(,txn.clean,/?),map_beg(routes.map),strcmp(txn.to) eq 0 }\n";

/* Append the users that HAProxy checks by itself to @list, and the others to @rules. */
static void put_users(const struct route *route, struct buf *list, struct buf *rules)
{
    cleanup_free char *users = str_copy(route->users.data);
    for (char *rest = users; rest && *rest;) {
        char *hash = strsep(&rest, "\n");
        const char *name = strsep(&hash, ":");
        if (!str_starts(hash, "$apr1$")) {
            buf_printf(list, "    user '%s' password '%s'\n", name, hash);
            continue;
        }
        hash += strlen("$apr1$");
        const char *salt = strsep(&hash, "$");
        buf_printf(rules, "    acl password lua.apr1(%s,%s) -m str %s\n", name, salt, hash);
    }
}

static void put_auth(const struct route *route, size_t number, struct buf *list, struct buf *out)
{
    char users[HAPROXY_MARK];
    if (route->users.len == 0) { /* the secret cannot be opened: nobody gets in */
        buf_puts(out, "    http-request deny deny_status 503\n");
        return;
    }
    haproxy_config_mark(route->users.data, route->users.len, users);
    buf_printf(list, "userlist u%zu\n", number);
    put_users(route, list, out);
    buf_printf(
        out,
        "    acl password http_auth(u%zu)\n"
        "    http-request set-var(txn.login) req.fhdr(authorization),sha2,hex,concat(%s),sha2\n"
        "%s    http-request auth realm '%s' unless admitted\n",
        number, users, login, route->spec->host);
}

static void put_limits(const struct route_rules *rules, size_t number, struct buf *out)
{
    for (size_t i = 0; i < rules->allow_n; i++)
        buf_printf(out, "    acl allowed src %s\n    acl allowed var(txn.node) -m ip %s\n",
                   rules->allow[i], rules->allow[i]);
    if (rules->allow_n > 0)
        buf_puts(out, "    http-request deny unless allowed\n");
    if (rules->rate_limit)
        buf_printf(out,
                   "    http-request track-sc0 src table r%zu\n"
                   "    http-request deny deny_status 429 if { sc_http_req_rate(0) gt %" PRId64
                   " }\n",
                   number, rules->rate_limit);
    /* Bodies are streamed, not counted: one that does not state its length is refused. */
    if (rules->max_body_bytes)
        buf_printf(
            out,
            "    http-request deny deny_status 413 if { req.hdr_val(content-length) gt %" PRId64
            " }\n"
            "    acl sized req.hdr(content-length) -m found\n"
            "    http-request wait-for-body time 20s at-least 1 unless sized || METH_GET\n"
            "    http-request return status 411 if !sized { req.body_len gt 0 }"
            " || { req.hdr(transfer-encoding) -m found }\n",
            rules->max_body_bytes);
}

/* The daemon reads only this header. It is set by the same configuration that does the check, so an
 * outdated HAProxy cannot pass on a header that a client has chosen. */
static void put_ui_identity(const struct forward_auth *auth, struct buf *out)
{
    buf_puts(out, "    http-request del-header " ROUTES_UI_IDENTITY "\n");
    if (auth->headers_n > 0)
        buf_printf(out,
                   "    http-request set-header " ROUTES_UI_IDENTITY " %%[req.fhdr(%s)]"
                   " if { req.fhdr_cnt(%s) eq 1 }\n",
                   auth->headers[0], auth->headers[0]);
}

/* --- what happens to a request --------------------------------------------------------------- */

static void put_page(const struct route *route, size_t number, struct buf *out)
{
    char page[HAPROXY_MARK];
    haproxy_config_mark(route->page.data, route->page.len, page);
    buf_printf(out,
               "    http-error status 503 content-type 'text/html; charset=utf-8'"
               " hdr Retry-After 60 file page-%zu # %s\n",
               number, page);
}

static void put_handling(const struct route_spec *spec, struct buf *out)
{
    const struct route_rules *rules = &spec->rules;
    const char *path = str_or_empty(spec->path);
    if (rules->strip_auth)
        buf_puts(out, "    http-request del-header authorization\n");
    for (size_t i = 0; i < rules->remove_headers_n; i++)
        buf_printf(out, "    http-request del-header %s\n", rules->remove_headers[i]);
    if (rules->add_slash && *path)
        buf_printf(out,
                   "    acl bare path -m len %zu\n"
                   "    http-request redirect location %%[path]/?%%[query] code 308"
                   " if bare { query -m found }\n"
                   "    http-request redirect location %%[path]/ code 308 if bare\n",
                   strlen(path));
    if (rules->strip && *path)
        buf_printf(out,
                   "    http-request replace-path '^.{%zu}/?(.*)' '/\\1'\n"
                   "    http-request set-header X-Forwarded-Prefix '%s'\n",
                   strlen(path), path);
    if (*str_or_empty(rules->hsts))
        buf_printf(out,
                   "    acl secure so_name -m str https\n"
                   "    acl secure var(txn.scheme) -m str https\n"
                   "    http-response set-header Strict-Transport-Security '%s'"
                   " if secure !{ res.hdr(strict-transport-security) -m found }\n",
                   rules->hsts);
    if (rules->compress) /* not text/event-stream, which would stall */
        buf_puts(out, "    filter compression\n"
                      "    compression algo gzip\n"
                      "    compression type text/html text/plain text/css text/javascript text/xml"
                      " application/javascript application/json application/xml image/svg+xml\n");
}

/* The cookie follows from the task's address, so it means the same on every node. */
static void put_cookie(const struct route_spec *spec, struct buf *out)
{
    const struct route_rules *rules = &spec->rules;
    if (*str_or_empty(rules->sticky))
        buf_printf(out,
                   "    cookie '%s' insert indirect nocache dynamic httponly%s\n"
                   "    dynamic-cookie-key '%s'\n",
                   rules->sticky, spec->tls == ROUTE_TLS_NONE || rules->allow_http ? "" : " secure",
                   spec->host);
}

/* What both backends of a route have. */
static void put_common(const struct route *route, size_t number, struct buf *out)
{
    if (route->page.len > 0)
        put_page(route, number, out);
    if (route->spec->rules.timeout_ms)
        buf_printf(out, "    timeout server %" PRId64 "ms\n", route->spec->rules.timeout_ms);
}

bool haproxy_config_speaks_http2(const struct route *route)
{
    for (size_t i = 0; route && i < route->shares_n; i++)
        if (route->shares[i].spec->protocol != ROUTE_HTTP)
            return true;
    return false;
}

static void put_tasks_backend(const struct route *route, size_t number,
                              const struct haproxy_server *servers, size_t n, struct buf *out)
{
    /* abortonclose: rN only closes its side when it gives the request up. */
    buf_printf(out, "backend t%zu\n    http-reuse never\n    option abortonclose\n", number);
    /* After a reload, the old process of 2.6 counts no servers, but still uses them. */
    if (!route || route->page.len == 0)
        buf_puts(out, "    http-request return status 503 content-type text/plain hdr Retry-After 5"
                      " string \"This site has no running task right now.\\n\""
                      " if { nbsrv eq 0 } !{ stopping }\n");
    /* A stopped sleeper accepts the connection once it has started. All attempts together last
     * longer than its node keeps them waiting. */
    if (route && route_stops_to_sleep(route))
        buf_puts(out, "    timeout connect 15s\n");
    haproxy_relay_put_first_attempt(number, out);
    if (route) {
        put_common(route, number, out);
        put_cookie(route->spec, out);
    }
    for (size_t i = 0; i < n; i++)
        buf_printf(out, "    server %s %s weight %d\n", servers[i].name, servers[i].line,
                   servers[i].weight);
}

void haproxy_config_put_backend(const struct route *route, size_t number, bool jailed,
                                const struct haproxy_server *servers, size_t n, struct buf *out)
{
    const struct route_spec *spec = route ? route->spec : NULL;
    const bool http2 = haproxy_config_speaks_http2(route);
    cleanup_buf struct buf rules = BUF_INIT;
    if (route) {
        if (route->guarded)
            buf_puts(&rules, guard);
        put_limits(&route->spec->rules, number, &rules);
        put_common(route, number, &rules);
        if (route->page.len > 0)
            buf_puts(&rules,
                     "    http-request deny deny_status 503 if { var(txn.to) -m end |paused }\n");
        if (route->users.len > 0 || *str_or_empty(route->spec->rules.auth))
            put_auth(route, number, out, &rules);
        haproxy_forward_auth_put_rules(route, jailed, &rules);
        if (ui_site_is(route->shares->service))
            put_ui_identity(&route->spec->rules.forward_auth, &rules);
        put_handling(route->spec, &rules);
    }
    buf_printf(out, "backend r%zu\n%s", number, str_or_empty(rules.data));
    if (spec && spec->rules.rate_limit)
        buf_puts(out, "    stick-table type ipv6 size 100k expire 2m store http_req_rate(1m)\n");
    haproxy_relay_put_choice(spec, number, http2, jailed, out);
    for (size_t i = 0; i < n; i++)
        buf_printf(out, "    server %s %s weight 0\n", servers[i].name, servers[i].line);
    if (!http2) {
        buf_printf(out, "backend u%zu\n%s", number, str_or_empty(rules.data));
        haproxy_relay_put_timeout(spec, "", out);
        haproxy_relay_put_server(jailed, out);
    }
    haproxy_answer_put_filter(out); /* in uN, or in rN if there is none */
    put_tasks_backend(route, number, servers, n, out);
}

/* --- servers --------------------------------------------------------------------------------- */

static void describe_server(const struct route_share *share, const struct route_task *task,
                            struct haproxy_server *server)
{
    static const char *const protocols[] = {
        [ROUTE_HTTP] = "",
        [ROUTE_H2C] = " proto h2",
        [ROUTE_HTTPS] = " ssl verify none alpn h2,http/1.1 ws h1"
                        " sni req.fhdr(host),field(1,:),rtrim(.),lower",
    };
    char mark[HAPROXY_MARK], port[sizeof(":-2147483648")] = "";
    if (task->port != 0)
        snprintf(port, sizeof(port), ":%d", (int)task->port);
    /* Servers that are added at run time have no defaults for idle connections. */
    snprintf(server->line, sizeof(server->line), "%s%s pool-max-conn -1 pool-purge-delay 5s%s%s",
             task->address, port, protocols[task->protocol],
             task->proxy_protocol ? " send-proxy-v2" : "");
    cleanup_free char *identity = str_printf("%" PRId64 " %s", task->id, server->line);
    haproxy_config_mark(identity, strlen(identity), mark);
    snprintf(server->name, sizeof(server->name),
             "%.63s.%.63s.%" PRId64 ":%" PRId64 ":%.8s:%" PRId64, share->service->stack,
             share->service->name, task->slot, task->node_id, mark, task->id);
    server->backup = task->backup;
    /* HAProxy's own backup servers need health checks, which are the daemon's job here. */
    server->weight = task->backup ? haproxy_relay_backup_weight(share->spec) : task->weight;
}

struct haproxy_server *haproxy_config_servers(const struct route *route, size_t *ret_n)
{
    size_t most = 0, n = 0;
    for (size_t i = 0; i < route->shares_n; i++)
        most += route->shares[i].tasks_n;
    struct haproxy_server *servers = mem_alloc(most, sizeof(*servers));
    for (size_t i = 0; i < route->shares_n; i++)
        for (size_t k = 0; k < route->shares[i].tasks_n; k++)
            if (route->shares[i].tasks[k].weight > 0 || route->shares[i].tasks[k].backup)
                describe_server(&route->shares[i], &route->shares[i].tasks[k], &servers[n++]);
    *ret_n = n;
    return servers;
}
