/* SPDX-License-Identifier: Apache-2.0 */
/* The registry's paths, logins and errors. */
#include "node/frontend/oci_registry/oci.h"

#include "base/base.h"
#include "base/log.h"
#include "base/text/base64.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/frontend/oci_registry/oci_internal.h"
#include "node/security/auth/unix_user.h"

enum {
    WAITING_MAX_BYTES = 512 << 10, /* of a body, while the disk is busy with the piece before */
};

/* --- answers ---------------------------------------------------------------------------------- */

void oci_free(struct oci_request *q)
{
    image_upload_close(&q->upload);
    record_free_list(&pushed_type, q->rows, q->rows_n);
    buf_release(&q->in);
    buf_release(&q->data);
    free(q->name);
    free(q->repository);
    free(q->last);
    free(q->filter);
    free(q);
}

void oci_header(struct oci_request *q, const char *name, const char *fmt, ...)
{
    cleanup_buf struct buf value = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&value, fmt, args);
    va_end(args);
    http_add_header(q->http, name, str_or_empty(value.data));
}

void oci_answer(struct oci_request *q, int status, const char *type)
{
    if (!type)
        buf_reset(&q->data);
    http_answer(q->http, status, type ? type : "text/plain", &q->data);
    oci_free(q);
}

void oci_refuse(struct oci_request *q, int status, const char *code, const char *fmt, ...)
{
    cleanup_buf struct buf message = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&message, fmt, args);
    va_end(args);
    if (status >= 500) /* Docker shows only the status of these */
        log_info("image", "registry: %s", message.data);
    if (status == 401)
        http_add_header(q->http, "WWW-Authenticate", "Basic realm=\"wherry\"");
    buf_reset(&q->data);
    buf_printf(&q->data, "{\"errors\":[{\"code\":\"%s\",\"message\":", code);
    buf_put_json(&q->data, str_or_empty(message.data));
    buf_puts(&q->data, "}]}\n");
    oci_answer(q, status, "application/json");
}

static void fail(struct oci_request *q)
{
    const struct {
        int err, status;
        const char *code;
    } answers[] = {
        {ERR_NOTFOUND, str_equal(q->unknown, "MANIFEST_BLOB_UNKNOWN") ? 400 : 404, q->unknown},
        {ERR_INVALID, 400, q->invalid},
        {ERR_CONFLICT, 400, "DIGEST_INVALID"},
        {ERR_UNSUPPORTED, 400, "UNSUPPORTED"},
        {ERR_DENIED, 403, "DENIED"},
        {ERR_TOOBIG, 413, "SIZE_INVALID"},
        {ERR_NOSPACE, 413, "DENIED"},
        {ERR_FAILED, 424, "DENIED"},
        {ERR_BUSY, 429, "TOOMANYREQUESTS"},
        {q->err.code, 503, "UNAVAILABLE"},
    };
    size_t i = 0;
    while (i + 1 < ARRAY_SIZE(answers) && answers[i].err != q->err.code)
        i++;
    oci_refuse(q, answers[i].status, answers[i].code, "%s", q->err.msg);
}

/* --- steps ------------------------------------------------------------------------------------ */

static void go_on(void *arg)
{
    struct oci_request *q = arg;
    q->busy = false;
    if (q->http && q->err.code != 0 && q->sending) {
        log_info("image", "registry: %s", q->err.msg);
        http_abort(steal(&q->http));
    }
    if (!q->http)
        oci_free(q);
    else if (q->err.code != 0)
        fail(q);
    else
        q->next(q);
}

static void run(void *arg)
{
    struct oci_request *q = arg;
    q->work(q);
}

void oci_work(struct oci_request *q, oci_step_cb work, oci_step_cb next)
{
    q->work = work;
    q->next = next;
    q->busy = true;
    if (!q->daemon->stopping) {
        daemon_job(q->daemon, POOL_PUSHES, run, go_on, q);
        return;
    }
    err_set(&q->err, ERR_UNAVAILABLE, "this node is shutting down");
    go_on(q);
}

