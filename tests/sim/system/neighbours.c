/* SPDX-License-Identifier: Apache-2.0 */
#include "neighbours.h"

#include "base/fs/file.h"
#include "cluster/api/api_offsite.h"
#include "cluster/rpc/client.h"
#include "node/api/api.h"
#include "stacks.h"
#include "world.h"

#include <ctype.h>
#include <glob.h>

enum {
    LIST_TIMEOUT_MS = 3000,
    PUSHED_FILE_MAX = 1 << 20,
    RANDOM_ID_MIN = 12,
};

#define ABSENT_STACK "void"

static struct choice {
    const char *kind, *value;
    uint64_t candidates;
} choices[] = {
    {"stack", "shop", 0},
    {"service", "shop.db", 0},
    {"task", "shop.db.1", 0},
    {"task-id", "999999999", 0},
    {"container", "t999999999", 0},
    {"standalone", "shop-box", 0}, /* a container of 'wherry run' */
    {"awake", "", 0},              /* the task's ID, if a command in it would not wake it */
    {"node", "n1", 0},
    {"node-id", "1", 0},
    {"job", "shop.job", 0},
    {"routed", "shop.app", 0}, /* a service with a site */
    {"slotted", "shop.db", 0}, /* one with an anonymous volume */
    {"host", "app.shop.test", 0},
    {"port", "8000", 0},
    {"volume", "shop_db", 0},
    {"backup", "shop_db", 0},
    {"network", "shop_default", 0},
    {"secret", "shop_password", 0},
    {"config", "shop_settings", 0},
    {"recipient", "age1", 0},
    {"source", "shop", 0},
    {"session", "none", 0},
    {"nonce", "", 0},
    /* Those of the Docker API (tenant_routes.c). */
    {"swarm-service", "", 0},
    {"docker-service", "", 0},
    {"docker-task", "", 0},
    {"docker-container", "", 0},
    {"docker-network", "", 0},
    {"docker-config", "", 0},
    {"docker-secret", "", 0},
    {"docker-exec", "", 0},
};

static uint64_t chance;
static const char **marks; /* texts that only other stacks have */
static size_t marks_n;

static struct choice *choice_of(const char *kind)
{
    for (size_t i = 0; i < ARRAY_SIZE(choices); i++)
        if (str_equal(choices[i].kind, kind))
            return &choices[i];
    return NULL;
}

const char *neighbours_get(const char *kind)
{
    const struct choice *choice = choice_of(kind);
    return choice ? choice->value : NULL;
}

void neighbours_set(const char *kind, const char *value)
{
    struct choice *choice = choice_of(kind);
    check(choice);
    choice->value = str_copy(str_or_empty(value));
}

/* --- filling in ------------------------------------------------------------------------------- */

/* The previews of the tenant's stack are its own. */
static bool is_other(const char *stack)
{
    return *str_or_empty(stack) && !str_starts(stack, "tenant");
}

static bool is_other_stack(const char *word)
{
    for (int stack = 0; stack < STACKS; stack++)
        if (str_equal(stack_names[stack], word))
            return is_other(word);
    return false;
}

/* Return the letters and digits at @text, or else its first character. */
static char *word_at(const char *text)
{
    int len = 0;
    while (isalnum((unsigned char)text[len]))
        len++;
    return str_printf("%.*s", len ?: 1, text);
}

static void put_absent(const char *kind, const char *value, struct buf *out)
{
    if (str_starts(kind, "node") || str_equal(kind, "port")) {
        buf_puts(out, value);
        return;
    }
    if (*value && str_equal(value + (*value == 't'), neighbours_get("task-id"))) {
        buf_printf(out, "%s999999", value);
        return;
    }
    for (const char *at = value; *at;) {
        cleanup_free char *word = word_at(at);
        const size_t len = strlen(word);
        if (len >= RANDOM_ID_MIN)
            word[RANDOM_ID_MIN - 1] = word[RANDOM_ID_MIN - 1] == '2' ? '3' : '2';
        buf_puts(out, is_other_stack(word) ? ABSENT_STACK : word);
        at += len;
    }
}

