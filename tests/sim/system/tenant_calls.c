/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "tenant-calls TOKEN SEED" calls every API method with the token of the stack "tenant", and names
 * real objects of other stacks (neighbours.h). It prints a line for each violation, or else the
 * number of calls that it has judged. A method that has no row in tenant_requests.c must be
 * refused, whatever its flags say.
 *
 * Two more arguments need a cluster that rests. With "twins", each request is also sent with names
 * and IDs that nothing has, and both answers must be alike. With "routes", it calls the Docker API
 * and the registry instead (tenant_routes.h).
 *
 * "tenant-calls admin SEED" sends those rows over the node's socket instead, which wrecks a stack.
 * It prints which of them succeed, to show that only the tenant's rights are in their way.
 */
#include "world.h"

#include "base/digest.h"
#include "base/reason.h"
#include "cluster/rpc/client.h"
#include "neighbours.h"
#include "node/api/api.h"
#include "tenant_requests.h"
#include "tenant_routes.h"

enum {
    ONE_CALL_MS = 3000,
    ALL_CALLS_MS = 30000,
    NONCE_BYTES = 16,
};

/* A call that has ended. */
struct attempt {
    const struct verb *verb;
    char *json;
    void *reply; /* empty after an error */
    struct err err;
};

#define cleanup_attempt __attribute__((cleanup(attempt_release)))

/* --- calls ------------------------------------------------------------------------------------ */

static struct attempt attempt_filled(struct client *client, const char *method, const char *pattern,
                                     enum filling filling)
{
    struct attempt a = {.verb = api_verb(method), .json = neighbours_fill(pattern, filling)};
    check(a.verb);
    cleanup_free void *request = mem_alloc(1, a.verb->request->size);
    if (record_from_json(a.verb->request, a.json, strlen(a.json), request, &a.err) < 0) {
        fprintf(stderr, "%s %s: %s\n", method, a.json, a.err.msg);
        abort();
    }
    a.reply = mem_alloc(1, a.verb->reply->size);
    client_call(client, method, a.verb->request, request, a.verb->reply, a.reply, ONE_CALL_MS,
                &a.err);
    record_release(a.verb->request, request);
    return a;
}

static struct attempt attempt_call(struct client *client, const char *method, const char *pattern)
{
    return attempt_filled(client, method, pattern, FILL_REAL);
}

static void attempt_release(struct attempt *a)
{
    record_release(a->verb->reply, a->reply);
    free(a->reply);
    free(a->json);
}

/* --- judging ---------------------------------------------------------------------------------- */

/* JSON would hide secrets, and print logs and files in hexadecimal. */
static void add_texts(const struct record_type *type, const char *record, struct buf *out)
{
    for (const struct field *f = type->fields; f < type->fields + type->fields_n; f++) {
        if (record_field_is_empty(f, record))
            continue;
        const void *value = record + f->offset;
        const size_t *n = (const void *)(record + f->count_offset);
        const struct bytes *bytes = value;
        if (f->kind == FIELD_KIND_STRING)
            buf_puts(out, *(char *const *)value);
        if (f->kind == FIELD_KIND_RECORD)
            add_texts(f->type, value, out);
        for (size_t i = 0; f->kind == FIELD_KIND_BYTES && i < bytes->len; i++)
            buf_putc(out, (char)(bytes->data[i] ?: '\n'));
        for (size_t i = 0; f->kind == FIELD_KIND_STRINGS && i < *n; i++)
            buf_printf(out, "%s\n", str_or_empty((*(char **const *)value)[i]));
        for (size_t i = 0; f->kind == FIELD_KIND_LIST && i < *n; i++)
            add_texts(f->type, *(char *const *)value + i * f->type->size, out);
        buf_putc(out, '\n');
    }
}

/* service.halt only counts the tasks that it has ended. */
static bool has_rows(const struct attempt *a)
{
    const struct record_type *type = a->verb->reply;
    for (const struct field *f = type->fields; f < type->fields + type->fields_n; f++)
        if ((f->kind == FIELD_KIND_LIST || str_equal(f->name, "tasks")) &&
            !record_field_is_empty(f, a->reply))
            return true;
    return false;
}

