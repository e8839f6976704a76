/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_kernel.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"

#include <unistd.h>

void diagnose_kernel(const char *root, const char *node, struct health_reply *to)
{
    /* Ubuntu, which packages the module separately, keeps this link on its newest kernel. */
    cleanup_free char *link = str_printf("%s/boot/vmlinuz", root);
    cleanup_free char *loaded = str_printf("%s/sys/module/drbd/initstate", root);
    char target[128] = "";
    if (!file_exists(loaded) || readlink(link, target, sizeof(target) - 1) < 0 ||
        !str_starts(target, "vmlinuz-"))
        return;
    const char *release = target + strlen("vmlinuz-");
    cleanup_free char *module =
        str_printf("%s/lib/modules/%s/kernel/drivers/block/drbd", root, release);
    cleanup_free char *advice =
        str_printf("before it reboots, install linux-modules-extra-%s on that node", release);
    if (!file_exists(module))
        diagnose_add(to, REASON_COPIES_WARNING, FINDING_WARNING, "member", node, advice,
                     "its next kernel has no drbd module, which volumes with two copies need");
}
