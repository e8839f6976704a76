/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/haproxy_forward_auth.h"

#include "base/base.h"
#include "node/network/ingress/haproxy_config.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "store/network/forward_auth.h"

#include <ctype.h>
#include <strings.h>

enum {
    CHECK_TIMEOUT_S = 10,
};

const char haproxy_forward_auth_script[] =
    "local REPLY_MAX = 14000 -- a reply must fit into one buffer\n"
    "local function set(words)\n"
    "  local all = {}\n"
    "  for word in words:gmatch('%S+') do all[word] = true end\n"
    "  return all\n"
    "end\n"
    "local HOP = 'connection keep-alive te trailer transfer-encoding upgrade content-length '\n"
    "local NOT_SENT = set(HOP .. 'host expect accept-encoding http2-settings x-forwarded-host')\n"
    "local NOT_RETURNED = set(HOP .. 'wherry-task')\n"
    "-- From the Host header that chose the route: a proxy may pass on a client's "
    "X-Forwarded-Host.\n"
    "local function site_of(txn)\n"
    "  local name, port = txn.sf:req_fhdr('host'):lower():match('^([%w_.-]*[%w_-])%.*(.*)$')\n"
    "  return name and (port == '' or port:match('^:%d+$')) and name .. port\n"
    "end\n"
    "local function check_of(txn, site, service, path)\n"
    "  local lines = {'GET ' .. path .. ' HTTP/1.0', 'host: ' .. service,\n"
    "    'x-forwarded-method: ' .. txn.sf:method(), 'x-forwarded-host: ' .. site,\n"
    "    'x-forwarded-uri: ' .. txn.sf:pathq()}\n"
    "  for name, values in pairs(txn.http:req_get_headers()) do\n"
    "    for i = 0, NOT_SENT[name] and -1 or #values do\n"
    "      if not values[i]:find('^Bearer wherry1%-') then -- the web UI's own token\n"
    "        lines[#lines + 1] = name .. ': ' .. values[i]\n"
    "      end\n"
    "    end\n"
    "  end\n"
    "  return table.concat(lines, '\\r\\n') .. '\\r\\n\\r\\n'\n"
    "end\n"
    "-- A PROXY header, version 2, whose unique ID names the route at the relay.\n"
    "local function relay_header(route)\n"
    "  local rest = string.pack('>I4I4I2I2Bs2', 0x7f000001, 0x7f000001, 1, 1, 5, route)\n"
    "  return '\\r\\n\\r\\n\\0\\r\\nQUIT\\n\\x21\\x11' .. string.pack('>s2', rest)\n"
    "end\n"
    "local function read_answer(socket)\n"
    "  local status = tonumber((socket:receive('*l') or ''):match('^HTTP/1%.%d (%d%d%d)'))\n"
    "  local answer, room = {status = status, headers = {}}, REPLY_MAX\n"
    "  while status do\n"
    "    local line = socket:receive('*l')\n"
    "    if line == '' then break end\n"
    "    local name, value = (line or ''):match('^([^:]+): *(.*)$')\n"
    "    if not name then return nil end\n"
    "    if not NOT_RETURNED[name:lower()] then table.insert(answer.headers, {name:lower(), "
    "value}) end\n"
    "    room = room - #line - 8\n"
    "  end\n"
    "  if status and status >= 300 and room > 0 then\n"
    "    local body = socket:receive(room)\n"
    "    answer.body = body and #body < room and body\n"
    "  end\n"
    "  return status and answer\n"
    "end\n"
    "local function ask(relay, timeout, request)\n"
    "  local socket = core.tcp()\n"
    "  socket:settimeout(tonumber(timeout))\n"
    "  local answer = socket:connect(relay) and socket:send(request) and read_answer(socket)\n"
    "  socket:close()\n"
    "  return answer\n"
    "end\n"
    "local function is_listed(name, list)\n"
    "  for stem, star in list:gmatch('([^,*]+)(%*?)') do\n"
    "    if stem == (star == '' and name or name:sub(1, #stem)) then return true end\n"
    "  end\n"
    "end\n"
    "local function admit(txn, answer, copied)\n"
    "  local cookies = {}\n"
    "  for name in pairs(txn.http:req_get_headers()) do\n"
    "    if is_listed(name, copied) then txn.http:req_del_header(name) end\n"
    "  end\n"
    "  for _, header in ipairs(answer.headers) do\n"
    "    if header[1] == 'set-cookie' then\n"
    "      cookies[#cookies + 1] = header[2]\n"
    "    elseif is_listed(header[1], copied) then\n"
    "      txn.http:req_add_header(header[1], header[2])\n"
    "      if txn.f:req_fhdr_cnt(header[1]) == 0 then return end -- the buffer is full\n"
    "    end\n"
    "  end\n"
    "  if #cookies > 0 then txn:set_var('txn.auth_cookies', table.concat(cookies, '\\n')) end\n"
    "  txn:set_var('txn.signed_in', true)\n"
    "end\n"
    "local function refuse(txn, answer)\n"
    "  local reply = txn:reply{status = answer.status, body = answer.body or nil}\n"
    "  for _, header in ipairs(answer.headers) do reply:add_header(header[1], header[2]) end\n"
    "  txn:done(reply)\n"
    "end\n"
    "core.register_action('forward_auth', {'http-req'}, function(txn, relay, route, service, path, "
    "copied, timeout)\n"
    "  local site = site_of(txn)\n"
    "  if not site then return refuse(txn, {status = 400, headers = {}}) end\n"
    "  local request = relay_header(route) .. check_of(txn, site, service, path)\n"
    "  local answer = ask(relay, timeout, request)\n"
    "  if answer and answer.status == 502 then answer = ask(relay, timeout, request) end\n"
    "  if not answer or answer.status < 200 or answer.status >= 502 then return end\n"
    "  if answer.status < 300 then admit(txn, answer, copied) else refuse(txn, answer) end\n"
    "end, 6)\n"
    "core.register_action('auth_cookies', {'http-res'}, function(txn)\n"
    "  for cookie in txn:get_var('txn.auth_cookies'):gmatch('[^\\n]+') do\n"
    "    txn.http:res_add_header('set-cookie', cookie)\n"
    "  end\n"
    "end)\n";

