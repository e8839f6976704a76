/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/cgroup_driver.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/common/systemd.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/pod/cri_pods.h"

int cgroup_driver_check_systemd(const struct runtime *rt, struct err *err)
{
    const char *lack = !file_exists("/run/systemd/system")
                           ? "does not run systemd" /* sd_booted(3) */
                       : rt->cgroup_mode != CGROUP_V2 ? "uses cgroup v1"
                                                      : NULL;
    if (!lack)
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "cannot use the systemd cgroup driver, because this node %s; set "
                   "cgroupDriver: cgroupfs in the kubelet's configuration",
                   lack);
}

bool cgroup_driver_is_systemd(const struct cri *cri)
{
    if (!str_equal(cri->options.cgroup_driver, "auto"))
        return str_equal(cri->options.cgroup_driver, "systemd");
    bool is_systemd = cgroup_driver_check_systemd(cri->rt, NULL) == 0;
    struct cri_sandbox **list = cri_sandbox_list(cri->pods, NULL);
    for (size_t i = 0; list[i]; i++) {
        const char *parent = list[i]->config->linux_->cgroup_parent;
        if (*parent && !systemd_is_slice(parent) && cri_sandbox_is_ready(list[i]))
            is_systemd = false;
    }
    cri_sandbox_list_free(list);
    return is_systemd;
}

static char *name_in(struct arena *arena, const struct cri_sandbox *sandbox, const char *prefix,
                     const char *id)
{
    return arena_printf(arena, "%s-%s%s", prefix, id,
                        systemd_is_slice(sandbox->cgroup) ? SYSTEMD_SCOPE : "");
}

/* cAdvisor asks for the labels of a cgroup only if it has CRI-O's prefix. */
char *cgroup_driver_container_name(struct arena *arena, const struct cri_container *container)
{
    return name_in(arena, container->sandbox, "crio", container->id);
}

char *cgroup_driver_guest_name(struct arena *arena, const struct cri_sandbox *sandbox)
{
    return name_in(arena, sandbox, "guest", sandbox->id);
}
