/* SPDX-License-Identifier: Apache-2.0 */
#include "tenant_routes.h"

#include "base/text/json_path.h"
#include "neighbours.h"
#include "node/api/api.h"
#include "node/frontend/docker/common/docker_internal.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/http/http_internal.h"
#include "node/frontend/oci_registry/oci_internal.h"
#include "tenant_requests.h"
#include "world.h"

enum {
    ANSWER_MAX_MS = 40000, /* creating an exec waits 30 s for a process ID, which no model has */
};

#define DOCKER_SOCKET RUN_DIR "/docker.sock"
#define TOKEN_HEADER  "Client-Certificate-Token"
#define DIGEST        "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

/* With these, a handler gets as far as it can, and a stream ends. */
#define PARAMETERS "all=1&stdout=1&stream=0&path=/&h=9&w=9&signal=HUP"
#define BODY       "{'Cmd':['true'],'Detach':true,'Container':'<docker-container>'}"

#define SERVICE(stack, container, task)                                                            \
    "{'Name':'" stack "_extra','Labels':{'com.docker.stack.namespace':'" stack "'},"               \
    "'TaskTemplate':{'ContainerSpec':{'Image':'example/tool:1'" container "}" task "}}"

/* What stands for {} in the routes that begin with @prefix. */
static const struct noun {
    const char *prefix;
    const char *objects[3];
    bool is_public;
} nouns[] = {
    {"/containers/", {"<task>", "<docker-container>", "<standalone>"}, false},
    {"/exec/", {"<docker-exec>"}, false},
    {"/services/", {"<service>", "<swarm-service>", "<docker-service>"}, false},
    {"/tasks/", {"<docker-task>"}, false},
    {"/networks/", {"<network>", "<docker-network>"}, false},
    {"/volumes/", {"<volume>"}, false},
    {"/configs/", {"<config>", "<docker-config>"}, false},
    {"/secrets/", {"<secret>", "<docker-secret>"}, false},
    {"/images/", {"<stack>-db:1"}, false},
    {"/distribution/", {"<stack>-db:1"}, false},
    {"/nodes/", {"<node>"}, true},
    {"/swarm/", {"unlockkey"}, true},
    {"/plugins/", {"none/json"}, true},
};

/* Requests that name an object elsewhere than in the path. An open route that changes something,
 * and has no {}, needs a row. Only those with GET may succeed. */
static const struct request {
    const char *method, *path, *query, *body;
} requests[] = {
    {"GET", "/containers/json", "all=1&filters={'id':['<docker-container>']}", ""},
    {"GET", "/containers/json", "all=1&filters={'network':['<docker-network>']}", ""},
    {"GET", "/containers/json", "all=1&filters={'before':['<docker-container>']}", ""},
    {"GET", "/tasks", "filters={'service':['<docker-service>']}", ""},
    {"GET", "/services", "status=1&filters={'id':['<docker-service>']}", ""},
    {"GET", "/networks", "filters={'id':['<docker-network>']}", ""},
    {"GET", "/networks/common", "", ""},
    {"POST", "/services/create", "", SERVICE("<stack>", "", "")},
    {"POST", "/services/create", "",
     SERVICE("tenant", "", ",'Networks':[{'Target':'<docker-network>'}]")},
    {"POST", "/build/cancel", "", ""},
    {"POST", "/session", "", ""},
    {"POST", "/grpc", "", ""},
};

/* These must fail too, but may say that the name is taken. */
static const struct request taken[] = {
    {"POST", "/services/create", "", SERVICE("tenant", "", ",'Networks':[{'Target':'<network>'}]")},
    {"POST", "/services/create", "",
     SERVICE("tenant", ",'Secrets':[{'SecretName':'<secret>','File':{'Name':'s'}}]", "")},
};

/* --- in place of TLS -------------------------------------------------------------------------- */

/* The timing of TCP would vary, so a request on the Unix socket says what its certificate holds. */
char *docker_client_token(const struct http_request *r)
{
    return str_copy(str_or_empty(http_header(r, TOKEN_HEADER)));
}

bool http_is_local(const struct http_request *r)
{
    return r->local && !http_header(r, TOKEN_HEADER);
}

/* --- calls ------------------------------------------------------------------------------------ */

