/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/advice.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/context.h"
#include "cli/common/locate.h"

enum {
    LIST_MS = 5000,
    NAME_MAX = 160,
};

/* --- what there is -----------------------------------------------------------------------------
 */

/* How messages call a kind of thing, and where its names are. */
static const struct noun {
    const char *word;
    const char *list; /* the command that lists them */
    const char *verb; /* NULL: contexts, which are of this machine */
    const void *request;
    const struct record_type *reply;
} nouns[] = {
#define SERVICES "ls", "service.list", &(struct filter_request){0}, &service_list_reply_type
#define TASKS    "task.list", &(struct filter_request){0}, &task_list_reply_type
#define NODES    "node ls", "node.list", &(struct empty){0}, &node_list_reply_type
    {"stack or service", SERVICES},
    {"service", SERVICES},
    {"stack", SERVICES},
    {"task", "ps", TASKS},
    {"container", "container ls", TASKS},
    {"job", "job ls", "job.list", &(struct filter_request){0}, &job_list_reply_type},
    {"node", NODES},
    {"member", NODES},
    {"volume", "volume ls", "volume.list", &(struct volume_request){0}, &volume_list_reply_type},
    {"network", "network ls", "network.list", &(struct name_request){0}, &network_list_reply_type},
    {"config", "config ls", "content.list", &(struct content_request){.kind = CONTENT_CONFIG},
     &content_list_reply_type},
    {"secret", "secret ls", "content.list", &(struct content_request){.kind = CONTENT_SECRET},
     &content_list_reply_type},
    {"token", "token ls", "token.list", &(struct empty){0}, &token_list_reply_type},
    {"context", "context ls", NULL, NULL, NULL},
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

struct missing {
    const struct noun *noun;
    char name[NAME_MAX];
    int before;       /* length of what stands before it in the message */
    const char *rest; /* what stands behind it */
};

/* Take the name at @text, quoted or not. */
static bool take_name(const char *text, struct missing *ret)
{
    bool quoted = *text == '\'';
    size_t len = strcspn(text + quoted, quoted ? "'" : " ,:;()");
    if (len == 0 || len >= sizeof(ret->name))
        return false;
    memcpy(ret->name, text + quoted, len);
    ret->name[len] = '\0';
    ret->rest = text + quoted + len + (quoted && text[quoted + len] == '\'');
    return true;
}

/* "there is no service 'app.wbe'…" and "service app.wbe does not exist" */
static bool find_missing(const char *message, struct missing *ret)
{
    static const char there[] = "there is no ", gone[] = " does not exist";
    const char *at = strstr(message, there);
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++) {
        size_t len = strlen(nouns[i].word);
        const char *word = at ? at + strlen(there) : strstr(message, nouns[i].word);
        ret->noun = &nouns[i];
        if (!word || !str_starts(word, nouns[i].word) || word[len] != ' ' ||
            !take_name(word + len + 1, ret))
            continue;
        if (!at && strcmp(ret->rest, gone) != 0)
            continue;
        ret->before = (int)((at ? at : word) - message);
        ret->rest = at ? ret->rest : "";
        return true;
    }
    return false;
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
    err_set(err, was.code, "%s: it is on %s, so add --node %s", was.msg, node, node);
    return true;
}

static void add_name(struct cli *cli, struct err *err)
{
    struct err was = *err, ignored;
    struct missing m;
    struct names names = {0};
    if (strstr(was.msg, ": it is on ") || !find_missing(was.msg, &m) ||
        add_node(cli, m.noun->word, m.name, err))
        return;
    const char *near = NULL;
    if (may_guess(cli, m.noun) && list(cli, m.noun, &names, &ignored) == 0 && names.n > 0)
        near = args_nearest(m.name, (const char *const *)names.typed);
    for (size_t i = 0; near && i < names.n; i++)
        if (names.typed[i] == near) {
            near = names.shown[i];
            break;
        }
    if (near && !differ_by_number(near, m.name))
        err_set(err, was.code, "%.*sthere is no %s '%s' (did you mean '%s'?)", m.before, was.msg,
                m.noun->word, m.name, near);
    else if (!*m.rest)
        err_set(err, was.code, "%.*sthere is no %s '%s' ('wherry %s' lists them)", m.before,
                was.msg, m.noun->word, m.name, m.noun->list);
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
    if (!strstr(was.msg, "' is no name for a container: ") || !str_ends(was.msg, " 0-9 and -"))
        return;
    const char *from = strchr(was.msg, '\'') + 1;
    for (; *from != '\'' && n < 30; from++) {
        char c = *from >= 'A' && *from <= 'Z' ? (char)(*from + 'a' - 'A') : *from;
        bool fits = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (fits || (n > 0 && strchr("_.-", c)))
            name[n++] = fits ? c : '-';
    }
    name[n] = '\0';
    if (n > 0)
        err_set(err, was.code, "%s, such as '%s'", was.msg, name);
}

void advice_add(struct cli *cli, struct err *err)
{
    static const struct {
        const char *end; /* of the message */
        const char *next;
    } nexts[] = {
        {" is not on this machine", " ('wherry image ls' lists what is)"},
        {" is what it has now", " ('wherry history' lists the others)"},
        {" is the last member of the cluster",
         ": with it the cluster ends. To give it up, stop the daemon, then 'wherry uninstall'"},
    };
    add_valid_name(err);
    char image[NAME_MAX];
    if (err->code == ERR_NOTFOUND &&
        sscanf(err->msg, "image %159s is not on this machine", image) == 1 &&
        str_ends(err->msg, nexts[0].end) && add_node(cli, "image", image, err))
        return;
    if (err->code == ERR_NOTFOUND)
        add_name(cli, err);
    for (size_t i = 0; i < ARRAY_SIZE(nexts); i++)
        if (str_ends(err->msg, nexts[i].end)) {
            struct err was = *err;
            err_set(err, was.code, "%s%s", was.msg, nexts[i].next);
            return;
        }
}