/* Freed as its first member. */
struct oci_call {
    struct api_call call;
    struct oci_request *request;
    char source[INET6_ADDRSTRLEN];
};

static void on_reply(struct api_call *c, const struct reply *reply)
{
    struct oci_request *q = ((struct oci_call *)c)->request;
    q->viewer = !c->caller.trusted && c->caller.token.role == TOKEN_VIEWER;
    buf_reset(&q->data);
    if (reply_get_err(reply, &q->err) == 0 && reply->body.len > 0)
        buf_append(&q->data, reply->body.data, reply->body.len);
    if (q->http && q->err.code == ERR_DENIED && !c->caller.trusted && !c->caller.secret)
        oci_refuse(q, 401, "UNAUTHORIZED", "the password must be a token: %s", q->err.msg);
    else
        go_on(q);
}

static char *token_of(const struct http_request *r)
{
    static const char basic[] = "Basic ";
    const char *shown = str_or_empty(http_header(r, "Authorization"));
    cleanup_buf struct buf login = BUF_INIT;
    if (strncasecmp(shown, basic, strlen(basic)) != 0 ||
        !base64_decode(shown + strlen(basic), &login))
        return str_copy(http_token(r));
    const char *colon = strchr(str_or_empty(login.data), ':');
    return str_copy(colon ? colon + 1 : "");
}

void oci_call(struct oci_request *q, const char *verb, const void *request, oci_step_cb next)
{
    cleanup_free char *token = token_of(q->http);
    cleanup_buf struct buf body = BUF_INIT;
    if (!*token && !http_is_local(q->http)) { /* every client begins so: it is not slowed down */
        oci_refuse(
            q, 401, "UNAUTHORIZED",
            "log in with any user name and a token as the password (see 'wherry token create')");
        return;
    }
    struct oci_call *c = mem_alloc(1, sizeof(*c));
    c->call = (struct api_call){.daemon = q->daemon,
                                .http = q->http,
                                .http_reply = on_reply,
                                .http_source = c->source,
                                .local = !*token};
    if (c->call.local)
        unix_user_describe(http_local_socket(q->http), q->daemon->name, c->call.caller.name,
                           sizeof(c->call.caller.name));
    c->request = q;
    str_fill(c->source, sizeof(c->source), http_source(q->http));
    record_encode(api_verb(verb)->request, request, &body);
    q->next = next;
    q->busy = true;
    api_begin(&c->call, &(struct call){.verb = (char *)(uintptr_t)verb,
                                       .token = token,
                                       .body = {(unsigned char *)body.data, body.len}});
}

static void on_client(void *arg)
{
    struct oci_request *q = arg;
    if (q->busy && q->in.len >= WAITING_MAX_BYTES)
        http_pause(q->http, true);
    else if (!q->busy && q->on_client)
        q->on_client(q);
}

static void on_data(void *arg, const void *data, size_t len)
{
    struct oci_request *q = arg;
    buf_append(&q->in, data, len);
    on_client(q);
}

static void on_data_end(void *arg)
{
    struct oci_request *q = arg;
    q->whole = true;
    on_client(q);
}

static void on_close(void *arg)
{
    struct oci_request *q = arg;
    q->http = NULL;
    if (!q->busy)
        oci_free(q);
}

/* --- paths ------------------------------------------------------------------------------------ */

static void ping(struct oci_request *q)
{
    buf_reset(&q->data);
    buf_puts(&q->data, "{}");
    oci_answer(q, 200, "application/json");
}

