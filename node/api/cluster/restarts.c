/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/cluster/restarts.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/network/ingress/ingress.h"
#include "runtime/common/stale_code.h"
#include "runtime/net/wireguard/wg_userspace.h"

#include <unistd.h>

static void judge_process(const struct daemon *d, const char *name, pid_t pid, const char *advice,
                          struct health_reply *reply)
{
    cleanup_free char *path = stale_code_find(pid);
    if (path) /* the directory may be one of a sandbox */
        diagnose_add(reply, REASON_RESTART_NEEDED, FINDING_NOTE, "member", d->name, advice,
                     "its %s still runs the old version of the file '%s'", name,
                     strrchr(path, '/') + 1);
}

void restarts_diagnose(struct daemon *d, struct health_reply *reply)
{
    judge_process(d, "daemon", getpid(),
                  "run 'systemctl restart wherry' on that node; its containers keep running",
                  reply);
    const pid_t tunnel = wg_userspace_pid(d->run_dir);
    if (tunnel > 0) {
        cleanup_free char *advice = str_printf(
            "run 'kill %d' on that node; its tunnels pause until Wherry has restarted it", tunnel);
        judge_process(d, "WireGuard process", tunnel, advice, reply);
    }
    if (*ingress_update_problem(d->ingress))
        diagnose_add(reply, REASON_RESTART_NEEDED, FINDING_WARNING, "member", d->name,
                     "install a working HAProxy on that node before its next reboot",
                     "its old HAProxy still serves, because the updated one fails: %s",
                     ingress_update_problem(d->ingress));
    ingress_check_for_update(d->ingress);
}