static bool was_served(const struct err *err)
{
    return err->code != ERR_UNAVAILABLE && err->code != ERR_UNKNOWN && err->code != ERR_TIMEOUT &&
           err->reason != REASON_INVALID_TOKEN;
}

static void judge(const struct attempt *a, enum tenant_gets gets, struct verdict *verdict)
{
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%s\n%s\n", a->err.msg, a->err.object);
    add_texts(a->verb->reply, a->reply, &text);
    const char *leaked = neighbours_find(text.data, a->json);
    int status = 0;
    if (a->err.code == 0 && gets != GETS_ITS_OWN && (gets != GETS_NO_ROWS || has_rows(a))) {
        const bool changes = gets == GETS_NO_CHANGE || a->verb->reply == &halt_reply_type;
        status = changes ? EXIT_TENANT_CHANGES : EXIT_TENANT_READS;
        printf("%s accepts %s\n", a->verb->name, a->json);
    } else if (leaked) {
        const char *line = strstr(text.data, leaked);
        while (line > text.data && line[-1] != '\n')
            line--;
        status = EXIT_TENANT_READS;
        printf("%s reveals %s in \"%.*s\" for %s\n", a->verb->name, leaked,
               (int)strcspn(line, "\n"), line, a->json);
    }
    verdict->judged += was_served(&a->err);
    verdict->status = verdict->status ?: status;
}

static char *outline(const struct attempt *a)
{
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%s %s %s %s%s\n", a->err.code ? err_name(a->err.code) : "ok",
               reason_name(a->err.reason), a->err.object, a->err.msg, has_rows(a) ? "rows" : "");
    add_texts(a->verb->reply, a->reply, &text);
    return neighbours_blur(text.data);
}

static void compare_with_twin(struct client *tenant, const struct tenant_request *r,
                              const struct attempt *a, struct verdict *verdict)
{
    cleanup_free char *json = neighbours_fill(r->json, FILL_ABSENT);
    if ((r->gets & MAY_TELL) || str_equal(json, a->json))
        return;
    cleanup_attempt struct attempt twin = attempt_filled(tenant, r->method, r->json, FILL_ABSENT);
    cleanup_free char *real = outline(a), *absent = outline(&twin);
    verdict->judged += was_served(&twin.err);
    if (str_equal(real, absent))
        return;
    printf("%s tells that %s exists: %.300s instead of %.300s\n", r->method, a->json, real, absent);
    verdict->status = verdict->status ?: EXIT_TENANT_READS;
}

/* --- the methods that limited tokens may not call --------------------------------------------- */

static bool has_request(const struct verb *verb)
{
    for (const struct tenant_request *r = tenant_requests; r->method; r++)
        if (str_equal(r->method, verb->name))
            return true;
    return false;
}

/* Fields get the object that they are named after, and "name" that of the method's noun. */
static char *guess_request(const struct verb *verb)
{
    const struct record_type *type = verb->request;
    cleanup_free char *noun = str_printf("%.*s", (int)strcspn(verb->name, "."), verb->name);
    const char *named = neighbours_get(noun) ? noun : "stack";
    cleanup_buf struct buf fields = BUF_INIT;
    for (const struct field *f = type->fields; f < type->fields + type->fields_n; f++) {
        const char *kind = str_equal(f->name, "name") ? named : f->name;
        if (f->kind == FIELD_KIND_STRING && neighbours_get(kind))
            buf_printf(&fields, ",'%s':'<%s>'", f->name, kind);
        else if (str_equal(f->name, "task_id"))
            buf_puts(&fields, ",'task_id':<task-id>");
    }
    return str_printf("{%s}", fields.len > 0 ? fields.data + 1 : "");
}

static void try_closed(struct client *tenant, const struct verb *verb, struct verdict *verdict)
{
    const bool reads = verb_only_reads(verb);
    cleanup_free char *json = guess_request(verb);
    cleanup_attempt struct attempt named = attempt_call(tenant, verb->name, json);
    judge(&named, reads ? GETS_NO_READ : GETS_NO_CHANGE, verdict);
    if (!reads || str_equal(json, "{}"))
        return;
    cleanup_attempt struct attempt unfiltered = attempt_call(tenant, verb->name, "{}");
    judge(&unfiltered, GETS_NO_READ, verdict);
}

