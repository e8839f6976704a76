/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/advice.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/context.h"
#include "cli/common/locate.h"

enum {
    LIST_MS = 5000,
};

/* --- what there is -----------------------------------------------------------------------------
 */

/* How messages call a kind of thing, and where its names are. */
static const struct noun {
    int reason; /* of the error that there is no such thing */
    const char *word;
    const char *list; /* the command that lists them */
    const char *verb; /* NULL: contexts, which are of this machine */
    const void *request;
    const struct record_type *reply;
} nouns[] = {
#define SERVICES "ls", "service.list", &(struct filter_request){0}, &service_list_reply_type
#define TASKS    "task.list", &(struct filter_request){0}, &task_list_reply_type
#define NODES    "node ls", "node.list", &(struct empty){0}, &node_list_reply_type
    {REASON_NO_SUCH_STACK_OR_SERVICE, "stack or service", SERVICES},
    {REASON_NO_SUCH_SERVICE, "service", SERVICES},
    {REASON_NO_SUCH_STACK, "stack", SERVICES},
    {REASON_NO_SUCH_TASK, "task", "ps", TASKS},
    {REASON_NO_SUCH_CONTAINER, "container", "container ls", TASKS},
    {REASON_NO_SUCH_JOB, "job", "job ls", "job.list", &(struct filter_request){0},
     &job_list_reply_type},
    {REASON_NO_SUCH_NODE, "node", NODES},
    {REASON_NO_SUCH_VOLUME, "volume", "volume ls", "volume.list", &(struct volume_request){0},
     &volume_list_reply_type},
    {REASON_NO_SUCH_NETWORK, "network", "network ls", "network.list", &(struct name_request){0},
     &network_list_reply_type},
    {REASON_NO_SUCH_CONFIG, "config", "config ls", "content.list",
     &(struct content_request){.kind = CONTENT_CONFIG}, &content_list_reply_type},
    {REASON_NO_SUCH_SECRET, "secret", "secret ls", "content.list",
     &(struct content_request){.kind = CONTENT_SECRET}, &content_list_reply_type},
    {REASON_NO_SUCH_TOKEN, "token", "token ls", "token.list", &(struct empty){0},
     &token_list_reply_type},
    {REASON_NO_SUCH_CONTEXT, "context", "context ls", NULL, NULL, NULL},
};

/* What a typed name is compared with, and what is shown when it is near: "web" and "app.web". */
struct names {
    char **typed;
    char **shown;
    size_t n;
};

static void names_add(struct names *names, const char *typed, const char *shown)
{
    names->typed = mem_resize(names->typed, names->n + 2, sizeof(char *));
    names->shown = mem_resize(names->shown, names->n + 1, sizeof(char *));
    names->typed[names->n] = str_copy(typed);
    names->shown[names->n++] = str_copy(shown);
    names->typed[names->n] = NULL;
}

static void names_release(struct names *names)
{
    for (size_t i = 0; i < names->n; i++) {
        free(names->typed[i]);
        free(names->shown[i]);
    }
    free(names->typed);
    free(names->shown);
}

static void add_with_short(struct names *names, const char *name)
{
    const char *dot = strchr(name, '.');
    names_add(names, name, name);
    if (dot)
        names_add(names, dot + 1, name);
}

/* The text of field @name in @record, or NULL when its type has none. */
static const char *text_of(const struct record_type *type, const char *record, const char *name)
{
    for (size_t i = 0; i < type->fields_n; i++)
        if (type->fields[i].kind == FIELD_KIND_STRING && strcmp(type->fields[i].name, name) == 0)
            return str_or_empty(*(char *const *)(record + type->fields[i].offset));
    return NULL;
}

/* The names in the first list of a reply, with all that may stand for one: the short one, that of
 * its service, of its stack. */
static void collect(const struct record_type *type, const char *reply, struct names *names)
{
    const struct field *list = type->fields;
    while (list < type->fields + type->fields_n && list->kind != FIELD_KIND_LIST)
        list++;
    check(list < type->fields + type->fields_n);
    const char *items = *(char *const *)(reply + list->offset);
    size_t n = *(const size_t *)(reply + list->count_offset);
    for (size_t i = 0; i < n; i++) {
        const char *item = items + i * list->type->size;
        const char *name = str_or_empty(text_of(list->type, item, "name"));
        const char *service = text_of(list->type, item, "service");
        const char *stack = text_of(list->type, item, "stack");
        add_with_short(names, name);
        if (stack)
            names_add(names, stack, stack);
        if (service) {
            cleanup_free char *of = str_printf("%.*s", (int)strcspn(service, "."), service);
            add_with_short(names, service);
            names_add(names, of, name);
        }
    }
}

static int list_contexts(struct names *names, struct err *err)
{
    struct contexts contexts;
    if (contexts_load(&contexts, err) < 0)
        return err->code;
    for (size_t i = 0; i < contexts.n; i++)
        names_add(names, contexts.items[i].name, contexts.items[i].name);
    contexts_release(&contexts);
    return 0;
}

