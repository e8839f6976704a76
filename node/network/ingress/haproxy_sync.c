/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/haproxy_sync.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/network/ingress/auth_routes.h"
#include "node/network/ingress/haproxy_answer.h"
#include "node/network/ingress/haproxy_forward_auth.h"
#include "node/network/ingress/haproxy_relay.h"
#include "node/network/ingress/traffic_log.h"
#include "runtime/common/stale_code.h"

enum {
    SPARE_BACKENDS = 32,
    PAYLOAD_MAX = 8192, /* bytes of a map in one command */
    REFUSED_PAUSE_MS = 2000,
    REFUSED_PAUSE_FACTOR = 10, /* times what the attempt took, because it holds up all syncs */
};

static const char *const map_names[HAPROXY_MAPS] = {"relay.map", "turns.map",     "routes.map",
                                                    "hosts.map", "acme.map",      "http.map",
                                                    "https.map", "containers.map"};

/* One sync. */
struct sync {
    const struct runtime *rt;
    const struct routes *routes;
    const struct buf *challenges;
    struct haproxy_usage *usage;
    struct buf front;
    char front_mark[HAPROXY_MARK];
};

/* --- which route has which backend ----------------------------------------------------------- */

static struct haproxy_backend *add_backend(struct haproxy_backends *backends)
{
    backends->items = mem_resize(backends->items, backends->n + 1, sizeof(*backends->items));
    backends->items[backends->n] = (struct haproxy_backend){0};
    return &backends->items[backends->n++];
}

void haproxy_backends_init(struct haproxy_backends *backends, const struct runtime *rt)
{
    cleanup_buf struct buf text = BUF_INIT;
    char *fields[3];
    *backends = (struct haproxy_backends){0};
    char *rest = haproxy_read(rt, "backends", &text) ? text.data : NULL;
    if (haproxy_split(strsep(&rest, "\n"), " ", fields, 2) < 2)
        return;
    str_fill(backends->front, sizeof(backends->front), fields[0]);
    backends->pid = atoi(fields[1]);
    while (haproxy_split(strsep(&rest, "\n"), " ", fields, 3) == 3) {
        struct haproxy_backend *backend = add_backend(backends);
        str_fill(backend->rules, sizeof(backend->rules), fields[0]);
        backend->in_use = atoi(fields[1]) && *fields[2];
        backend->address = *fields[2] ? str_copy(fields[2]) : NULL;
    }
}

void haproxy_backends_release(struct haproxy_backends *backends)
{
    for (size_t i = 0; i < backends->n; i++)
        free(backends->items[i].address);
    free(backends->items);
    *backends = (struct haproxy_backends){0};
}

static int save_backends(const struct runtime *rt, const struct haproxy_backends *backends,
                         struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT, saved = BUF_INIT;
    buf_printf(&text, "%s %d\n", backends->front, backends->pid);
    for (size_t i = 0; i < backends->n; i++)
        buf_printf(&text, "%s %d %s\n", backends->items[i].rules, backends->items[i].route != NULL,
                   str_or_empty(backends->items[i].address));
    if (haproxy_read(rt, "backends", &saved) && str_equal(saved.data, text.data))
        return 0;
    return haproxy_write(rt, "backends", &text, err);
}

/* The backend that @route needs; of NULL a spare one. */
static struct haproxy_backend backend_for(const struct route *route)
{
    struct haproxy_backend backend = {.route = route};
    cleanup_buf struct buf text = BUF_INIT;
    haproxy_config_put_backend(route, 0, true, NULL, 0, &text);
    haproxy_config_mark(text.data, text.len, backend.rules);
    if (route)
        backend.address = traffic_address(route->spec);
    return backend;
}

static bool needs_backend(const struct route *route)
{
    return !*str_or_empty(route->spec->redirect);
}

/* Give an unchanged @route the backend that it had. That mostly follows the one before, at *@next.
 */
static bool assign_again(struct haproxy_backends *backends, const struct route *route, size_t *next)
{
    cleanup_free char *address = traffic_address(route->spec);
    for (size_t tries = 0; tries < backends->n; tries++) {
        struct haproxy_backend *backend = &backends->items[(*next)++ % backends->n];
        if (backend->address && str_equal(backend->address, address)) {
            backend->route = route;
            return true;
        }
    }
    return false;
}