char *neighbours_fill(const char *pattern, enum filling filling)
{
    struct buf text = BUF_INIT;
    for (const char *at = pattern; *at; at++) {
        if (*at != '<') {
            buf_putc(&text, (char)(*at == '\'' ? '"' : *at));
            continue;
        }
        cleanup_free char *kind = str_printf("%.*s", (int)strcspn(at + 1, ">"), at + 1);
        const char *value = neighbours_get(kind);
        check(value);
        if (filling == FILL_REAL)
            buf_puts(&text, value);
        else
            put_absent(kind, value, &text);
        at += strlen(kind) + 1;
    }
    return buf_take(&text);
}

char *neighbours_blur(const char *text)
{
    struct buf out = BUF_INIT;
    for (const char *at = text; *at;) {
        cleanup_free char *word = word_at(at);
        buf_puts(&out, is_other_stack(word)          ? ABSENT_STACK
                       : strpbrk(word, "0123456789") ? "#"
                                                     : word);
        at += strlen(word);
    }
    return buf_take(&out);
}

/* --- finding marks ---------------------------------------------------------------------------- */

static bool is_in_name(char c)
{
    return isalnum((unsigned char)c) || c == '.' || c == '_' || c == '-';
}

/* A request for "shop" does not excuse "shop.db", so the whole name around a mark counts. */
static char *name_around(const char *text, const char *begin, const char *end)
{
    while (begin > text && is_in_name(begin[-1]))
        begin--;
    while (is_in_name(*end))
        end++;
    while (!isalnum((unsigned char)end[-1]))
        end--;
    return str_printf("%.*s", (int)(end - begin), begin);
}

/* The error of a git source repeats the names that the tenant has guessed in its files. */
static bool was_pushed(const char *name)
{
    glob_t files;
    bool found = false;
    if (glob("/server/git/tenant/*", 0, NULL, &files) != 0)
        return false;
    for (size_t i = 0; i < files.gl_pathc && !found; i++) {
        cleanup_buf struct buf text = BUF_INIT;
        file_read(files.gl_pathv[i], PUSHED_FILE_MAX, &text, NULL);
        found = strstr(str_or_empty(text.data), name);
    }
    globfree(&files);
    return found;
}

const char *neighbours_find(const char *text, const char *request)
{
    for (size_t i = 0; i < marks_n; i++)
        for (const char *at = text; (at = strstr(at, marks[i])); at++) {
            const char *end = at + strlen(marks[i]);
            if ((at > text && isalnum((unsigned char)at[-1])) || isalnum((unsigned char)*end))
                continue;
            cleanup_free char *name = name_around(text, at, end);
            if (!strstr(request, name) && !was_pushed(name) && !str_starts(name, "tenant--"))
                return steal(&name);
        }
    return NULL;
}

/* --- learning --------------------------------------------------------------------------------- */

static void add_mark(const char *text)
{
    if (*str_or_empty(text))
        LIST_ADD(marks) = text;
}

void neighbours_mark(const char *kind, const char *value)
{
    neighbours_set(kind, value);
    add_mark(neighbours_get(kind));
}

/* Each candidate is as likely to stay. Returns true if @value is the choice for now. */
static bool offer(const char *kind, const char *value)
{
    struct choice *choice = choice_of(kind);
    check(choice);
    if (random_next(&chance) % ++choice->candidates != 0)
        return false;
    choice->value = value;
    return true;
}

static void learn_name(const char *kind, const char *name)
{
    add_mark(name);
    offer(kind, name);
}

static void learn_spec(const char *service, const struct spec *spec)
{
    if (mode_is_job(spec->mode))
        offer("job", service);
    for (size_t i = 0; i < spec->routes_n; i++) {
        learn_name("host", spec->routes[i].host);
        offer("routed", service);
    }
    for (size_t i = 0; i < spec->ports_n; i++)
        offer("port", str_printf("%" PRId64, spec->ports[i].published));
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && *str_or_empty(spec->mounts[i].source))
            learn_name("volume", spec->mounts[i].source);
        else if (spec->mounts[i].kind == MOUNT_VOLUME)
            offer("slotted", service);
}

