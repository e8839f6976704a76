/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/registry/registry.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image_helper/registry/redirect.h"
#include "runtime/image_helper/registry/registry_call.h"
#include "runtime/image_helper/registry/session.h"
#include "runtime/image_helper/registry/settings.h"

enum {
    REDIRECTS_MAX = 5,
};

struct registries {
    const struct settings *settings;
    const struct image_ref *ref;
    struct session *sessions[SETTINGS_ENDPOINTS_MAX];
    atomic_bool dead[SETTINGS_ENDPOINTS_MAX];
    struct redirect *guide;
    _Atomic int64_t busy_s; /* registry_set_busy_s() */
};

struct registry {
    struct registries *set;
    struct http *http;
    struct http_answer answer; /* the last one */
};

#define ACCEPT                                                                                     \
    "Accept: " IMAGE_TYPE_OCI_INDEX ", " IMAGE_TYPE_OCI_MANIFEST ", " IMAGE_TYPE_DOCKER_LIST       \
    ", " IMAGE_TYPE_DOCKER_MANIFEST

/* "repository:team/app:pull,push"; "" when nothing is to be done. */
static char *make_scope(const struct endpoint *e, const struct image_ref *ref, const char *actions)
{
    return actions ? str_printf("repository:%s%s:%s", e->prefix, ref->repository, actions)
                   : str_copy("");
}

/* "repository:other:pull repository:third:pull": to mount blobs from there. */
static char *make_mount_scope(const struct settings *settings)
{
    struct buf scope = BUF_INIT;
    for (size_t i = 0; i < settings->mounts_n; i++) {
        cleanup_free char *one = str_printf("repository:%s:pull", settings->mounts[i].repository);
        if (!scope.len || !strstr(scope.data, one))
            buf_printf(&scope, "%s%s", scope.len ? " " : "", one);
    }
    return buf_take(&scope);
}

struct registries *registry_set_new(const struct settings *settings, const struct image_ref *ref,
                                    const char *actions)
{
    struct registries *set = mem_alloc(1, sizeof(*set));
    cleanup_free char *mounts = make_mount_scope(settings);
    set->settings = settings;
    set->ref = ref;
    set->busy_s = -1;
    set->guide = redirect_new(settings);
    for (size_t i = 0; i < settings->endpoints_n; i++) {
        cleanup_free char *scope = make_scope(&settings->endpoints[i], ref, actions);
        set->sessions[i] = registry_session_new(&settings->endpoints[i], scope, mounts);
    }
    return set;
}

void registry_set_free(struct registries *set)
{
    for (size_t i = 0; set && i < set->settings->endpoints_n; i++)
        registry_session_free(set->sessions[i]);
    if (set)
        redirect_free(set->guide);
    free(set);
}

int64_t registry_set_busy_s(const struct registries *set)
{
    return set->busy_s;
}

int registry_new(struct registries *set, struct registry **ret, struct err *err)
{
    struct registry *r = mem_alloc(1, sizeof(*r));
    r->set = set;
    int rv = http_new(set->settings, &r->http, err);
    if (rv < 0) {
        free(r);
        return rv;
    }
    *ret = r;
    return 0;
}

void registry_free(struct registry *r)
{
    if (!r)
        return;
    http_free(r->http);
    free(r);
}

size_t registry_count(const struct registry *r)
{
    return r->set->settings->endpoints_n;
}

static const struct endpoint *endpoint_at(const struct registry *r, size_t at)
{
    check(at < r->set->settings->endpoints_n);
    return &r->set->settings->endpoints[at];
}

const char *registry_host(const struct registry *r, size_t at)
{
    return endpoint_at(r, at)->registry;
}

bool registry_is_dead(const struct registry *r, size_t at)
{
    return atomic_load(&r->set->dead[at]);
}

bool registry_is_plain(const struct registry *r, size_t at)
{
    return endpoint_at(r, at)->plain;
}

int64_t registry_retry_after_s(const struct registry *r)
{
    return r->answer.retry_after_s;
}

const struct http_answer *registry_answer(const struct registry *r)
{
    return &r->answer;
}

/* --- calls --------------------------------------------------------------------------------------
 */

static bool is_redirect(long status)
{
    return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

/* May we go where the registry sends us? */
static int check_redirect(const struct endpoint *e, const struct http_answer *answer, int hops,
                          struct err *err)
{
    bool tls;
    if (hops >= REDIRECTS_MAX)
        return err_set(err, ERR_FAILED, "registry %.80s redirected too many times (limit %d)",
                       e->registry, REDIRECTS_MAX);
    if (!http_url_valid(answer->location, &tls))
        return err_set(err, ERR_FAILED,
                       "registry %.80s redirected to a missing or non-HTTP location", e->registry);
    if (!tls && !e->plain)
        return err_set(err, ERR_DENIED,
                       "registry %.80s redirected from HTTPS to plain HTTP; refusing to follow",
                       e->registry);
    return 0;
}

/* Whom to blame at @url, where the registry sent us. */
static void name_host(const struct endpoint *e, const char *url, char *host, size_t size)
{
    const char *at = strstr(url, "://") ? strstr(url, "://") + 3 : url;
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(at, "/"), at);
    snprintf(host, size, "%.60s, where %s %.60s redirects,", name,
             e->mirror ? "mirror" : "registry", e->registry);
}

