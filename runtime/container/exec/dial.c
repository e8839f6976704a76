/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/exec/dial.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/container/oci/vm_guest.h"
#include "runtime/net/dial_local_port.h"
#include "runtime/net/netns.h"

#include <errno.h>

/* Find the network namespace that the container was given. Only one that asked for the host's
 * network uses that of its first process, because that process may be a virtual machine's
 * monitor. */
static int find_network(struct runtime *rt, const char *id, pid_t pid, char **ret_path,
                        struct err *err)
{
    cleanup_record struct container_record record = {0};
    int rv = container_record_load(rt, id, &record, err);
    if (rv < 0)
        return rv;
    *ret_path = *str_or_empty(record.spec.netns) ? str_copy(record.spec.netns)
                                                 : str_printf("/proc/%d/ns/net", (int)pid);
    return 0;
}

static int find_process(struct runtime *rt, const char *id, pid_t *ret_pid, struct err *err)
{
    struct container_state state;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    if (state.status != CONTAINER_RUNNING || state.pid <= 0)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    *ret_pid = state.pid;
    return 0;
}

int container_dial(struct runtime *rt, const char *id, uint16_t port, int *ret_fd, struct err *err)
{
    pid_t pid = 0, after = 0;
    int home, rv = idle_sleep_use(rt, id, err);
    if (rv == 0)
        rv = find_process(rt, id, &pid, err);
    if (rv < 0)
        return rv;
    *ret_fd = -1;
    if (port == 0)
        return 0;
    cleanup_free char *guest = vm_guest_dir(rt, id);
    if (guest) {
        if ((rv = vm_guest_dial(guest, port, clock_boot_ms() + GUEST_ANSWER_MS, err)) < 0)
            return rv;
        *ret_fd = rv;
        return 0;
    }
    cleanup_free char *path = NULL;
    if ((rv = find_network(rt, id, pid, &path, err)) < 0 ||
        (rv = netns_enter(path, &home, err)) < 0)
        return rv;
    cleanup_close int fd = -1;
    rv = netdial(port, &fd);
    netns_leave(home);
    if (rv == -ECONNREFUSED)
        return err_set(err, ERR_FAILED, "nothing is listening on port %d", port);
    if (rv < 0)
        return err_errno(err, -rv, "connect to port %d", port);
    /* It may have ended meanwhile, and its number be another's. */
    if ((rv = find_process(rt, id, &after, err)) < 0)
        return rv;
    if (after != pid)
        return err_set(err, ERR_NOTFOUND, "container %s was restarted while connecting to it", id);
    *ret_fd = steal_fd(&fd);
    return 0;
}