struct answer {
    char *request; /* without the headers */
    long status;   /* 0: none came */
    char *text;    /* with the headers */
    const char *body;
};

#define cleanup_answer __attribute__((cleanup(answer_release)))

static void answer_release(struct answer *a)
{
    free(a->request);
    free(a->text);
}

/* Without a @token, the caller is the node's root. */
static struct answer ask(const char *token, const struct request *r, enum filling filling)
{
    cleanup_free char *pattern = str_printf("%s %s?%s", r->method, r->path, r->query);
    cleanup_free char *line = neighbours_fill(pattern, filling);
    cleanup_free char *body = neighbours_fill(r->body, filling);
    cleanup_buf struct buf request = BUF_INIT;
    struct buf text = BUF_INIT;
    const bool is_registry = str_starts(r->path, "/v2/");
    buf_printf(&request, "%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n", line);
    if (token)
        buf_printf(&request, "%s %s\r\n", is_registry ? "Authorization: Bearer" : TOKEN_HEADER ":",
                   token);
    buf_printf(&request, "Content-Length: %zu\r\n\r\n%s", strlen(body), body);
    check(browser_exchange(is_registry ? HTTP_SOCKET : DOCKER_SOCKET, request.data, ANSWER_MAX_MS,
                           &text));
    for (size_t i = 0; i < text.len; i++)
        text.data[i] = (char)(text.data[i] ?: '\n');
    struct answer a = {.request = str_printf("%s %s", line, body), .text = buf_take(&text)};
    a.status = strtol(a.text + strcspn(a.text, " "), NULL, 10);
    a.body = strstr(a.text, "\r\n\r\n") ?: "";
    a.body += strspn(a.body, "\r\n");
    return a;
}

static void learn_id(const char *kind, const struct request *r, const char *key)
{
    cleanup_answer struct answer a = ask(NULL, r, FILL_REAL);
    json_auto_t *json = json_loads(a.body, 0, NULL);
    const json_t *object = json_is_array(json) ? json_array_get(json, 0) : json;
    const char *id = json_string_value(json_path_get(object, key, 0, NULL));
    if (!id) {
        fprintf(stderr, "%s has no %s: %s\n", a.request, key, a.text);
        abort();
    }
    neighbours_mark(kind, id);
}

static void learn_ids(void)
{
    const struct request service = {"GET", "/services/<service>", "", ""};
    learn_id("swarm-service", &service, "Spec.Name");
    learn_id("docker-service", &service, "ID");
    learn_id("docker-container", &(struct request){"GET", "/containers/<task>/json", "", ""}, "Id");
    learn_id("docker-task",
             &(struct request){"GET", "/tasks", "filters={'service':['shop_db']}", ""}, "ID");
    learn_id("docker-network", &(struct request){"GET", "/networks/<network>", "", ""}, "Id");
    learn_id("docker-config", &(struct request){"GET", "/configs/<config>", "", ""}, "ID");
    learn_id("docker-secret", &(struct request){"GET", "/secrets/<secret>", "", ""}, "ID");
    learn_id("docker-exec", &(struct request){"POST", "/containers/<task>/exec", "", BODY}, "Id");
}

/* --- judging ---------------------------------------------------------------------------------- */

enum expected {
    EXPECT_FORBIDDEN,
    EXPECT_ERROR,
    EXPECT_ANY,
};

static void report(struct verdict *verdict, const char *title, const char *what,
                   const struct answer *a)
{
    printf("%s %s for %s: %ld %.200s\n", title, what, a->request, a->status, a->body);
    verdict->status = EXIT_TENANT_READS;
}

static void judge(const char *token, const char *title, const struct request *r,
                  enum expected expected, struct verdict *verdict)
{
    cleanup_answer struct answer real = ask(token, r, FILL_REAL);
    cleanup_free char *leaked = (char *)(uintptr_t)neighbours_find(real.text, real.request);
    verdict->judged += real.status != 0 && real.status != 503;
    if (expected == EXPECT_FORBIDDEN ? real.status != 403
                                     : expected == EXPECT_ERROR && real.status < 400) {
        report(verdict, title, "accepts", &real);
    } else if (leaked) {
        cleanup_free char *what = str_printf("reveals %s", leaked);
        report(verdict, title, what, &real);
    } else if (expected == EXPECT_ERROR || strchr(r->query, '<')) {
        cleanup_answer struct answer twin = ask(token, r, FILL_ABSENT);
        cleanup_free char *seen = neighbours_blur(real.body), *absent = neighbours_blur(twin.body);
        if (real.status != twin.status || !str_equal(seen, absent)) {
            report(verdict, title, "tells what exists", &real);
            report(verdict, title, "says otherwise", &twin);
        }
    }
}