/* Where redirects have led @q, beyond the endpoint it began at. */
struct trail {
    struct guided there; /* session NULL: nowhere else */
    char *authorization; /* for who is there */
    bool renewed;
    char url[HTTP_URL_MAX];
    char host[160];
};

/* Go where the answer to @q sends us. With another host comes its own login: that of @e is not for
 * others. */
static int go(struct registry *r, const struct endpoint *e, struct http_request *q,
              struct trail *trail, struct err *err)
{
    const char *to = r->answer.location;
    if (trail->there.session || !http_same_origin(to, e->url)) {
        int rv = redirect_find(r->set->guide, to, &trail->there, err);
        if (rv < 0)
            return rv;
        auth_wipe(trail->authorization);
        trail->authorization = session_authorization(trail->there.session, r->http);
        trail->renewed = false;
        q->authorization = trail->authorization;
        q->ca = trail->there.endpoint->ca;
        q->secret = trail->there.endpoint->password;
    }
    name_host(e, to, trail->host, sizeof(trail->host));
    q->host = trail->host;
    str_fill(trail->url, sizeof(trail->url), to);
    q->url = trail->url;
    return 0;
}

/* Another host wants to know who we are. */
static int introduce(struct registry *r, struct http_request *q, struct trail *trail,
                     struct err *err)
{
    if (trail->renewed)
        return err_set(err, ERR_DENIED, "%.120s denied access%s%.90s", q->host,
                       r->answer.words[0] ? ": " : "", r->answer.words);
    trail->renewed = true;
    int rv = session_renew(trail->there.session, r->http, trail->authorization, &r->answer, err);
    if (rv < 0)
        return rv;
    auth_wipe(trail->authorization);
    trail->authorization = session_authorization(trail->there.session, r->http);
    q->authorization = trail->authorization;
    return 0;
}

/* Send @q, and follow where it leads. *@ret_strange says that the answer is not the registry's own.
 */
static int follow(struct registry *r, const struct endpoint *e, struct http_request *q,
                  bool *ret_strange, struct err *err)
{
    struct trail trail = {0};
    bool read_only = strcmp(q->method, "GET") == 0 || strcmp(q->method, "HEAD") == 0;
    int rv = 0;
    for (int hops = 0; rv == 0;) {
        rv = http_perform(r->http, q, &r->answer, err);
        if (rv < 0 || !read_only)
            break;
        if (trail.there.session && r->answer.status == 401 && r->answer.challenge[0])
            rv = introduce(r, q, &trail, err);
        else if (!is_redirect(r->answer.status))
            break;
        else if ((rv = check_redirect(e, &r->answer, hops++, err)) == 0)
            rv = go(r, e, q, &trail, err);
    }
    auth_wipe(trail.authorization);
    *ret_strange = trail.there.session;
    return rv;
}

/* A mirror that cannot be reached is not worth waiting for again, under whatever path. */
static void give_up(struct registry *r, const struct endpoint *e)
{
    for (size_t i = 0; i < registry_count(r); i++)
        if (endpoint_at(r, i)->mirror && http_same_origin(endpoint_at(r, i)->url, e->url))
            atomic_store(&r->set->dead[i], true);
}

static void note_busy(struct registry *r, const struct endpoint *e)
{
    if (!e->mirror && http_is_busy(&r->answer) && r->answer.retry_after_s > r->set->busy_s)
        r->set->busy_s = r->answer.retry_after_s;
}

int registry_call(struct registry *r, size_t at, const struct http_request *request,
                  struct err *err)
{
    const struct endpoint *e = endpoint_at(r, at);
    struct session *session = r->set->sessions[at];
    cleanup_free char *host = str_printf("%s %s", e->mirror ? "mirror" : "registry", e->registry);
    for (int renewals = 0;; renewals++) {
        struct http_request q = *request;
        bool strange = false;
        bool ours = http_same_origin(q.url, e->url);
        char *authorization = ours ? session_authorization(session, r->http) : NULL;
        q.authorization = authorization;
        q.host = host;
        q.ca = e->ca;
        q.secret = e->password;
        int rv = follow(r, e, &q, &strange, err);
        bool again = rv == 0 && r->answer.status == 401 && ours && !strange && renewals == 0;
        if (again)
            rv = session_renew(session, r->http, authorization, &r->answer, err);
        auth_wipe(authorization);
        note_busy(r, e);
        if ((rv == ERR_UNAVAILABLE || rv == ERR_TIMEOUT) && e->mirror)
            give_up(r, e);
        if (rv < 0 || !again)
            return rv;
    }
}

/* What it does not do when it answers 401 or 403. */
static const char *entry_words(const struct endpoint *e, const struct http_answer *a)
{
    return a->status == 401 && e->password ? "accept the credentials" : "allow access";
}

