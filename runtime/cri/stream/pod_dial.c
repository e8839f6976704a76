/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/pod_dial.h"

#include "base/base.h"
#include "runtime/container/exec/dial.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/pod/pods.h"
#include "runtime/net/dial_local_port.h"
#include "runtime/net/netns.h"

#include <errno.h>
#include <netinet/in.h>

static int explain(int rv, struct err *err)
{
    if (rv == -ECONNREFUSED)
        return err_set(err, ERR_FAILED, "connection refused: nothing is listening on that port");
    return rv < 0 ? err_errno(err, -rv, "connect") : 0;
}

/* The ports of a pod with a kernel of its own are not in its network namespace. A virtual machine
 * has an agent that dials for us, and gVisor can only be reached from outside. */
static int dial_isolated(struct cri *cri, const struct cri_sandbox *sandbox, uint16_t port,
                         int *ret_fd, struct err *err)
{
    struct cri_container **all =
        cri_container_list(cri->pods, &(struct cri_filter){.sandbox_id = sandbox->id});
    bool connected = false;
    for (struct cri_container **c = all; *c && !connected; c++)
        connected = container_dial(cri->rt, (*c)->core_id, port, ret_fd, err) == 0;
    cri_container_list_free(all);
    if (connected)
        return 0;
    struct in6_addr address;
    return explain(cri_sandbox_address(sandbox, &address) ? netdial_address(&address, port, ret_fd)
                                                          : -ECONNREFUSED,
                   err);
}

int pod_dial(struct cri *cri, const char *id, uint16_t port, int *ret_fd, struct err *err)
{
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    if (cri_sandbox_find(cri->pods, id, &sandbox, err) < 0 || !cri_sandbox_is_ready(sandbox))
        return err_set(err, ERR_NOTFOUND, "the pod has stopped, so its port cannot be reached");
    if (sandbox->isolated)
        return dial_isolated(cri, sandbox, port, ret_fd, err);
    int home = -1;
    if (*sandbox->netns && netns_enter(sandbox->netns, &home, err) < 0)
        return err->code;
    int rv = netdial(port, ret_fd);
    if (home >= 0)
        netns_leave(home);
    return explain(rv, err);
}
