/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/cli_print_error.h"
#include "cli/common/filter.h"
#include "cli/common/format.h"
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
    {&node_set_request_type, offsetof(struct node_set_request, interactive), sizeof(bool), false},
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

int cli_act(struct cli *cli, const struct service_act_request *request, struct err *err)
{
    cleanup_of(service_act_reply) struct service_act_reply reply = {0};
    return cli_call(cli, "service.act", request, &reply, err);
}