/* A backend keeps its address after its route is gone, so that neither counters nor requests under
 * way pass to another site. Spares come last. False: none fits. */
static bool assign(struct haproxy_backends *backends, const struct route *route)
{
    struct haproxy_backend wanted = backend_for(route);
    for (size_t i = 0; i < backends->n; i++) {
        struct haproxy_backend *backend = &backends->items[i];
        if (backend->address && strcmp(backend->address, wanted.address) != 0)
            continue;
        if (strcmp(backend->rules, wanted.rules) != 0)
            break;
        free(backend->address);
        *backend = wanted;
        return true;
    }
    free(wanted.address);
    return false;
}

/* --- maps ------------------------------------------------------------------------------------ */

static void put_relay_map(const struct haproxy_backends *backends, enum haproxy_map map,
                          struct buf *out)
{
    for (size_t i = 0; i < backends->n; i++) {
        const struct haproxy_backend *backend = &backends->items[i];
        size_t n;
        if (map == HAPROXY_ADDRESSES && backend->address)
            haproxy_relay_put_address(backend->address, i, out);
        if (map == HAPROXY_ADDRESSES && backend->route &&
            !haproxy_config_speaks_http2(backend->route))
            haproxy_answer_put_address(i, out);
        if (map != HAPROXY_TURNS || !backend->route)
            continue;
        cleanup_free struct haproxy_server *servers = haproxy_config_servers(backend->route, &n);
        haproxy_relay_put_turns(servers, n, i, out);
    }
}

/* The search begins at *@next, as in assign_again(). After a failed reload the result may be past
 * the last backend, and then HAProxy answers 503. */
static size_t backend_number(const struct haproxy_backends *backends, const struct route *route,
                             size_t *next)
{
    for (size_t tries = 0; tries < backends->n; tries++) {
        const size_t number = (*next)++ % backends->n;
        if (backends->items[number].route == route)
            return number;
    }
    return backends->n;
}

static void put_map(const struct sync *s, const struct haproxy_backends *backends,
                    enum haproxy_map map, struct buf *out)
{
    if (map == HAPROXY_ADDRESSES || map == HAPROXY_TURNS) {
        put_relay_map(backends, map, out);
        return;
    }
    if (map == HAPROXY_SUBNETS) {
        for (size_t i = 0; i < s->routes->container_ranges_n; i++)
            buf_printf(out, "%s 1\n", s->routes->container_ranges[i]);
        return;
    }
    if (map == HAPROXY_ACME)
        buf_puts(out, str_or_empty(s->challenges->data));
    const struct route *route;
    size_t next = 0;
    for (size_t i = 0; (route = routes_at(s->routes, i)); i++) {
        const char *host = route->spec->host;
        if (map == HAPROXY_HOSTS && i < s->routes->n &&
            (i == 0 || !str_equal(route[-1].spec->host, host)))
            buf_printf(out, "%s %s\n", host, host);
        if (map == HAPROXY_HOSTS || map == HAPROXY_ACME || auth_routes_is_check(route))
            continue;
        const size_t number = backend_number(backends, route, &next);
        if (map == HAPROXY_ROUTES)
            haproxy_config_put_route(route, number, out);
        else
            haproxy_config_put_shortcut(route, number, map == HAPROXY_HTTPS, out);
    }
}

/* Requests see the old map or the new one, never a part. */
static int replace_map(const struct runtime *rt, const char *name, const char *lines,
                       struct err *err)
{
    static const char created[] = "New version created: ";
    cleanup_free char *prepare = str_printf("prepare map %s", name);
    cleanup_buf struct buf answer = BUF_INIT;
    if (haproxy_ask(rt, prepare, &answer, err) < 0)
        return err->code;
    if (!str_starts(answer.data, created))
        return err_set(err, ERR_FAILED, "HAProxy rejected '%s': %s", prepare, answer.data);
    long version = atol(answer.data + strlen(created));
    while (*lines) {
        size_t len = strnlen(lines, PAYLOAD_MAX);
        while (lines[len - 1] != '\n')
            len--;
        if (haproxy_tell(rt, "", err, "add map @%ld %s <<\n%.*s", version, name, (int)len, lines) <
            0)
            return err->code;
        lines += len;
    }
    return haproxy_tell(rt, "", err, "commit map @%ld %s", version, name);
}

