/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/haproxy_answer.h"

#include "base/base.h"

/* The client has given up if its side is closed and the server's is not. The server's side alone
 * does not tell: it is still open right after a write to it has failed. HAProxy logs only some of
 * these requests, so the script writes the line itself, in the log-format of haproxy_config.c. */
const char haproxy_answer_script[] =
    "local Answer = {id = 'answer', flags = filter.FLT_CFG_FL_HTX}\n"
    "Answer.__index = Answer\n"
    "local function now_ms()\n"
    "  local now = core.now()\n"
    "  return now.sec * 1000 + now.usec // 1000\n"
    "end\n"
    "local function word(text) return text and text ~= '' and text:gsub(' ', '#20') or '-' end\n"
    "local function log(txn, began)\n"
    "  local f = txn.sf\n"
    "  local path = f:capture_req_uri():gsub('[?].*', ''):gsub('^%a+://[^/]*', '')\n"
    "  core.log(core.info, string.format('%d %d.%03d %s 502 0 %d %s=- %s %s %s %s %s',\n"
    "    txn.f:rand(), began // 1000, began % 1000, f:src(), now_ms() - began,\n"
    "    word(f:srv_name()), word(f:capture_req_method()), word(path),\n"
    "    word(f:capture_req_hdr(0)), word(f:capture_req_hdr(1)), word(f:capture_req_hdr(2))))\n"
    "  txn:set_var('txn.task', '" HAPROXY_LOGGED "')\n"
    "end\n"
    "local function has_client_left(txn)\n"
    "  return txn.res:may_recv() and not txn.req:may_recv() and not txn.req:is_full()\n"
    "end\n"
    "function Answer:new() return setmetatable({began = now_ms()}, Answer) end\n"
    "function Answer:end_analyze(txn)\n"
    "  self.end_analyze = false -- not again for the other direction\n"
    "  if txn:get_var('txn.answered') or has_client_left(txn) then return end\n"
    "  pcall(log, txn, self.began)\n"
    "  txn:done{status = 502, headers = {['content-type'] = {'text/plain'}},\n"
    "           body = '" HAPROXY_BAD_GATEWAY "\\n'}\n"
    "end\n"
    "core.register_filter('answer', Answer, function(class) return class end)\n";

void haproxy_answer_put_global(struct buf *out)
{
    buf_puts(out, ".if feature(LUA)\n"
                  "    lua-load-per-thread answer.lua\n"
                  "    log ring@access len 4096 local0\n"
                  ".endif\n");
}

void haproxy_answer_put_filter(struct buf *out)
{
    buf_puts(out, ".if feature(LUA)\n"
                  "    filter lua.answer\n"
                  "    http-after-response set-var(txn.answered) bool(1)\n"
                  ".endif\n");
}

void haproxy_answer_put_uploads(struct buf *out)
{
    buf_puts(out, "    acl safe method GET HEAD OPTIONS\n"
                  "    acl sized req.hdr_val(content-length),set-var(txn.length) -m found\n"
                  "    acl arrived req.body_len,sub(txn.length) ge 0\n"
                  "    acl uploads capture.req.hdr(0),concat(:uploads),map(relay.map),"
                  "set-var(txn.uploads) -m found\n"
                  "    use_backend %[var(txn.uploads)]"
                  " if !safe !sized uploads || !safe !arrived uploads\n");
}

void haproxy_answer_put_address(size_t number, struct buf *out)
{
    buf_printf(out, "r%zu:uploads u%zu\n", number, number);
}