static void learn_services(const void *reply)
{
    const struct service_list_reply *r = reply;
    for (const struct service_info *s = r->services; s < r->services + r->services_n; s++) {
        if (!is_other(s->stack))
            continue;
        add_mark(s->name);
        if (str_equal(s->stack, SOLO_STACK))
            continue;
        add_mark(s->stack);
        add_mark(s->git_commit);
        if (offer("service", s->name))
            neighbours_set("stack", s->stack);
        learn_spec(s->name, &s->spec);
    }
}

/* A container can be named in two ways, and each has its own check. */
static void learn_tasks(const void *reply)
{
    const struct task_list_reply *r = reply;
    for (const struct task_info *t = r->tasks; t < r->tasks + r->tasks_n; t++) {
        if (!is_other(t->service) || t->id == 0)
            continue;
        const char *container = str_printf("t%" PRId64, t->id);
        add_mark(container);
        if (str_starts(t->service, SOLO_STACK) || !offer("task", t->name))
            continue;
        neighbours_set("task-id", container + 1);
        neighbours_set("container", random_next(&chance) % 2 ? container : t->name);
        neighbours_set("node", t->node);
        neighbours_set("awake", t->sleeping ? "" : container + 1);
    }
}

static void learn_contents(const void *reply)
{
    const struct content_list_reply *r = reply;
    for (size_t i = 0; i < r->contents_n; i++)
        if (is_other(r->contents[i].stack))
            learn_name(r->contents[i].kind, r->contents[i].name);
}

static void learn_networks(const void *reply)
{
    const struct network_list_reply *r = reply;
    for (size_t i = 0; i < r->networks_n; i++)
        if (is_other(r->networks[i].stack) && !r->networks[i].attachable)
            learn_name("network", r->networks[i].name);
}

static void learn_keys(const void *reply)
{
    const struct age_key_list_reply *r = reply;
    for (size_t i = 0; i < r->keys_n; i++)
        if (is_other(r->keys[i].stack))
            learn_name("recipient", r->keys[i].recipient);
}

static void learn_sources(const void *reply)
{
    const struct git_list_reply *r = reply;
    for (size_t i = 0; i < r->sources_n; i++)
        if (is_other(r->sources[i].name))
            learn_name("source", r->sources[i].name);
}

static void learn_backups(const void *reply)
{
    const struct offsite_list_reply *r = reply;
    for (size_t i = 0; i < r->jobs_n; i++)
        if (is_other(r->jobs[i].stack)) {
            learn_name("backup", r->jobs[i].name);
            add_mark(r->jobs[i].snapshot);
        }
}

bool neighbours_learn(struct client *admin, uint64_t seed)
{
    const struct {
        const char *method;
        const void *request;
        void (*learn)(const void *reply);
    } lists[] = {
        {"service.list", &(struct filter_request){0}, learn_services},
        {"task.list", &(struct filter_request){0}, learn_tasks},
        {"content.list", &(struct content_request){.kind = CONTENT_SECRET}, learn_contents},
        {"content.list", &(struct content_request){.kind = CONTENT_CONFIG}, learn_contents},
        {"network.list", &(struct name_request){0}, learn_networks},
        {"age.list", &(struct empty){0}, learn_keys},
        {"git.list", &(struct name_request){0}, learn_sources},
        {"offsite.list", &(struct empty){0}, learn_backups},
    };
    chance = seed;
    /* What a removed stack has left behind is in none of the lists. */
    for (int stack = 0; stack < STACKS; stack++)
        if (is_other(stack_names[stack]))
            add_mark(stack_names[stack]);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const struct verb *verb = api_verb(lists[i].method);
        void *reply = mem_alloc(1, verb->reply->size);
        struct err err;
        if (client_call(admin, verb->name, verb->request, lists[i].request, verb->reply, reply,
                        LIST_TIMEOUT_MS, &err) < 0)
            return false;
        lists[i].learn(reply);
    }
    return true;
}
