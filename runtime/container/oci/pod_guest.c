/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/oci/pod_guest.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"
#include "runtime/common/oci_json.h"
#include "runtime/common/vm_frame.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/oci/oci.h"
#include "runtime/shim/protocol.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#define SIBLING "../"

enum {
    GVISOR_STATS_MAX = 1 << 20,
    GVISOR_STATS_MS = 2000, /* a sandbox that hangs delays the statistics of the whole node */
};

static char *guest_link(const struct runtime *rt, const char *id)
{
    cleanup_free char *bundle = container_state_dir(rt, id);
    return str_printf("%s/" POD_GUEST_LINK, bundle);
}

char *pod_guest_gvisor_group(const struct runtime *rt, const char *id)
{
    char target[NAME_MAX + 1] = "";
    cleanup_free char *link = guest_link(rt, id);
    const char *holder = target + strlen(SIBLING);
    if (readlink(link, target, sizeof(target) - 1) < 0 || str_equal(holder, id) ||
        oci_of(rt, id)->vm)
        return NULL;
    return container_group(rt, holder);
}

static bool has_joined_gvisor(const struct runtime *rt, const char *id)
{
    cleanup_free char *group = pod_guest_gvisor_group(rt, id);
    return group != NULL;
}

int pod_guest_prepare(const struct runtime *rt, const struct container_spec *spec, struct err *err)
{
    if (!*str_or_empty(spec->pod.guest))
        return 0;
    cleanup_free char *link = guest_link(rt, spec->id);
    cleanup_free char *target = str_printf(SIBLING "%s", spec->pod.guest);
    cleanup_free char *group = container_group(rt, spec->id);
    if (symlink(target, link) < 0 && errno != EEXIST)
        return err_errno(err, errno, "write %s", link);
    return has_joined_gvisor(rt, spec->id) ? cgroup_make(rt, group, err) : 0;
}

char **pod_guest_run_argv(const struct runtime *rt, const char *id, char **argv)
{
    if (!has_joined_gvisor(rt, id))
        return argv;
    size_t n = 0;
    while (argv[n])
        n++;
    argv = mem_resize(argv, SHIM_GVISOR_RUNSC + n + 1, sizeof(*argv));
    memmove(&argv[SHIM_GVISOR_RUNSC], argv, (n + 1) * sizeof(*argv));
    /* One hierarchy is enough, because a container is killed on all of them. */
    cleanup_free char *group = container_group(rt, id);
    argv[SHIM_GVISOR_PROGRAM] = str_printf("%s/wherry-shim", rt->program_dir);
    argv[SHIM_GVISOR_MODE] = str_copy(SHIM_MODE_GVISOR);
    argv[SHIM_GVISOR_DASHES] = str_copy("--");
    argv[SHIM_GVISOR_PROCS] = cgroup_file(rt, "memory", group, "cgroup.procs") ?: str_copy("");
    return argv;
}

static int64_t reported(json_t *event, const char *path)
{
    const json_int_t number = json_integer_value(oci_json_at(event, path));
    return number > 0 ? number : 0;
}

int pod_guest_read_gvisor_stats(const struct runtime *rt, const char *id,
                                struct container_stats *stats, struct err *err)
{
    if (!has_joined_gvisor(rt, id))
        return 0;
    cleanup_free char *root = str_printf("%s/oci", rt->run_dir);
    const char *argv[] = {oci_of(rt, id)->path, "--root", root, "events", "--stats", id, NULL};
    cleanup_buf struct buf out = BUF_INIT;
    const int status =
        process_communicate(&(struct process){.argv = argv},
                            &(struct process_io){.out = &out, .max_bytes = GVISOR_STATS_MAX},
                            &(struct process_limits){.timeout_ms = GVISOR_STATS_MS}, NULL);
    json_auto_t *event = status == 0 ? oci_json_parse(out.data) : NULL;
    if (!event)
        return err_set(err, ERR_UNAVAILABLE, "gVisor did not report the usage of container %s", id);
    const int64_t memory = reported(event, "data.memory.usage.usage");
    *stats = (struct container_stats){.time_ns = stats->time_ns,
                                      .run = stats->run,
                                      .cpu_ns = reported(event, "data.cpu.usage.total"),
                                      .memory_bytes = memory,
                                      .memory_working_bytes = memory,
                                      .swap_limit_bytes = -1};
    return 0;
}

/* A command of runsc that overlaps with the deletion of its container creates the lock file again.
 */
static void remove_gvisor_locks(const struct runtime *rt, const char *holder)
{
    cleanup_free char *root = str_printf("%s/oci", rt->run_dir);
    cleanup_free char *suffix = str_printf("_sandbox:%s.lock", holder);
    DIR *dir = opendir(root);
    for (struct dirent *e; dir && (e = readdir(dir));)
        if (str_ends(e->d_name, suffix))
            unlinkat(dirfd(dir), e->d_name, 0);
    if (dir)
        closedir(dir);
}

void pod_guest_leave(const struct runtime *rt, const char *id)
{
    cleanup_free char *link = guest_link(rt, id);
    cleanup_free char *point = str_printf("%s/" VM_DIR "/" VM_JOINED "/%s", link, id);
    rmdir(point); /* which detaches what other mount namespaces have there */
    if (file_exists(link))
        remove_gvisor_locks(rt, id);
}
