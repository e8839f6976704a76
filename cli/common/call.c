/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/current_project.h"
#include "cli/common/filter.h"
#include "cli/common/format.h"
#include "cli/common/print_error.h"
#include "cli/common/retry.h"
#include "cli/common/target.h"
#include "cli/text/table.h"
#include "cluster/api/api_cluster_restore.h"
#include "cluster/api/api_offsite.h"
#include "cluster/api/api_offsite_restore.h"
#include "cluster/api/api_quota.h"
#include "cluster/api/api_stack_usage.h"
#include "cluster/api/api_task_stop.h"
#include "cluster/rpc/client.h"

#include <stdarg.h>

/* --- calls -------------------------------------------------------------------------------------
 */

struct verb {
    const char *name;
    const struct record_type *request;
    const struct record_type *reply;
};

static const struct verb verbs[] = {
#define X(verb, request, reply, ...) {verb, &request##_type, &reply##_type},
    API_METHODS(X)
#undef X
};

static const struct verb *verb_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
        if (strcmp(verbs[i].name, name) == 0)
            return &verbs[i];
    check(!"a verb of the table");
    return NULL;
}

int cli_connect(const struct cli *cli, struct client **ret_client, struct err *err)
{
    int rv = target_connect(cli, ret_client, err);
    if (rv == 0)
        client_set_stale(*ret_client, cli->stale);
    return rv;
}

int cli_call_client(struct client *client, const char *verb, const void *request, void *ret_reply,
                    int64_t timeout_ms, struct err *err)
{
    const struct verb *v = verb_find(verb);
    return client_call(client, verb, v->request, request, v->reply, ret_reply, timeout_ms, err);
}

static int call_in_turn(struct cli *cli, const struct verb *v, const void *request, void *ret_reply,
                        int64_t timeout_ms, struct err *err)
{
    struct err refusal = {0}; /* of the first node that has no leader */
    int rv;
    do { /* What is unavailable was surely not done; another member may be able to. */
        rv = retry_call(cli, v->name, v->request, request, v->reply, ret_reply, timeout_ms, err);
        if (rv != ERR_UNAVAILABLE || err->reason != REASON_NO_LEADER || !*err->object)
            continue;
        if (str_equal(refusal.object, err->object))
            break; /* all others were tried in between */
        if (refusal.code == 0)
            refusal = *err;
    } while (rv == ERR_UNAVAILABLE && target_turn(cli));
    if (rv == ERR_UNAVAILABLE && refusal.code != 0)
        *err = refusal; /* it says more than that some other node is off */
    if (rv == 0) {
        cli->turns = 0;
        target_note_members(cli);
    }
    return rv;
}

/* Fields that a request can do without. A member refuses those that are newer than itself. */
static struct hint {
    const struct record_type *type;
    size_t offset, size;
    bool refused; /* so that not every piece of an upload is sent twice */
} hints[] = {
    {&upload_request_type, offsetof(struct upload_request, beats), sizeof(bool), false},
    {&image_load_request_type, offsetof(struct image_load_request, file), sizeof(char *), false},
    {&files_look_request_type, offsetof(struct files_look_request, specs_n), sizeof(size_t), false},
};

int cli_call_within(struct cli *cli, const char *verb, const void *request, void *ret_reply,
                    int64_t timeout_ms, struct err *err)
{
    const struct verb *v = verb_find(verb);
    struct hint *hint = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(hints); i++)
        if (hints[i].type == v->request)
            hint = &hints[i];
    if (!hint || !hint->refused) {
        int rv = call_in_turn(cli, v, request, ret_reply, timeout_ms, err);
        if (rv == 0 || !hint || err->reason != REASON_UNKNOWN_FIELD)
            return rv;
        hint->refused = true;
        *err = (struct err){0};
    }
    cleanup_free char *older = mem_alloc(1, v->request->size);
    memcpy(older, request, v->request->size);
    memset(older + hint->offset, 0, hint->size);
    return call_in_turn(cli, v, older, ret_reply, timeout_ms, err);
}

int cli_call(struct cli *cli, const char *verb, const void *request, void *ret_reply,
             struct err *err)
{
    return cli_call_within(cli, verb, request, ret_reply, CALL_MS, err);
}

int cli_brief(struct cli *cli, const char *verb, const void *request, void *ret_reply,
              struct err *err)
{
    cli->brief = true;
    int rv = cli_call(cli, verb, request, ret_reply, err);
    cli->brief = false;
    return rv;
}

int cli_filter(struct cli *cli, const char *verb, void *reply, struct err *err)
{
    const struct record_type *type = verb_find(verb)->reply;
    const struct field *list = type->fields;
    while (list->kind != FIELD_KIND_LIST)
        check(++list < type->fields + type->fields_n);
    size_t *n = (size_t *)((char *)reply + list->count_offset);
    int rv =
        filter_records(&cli->filters, list->type, *(void **)((char *)reply + list->offset), n, err);
    if (rv < 0)
        record_release(type, reply);
    return rv;
}

bool cli_may_retry(int code)
{
    return code == ERR_UNAVAILABLE || code == ERR_TIMEOUT || code == ERR_BUSY ||
           code == ERR_NOTLEADER || code == ERR_IO || code == ERR_UNKNOWN;
}

/* --- names -------------------------------------------------------------------------------------
 */

static const char *short_name(const struct service_info *service)
{
    return service->name + strlen(service->stack) + 1;
}

