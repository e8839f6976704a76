/* SPDX-License-Identifier: Apache-2.0 */
/* Routes a request to its handler. On the way it checks the API version, reads the body, checks the
 * caller's rights, waits for a current state and finds the container. */
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/docker_internal.h"
#include "node/frontend/docker/common/docker_viewer.h"
#include "node/frontend/docker/common/routes.h"
#include "node/security/auth/unix_user.h"

#include <ctype.h>

static const struct docker_route *const tables[] = {
#define X(name) docker_##name##_routes,
    DOCKER_TABLES(X)
#undef X
};

static const char *skip_version(const char *path)
{
    bool has = str_starts(path, "/v") && isdigit((unsigned char)path[2]);
    return has ? path + 2 + strspn(path + 2, "0123456789.") : path;
}

static bool matches(const char *pattern, const char *path, char **ret_name)
{
    const char *hole = strstr(pattern, "{}");
    if (!hole)
        return strcmp(pattern, path) == 0;
    size_t before = (size_t)(hole - pattern), fixed = strlen(pattern) - 2, len = strlen(path);
    if (len <= fixed || strncmp(pattern, path, before) != 0 || !str_ends(path, hole + 2))
        return false;
    *ret_name = str_printf("%.*s", (int)(len - fixed), path + before);
    return true;
}

/* "/services/{}/logs" wins over "/services/{}", whichever table comes first. */
static const struct docker_route *find_route(const struct http_request *r, char **ret_name)
{
    const char *path = skip_version(http_path(r));
    for (int open_end = 0; open_end < 2; open_end++)
        for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
            for (const struct docker_route *route = tables[i]; route->path; route++)
                if (str_ends(route->path, "{}") == open_end &&
                    (!route->method || str_equal(route->method, http_method(r))) &&
                    matches(route->path, path, ret_name))
                    return route;
    return NULL;
}

bool docker_is_upload(void *arg, const struct http_request *r)
{
    cleanup_free char *name = NULL;
    const struct docker_route *route = find_route(r, &name);
    (void)arg;
    return route && (route->flags & DOCKER_UPLOAD);
}

/* Clients look for these words. */
static int read_version(struct docker_request *q, struct err *err)
{
    const char *path = http_path(q->http);
    int len = (int)(skip_version(path) - path) - 2;
    char *end;
    if (len < 0)
        return 0;
    long major = strtol(path + 2, &end, 10), minor = *end == '.' ? strtol(end + 1, NULL, 10) : 0;
    if (major > 1 || (major == 1 && minor > DOCKER_API_MAX))
        return err_set(err, ERR_INVALID,
                       "client version %.*s is too new. Maximum supported API version is 1.%d", len,
                       path + 2, DOCKER_API_MAX);
    if (major < 1 || minor < DOCKER_API_MIN)
        return err_set(err, ERR_INVALID,
                       "client version %.*s is too old. Minimum supported API version is 1.%d", len,
                       path + 2, DOCKER_API_MIN);
    q->version = (int)minor;
    return 0;
}

static int read_body(struct docker_request *q, struct err *err)
{
    size_t len;
    const char *text = http_body(q->http, &len);
    json_error_t why = {0};
    bool has = len > 0 && !(q->route->flags & DOCKER_UPLOAD);
    q->body = has ? json_loadb(text, len, JSON_DECODE_ANY, &why) : json_null();
    if (!q->body)
        return err_set(err, ERR_INVALID, "invalid JSON: line %d, column %d: %s", why.line,
                       why.column, why.text);
    if (json_is_null(q->body))
        q->body = json_object();
    return json_is_object(q->body) ? 0
                                   : err_set(err, ERR_INVALID, "invalid JSON: expected an object");
}

static void handle(struct docker_request *q)
{
    const struct verb *verb = api_verb(q->route->verb);
    struct err err;
    check(verb);
    if (q->daemon->waiters)
        docker_events_keep(q);
    if (!docker_viewer_allows(q, verb))
        docker_viewer_refuse(q);
    else if (rights_check_verb(&q->caller, verb, &err) < 0)
        docker_request_fail(q, &err);
    else if (q->route->flags & DOCKER_CONTAINER)
        docker_container_find(q, q->name, q->route->handler);
    else
        q->route->handler(q);
}

/* Without a majority, the machine's own callers still see what this node knows. */
static void on_fresh(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    (void)reply;
    (void)arg;
    if (err && (!q->daemon->waiters || err->code == ERR_DENIED))
        docker_request_fail(q, err);
    else
        handle(q);
}

/* The API methods have checked the token, and have slowed down callers who guess. */
static void on_admitted(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    cleanup_free char *token = steal(&q->caller.secret);
    struct err why;
    (void)reply;
    (void)arg;
    if (err && err->code == ERR_DENIED)
        docker_request_refuse(
            q, 403,
            "this certificate is unknown, expired or revoked: run 'wherry docker cert' "
            "to create a new one");
    else if (err || caller_from_token(q->daemon->store, token, daemon_now_ms(q->daemon), &q->caller,
                                      &why) < 0)
        docker_request_fail(q, err ? err : &why);
    else
        handle(q);
}

static void admit(struct docker_request *q)
{
    const struct daemon *d = q->daemon;
    q->caller.trusted = http_is_local(q->http);
    q->caller.secret = q->caller.trusted ? NULL : docker_client_token(q->http);
    if (q->caller.trusted && !q->viewer)
        unix_user_describe(http_local_socket(q->http), d->name, q->caller.name,
                           sizeof(q->caller.name));
    if (d->stopping)
        docker_request_refuse(q, 503, "this node is shutting down");
    else if (!q->caller.trusted)
        docker_request_call(q, "cluster.inspect", NULL, on_admitted, NULL);
    else if ((q->route->flags & DOCKER_ANYTIME) || (d->waiters && !consensus_leader(d->consensus)))
        handle(q);
    else /* for its read barrier */
        docker_request_call(q, "cluster.inspect", NULL, on_fresh, NULL);
}

static void serve(struct docker_request *q)
{
    struct http_request *r = q->http;
    cleanup_free char *version = str_printf("1.%d", DOCKER_API_MAX);
    struct err err;
    http_add_header(r, "Api-Version", version);
    http_add_header(r, "Ostype", "linux");
    http_add_header(r, "Docker-Experimental", "false");
    q->route = find_route(r, &q->name);
    if (!q->route)
        docker_request_refuse(q, 404, "page not found");
    else if (read_version(q, &err) < 0 || read_body(q, &err) < 0 ||
             docker_filter_parse(docker_request_query(q, "filters"), &q->filters, &err) < 0)
        docker_request_fail(q, &err);
    else
        admit(q);
}

void docker_on_request(void *arg, struct http_request *r)
{
    serve(docker_request_new(arg, r));
}

void docker_on_viewer_request(void *arg, struct http_request *r)
{
    struct docker_request *q = docker_request_new(arg, r);
    q->viewer = true;
    serve(q);
}