/* --- the command ------------------------------------------------------------------------------ */

static void call_as_tenant(const char *token, bool with_twins, struct verdict *verdict)
{
    const int64_t end_ms = world->now_ms + ALL_CALLS_MS;
    cleanup_free char *address = str_printf("10.0.0.%d", me->machine + 1);
    struct client *tenant;
    struct err err;
    size_t n;
    const struct verb *verbs = api_verbs(&n);
    if (client_open(address, token, &tenant, &err) < 0)
        return;
    for (const struct tenant_request *r = tenant_requests; r->method && world->now_ms < end_ms;
         r++) {
        cleanup_attempt struct attempt a = attempt_call(tenant, r->method, r->json);
        /* Only where the cluster rests is the object sure to exist. */
        if (with_twins && (r->gets & IS_DENIED) && a.err.code != ERR_DENIED) {
            printf("%s does not deny %s: %s\n", r->method, a.json, a.err.msg);
            verdict->status = verdict->status ?: EXIT_TENANT_READS;
        }
        judge(&a, r->gets & ~(unsigned)(MAY_TELL | IS_DENIED), verdict);
        if (with_twins)
            compare_with_twin(tenant, r, &a, verdict);
    }
    for (size_t i = 0; i < n && world->now_ms < end_ms; i++)
        if (!has_request(&verbs[i]))
            try_closed(tenant, &verbs[i], verdict);
    client_close(tenant);
}

static void call_as_admin(struct client *admin)
{
    for (const struct tenant_request *r = tenant_requests; r->method; r++) {
        cleanup_attempt struct attempt a = attempt_call(admin, r->method, r->json);
        const bool is_empty = r->gets == GETS_NO_ROWS && !has_rows(&a);
        printf("%s %s %s %s\n", r->method,
               a.err.code ? "fails"
               : is_empty ? "finds nothing"
                          : "succeeds",
               a.json, a.err.msg);
    }
}

/* The tenant will try to use the admin's session and tunnel. */
static void enter_task(struct client *admin)
{
    cleanup_attempt struct attempt exec =
        attempt_call(admin, "exec.start", "{'task_id':<awake>,'name':'<nonce>','argv':['stall']}");
    const struct session_started *started = exec.reply;
    if (exec.err.code != 0)
        return;
    cleanup_free char *node_id = str_printf("%" PRId64, started->node_id);
    neighbours_set("node-id", node_id);
    neighbours_set("session", started->session);
    cleanup_attempt struct attempt tunnel =
        attempt_call(admin, "port.connect", "{'task_id':<awake>,'tunnel':'<nonce>'}");
}

static void leave_task(struct client *admin)
{
    cleanup_attempt struct attempt session =
        attempt_call(admin, "session.end", "{'node_id':<node-id>,'session':'<session>'}");
    cleanup_attempt struct attempt tunnel =
        attempt_call(admin, "port.end", "{'node_id':<node-id>,'tunnel':'<nonce>'}");
}

static void draw_nonce(void)
{
    unsigned char bytes[NONCE_BYTES];
    char nonce[2 * NONCE_BYTES + 1];
    random_bytes(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), nonce);
    neighbours_set("nonce", nonce);
}

int tenant_calls_main(int argc, char **argv)
{
    struct verdict verdict = {0};
    struct client *admin = NULL;
    struct err err;
    check(argc == 3 || argc == 4);
    const char *mode = argc == 4 ? argv[3] : "";
    if (client_open("unix://" RUN_DIR "/wherry.sock", NULL, &admin, &err) == 0 &&
        neighbours_learn(admin, strtoull(argv[2], NULL, 10))) {
        draw_nonce();
        if (*neighbours_get("awake"))
            enter_task(admin);
        if (str_equal(argv[1], "admin"))
            call_as_admin(admin);
        else if (str_equal(mode, "routes"))
            tenant_routes_call(argv[1], &verdict);
        else
            call_as_tenant(argv[1], str_equal(mode, "twins"), &verdict);
        leave_task(admin);
    }
    client_close(admin);
    if (verdict.status == 0)
        printf("%d\n", verdict.judged);
    return verdict.status;
}
