/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/oci/vm_guest.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/common/internal.h"
#include "runtime/common/vm_frame.h"
#include "runtime/container/inspect/processes.h"

#include <fcntl.h>

int vm_guest_check(const struct container_spec *spec, struct err *err)
{
    const char *key =
        *str_or_empty(spec->netns) ? vm_options_refused(&spec->options) : "network_mode";
    for (size_t i = 0; i < spec->mounts_n && !key; i++)
        if (vm_options_refuse_propagation(spec->mounts[i].propagation))
            key = "volumes";
    return key ? vm_options_refuse(key, err) : 0;
}

char *vm_guest_dir(const struct runtime *rt, const char *id)
{
    cleanup_free char *state = container_state_dir(rt, id);
    cleanup_free char *dir = str_printf("%s/" VM_DIR, state);
    return file_exists(dir) ? steal(&dir) : NULL;
}

char *vm_guest_usage_file(const struct runtime *rt, const char *id)
{
    cleanup_free char *dir = vm_guest_dir(rt, id);
    return dir ? str_printf("%s/" VM_USAGE, dir) : NULL;
}

static int no_answer(struct err *err)
{
    return err_set(err, ERR_TIMEOUT,
                   "the container's virtual machine is not responding: it is paused or busy");
}

int vm_guest_dial(const char *dir, uint16_t port, int64_t until_ms, struct err *err)
{
    cleanup_frame struct vm_frame answer = {0};
    cleanup_close int fd = vm_connect(dir);
    if (fd < 0 || !vm_frame_send(fd, VM_DIAL, port, NULL, 0) ||
        !vm_frame_read(fd, VM_FRAME_MAX, until_ms, &answer))
        return no_answer(err);
    if (answer.kind != VM_STARTED)
        return err_set(err, ERR_FAILED, "nothing is listening on port %d", port);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    return steal_fd(&fd);
}

static bool read_process(const struct vm_frame *frame, struct container_process *p)
{
    const char *stat = frame->data.data;
    size_t len = frame->data.len, status_at = strlen(stat) + 1;
    if (status_at >= len)
        return false;
    size_t command_at = status_at + strlen(stat + status_at) + 1;
    int64_t boot_ms = clock_wall_ms() - (int64_t)frame->number * 1000;
    if (command_at > len || len - command_at > PROCESS_COMMAND_MAX ||
        status_at > PROCESS_COMMAND_MAX || processes_parse(stat, stat + status_at, boot_ms, p) < 0)
        return false;
    cleanup_buf struct buf command = BUF_INIT;
    buf_append(&command, stat + command_at, len - command_at);
    p->command = processes_command(&command, stat);
    return true;
}

int vm_guest_processes(const char *dir, int root_fd, struct container_process **ret, size_t *ret_n,
                       struct err *err)
{
    int64_t until_ms = clock_boot_ms() + GUEST_ANSWER_MS;
    cleanup_frame struct vm_frame frame = {0};
    cleanup_close int fd = vm_connect(dir);
    if (fd < 0 || !vm_frame_send(fd, VM_LIST, PROCESSES_MAX, NULL, 0))
        return no_answer(err);
    struct container_process *list = mem_alloc(PROCESSES_MAX, sizeof(*list));
    size_t n = 0;
    for (int i = 0; i < PROCESSES_MAX && frame.kind != VM_EXITED; i++) {
        if (!vm_frame_read(fd, VM_FRAME_MAX, until_ms, &frame)) {
            container_processes_free(list, n);
            return no_answer(err);
        }
        if (frame.kind == VM_PROCESS && read_process(&frame, &list[n])) {
            rootfs_user_name(root_fd, list[n].uid, list[n].user, sizeof(list[n].user));
            n++;
        }
    }
    *ret = list;
    *ret_n = n;
    return 0;
}
