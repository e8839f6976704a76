/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/cni/cni.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "runtime/cri/cni/cni_config.h"
#include "runtime/cri/cni/cni_result.h"
#include "runtime/cri/common/arena.h"

#include <sys/file.h>
#include <unistd.h>

enum {
    CNI_VARIABLES = 6,
    LOCK_POLL_US = 10000,
};

/* One ADD or DEL of a whole list. */
struct operation {
    const struct cni_target *target;
    const char *command;
    const json_t *list, *capabilities;
    size_t plugins_n;
    const char **environment;
    int lock_fd;
    struct arena arena;
};

static const char **make_environment(struct operation *op, const char *args)
{
    size_t inherited = 0, n = 0;
    while (environ[inherited])
        inherited++;
    const char **list = arena_alloc(&op->arena, (inherited + CNI_VARIABLES + 1) * sizeof(*list));
    for (size_t i = 0; i < inherited; i++)
        if (!str_starts(environ[i], "CNI_"))
            list[n++] = environ[i];
    cleanup_buf struct buf path = BUF_INIT;
    for (char *const *dir = op->target->bin_dirs; *dir; dir++)
        buf_printf(&path, "%s%s", path.len > 0 ? ":" : "", *dir);
    list[n++] = arena_printf(&op->arena, "CNI_COMMAND=%s", op->command);
    list[n++] = arena_printf(&op->arena, "CNI_CONTAINERID=%s", op->target->id);
    list[n++] = arena_printf(&op->arena, "CNI_NETNS=%s", op->target->netns);
    list[n++] = "CNI_IFNAME=" CNI_INTERFACE;
    list[n++] = arena_printf(&op->arena, "CNI_ARGS=%s", args);
    list[n++] = arena_printf(&op->arena, "CNI_PATH=%s", str_or_empty(path.data));
    return list;
}

static int take_lock(struct operation *op, struct err *err)
{
    int64_t until_ms = clock_boot_ms() + CNI_TIMEOUT_MS;
    struct err why;
    int rv;
    while ((rv = file_lock(op->target->lock_path, &op->lock_fd, &why)) == ERR_BUSY) {
        /* The holder has had its time: leave it the old file. */
        if (clock_boot_ms() > until_ms)
            unlink(op->target->lock_path);
        usleep(LOCK_POLL_US);
    }
    return rv < 0 ? err_set(err, rv, "%s", why.msg) : 0;
}

static int operation_init(struct operation *op, const struct cni_target *target,
                          const json_t *attachment, const char *command, struct err *err)
{
    *op = (struct operation){.target = target,
                             .command = command,
                             .list = json_object_get(attachment, "config"),
                             .capabilities = json_object_get(attachment, "capabilities"),
                             .lock_fd = -1};
    op->plugins_n = json_array_size(json_object_get(op->list, "plugins"));
    op->environment =
        make_environment(op, str_or_empty(json_string_value(json_object_get(attachment, "args"))));
    return take_lock(op, err);
}

static void operation_release(struct operation *op)
{
    if (op->lock_fd >= 0) {
        flock(op->lock_fd, LOCK_UN); /* a daemon that a plugin started may have inherited it */
        close(op->lock_fd);
    }
    arena_release(&op->arena);
}

static int execute(const struct operation *op, const char *program, const json_t *input,
                   struct buf *out, struct err *err)
{
    cleanup_free char *text = json_dumps(input, JSON_COMPACT);
    cleanup_buf struct buf in = BUF_INIT, errors = BUF_INIT;
    buf_puts(&in, text);
    const char *argv[] = {program, NULL};
    struct process plugin = {
        .argv = argv, .environment = op->environment, .keep_fds = &op->lock_fd, .keep_n = 1};
    struct process_io io = {
        .input = &in, .out = out, .errors = &errors, .max_bytes = CNI_BYTES_MAX};
    struct process_limits limits = {.timeout_ms = CNI_TIMEOUT_MS, .kill_group = true};
    int status = process_communicate(&plugin, &io, &limits, err);
    if (status == ERR_TIMEOUT)
        return err_set(err, ERR_FAILED, "the plugin did not finish in %d seconds",
                       CNI_TIMEOUT_MS / 1000);
    if (status > 0)
        return cni_result_error(str_or_empty(out->data), str_or_empty(errors.data), status, err);
    return status;
}

/* With @ret_result, the plugin must print one. */
static int run_plugin(const struct operation *op, size_t index, json_t *previous,
                      json_t **ret_result, struct err *err)
{
    json_auto_t *input = cni_plugin_input(op->list, index, op->capabilities, previous);
    const char *type = str_or_empty(json_string_value(json_object_get(input, "type")));
    cleanup_free char *program = cni_plugin_path(op->target->bin_dirs, type, err);
    cleanup_buf struct buf out = BUF_INIT;
    if (!program)
        return ERR_UNAVAILABLE;
    if (execute(op, program, input, &out, err) < 0)
        return err_wrap(err, "CNI %s of plugin %.40s", op->command, type);
    if (!ret_result)
        return 0;
    json_auto_t *result = json_loadb(str_or_empty(out.data), out.len, 0, NULL);
    if (!json_is_object(result))
        return err_set(err, ERR_FAILED, "CNI %s of plugin %.40s: its output is not a JSON object",
                       op->command, type);
    *ret_result = steal(&result);
    return 0;
}

int cni_add(const struct cni_target *target, json_t *attachment, struct err *err)
{
    struct operation op;
    json_auto_t *result = NULL;
    int rv = operation_init(&op, target, attachment, "ADD", err);
    for (size_t i = 0; i < op.plugins_n && rv == 0; i++) {
        json_auto_t *previous = steal(&result);
        rv = run_plugin(&op, i, previous, &result, err);
    }
    if (rv == 0)
        json_object_set(attachment, "result", result);
    operation_release(&op);
    return rv;
}

int cni_delete(const struct cni_target *target, const json_t *attachment, struct err *err)
{
    struct operation op;
    json_t *result = json_object_get(attachment, "result");
    int rv = operation_init(&op, target, attachment, "DEL", err);
    json_t *previous = cni_config_caches_result(op.list) ? result : NULL;
    for (size_t i = rv == 0 ? op.plugins_n : 0; i-- > 0 && (rv == 0 || !result);) {
        int code = run_plugin(&op, i, previous, NULL, err);
        rv = code < 0 ? code : rv;
    }
    operation_release(&op);
    return rv;
}
