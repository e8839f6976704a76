/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_sandbox.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"

#include <unistd.h>

void restic_sandbox_init(struct sandbox *box, const char *name)
{
    sandbox_init(box, name);
    sandbox_add_libraries(box);
    sandbox_add_settings(box);
    sandbox_add_devices(box, SANDBOX_DEVICE);
    box->directory = "/tmp";
    box->expendable = true;
}

/* A nice value counts only within a cgroup. This one has a tenth of the weight that the services
 * have together. */
static size_t open_group(const struct runtime *rt, int ret_fds[CGROUP_MOUNTS_MAX])
{
    bool v2 = rt->cgroup_mode == CGROUP_V2;
    cleanup_free char *group = str_printf("%s/restic", str_or_empty(rt->cgroup_parent));
    cleanup_free char *weight = cgroup_file(rt, "cpu", group, v2 ? "cpu.weight" : "cpu.shares");
    struct err ignored;
    if (cgroup_make(rt, group, &ignored) < 0)
        return 0;
    cgroup_forbid_swap(rt, group);
    if (weight)
        file_write_kernel(weight, v2 ? "10" : "102", &ignored);
    return cgroup_open_procs(rt, group, ret_fds);
}

pid_t restic_sandbox_start(struct sandbox *box, const struct runtime *rt, char *const *argv,
                           const int stdio[3], struct sandbox_rights rights, struct err *err)
{
    int group_fds[CGROUP_MOUNTS_MAX];
    const struct sandbox_program program = {.argv = argv,
                                            .stdio = {stdio[0], stdio[1], stdio[2]},
                                            .umask = 077,
                                            .background = true,
                                            .group_fds = group_fds,
                                            .groups_n = open_group(rt, group_fds),
                                            .rights = rights};
    const pid_t pid = sandbox_start(box, &program, err);
    for (size_t i = 0; i < program.groups_n; i++)
        close(group_fds[i]);
    return pid;
}
