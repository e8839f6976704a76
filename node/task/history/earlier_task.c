/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/history/earlier_task.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/log.h"

#include <sys/stat.h>

#define RECORD_FILE "task"

enum {
    RECORD_BYTES_MAX = 16384,
};

const char *earlier_task_name(const struct earlier_task *task, char out[EARLIER_TASK_NAME_SIZE])
{
    snprintf(out, EARLIER_TASK_NAME_SIZE, "t%" PRId64 "-%" PRId64 "-%" PRId64, task->task_id,
             task->service_id, task->slot);
    return out;
}

static void write_record(const char *path, const struct earlier_task *task)
{
    cleanup_buf struct buf data = BUF_INIT;
    struct err err;
    record_encode(&earlier_task_type, task, &data);
    if (file_write_fast(path, data.data, data.len, 0600, &err) < 0)
        log_warn("node", "record t%" PRId64 " for the task history: %s", task->task_id, err.msg);
}

/* *@ret is zeroed if the record is missing, corrupt or of an unknown version. */
static void read_record(const char *path, struct earlier_task *ret)
{
    cleanup_buf struct buf data = BUF_INIT;
    struct err err;
    *ret = (struct earlier_task){0};
    if (file_read(path, RECORD_BYTES_MAX, &data, &err) == 0 &&
        record_decode(&earlier_task_type, data.data, data.len, false, ret, &err) == 0 &&
        ret->version != EARLIER_TASK_VERSION)
        earlier_task_cleanup(ret);
}

void earlier_task_note(struct runtime *rt, const char *id, const struct earlier_task *task)
{
    cleanup_free char *path = container_file_path(rt, id, RECORD_FILE);
    if (task->task_id != 0 && !file_exists(path))
        write_record(path, task);
}

static void describe_end(struct earlier_task *task, const struct container_state *state)
{
    task->runs = task->runs ?: state->run;
    task->ended_ms = state->finished_ms ?: clock_wall_ms();
    if (*str_or_empty(task->message) || (state->status != CONTAINER_EXITED && !state->rebooted))
        return;
    free(task->message);
    free(task->reason);
    if (!state->rebooted)
        task->exit_code = state->exit_code;
    task->message = state->rebooted ? str_copy("its node was rebooted")
                                    : str_printf("exited with code %d", state->exit_code);
    task->reason = str_copy(reason_name(state->rebooted ? REASON_NODE_RESTARTED : REASON_EXITED));
}

void earlier_task_keep(struct runtime *rt, const char *id, struct earlier_task *task)
{
    char name[EARLIER_TASK_NAME_SIZE];
    struct container_state state;
    struct earlier_task stored;
    struct err err;
    task->bytes = 0;
    if (task->task_id == 0)
        return;
    if (container_state(rt, id, &state, &err) < 0)
        state = (struct container_state){0};
    const int rv = log_keep(rt, id, earlier_task_name(task, name), &err);
    if (rv == ERR_EXISTS && earlier_task_load(rt, name, &stored)) {
        earlier_task_cleanup(task);
        *task = stored;
    } else if (rv < 0) {
        log_warn("node", "cannot save the log of %s: %s", id, err.msg);
    } else {
        cleanup_free char *dir = log_kept_path(rt, name);
        cleanup_free char *path = str_printf("%s/" RECORD_FILE, dir);
        describe_end(task, &state);
        write_record(path, task);
        task->bytes = log_bytes(rt, name) + EARLIER_TASK_OVERHEAD_BYTES;
    }
}

void earlier_task_keep_stray(struct runtime *rt, const char *id, struct earlier_task *ret)
{
    cleanup_free char *path = container_file_path(rt, id, RECORD_FILE);
    struct err err;
    read_record(path, ret);
    container_kill(rt, id, &err); /* the removal that follows reports a failure */
    earlier_task_keep(rt, id, ret);
}

bool earlier_task_load(struct runtime *rt, const char *name, struct earlier_task *ret)
{
    struct earlier_task named = {.state = TASK_ENDED, .stopped = true};
    char expected[EARLIER_TASK_NAME_SIZE], *at;
    struct stat st;
    named.task_id = strtoll(name + 1, &at, 10);
    named.service_id = *at ? strtoll(at + 1, &at, 10) : 0;
    named.slot = *at ? strtoll(at + 1, &at, 10) : 0;
    if (!str_equal(earlier_task_name(&named, expected), name))
        return false;
    cleanup_free char *dir = log_kept_path(rt, name);
    cleanup_free char *path = str_printf("%s/" RECORD_FILE, dir);
    read_record(path, ret);
    if (!str_equal(earlier_task_name(ret, expected), name)) {
        earlier_task_cleanup(ret);
        *ret = named;
        if (stat(dir, &st) == 0) /* the rename has set it */
            ret->ended_ms = st.st_ctim.tv_sec * 1000 + st.st_ctim.tv_nsec / 1000000;
    }
    ret->bytes = log_bytes(rt, name) + EARLIER_TASK_OVERHEAD_BYTES;
    return true;
}
