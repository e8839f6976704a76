/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/web.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/reason.h"
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/api/callers.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/daemon.h"
#include "node/frontend/http/http.h"
#include "node/frontend/oci_registry/oci.h"
#include "node/frontend/ui/daemon_state_for_ui.h"
#include "node/frontend/web/csrf.h"
#include "node/frontend/web/git_webhook.h"
#include "node/frontend/web/required_fields.h"
#include "node/frontend/web/server_name.h"
#include "node/frontend/web/throttle.h"
#include "node/network/ingress/routes.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/unix_user.h"

#include <uv.h>

enum {
    LOOK_MS = 5000, /* until we listen: for a certificate, or for a port that was taken */
    REQUEST_ID = 16,
};

struct web {
    struct daemon *daemon;
    uv_timer_t timer;
    char *listen;
    bool asked_for; /* the address, by an option */
    struct http *http;
    struct site *site;
    struct throttle *throttle; /* only behind the ingress, where there is no @site */
    struct api_call *calls;
};

/* --- answers ------------------------------------------------------------------------------- */

void web_refuse(struct http_request *r, const struct err *err)
{
    http_refuse_err(r, http_status_of(err->code), err);
}

static void say(struct http_request *r, int status, const char *text)
{
    struct buf body = BUF_INIT;
    buf_puts(&body, text);
    http_answer(r, status, "text/plain; charset=utf-8", &body);
}

static void begin(struct web *web, struct api_call *c)
{
    c->web_prev = NULL;
    c->web_next = web->calls;
    if (c->web_next)
        c->web_next->web_prev = c;
    web->calls = c;
    c->web = web;
}

static void end(struct api_call *c)
{
    struct web *web = c->web;
    if (!web)
        return;
    if (c->web_prev)
        c->web_prev->web_next = c->web_next;
    else
        web->calls = c->web_next;
    if (c->web_next)
        c->web_next->web_prev = c->web_prev;
    c->web = NULL;
}

static void answer(struct api_call *c, const struct reply *reply)
{
    struct http_request *r = steal(&c->http);
    struct err err = {0};
    if (reply->code != 0) {
        int code = reply_get_err(reply, &err);
        bool nobody = code == ERR_DENIED && !c->local && !*http_token(r);
        http_refuse_err(r, nobody ? 401 : http_status_of(code), &err);
        return;
    }
    void *record = mem_alloc(1, c->verb->reply->size);
    struct buf body = BUF_INIT;
    if (record_decode(c->verb->reply, reply->body.data, reply->body.len, false, record, &err) ==
        0) {
        record_json(c->verb->reply, record, c->brief ? RECORD_JSON_SHORT : 0, &body);
        buf_putc(&body, '\n');
        http_answer(r, 200, "application/json", &body);
        record_release(c->verb->reply, record);
    } else {
        web_refuse(r, &err);
    }
    free(record);
}

/* --- verbs --------------------------------------------------------------------------------- */

static int put_parameter(const struct record_type *type, void *record, const char *name,
                         const char *value, struct err *err)
{
    char *end;
    for (size_t i = 0; i < type->fields_n; i++) {
        const struct field *f = &type->fields[i];
        void *at = (char *)record + f->offset;
        if (strcmp(f->name, name) != 0)
            continue;
        switch (f->kind) {
        case FIELD_KIND_STRING:
            free(*(char **)at);
            *(char **)at = str_copy(value);
            return 0;
        case FIELD_KIND_INT:
            *(int64_t *)at = strtoll(value, &end, 10);
            return *value && *end == '\0'
                       ? 0
                       : err_set(err, ERR_INVALID, "%.60s: expected an integer", name);
        case FIELD_KIND_BOOL:
            *(bool *)at = strcmp(value, "false") != 0 && strcmp(value, "0") != 0;
            return 0;
        case FIELD_KIND_STRINGS: {
            size_t *n = (void *)((char *)record + f->count_offset);
            char **list = *(char ***)at;
            ARRAY_ADD(list, *n) = str_copy(value);
            *(char ***)at = list;
            return 0;
        }
        case FIELD_KIND_ENUM:
        case FIELD_KIND_BYTES:
        case FIELD_KIND_RECORD:
        case FIELD_KIND_LIST:
            return err_set(err, ERR_INVALID, "%.60s: requires a POST request with a JSON body",
                           name);
        }
    }
    return err_set_reason(err, ERR_INVALID, REASON_UNKNOWN_FIELD, name, "%.60s: no such parameter",
                          name);
}