static int sync_maps(const struct sync *s, const struct haproxy_backends *backends,
                     struct haproxy_memory *memory, struct err *err)
{
    int rv = 0;
    for (enum haproxy_map map = 0; map < HAPROXY_MAPS; map++) {
        cleanup_buf struct buf lines = BUF_INIT;
        char mark[HAPROXY_MARK];
        if (map == HAPROXY_SUBNETS && !s->routes->has_allow)
            continue; /* HAProxy has not loaded it */
        put_map(s, backends, map, &lines);
        haproxy_config_mark(lines.data, lines.len, mark);
        if (strcmp(mark, memory->maps[map]) == 0)
            continue;
        memory->maps[map][0] = '\0';
        if (replace_map(s->rt, map_names[map], str_or_empty(lines.data), err) < 0)
            rv = err->code;
        else
            str_fill(memory->maps[map], HAPROXY_MARK, mark);
    }
    return rv;
}

/* --- a new process --------------------------------------------------------------------------- */

static int write_script(const struct runtime *rt, const char *name, const char *text,
                        struct err *err)
{
    cleanup_buf struct buf script = BUF_INIT;
    buf_puts(&script, text);
    return haproxy_write(rt, name, &script, err);
}

static int write_files(const struct sync *s, const struct haproxy_backends *backends,
                       struct err *err)
{
    cleanup_buf struct buf config = BUF_INIT, certificates = BUF_INIT;
    buf_puts(&config, s->front.data);
    for (size_t i = 0; i < backends->n; i++) {
        const struct route *route = backends->items[i].route;
        size_t n = 0;
        cleanup_free struct haproxy_server *servers =
            route ? haproxy_config_servers(route, &n) : NULL;
        cleanup_free char *page = str_printf("page-%zu", i);
        haproxy_config_put_backend(route, i, !s->routes->cluster.ingress.syslog, servers, n,
                                   &config);
        if (route && route->page.len > 0 && haproxy_write(s->rt, page, &route->page, err) < 0)
            return err->code;
    }
    for (enum haproxy_map map = 0; map < HAPROXY_MAPS; map++) {
        cleanup_buf struct buf lines = BUF_INIT;
        put_map(s, backends, map, &lines);
        if (haproxy_write(s->rt, map_names[map], &lines, err) < 0)
            return err->code;
    }
    if (write_script(s->rt, "apr1.lua", haproxy_apr1_script, err) < 0 ||
        write_script(s->rt, "answer.lua", haproxy_answer_script, err) < 0 ||
        write_script(s->rt, "forward_auth.lua", haproxy_forward_auth_script, err) < 0 ||
        (!haproxy_read(s->rt, "certs.list", &certificates) &&
         haproxy_write(s->rt, "certs.list", &certificates, err) < 0))
        return err->code;
    return haproxy_write(s->rt, "haproxy.cfg", &config, err);
}

/* Start a process in the place of @old, and replace @backends by its own. */
static int reload(const struct sync *s, pid_t old, struct haproxy_backends *backends,
                  struct err *err)
{
    cleanup_backends struct haproxy_backends fresh = {0};
    str_fill(fresh.front, sizeof(fresh.front), s->front_mark);
    const struct route *route;
    for (size_t i = 0; (route = routes_at(s->routes, i)); i++)
        if (needs_backend(route))
            *add_backend(&fresh) = backend_for(route);
    for (size_t i = 0; i < SPARE_BACKENDS; i++)
        *add_backend(&fresh) = backend_for(NULL);
    if ((old == 0 && haproxy_prepare(s->rt, err) < 0) || write_files(s, &fresh, err) < 0)
        return err->code;
    fresh.pid = haproxy_start(s->rt, old, err);
    if (fresh.pid < 0)
        return fresh.pid;
    log_info("ingress", "HAProxy %s, pid %d", old ? "reloaded" : "started", fresh.pid);
    haproxy_backends_release(backends);
    *backends = fresh;
    fresh = (struct haproxy_backends){0};
    return 0;
}

bool haproxy_sync_is_stale(const struct haproxy_memory *memory)
{
    cleanup_free char *file = stale_code_find(memory->pid);
    return file || (!memory->has_wrapper && haproxy_is_other_program(memory->pid));
}