static int choose(const struct service_list_reply *list, const char *name, bool stacks,
                  char **ret_name, struct err *err)
{
    const struct service_info *found = NULL;
    const struct service_info *other = NULL;
    bool is_stack = false;
    for (size_t i = 0; i < list->services_n; i++) {
        const struct service_info *s = &list->services[i];
        is_stack = is_stack || str_equal(s->stack, name);
        if (!str_equal(short_name(s), name))
            continue;
        other = found;
        found = s;
    }
    cleanup_free char *here =
        other && !(is_stack && stacks) ? current_project_stack(name, NULL) : NULL;
    for (size_t i = 0; here && i < list->services_n; i++)
        if (str_equal(list->services[i].stack, here) &&
            str_equal(short_name(&list->services[i]), name)) {
            found = &list->services[i];
            other = NULL;
        }
    if (is_stack && stacks)
        *ret_name = str_copy(name);
    else if (other)
        return err_set(err, ERR_INVALID, "'%.63s' is ambiguous (%.64s or %.64s): use STACK.SERVICE",
                       name, other->name, found->name);
    else if (found)
        *ret_name = str_copy(found->name);
    else if (is_stack)
        return err_set(err, ERR_INVALID,
                       "'%.63s' is a stack: specify one of its services, as in %.63s.SERVICE", name,
                       name);
    else
        return err_set_reason(err, ERR_NOTFOUND,
                              stacks ? REASON_NO_SUCH_STACK_OR_SERVICE : REASON_NO_SUCH_SERVICE,
                              name, "no such %s: %.63s (see 'wherry ls')",
                              stacks ? "stack or service" : "service", name);
    return 0;
}

/* The ".2" of "web.2", which may be a task of the only service web; NULL: it is no such name. */
static const char *slot_of(const char *name)
{
    const char *dot = strchr(name, '.');
    return dot && dot > name && dot[1] && !dot[1 + strspn(dot + 1, "0123456789")] ? dot : NULL;
}

static int choose_task(const struct service_list_reply *list, const char *name, const char *slot,
                       char **ret_name, struct err *err)
{
    cleanup_free char *service = str_printf("%.*s", (int)(slot - name), name);
    cleanup_free char *found = NULL;
    for (size_t i = 0; i < list->services_n; i++)
        if (str_equal(list->services[i].name, name)) { /* a service may be called "2" */
            *ret_name = str_copy(name);
            return 0;
        }
    int rv = choose(list, service, false, &found, err);
    if (rv == 0)
        *ret_name = str_printf("%s%s", found, slot);
    return rv;
}

/* Asked for alone: a command for one stack works however much there is in others. */
static bool is_stack(struct cli *cli, const char *name)
{
    struct service_list_reply list;
    struct err err;
    struct filter_request request = {.name = (char *)(uintptr_t)name};
    if (!name_is_valid(name) || cli_brief(cli, "service.list", &request, &list, &err) < 0)
        return false;
    record_release(&service_list_reply_type, &list);
    return true;
}

int cli_resolve(struct cli *cli, const char *name, bool stacks, char **ret_name, struct err *err)
{
    struct service_list_reply list;
    const char *slot = slot_of(name);
    if (strchr(name, '.') && !slot) {
        *ret_name = str_copy(name);
        return 0;
    }
    if (!*name)
        return err_set(err, ERR_INVALID, "the name must not be empty");
    if (stacks && is_stack(cli, name)) {
        *ret_name = str_copy(name);
        return 0;
    }
    if (cli_brief(cli, "service.list", &(struct filter_request){0}, &list, err) < 0)
        return err->code;
    int rv = slot ? choose_task(&list, name, slot, ret_name, err)
                  : choose(&list, name, stacks, ret_name, err);
    record_release(&service_list_reply_type, &list);
    return rv;
}

int cli_next(struct cli *cli, int n, struct err *err)
{
    if (n == 1)
        return err->code;
    advice_add(cli, err);
    cli_print_error(cli, err);
    cli->exit_status = err_exit_status(err->code);
    return 0;
}

/* --- output ------------------------------------------------------------------------------------
 */

void cli_print_json(struct cli *cli, const struct record_type *type, const void *records, size_t n)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    if (!cli->format) {
        record_json_list(type, records, n, 0, &out);
        puts(out.data);
        return;
    }
    if (format_check(cli->format, type, &err) < 0) {
        cli_warn("%s", err.msg);
        cli->exit_status = err_exit_status(err.code);
        return;
    }
    for (size_t i = 0; i < n; i++)
        format_record(cli->format, type, (const char *)records + i * type->size, &out);
    fputs(str_or_empty(out.data), stdout);
}

void cli_print_json_one(struct cli *cli, const struct record_type *type, const void *record)
{
    cli_print_json(cli, type, record, 1);
}

static struct buf *collected_warnings;

void cli_collect_warnings(struct buf *lines)
{
    collected_warnings = lines;
}

void cli_note_warning(const char *text)
{
    static const char prefix[] = "warning: ";
    if (collected_warnings)
        buf_printf(collected_warnings, "%s\n",
                   text + (str_starts(text, prefix) ? strlen(prefix) : 0));
}

void cli_warn(const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf clean = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    text_clean(text.data, &clean);
    fflush(stdout);
    fprintf(stderr, "wherry: %s\n", clean.data);
    cli_note_warning(str_or_empty(clean.data));
}