/* The request of @verb, to @record, which is zeroed on failure. */
static int read_request(struct http_request *r, const struct verb *verb, void *record,
                        struct err *err)
{
    const char *name, *value;
    size_t len;
    const char *body = http_body(r, &len);
    int rv = 0;
    memset(record, 0, verb->request->size);
    if (len > 0)
        rv = record_from_json(verb->request, body, len, record, err);
    for (size_t i = 0; rv == 0 && (name = http_query_at(r, i, &value)); i++)
        if (strcmp(name, "stale") != 0 && strcmp(name, "short") != 0)
            rv = put_parameter(verb->request, record, name, value, err);
    if (rv == 0)
        rv = required_fields_check(verb->name, r, err);
    if (rv < 0)
        record_release(verb->request, record);
    return rv;
}

/* A retry with the same key is not done twice. */
static int read_key(struct http_request *r, unsigned char id[REQUEST_ID], struct call *call,
                    struct err *err)
{
    const char *key = http_key(r);
    if (!*key)
        return 0;
    if (strlen(key) != 2 * REQUEST_ID || !hex_decode(key, id, REQUEST_ID))
        return err_set(err, ERR_INVALID, "Idempotency-Key: expected %d hexadecimal digits",
                       2 * REQUEST_ID);
    call->request_id = (struct bytes){id, REQUEST_ID};
    return 0;
}

/* The browser sends what single sign-on needs by itself, also for a link on another site. Only a
 * POST is checked for its origin. */
static const char *identity_of(const struct web *web, const struct http_request *r)
{
    return web->throttle && str_equal(http_method(r), "POST") ? http_header(r, ROUTES_UI_IDENTITY)
                                                              : NULL;
}

/* @call is borrowed for the time of the function. */
static void serve(struct web *web, struct http_request *r, const struct call *call)
{
    struct api_call *c = mem_alloc(1, sizeof(*c));
    c->daemon = web->daemon;
    c->http = r;
    c->http_reply = answer;
    c->http_end = end;
    c->http_source = http_source(r);
    c->http_identity = str_copy(identity_of(web, r));
    c->local = http_is_local(r) && !*str_or_empty(call->token);
    if (c->local)
        unix_user_describe(http_local_socket(r), web->daemon->name, c->caller.name,
                           sizeof(c->caller.name));
    begin(web, c);
    api_begin(c, call);
}

static void call_verb(struct web *web, struct http_request *r, const struct verb *verb)
{
    cleanup_buf struct buf body = BUF_INIT;
    cleanup_free void *record = mem_alloc(1, verb->request->size);
    unsigned char id[REQUEST_ID];
    const char *stale = http_query(r, "stale");
    struct call call = {.verb = (char *)(uintptr_t)verb->name,
                        .token = (char *)(uintptr_t)http_token(r),
                        .brief = str_equal(http_query(r, "short"), "1"),
                        .stale = stale && strcmp(stale, "false") != 0 && strcmp(stale, "0") != 0};
    struct err err = {0};
    if (read_request(r, verb, record, &err) < 0) {
        web_refuse(r, &err);
        return;
    }
    record_encode(verb->request, record, &body);
    record_release(verb->request, record);
    call.body = (struct bytes){(unsigned char *)body.data, body.len};
    if (read_key(r, id, &call, &err) < 0)
        web_refuse(r, &err);
    else
        serve(web, r, &call);
}

/* --- what monitors ask --------------------------------------------------------------------- */

static void say_ready(struct daemon *d, struct http_request *r)
{
    if (d->stopping)
        say(r, 503, "this node is shutting down\n");
    else if (!d->waiters)
        say(r, 503, "this node is not part of a cluster\n");
    else if (consensus_leader(d->consensus) == 0)
        say(r, 503, "the cluster has no leader\n");
    else if (!daemon_is_synced(d))
        say(r, 503, "this node has no contact with the leader\n");
    else
        say(r, 200, "ok\n");
}

/* Metrics name stacks: from elsewhere they take a token that sees all of them. */
static bool may_measure(const struct web *web, struct http_request *r)
{
    struct daemon *d = web->daemon;
    struct caller caller = {0};
    struct err err = {0};
    if (http_is_local_address(web->listen))
        return true;
    int rv = d->store ? caller_from_token(d->store, http_token(r), daemon_now_ms(d), &caller, &err)
                      : ERR_DENIED;
    const bool scoped = caller.token.stacks_n > 0;
    caller_release(&caller);
    if (rv < 0)
        http_refuse(r, 401, ERR_DENIED, "a token is required: send it as Authorization: Bearer");
    else if (scoped)
        http_refuse(r, 403, ERR_DENIED,
                    "metrics cover all stacks, but you are limited to specific stacks");
    return rv == 0 && !scoped;
}