const struct oci_endpoint oci_endpoints[] = {
    {"", "GET, HEAD", false, ping, "NAME_UNKNOWN"},
    {"_catalog", "GET, HEAD", false, oci_catalog, "NAME_UNKNOWN"},
    {"/tags/list", "GET, HEAD", false, oci_tags, "NAME_UNKNOWN"},
    {"/referrers/*", "GET, HEAD", false, oci_referrers, "MANIFEST_UNKNOWN"},
    {"/manifests/*", "GET, HEAD", false, oci_manifest_get, "MANIFEST_UNKNOWN"},
    {"/manifests/*", "PUT", true, oci_manifest_put, "MANIFEST_BLOB_UNKNOWN"},
    {"/manifests/*", "DELETE", true, oci_manifest_delete, "MANIFEST_UNKNOWN"},
    {"/blobs/uploads/", "POST", true, oci_upload_begin, "BLOB_UPLOAD_UNKNOWN"},
    {"/blobs/uploads/*", "GET, PATCH, PUT, DELETE", true, oci_upload_resume, "BLOB_UPLOAD_UNKNOWN"},
    {"/blobs/*", "GET, HEAD", false, oci_blob_get, "BLOB_UNKNOWN"},
    {0},
};

/* The name in @path, which the caller frees. NULL: the path is not this endpoint's. */
static char *match(const struct oci_endpoint *e, const char *path, const char *last)
{
    bool word = str_ends(e->path, "*");
    cleanup_free char *end =
        str_printf("%.*s%s", (int)strcspn(e->path, "*"), e->path, word ? last : "");
    if ((word && !*last) || !(*end == '/' ? str_ends(path, end) : str_equal(path, end)))
        return NULL;
    return str_printf("%.*s", (int)(strlen(path) - strlen(end)), path);
}

/* A repository is the image that a Compose file means by the same name. NULL: it is not valid. */
static char *repository_of(const char *name)
{
    cleanup_free char *plain = str_printf("docker.io/%s", name);
    struct image_ref ref;
    if (strpbrk(name, ":@") || image_ref_parse(plain, &ref, NULL) < 0)
        return NULL;
    image_ref_parse(name, &ref, NULL);
    return str_printf("%s/%s", ref.registry, ref.repository);
}

static void route(struct oci_request *q, const char *path)
{
    cleanup_buf struct buf allowed = BUF_INIT;
    for (const struct oci_endpoint *e = oci_endpoints; e->path; e++) {
        cleanup_free char *name = match(e, path, q->last);
        if (name)
            buf_printf(&allowed, "%s%s", allowed.len ? ", " : "", e->methods);
        if (!name || !strstr(e->methods, http_method(q->http)))
            continue;
        q->name = steal(&name);
        q->repository = repository_of(q->name);
        q->unknown = e->unknown;
        if (*e->path == '/' && !q->repository)
            oci_refuse(q, 400, "NAME_INVALID",
                       "invalid name: expected lower-case letters and digits, separated by '.', "
                       "'_', '-' or '/'");
        else
            oci_call(q, "push.login", &(struct push_login_request){e->writes}, e->handler);
        return;
    }
    if (!allowed.data) {
        oci_refuse(q, 404, "UNSUPPORTED", "no such registry endpoint");
        return;
    }
    http_add_header(q->http, "Allow", allowed.data);
    oci_refuse(q, 405, "UNSUPPORTED", "this path only allows %s", allowed.data);
}

bool oci_is_asked(const struct http_request *r)
{
    return str_starts(http_path(r), "/v2/") || str_equal(http_path(r), "/v2");
}

bool oci_is_upload(void *unused, const struct http_request *r)
{
    (void)unused;
    return oci_is_asked(r) && strstr("POST PUT PATCH", http_method(r));
}

void oci_serve(struct daemon *d, struct http_request *r)
{
    static const struct http_events events = {
        .on_data = on_data, .on_data_end = on_data_end, .on_room = on_client, .on_close = on_close};
    const char *path = http_path(r) + strlen("/v2"), *slash = strrchr(path, '/');
    struct oci_request *q = mem_alloc(1, sizeof(*q));
    *q = (struct oci_request){.http = r,
                              .daemon = d,
                              .invalid = "DIGEST_INVALID",
                              .last = str_copy(slash ? slash + 1 : ""),
                              .upload.fd = -1};
    check(http_watch(r, &events, q));
    http_pause(r, oci_is_upload(NULL, r)); /* no body is read before the login is checked */
    http_add_header(r, "Docker-Distribution-API-Version", "registry/2.0");
    route(q, path + (*path == '/'));
}
