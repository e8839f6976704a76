/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "wrong-calls SEED N" calls each method of the API and each Docker route N times. The requests
 * have values that exist in a story, but seldom fit together.
 */
#include "world.h"

#include "cluster/rpc/client.h"
#include "node/api/api.h"
#include "node/frontend/docker/common/routes.h"
#include "story.h"

enum {
    TIMEOUT_MS = 1000,
    DEPTH_MAX = 3,
};

static uint64_t state;

static size_t below(size_t n)
{
    return random_next(&state) % n;
}

/* Mostly the kind of text that @name suggests. */
static char *draw_text(const char *name)
{
    static const struct {
        const char *hint, *text;
    } texts[] = {
        {"node", "<node>"},
        {"stack", "<stack>"},
        {"service", "<service>"},
        {"name", "<service>"},
        {"name", "<stack>"},
        {"task", "<service>.<n>"},
        {"container", "t<n>"},
        {"id", "t<n>"},
        {"container", "box<n>"},
        {"network", "<stack>_default"},
        {"secret", "<stack>_password"},
        {"image", "example/tool:1"},
        {"volume", "<volume>"},
        {"image", "example/<name>:<n>"},
        {"path", "/srv/<volume>"},
        {"url", "/srv/backups"},
        {"target", "default"},
        {"address", "10.0.0.<n>"},
        {"host", "<name>.<stack>.test"},
        {"schedule", "@every <n>s"},
        {"digest", "sha256:<n>"},
        {"label", "zone=z<n>"},
    };
    const struct placeholders values = {(int)below(STACKS), (int)below(SERVICES),
                                        (int)below(NODES + 1), (int)below(10), false};
    struct buf text = BUF_INIT;
    size_t i = below(ARRAY_SIZE(texts));
    for (size_t tries = below(5) ? ARRAY_SIZE(texts) : 0;
         tries > 0 && !strcasestr(name, texts[i].hint); tries--)
        i = (i + 1) % ARRAY_SIZE(texts);
    placeholders_fill(texts[i].text, &values, &text);
    return buf_take(&text);
}

/* --- the API ---------------------------------------------------------------------------------- */

static int draw_word(const char *const *names)
{
    size_t n = 0;
    while (names[n])
        n++;
    return n ? (int)below(n) : 0;
}

static void fill_record(const struct record_type *type, char *record, int depth);

static void fill_list(const struct field *f, char *record, int depth)
{
    const size_t n = 1 + below(2), size = f->type ? f->type->size : sizeof(char *);
    char *items = mem_alloc(n, size);
    for (size_t i = 0; i < n; i++)
        if (f->type)
            fill_record(f->type, items + i * size, depth + 1);
        else
            ((char **)(void *)items)[i] = draw_text(f->name);
    memcpy(record + f->offset, &items, sizeof(items));
    memcpy(record + f->count_offset, &n, sizeof(n));
}

static void fill_field(const struct field *f, char *record, int depth)
{
    static const int64_t numbers[] = {-1, 1, 1, 2, 3, 7, 20, 80, 65536, INT32_MAX, INT64_MAX};
    void *value = record + f->offset;
    switch (f->kind) {
    case FIELD_KIND_STRING:
        *(char **)value = draw_text(f->name);
        break;
    case FIELD_KIND_INT:
        *(int64_t *)value = numbers[below(ARRAY_SIZE(numbers))];
        break;
    case FIELD_KIND_BOOL:
        *(bool *)value = below(2);
        break;
    case FIELD_KIND_ENUM:
        *(int *)value = draw_word(f->names);
        break;
    case FIELD_KIND_BYTES:
        bytes_set(value, "0123456789abcdef0123456789abcdef", 1 + below(32));
        break;
    case FIELD_KIND_RECORD:
        fill_record(f->type, value, depth + 1);
        break;
    case FIELD_KIND_LIST:
    case FIELD_KIND_STRINGS:
        fill_list(f, record, depth);
        break;
    }
}

/* Only a few fields of a large record, or its first check would refuse nearly all requests. */
static void fill_record(const struct record_type *type, char *record, int depth)
{
    for (size_t i = 0; i < type->fields_n && depth <= DEPTH_MAX; i++)
        if (below(i < 3 ? 4 : type->fields_n) < 3)
            fill_field(&type->fields[i], record, depth);
}