/* The token may have been revoked. Monitoring must still learn what is wrong with the node. */
static bool is_in_doubt(const struct web *web)
{
    struct daemon *d = web->daemon;
    struct err err;
    return !http_is_local_address(web->listen) &&
           (d->stopping || !d->waiters || callers_check_state(d, &err) < 0);
}

static bool is_get(struct http_request *r)
{
    if (strcmp(http_method(r), "GET") == 0 || strcmp(http_method(r), "HEAD") == 0)
        return true;
    http_add_header(r, "Allow", "GET, HEAD");
    http_refuse(r, 405, ERR_INVALID, "only GET is allowed for this path");
    return false;
}

static bool requires_post(const struct daemon *d)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    return d->store && store_get(d->store, TABLE_CLUSTER, 1, &cluster) == 0 && cluster.require_post;
}

/* A change by GET is what programs written for release 0.8.0 may ask for. A browser does so for any
 * page that has a link or an image in it. */
static void call_by_get(struct web *web, struct http_request *r, const struct verb *verb)
{
    char text[200];
    if (verb_only_reads(verb)) {
        call_verb(web, r, verb);
    } else if (requires_post(web->daemon)) {
        snprintf(text, sizeof(text), "%s makes changes: call it with POST", verb->name);
        http_add_header(r, "Allow", "POST");
        http_refuse(r, 405, ERR_INVALID, text);
    } else if (http_is_browser(r)) {
        snprintf(text, sizeof(text), "%s makes changes: a browser must call it with POST",
                 verb->name);
        http_refuse(r, 403, ERR_DENIED, text);
    } else {
        http_deprecate(r);
        call_verb(web, r, verb);
    }
}

static void refuse_method(struct http_request *r, const struct verb *verb)
{
    if (verb_only_reads(verb))
        http_add_header(r, "Allow", "GET, HEAD, POST");
    http_refuse(r, 405, ERR_INVALID,
                "API methods accept only GET and POST, and HEAD if they only read");
}

static void route(struct web *web, struct http_request *r)
{
    struct daemon *d = web->daemon;
    const char *path = http_path(r);
    static const char prefix[] = "/v1/";
    const struct verb *verb = str_starts(path, prefix) ? api_verb(path + strlen(prefix)) : NULL;
    bool head = verb && verb_only_reads(verb) && str_equal(http_method(r), "HEAD");
    if (verb && !head && !str_equal(http_method(r), "GET") && !str_equal(http_method(r), "POST"))
        refuse_method(r, verb);
    else if (verb && strcmp(http_method(r), "GET") == 0)
        call_by_get(web, r, verb);
    else if (verb)
        call_verb(web, r, verb);
    else if (!is_get(r))
        return;
    else if (strcmp(path, "/healthz") == 0)
        say(r, 200, "ok\n");
    else if (strcmp(path, "/readyz") == 0)
        say_ready(d, r);
    else if (strcmp(path, "/v1/openapi.json") == 0)
        web_openapi(r);
    else if (strcmp(path, "/metrics") != 0 || web->throttle)
        http_refuse(r, 404, ERR_NOTFOUND, "no such path: see /v1/openapi.json");
    else if (may_measure(web, r))
        web_metrics(d, r, is_in_doubt(web));
}

static bool is_upload(void *arg, const struct http_request *r)
{
    return oci_is_upload(arg, r) || git_webhook_is_asked(r);
}

static void on_request(void *arg, struct http_request *r)
{
    struct web *web = arg;
    struct err err;
    if (csrf_check(web->site, r, &err) < 0)
        web_refuse(r, &err);
    else if (oci_is_asked(r))
        oci_serve(web->daemon, r);
    else if (git_webhook_is_asked(r))
        git_webhook_serve(web->daemon, r);
    else if (!web_ui_files(web->daemon, r, NULL))
        route(web, r);
}

/* --- behind the ingress -------------------------------------------------------------------- */

static bool has_valid_token(struct daemon *d, const struct http_request *r)
{
    struct caller caller = {0};
    struct err err;
    const bool valid = d->store && caller_from_token(d->store, http_token(r), daemon_now_ms(d),
                                                     &caller, &err) == 0;
    caller_release(&caller);
    return valid;
}

static bool is_published_upload(void *arg, const struct http_request *r)
{
    (void)arg;
    return git_webhook_is_asked(r);
}