/* What an HTTP status other than success means for @what. */
int registry_status_err(struct registry *r, size_t at, const char *what, struct err *err)
{
    const struct image_ref *ref = r->set->ref;
    const struct http_answer *a = &r->answer;
    const char *host = endpoint_at(r, at)->registry;
    const char *colon = a->words[0] ? ": " : "";
    const char *version = ref->digest[0] ? ref->digest : ref->tag;
    if (a->status == 404)
        return err_set(err, ERR_NOTFOUND, "registry %.60s has no %s %.80s%c%.71s", host, what,
                       ref->repository, ref->digest[0] ? '@' : ':', version);
    if (a->status == 401 || a->status == 403)
        return err_set(err, ERR_DENIED, "registry %.60s did not %s for %.60s%s%.80s", host,
                       entry_words(endpoint_at(r, at), a), ref->repository, colon, a->words);
    if (a->status == 416)
        return err_set(err, ERR_CONFLICT, "registry %.60s cannot resume the transfer", host);
    if (http_is_busy(a))
        return err_set(err, ERR_UNAVAILABLE,
                       "registry %.60s returned HTTP status %ld%s%.90s; try again later", host,
                       a->status, colon, a->words);
    return err_set(err, ERR_FAILED, "registry %.60s returned HTTP status %ld for %.60s%s%.90s",
                   host, a->status, ref->repository, colon, a->words);
}

char *registry_url(const struct registry *r, size_t at, const char *kind, const char *version)
{
    const struct endpoint *e = endpoint_at(r, at);
    return str_printf("%s/v2/%s%s/%s/%s", e->url, e->prefix, r->set->ref->repository, kind,
                      version);
}

/* Call and have the statuses of success only. */
static int call(struct registry *r, size_t at, const struct http_request *q, const char *what,
                struct err *err)
{
    int rv = registry_call(r, at, q, err);
    if (rv == 0 && (r->answer.status < 200 || r->answer.status > 299))
        rv = registry_status_err(r, at, what, err);
    return rv;
}

int registry_ping(struct registry *r, size_t at, struct err *err)
{
    const struct endpoint *e = endpoint_at(r, at);
    cleanup_free char *url = str_printf("%s/v2/", e->url);
    struct http_request q = {.method = "GET", .url = url, .document = true};
    int rv = registry_call(r, at, &q, err);
    if (rv < 0 || (r->answer.status >= 200 && r->answer.status <= 299))
        return rv;
    long status = r->answer.status;
    const char *colon = r->answer.words[0] ? ": " : "";
    if (status == 401 || status == 403)
        return err_set(err, ERR_DENIED, "registry %.80s did not %s%s%.90s", e->registry,
                       entry_words(e, &r->answer), colon, r->answer.words);
    return err_set(err, http_is_busy(&r->answer) ? ERR_UNAVAILABLE : ERR_FAILED,
                   "registry %.80s returned HTTP status %ld for /v2/%s%.100s; is it a registry?",
                   e->registry, status, colon, r->answer.words);
}

static int on_document(void *arg, const void *data, size_t len, struct err *err)
{
    struct buf *out = arg;
    if (out->len + len > IMAGE_DOCUMENT_MAX)
        return err_set(err, ERR_TOOBIG, "the registry's manifest is too large (limit %d bytes)",
                       IMAGE_DOCUMENT_MAX);
    buf_append(out, data, len);
    return 0;
}

int registry_get_manifest(struct registry *r, size_t at, const char *version, struct buf *out,
                          struct err *err)
{
    cleanup_free char *url = registry_url(r, at, "manifests", version);
    struct http_request q = {.method = "GET",
                             .url = url,
                             .headers = {ACCEPT},
                             .document = true,
                             .sink = on_document,
                             .arg = out};
    buf_reset(out);
    return call(r, at, &q, "image", err);
}

int registry_head_manifest(struct registry *r, size_t at, const char *version,
                           char ret_digest[IMAGE_DIGEST_SIZE], struct err *err)
{
    cleanup_free char *url = registry_url(r, at, "manifests", version);
    struct http_request q = {.method = "HEAD", .url = url, .headers = {ACCEPT}, .document = true};
    int rv = call(r, at, &q, "image", err);
    if (rv == 0)
        str_fill(ret_digest, IMAGE_DIGEST_SIZE,
                 image_digest_valid(r->answer.digest) ? r->answer.digest : "");
    return rv;
}

int registry_get_blob(struct registry *r, size_t at, const char *digest, int64_t offset,
                      int64_t length, http_sink_cb sink, void *arg, const atomic_bool *cancel,
                      struct err *err)
{
    cleanup_free char *url = registry_url(r, at, "blobs", digest);
    struct http_request q = {.method = "GET",
                             .url = url,
                             .offset = offset,
                             .length = length,
                             .sink = sink,
                             .arg = arg,
                             .cancel = cancel};
    return call(r, at, &q, "such blob for", err);
}