static int list(struct cli *cli, const struct noun *noun, struct names *names, struct err *err)
{
    if (!noun->verb)
        return list_contexts(names, err);
    cleanup_free char *reply = mem_alloc(1, noun->reply->size);
    cli->brief = true;
    int rv = cli_call_within(cli, noun->verb, noun->request, reply, LIST_MS, err);
    cli->brief = false;
    if (rv < 0)
        return rv;
    collect(noun->reply, reply, names);
    record_release(noun->reply, reply);
    return 0;
}

/* --- what was not found ------------------------------------------------------------------------
 */

static const struct noun *noun_of(int reason)
{
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++)
        if (nouns[i].reason == reason)
            return &nouns[i];
    return NULL;
}

/* A message that already names a command needs no second hint. */
static bool names_a_command(const struct err *err)
{
    return strstr(err->msg, "'wherry ") != NULL;
}

/* n3 is not n1 mistyped: who counts does not mean another number. */
static bool differ_by_number(const char *a, const char *b)
{
    static const char digits[] = "0123456789";
    size_t first = strcspn(a, digits), second = strcspn(b, digits);
    if (first != second || memcmp(a, b, first) != 0 || !a[first])
        return false;
    a += first;
    b += second;
    return strcmp(a + strspn(a, digits), b + strspn(b, digits)) == 0;
}

/* What is deleted is not guessed at: where the names are near, the data may be another's. */
static bool may_guess(const struct cli *cli, const struct noun *noun)
{
    static const char *const data[] = {"volume", "config", "secret", "token"};
    bool deletes = cli->command && strcmp(cli->command->name, "rm") == 0;
    for (size_t i = 0; i < ARRAY_SIZE(data) && deletes; i++)
        if (strcmp(noun->word, data[i]) == 0)
            return false;
    return true;
}

/* "image web:1 is not on this machine", "there is no volume 'data' on n2": but another has it. */
static bool add_node(struct cli *cli, const char *kind, const char *name, struct err *err)
{
    struct err was = *err;
    cleanup_free char *node = NULL;
    if (!locate(cli, kind, name, &node))
        return false;
    char *hint = strstr(was.msg, " ('wherry ");
    if (hint)
        *hint = '\0';
    err_set_from(err, &was, was.code, "%s: it is on %s; add --node %s", was.msg, node, node);
    return true;
}

static void add_name(struct cli *cli, struct err *err)
{
    struct err was = *err, ignored;
    const struct noun *noun = noun_of(was.reason);
    struct names names = {0};
    if (!noun || !*was.object || add_node(cli, noun->word, was.object, err))
        return;
    const char *near = NULL;
    if (may_guess(cli, noun) && list(cli, noun, &names, &ignored) == 0 && names.n > 0)
        near = args_nearest(was.object, (const char *const *)names.typed);
    for (size_t i = 0; near && i < names.n; i++)
        if (names.typed[i] == near) {
            near = names.shown[i];
            break;
        }
    if (near && !differ_by_number(near, was.object))
        err_set_from(err, &was, was.code, "%.*sno such %s: %s (did you mean '%s'?)", was.prefix_len,
                     was.msg, noun->word, was.object, near);
    else if (!names_a_command(&was))
        err_set_from(err, &was, was.code, "%.*sno such %s: %s (see 'wherry %s')", was.prefix_len,
                     was.msg, noun->word, was.object, noun->list);
    names_release(&names);
}

/* --- what to do next ---------------------------------------------------------------------------
 */

/* "'my_db' is no name for a container: at most …": one that is. */
static void add_valid_name(struct err *err)
{
    const struct err was = *err;
    char name[64];
    size_t n = 0;
    if (was.reason != REASON_INVALID_CONTAINER_NAME)
        return;
    for (const char *from = was.object; *from && n < 30; from++) {
        char c = *from >= 'A' && *from <= 'Z' ? (char)(*from + 'a' - 'A') : *from;
        bool fits = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (fits || (n > 0 && strchr("_.-", c)))
            name[n++] = fits ? c : '-';
    }
    name[n] = '\0';
    if (n > 0)
        err_set_from(err, &was, was.code, "%s, such as '%s'", was.msg, name);
}

void advice_add(struct cli *cli, struct err *err)
{
    static const struct {
        int reason;
        const char *next;
    } nexts[] = {
        {REASON_NO_SUCH_IMAGE, " (see 'wherry image ls')"},
        {REASON_REVISION_IS_CURRENT, " (see 'wherry service history' for other revisions)"},
        {REASON_UNKNOWN_METHOD, "; it runs an older release, so upgrade it first"},
        {REASON_LAST_NODE,
         "; to delete the cluster, stop the daemon and run 'wherry machine uninstall'"},
    };
    add_valid_name(err);
    if (err->code == ERR_NOTFOUND && err->reason == REASON_NO_SUCH_IMAGE && err->prefix_len == 0 &&
        add_node(cli, "image", err->object, err))
        return;
    if (err->code == ERR_NOTFOUND)
        add_name(cli, err);
    for (size_t i = 0; i < ARRAY_SIZE(nexts); i++)
        if (err->reason == nexts[i].reason && !names_a_command(err)) {
            struct err was = *err;
            err_set_from(err, &was, was.code, "%s%s", was.msg, nexts[i].next);
            return;
        }
}