static void on_published_request(void *arg, struct http_request *r)
{
    struct web *web = arg;
    struct err err;
    http_add_header(r, "Cross-Origin-Resource-Policy", "same-origin");
    if (!has_valid_token(web->daemon, r) &&
        !throttle_admit(web->throttle, http_source(r), clock_boot_ms())) {
        http_add_header(r, "Retry-After", "5");
        http_refuse(r, 429, ERR_BUSY, "too many requests without a login: try again in a moment");
    } else if (csrf_check(NULL, r, &err) < 0) {
        web_refuse(r, &err);
    } else if (git_webhook_is_asked(r)) {
        git_webhook_serve(web->daemon, r);
    } else if (str_equal(http_path(r), "/page/login")) {
        /* With a link of its own, a tenant's page could log its visitors in as the tenant. */
        http_refuse(r, 403, ERR_DENIED, "a link from 'wherry ui' works only at its own address");
    } else if (!web_ui_files(web->daemon, r, identity_of(web, r))) {
        route(web, r);
    }
}

/* --- begin and end ------------------------------------------------------------------------- */

static struct ssl_st *new_tls(void *arg)
{
    struct web *web = arg;
    return server_name_new_tls(web->site);
}

static int listen_now(struct web *web, struct err *err)
{
    struct http_config config = {.loop = &web->daemon->loop,
                                 .listen = web->listen,
                                 .new_tls = server_name_has_tls(web->site) ? new_tls : NULL,
                                 .is_upload = is_upload,
                                 .on_request = on_request,
                                 .arg = web};
    if (!server_name_is_ready(web->site))
        return 0;
    int rv = http_start(&config, &web->http, err);
    if (rv < 0)
        return rv;
    uv_timer_stop(&web->timer);
    web->daemon->page->listen = web->listen;
    web->daemon->page->tls = config.new_tls;
    web->daemon->page->loopback = http_is_local_address(web->listen);
    log_info("http", "API listening on %s%s", web->listen, config.new_tls ? ", with TLS" : "");
    return 0;
}

static void on_timer(uv_timer_t *timer)
{
    struct err err;
    if (listen_now(timer->data, &err) < 0)
        log_debug("http", "%s", err.msg);
}

int web_start(struct daemon *d, struct err *err)
{
    const char *listen = d->options.http ? d->options.http : WEB_LISTEN;
    if (strcmp(listen, "off") == 0)
        return 0;
    struct site *site;
    if (http_check_address(listen, err) < 0 || server_name_new(d, listen, &site, err) < 0)
        return err->code;
    struct web *web = mem_alloc(1, sizeof(*web));
    web->daemon = d;
    web->site = site;
    web->listen = str_copy(listen);
    web->asked_for = d->options.http != NULL;
    uv_timer_init(&d->loop, &web->timer);
    web->timer.data = web;
    uv_timer_start(&web->timer, on_timer, LOOK_MS, LOOK_MS);
    d->web = web;
    int rv = listen_now(web, err);
    if (rv == ERR_BUSY && !web->asked_for) {
        log_warn("http",
                 "%s is in use: the HTTP API is unavailable until it is free; set --http to "
                 "another address, or to off",
                 listen);
        rv = 0;
    }
    return rv;
}

static void on_closed(uv_handle_t *handle)
{
    struct web *web = handle->data;
    free(web->listen);
    if (web->site)
        server_name_free(web->site);
    free(web->throttle);
    free(web);
}

int web_publish(struct daemon *d, const char *path, struct web **ret_web, struct err *err)
{
    struct web *web = mem_alloc(1, sizeof(*web));
    web->daemon = d;
    web->listen = str_printf("unix:%s", path);
    web->throttle = mem_alloc(1, sizeof(*web->throttle));
    uv_timer_init(&d->loop, &web->timer);
    web->timer.data = web;
    const struct http_config config = {.loop = &d->loop,
                                       .listen = web->listen,
                                       .is_upload = is_published_upload,
                                       .on_request = on_published_request,
                                       .arg = web,
                                       .proxied = true};
    const int rv = http_start(&config, &web->http, err);
    if (rv < 0)
        web_free(web);
    else
        *ret_web = web;
    return rv;
}

void web_free(struct web *web)
{
    struct err err;
    err_set(&err, ERR_UNAVAILABLE,
            web->daemon->stopping || web->site ? "this node is shutting down"
                                               : "the web UI is no longer published");
    if (web->site)
        web->daemon->page->listen = NULL;
    while (web->calls) {
        struct api_call *c = web->calls;
        api_cut(c, &err);
        end(c);
    }
    if (web->http)
        http_stop(steal(&web->http));
    uv_close((uv_handle_t *)&web->timer, on_closed);
}
