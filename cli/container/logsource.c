/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/logsource.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"

enum {
    ANSWER_MS = 20000, /* above the wait: the member asks another one */
};

void log_source_init(struct log_source *source, const struct task_info *task,
                     const struct logs_request *wanted)
{
    *source = (struct log_source){
        .task_id = task->id,
        .task = str_copy(task->name),
        .node = str_copy(str_or_empty(task->node)),
        .revision = task->revision,
        .cursor = *wanted,
        .more = true,
    };
    source->cursor.task_id = task->id;
    if (task->earlier)
        source->cursor.kept_on = source->node;
}

void log_source_release(struct log_source *source)
{
    free(source->task);
    free(source->node);
    logjoin_release(&source->join);
    *source = (struct log_source){0};
}

int log_source_fill(struct log_source *source, struct client *client, int64_t wait_ms,
                    struct err *err)
{
    struct logs_reply reply;
    source->cursor.wait_ms = wait_ms;
    int rv =
        cli_call_client(client, "logs.read", &source->cursor, &reply, wait_ms + ANSWER_MS, err);
    if (rv == ERR_NOTFOUND && !source->cursor.kept_on && *source->node) {
        /* The task was removed meanwhile, so its last lines are in its node's history. */
        source->cursor.kept_on = source->node;
        rv =
            cli_call_client(client, "logs.read", &source->cursor, &reply, wait_ms + ANSWER_MS, err);
        if (rv < 0 && err->reason == REASON_UNKNOWN_FIELD) /* release 0.8.0 has none */
            rv = ERR_NOTFOUND;
    }
    if (rv == ERR_NOTFOUND) {
        source->more = false;
        source->ended = true;
        return 0;
    }
    if (rv < 0 && err->reason == REASON_UNKNOWN_FIELD && source->cursor.grep)
        return err_set(err, ERR_UNSUPPORTED, "--grep requires version 0.12 on that node");
    if (rv < 0)
        return rv;
    logjoin_add(&source->join, reply.lines.data, reply.lines.len);
    source->cursor.run = reply.run;
    source->cursor.file = reply.file;
    source->cursor.offset = reply.offset;
    source->cursor.has_tail = source->cursor.has_tail && reply.run == 0;
    source->more = reply.more;
    source->ended = reply.ended && !reply.more;
    record_release(&logs_reply_type, &reply);
    return 0;
}

bool log_source_next(struct log_source *source)
{
    return source->ended ? logjoin_last(&source->join) : logjoin_next(&source->join);
}
