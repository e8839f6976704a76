/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/call/audit_log.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/cluster/call/call.h"
#include "node/common/daemon.h"

/* An id may begin with the time, and one that a user chose may end in zeros. */
static uint32_t number_of(const struct bytes *id)
{
    uint32_t first, last;
    memcpy(&first, id->data, sizeof(first));
    memcpy(&last, id->data + id->len - sizeof(last), sizeof(last));
    return first + last;
}

void audit_log_begin(struct api_call *c, const struct call *call)
{
    c->begun_ms = clock_boot_ms();
    if (c->from && call->number)
        c->number = (uint32_t)call->number;
    else if (call->request_id.len >= sizeof(c->number))
        c->number = number_of(&call->request_id);
    else
        random_bytes(&c->number, sizeof(c->number));
}

static bool is_question(const struct verb *verb)
{
    static const char *const words[] = {
        "read", "write", "upload",  "list",     "inspect", "diff", "look",  "job",
        "idle", "ports", "connect", "progress", "stalls",  "end",  "offer", "similar"};
    const char *word = strchr(verb->name, '.') + 1;
    if (verb->flags & (VERB_READ | VERB_VIEWER))
        return true;
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (strcmp(word, words[i]) == 0)
            return true;
    return false;
}

void audit_log_end(const struct api_call *c, const struct reply *reply)
{
    char by[100], number[16];
    struct err err = {0};
    if (!c->verb || !c->number || is_question(c->verb))
        return;
    caller_title(&c->caller, by, sizeof(by));
    if (c->from)
        daemon_node_name(c->daemon, c->from, by, sizeof(by));
    snprintf(number, sizeof(number), "%08" PRIx32, c->number);
    reply_get_err(reply, &err);
    log_request(err.code ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, "call", number,
                "%s%s%s: %s (took %" PRId64 " ms)", c->verb->name, *by ? " from " : "", by,
                err.code ? err.msg : "done", clock_boot_ms() - c->begun_ms);
}
