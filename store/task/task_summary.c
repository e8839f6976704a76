/* SPDX-License-Identifier: Apache-2.0 */
#include "store/task/task_summary.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/model.h"

/* "exited with code 137" does not begin with "exited with code 1". */
static bool begins_with_words(const char *text, const char *words)
{
    const size_t len = strlen(words);
    return str_starts(text, words) && (text[len] == '\0' || text[len] == ' ');
}

char *task_summary(const struct task *task, const char *now)
{
    const char *failure = str_or_empty(task->last_failure);
    now = str_or_empty(now);
    if (!*failure || begins_with_words(now, failure))
        return str_copy(now);
    return str_printf("%s%slast failure: %s", now, *now ? "; " : "", failure);
}

bool task_cannot_pull(const struct task *task)
{
    if (task->state != TASK_WAITING && task->state != TASK_FETCHING)
        return false;
    const int reason = reason_parse(task->reason);
    return reason == REASON_PULL_FAILED || reason == REASON_NO_SUCH_IMAGE;
}