static void call(struct client *client, const struct verb *verb)
{
    cleanup_free char *request = mem_alloc(1, verb->request->size);
    cleanup_free char *reply = mem_alloc(1, verb->reply->size);
    cleanup_buf struct buf text = BUF_INIT;
    struct err err = {0};
    fill_record(verb->request, request, 0);
    record_json(verb->request, request, RECORD_JSON_SHORT, &text);
    if (client_call(client, verb->name, verb->request, request, verb->reply, reply, TIMEOUT_MS,
                    &err) == 0)
        record_release(verb->reply, reply);
    printf("%9.3f %s %s: %s\n", (double)world->now_ms / 1000, verb->name, text.data,
           err.code ? err.msg : "done");
    record_release(verb->request, request);
}

/* After these, the node would refuse all others. */
static bool ends_node(const struct verb *verb)
{
    return strstr("cluster.leave node.remove node.repair member.repair", verb->name);
}

static void call_methods(struct client *client, bool ending)
{
    size_t n;
    const struct verb *verbs = api_verbs(&n);
    for (size_t i = 0, first = below(n); i < n; i++)
        if (ends_node(&verbs[(first + i) % n]) == ending)
            call(client, &verbs[(first + i) % n]);
}

/* --- Docker's API ----------------------------------------------------------------------------- */

static void write_object(int depth, struct buf *out);

static void write_value(const char *key, int depth, struct buf *out)
{
    cleanup_free char *text = draw_text(key);
    const size_t kind = below(depth < DEPTH_MAX ? 8 : 6);
    if (kind >= 6)
        write_object(depth + 1, out);
    else if (kind >= 4)
        buf_puts(out, kind == 4 ? "true" : below(2) ? "1" : "-1");
    else
        buf_printf(out, kind == 3 ? "[\"%s\"]" : "\"%s\"", text);
}

static void write_object(int depth, struct buf *out)
{
    static const char *const keys[] = {
        "Image",  "Name",   "Cmd",          "Env",           "Labels", "HostConfig",  "Binds",
        "Mounts", "Driver", "Container",    "NetworkMode",   "Memory", "Data",        "Mode",
        "Ports",  "Spec",   "TaskTemplate", "ContainerSpec", "IPAM",   "PortBindings"};
    for (size_t i = 0, n = 1 + below(3); i < n; i++) {
        const char *key = keys[below(i == 0 ? 2 : ARRAY_SIZE(keys))];
        buf_printf(out, "%s\"%s\":", i == 0 ? "{" : ",", key);
        write_value(key, depth, out);
    }
    buf_putc(out, '}');
}

static void call_route(const struct docker_route *route)
{
    static const char *const parameters[] = {"force",     "all",     "name",    "container",
                                             "fromImage", "repo",    "tag",     "signal",
                                             "path",      "version", "filters", "tail"};
    const char *method = route->method ? route->method : "POST", *hole = strstr(route->path, "{}");
    const char *parameter = parameters[below(ARRAY_SIZE(parameters))];
    cleanup_free char *object = draw_text(route->path), *value = draw_text(parameter);
    cleanup_buf struct buf path = BUF_INIT, body = BUF_INIT;
    if (hole)
        buf_printf(&path, "%.*s%s%s", (int)(hole - route->path), route->path, object, hole + 2);
    else
        buf_puts(&path, route->path);
    buf_printf(&path, "?%s=%s", parameter, below(2) ? "1" : value);
    if (str_equal(method, "POST") && below(4))
        write_object(0, &body);
    printf("%9.3f %s %s %s: ", (double)world->now_ms / 1000, method, path.data,
           str_or_empty(body.data));
    docker_send(method, path.data, str_or_empty(body.data), TIMEOUT_MS);
}

static void call_routes(void)
{
#define X(name) docker_##name##_routes,
    static const struct docker_route *const tables[] = {DOCKER_TABLES(X)};
#undef X
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct docker_route *route = tables[i]; route->path; route++)
            call_route(route);
}

int wrong_calls_main(int argc, char **argv)
{
    struct client *client;
    struct err err;
    check(argc == 3);
    state = strtoull(argv[1], NULL, 10);
    if (client_open("unix://" RUN_DIR "/wherry.sock", NULL, &client, &err) < 0)
        return 1;
    for (long rounds = strtol(argv[2], NULL, 10); rounds > 0; rounds--) {
        call_routes();
        call_methods(client, false);
    }
    call_methods(client, true);
    client_close(client);
    return 0;
}