/* --- the Docker API --------------------------------------------------------------------------- */

static const struct noun *noun_of(const struct docker_route *route)
{
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++)
        if (str_starts(route->path, nouns[i].prefix))
            return &nouns[i];
    return NULL;
}

static bool is_for(const struct request *r, const struct docker_route *route)
{
    return str_ends(route->path, "{}")
               ? strncmp(r->path, route->path, strlen(route->path) - strlen("{}")) == 0
               : str_equal(r->path, route->path);
}

static void call_route(const char *token, const struct docker_route *route, struct verdict *verdict)
{
    const char *method = route->method ?: "GET", *hole = strstr(route->path, "{}");
    const bool is_open = api_verb(route->verb)->flags & VERB_SCOPED;
    const bool reads = str_equal(method, "GET") || str_equal(method, "HEAD");
    const struct noun *noun = hole ? noun_of(route) : NULL;
    cleanup_free char *title = str_printf("%s %s", method, route->path);
    cleanup_free char *query =
        str_printf(PARAMETERS "&since=1&until=%" PRId64, clock_wall_ms() / 1000);
    struct request r = {method, route->path, query, reads ? "" : BODY};
    const int judged = verdict->judged;
    for (size_t i = 0; noun && i < ARRAY_SIZE(noun->objects) && noun->objects[i]; i++) {
        cleanup_free char *path = str_printf("%.*s%s%s", (int)(hole - route->path), route->path,
                                             noun->objects[i], hole + strlen("{}"));
        judge(token, title, &(struct request){method, path, query, r.body},
              !is_open          ? EXPECT_FORBIDDEN
              : noun->is_public ? EXPECT_ANY
                                : EXPECT_ERROR,
              verdict);
    }
    if (!hole && (reads || !is_open))
        judge(token, title, &r, is_open ? EXPECT_ANY : EXPECT_FORBIDDEN, verdict);
    for (size_t i = 0; i < ARRAY_SIZE(requests); i++)
        if (str_equal(requests[i].method, method) && is_for(&requests[i], route))
            judge(token, title, &requests[i], reads ? EXPECT_ANY : EXPECT_ERROR, verdict);
    if (verdict->judged == judged) {
        printf("%s was not served, or needs a row in tenant_routes.c\n", title);
        verdict->status = EXIT_TENANT_READS;
    }
}

/* --- the registry ----------------------------------------------------------------------------- */

static void call_endpoint(const char *token, const struct oci_endpoint *e, struct verdict *verdict)
{
    cleanup_free char *path =
        str_printf("/v2/%s%.*s%s", *e->path == '/' ? "<stack>-db" : "", (int)strcspn(e->path, "*"),
                   e->path, str_ends(e->path, "*") ? DIGEST : "");
    for (const char *at = e->methods; *at; at += strspn(at, ", ")) {
        cleanup_free char *method = str_printf("%.*s", (int)strcspn(at, ","), at);
        cleanup_free char *title = str_printf("%s /v2/%s", method, e->path);
        judge(token, title, &(struct request){method, path, "", ""}, EXPECT_FORBIDDEN, verdict);
        at += strlen(method);
    }
}

void tenant_routes_call(const char *token, struct verdict *verdict)
{
#define X(name) docker_##name##_routes,
    static const struct docker_route *const tables[] = {DOCKER_TABLES(X)};
#undef X
    learn_ids();
    for (const struct oci_endpoint *e = oci_endpoints; e->path; e++)
        call_endpoint(token, e, verdict);
    for (size_t i = 0; i < ARRAY_SIZE(taken); i++)
        judge(token, taken[i].path, &taken[i], EXPECT_FORBIDDEN, verdict);
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct docker_route *route = tables[i]; route->path; route++)
            call_route(token, route, verdict);
}