/* Removed whether or not a route lists them: applications trust the first group as an identity, and
 * auth services read the second as the request to decide about. */
static const char *const always_removed[] = {
    "remote-(user|groups|name|email)",
    "x-(remote|webauth|auth-request|authentik)-.*",
    "x-forwarded-(user|groups|email|preferred-username|access-token)",
    "x-(forwarded|original)-(uri|url|method)",
};

/* A task may read /public/../admin or /public/%2e%2e/admin as /admin, so those are not exempt. */
static const char ambiguous[] =
    "    acl ambiguous path -m reg -i '%(2e|2f|5c|25|00)|[;\\x5c]|/[.][.]'\n";

void haproxy_forward_auth_put_global(const struct routes *routes, struct buf *out)
{
    if (routes->auth_n > 0)
        buf_puts(out, ".if feature(LUA)\n    lua-load-per-thread forward_auth.lua\n"
                      "    set-var proc.forward_auth bool(1)\n.endif\n");
}

/* CGI, PHP and WSGI read Remote_User and Remote.User as Remote-User. */
static void put_removal(const char *pattern, struct buf *out)
{
    buf_puts(out, "    http-request del-header '^");
    for (const char *c = pattern; *c; c++) {
        if (*c == '-' || *c == '_')
            buf_puts(out, "[^a-z0-9]");
        else if (*c == '*' && c[-1] != '.')
            buf_puts(out, ".*");
        else
            buf_putc(out, (char)tolower((unsigned char)*c));
    }
    buf_puts(out, "$' -m reg\n");
}

/* Credentials are for the auth service to see, and those of the ingress are not the client's. If a
 * route lists one, the script replaces it after the check. */
static bool stays_for_check(const char *name)
{
    static const char *const names[] = {
        "authorization",   "proxy-authorization", "cookie",           "x-real-ip",
        "x-forwarded-for", "x-forwarded-proto",   "x-forwarded-host", "x-forwarded-port"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (strcasecmp(name, names[i]) == 0)
            return true;
    return false;
}

static void put_removals(const struct route *route, struct buf *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(always_removed); i++)
        put_removal(always_removed[i], out);
    /* Other spellings of the headers that the ingress has set. */
    buf_puts(out, "    http-request del-header"
                  " '^x([^a-z0-9-](forwarded.|real.ip$)|-forwarded[^a-z0-9-]|-real[^a-z0-9-]ip$)'"
                  " -m reg\n");
    for (size_t i = 0; i < route->identity_n; i++)
        if (!stays_for_check(route->identity[i]))
            put_removal(route->identity[i], out);
}

static void put_check(const struct route *route, bool jailed, struct buf *out)
{
    const struct forward_auth *auth = &route->spec->rules.forward_auth;
    const char *unless = auth->exempt_n > 0 ? " unless exempt !ambiguous" : "";
    char mark[HAPROXY_MARK];
    haproxy_config_mark(route->check, strlen(route->check), mark);
    for (size_t i = 0; i < auth->exempt_n; i++)
        buf_printf(out, "    acl exempt path '%s'\n    acl exempt path_beg '%s/'\n",
                   auth->exempt[i], auth->exempt[i]);
    if (auth->exempt_n > 0)
        buf_printf(out, "%s    http-request set-var(txn.signed_in) bool(1) if exempt !ambiguous\n",
                   ambiguous);
    buf_printf(out,
               ".if feature(LUA)\n    http-request lua.forward_auth unix@%s/relay %s %s '%s' ',",
               jailed ? "" : "jail", mark, route->check, auth->path);
    for (size_t i = 0; i < auth->headers_n; i++) {
        for (const char *c = auth->headers[i]; *c; c++)
            buf_putc(out, (char)tolower((unsigned char)*c));
        buf_putc(out, ',');
    }
    buf_printf(out,
               "' %d%s\n"
               "    http-response lua.auth_cookies if { var(txn.auth_cookies) -m found }\n"
               ".endif\n"
               "    http-request return status 503 content-type text/plain hdr Retry-After 5"
               " string \"The sign-in service of this site is unavailable.\\n\""
               " unless { var(txn.signed_in) -m bool }\n",
               CHECK_TIMEOUT_S + (route->check_stops_to_sleep ? SLEEP_START_MAX_MS / 1000 : 0),
               unless);
}

void haproxy_forward_auth_put_rules(const struct route *route, bool jailed, struct buf *out)
{
    if (route->has_identity)
        put_removals(route, out);
    if (forward_auth_is_on(route->spec))
        put_check(route, jailed, out);
}