/* A refusal does not fail the sync, because the old process serves all routes as it should. */
static void replace_stale(const struct sync *s, struct haproxy_backends *backends,
                          struct haproxy_memory *memory)
{
    const int64_t began_ms = clock_boot_ms();
    struct err why;
    if (reload(s, memory->pid, backends, &why) == 0) {
        log_info("ingress", "HAProxy now runs its updated program and libraries");
        return;
    }
    if (!str_equal(why.msg, memory->refusal.msg))
        log_warn("ingress", "cannot switch to the updated HAProxy: %s", why.msg);
    const int64_t now_ms = clock_boot_ms();
    memory->refusal = why;
    memory->retry_ms = now_ms + REFUSED_PAUSE_MS + REFUSED_PAUSE_FACTOR * (now_ms - began_ms);
}

static int sync_all(const struct sync *s, struct haproxy_memory *memory, struct err *err)
{
    cleanup_backends struct haproxy_backends backends;
    haproxy_backends_init(&backends, s->rt);
    pid_t pid = haproxy_pid(s->rt, err);
    if (pid == 0) {
        haproxy_finish_start(s->rt);
        pid = haproxy_pid(s->rt, err);
    }
    bool known = pid > 0 && pid == backends.pid;
    memory->is_trusted &= known && pid == memory->pid;
    bool fits = known && strcmp(backends.front, s->front_mark) == 0;
    const struct route *route;
    size_t next = 0;
    for (size_t i = 0; known && (route = routes_at(s->routes, i)); i++)
        if (needs_backend(route))
            fits &= memory->is_trusted && route->is_unchanged
                        ? assign_again(&backends, route, &next)
                        : assign(&backends, route);
    int rv = pid < 0 ? pid : fits ? 0 : reload(s, pid, &backends, err);
    if (rv < 0 && (!known || haproxy_pid(s->rt, &(struct err){0}) != pid)) {
        memory->pid = 0;
        return rv;
    }
    if (fits && memory->is_stale && memory->pid == pid)
        replace_stale(s, &backends, memory);
    memory->is_stale = false;
    if (memory->pid != backends.pid)
        *memory = (struct haproxy_memory){.pid = backends.pid,
                                          .has_wrapper = backends.pid != pid &&
                                                         haproxy_is_other_program(backends.pid)};
    if (save_backends(s->rt, &backends, err) < 0)
        return err->code;
    if (haproxy_sync_servers(s->rt, memory, &backends, s->routes, s->usage, err) < 0)
        rv = err->code;
    return sync_maps(s, &backends, memory, err) < 0 ? err->code : rv;
}

/* Without Lua the sites are closed by their rules. This only says why. */
static int check_lua(const struct runtime *rt, struct err *err)
{
    cleanup_buf struct buf answer = BUF_INIT;
    if (haproxy_ask(rt, "get var proc.forward_auth", &answer, err) < 0)
        return err->code;
    if (str_starts(answer.data, "proc.forward_auth:"))
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "sites with forward-auth are closed, because HAProxy was built without Lua: "
                   "install a build that has it, such as Debian's");
}

static bool has_new_challenges(const struct haproxy_memory *memory, const struct buf *challenges)
{
    char mark[HAPROXY_MARK];
    haproxy_config_mark(challenges->data, challenges->len, mark);
    return !str_equal(mark, memory->maps[HAPROXY_ACME]);
}

int haproxy_sync(const struct runtime *rt, struct haproxy_memory *memory,
                 const struct routes *routes, const struct buf *challenges,
                 struct haproxy_usage *usage, struct err *err)
{
    if (memory->is_trusted && routes->is_unchanged && !memory->is_stale && memory->pid &&
        !has_new_challenges(memory, challenges))
        return 0;
    struct haproxy_machine machine = haproxy_machine();
    struct sync s = {.rt = rt, .routes = routes, .challenges = challenges, .usage = usage};
    haproxy_config_put_front(routes, &machine, &s.front);
    haproxy_config_mark(s.front.data, s.front.len, s.front_mark);
    int rv = sync_all(&s, memory, err);
    if (rv == 0 && routes->auth_n > 0)
        rv = check_lua(rt, err);
    buf_release(&s.front);
    return rv;
}
