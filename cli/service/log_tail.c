/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/log_tail.h"

#include "base/base.h"
#include "base/container/logline.h"
#include "cli/common/cli.h"
#include "cli/text/logprint.h"

enum {
    LINES = 5,
    LINE_BYTES_MAX = 300,
    ANSWER_MS = 3000,
};

void log_tail_print(struct cli *cli, int64_t task_id, const char *service)
{
    struct logs_request request = {.task_id = task_id, .has_tail = true, .tail = LINES};
    struct logs_reply reply;
    struct logjoin join = {0};
    struct err ignored;
    if (cli_call_within(cli, "logs.read", &request, &reply, ANSWER_MS, &ignored) < 0)
        return;
    logjoin_add(&join, reply.lines.data, reply.lines.len);
    for (int i = 0; i < LINES && logjoin_last(&join); i++) {
        cleanup_buf struct buf line = BUF_INIT;
        log_plain(str_or_empty(join.text.data),
                  join.text.len < LINE_BYTES_MAX ? join.text.len : LINE_BYTES_MAX, &line);
        fprintf(stderr, "  %s | %s\n", service, str_or_empty(line.data));
    }
    logjoin_release(&join);
    record_release(&logs_reply_type, &reply);
}
