/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/freeze.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/container/oci/vm_guest.h"

#include <time.h>

enum {
    FREEZE_MS = 10000,
    FILE_MAX = 4096,
};

/* Where the freezer of @group is; *@ret_v2 says of which version. NULL: this machine has none. */
static char *freezer_dir(const struct runtime *rt, const char *group, bool *ret_v2)
{
    *ret_v2 = rt->cgroup_mode == CGROUP_V2;
    if (!*ret_v2)
        return cgroup_file(rt, "freezer", group, "");
    return str_printf("%s%s/", rt->cgroup_mounts[0].path, group);
}

static bool file_says(const char *dir, const char *name, const char *what)
{
    cleanup_free char *path = str_printf("%s%s", dir, name);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, FILE_MAX, &text, NULL) == 0 && strstr(str_or_empty(text.data), what);
}

bool freeze_is_on(const struct runtime *rt, const char *group)
{
    bool v2;
    cleanup_free char *dir = freezer_dir(rt, group, &v2);
    if (!dir)
        return false;
    /* "FREEZING" is what stays when a process cannot be frozen. */
    return v2 ? file_says(dir, "cgroup.freeze", "1") : file_says(dir, "freezer.state", "F");
}

static bool is_frozen(const char *dir, bool v2)
{
    return v2 ? file_says(dir, "cgroup.events", "frozen 1")
              : file_says(dir, "freezer.state", "FROZEN");
}

static int set(const char *dir, bool v2, bool on, struct err *err)
{
    cleanup_free char *path = str_printf("%s%s", dir, v2 ? "cgroup.freeze" : "freezer.state");
    const char *text = v2 ? (on ? "1" : "0") : (on ? "FROZEN" : "THAWED");
    return file_write_kernel(path, text, err);
}

int freeze_group(const struct runtime *rt, const char *group, struct err *err)
{
    bool v2;
    cleanup_free char *dir = freezer_dir(rt, group, &v2);
    if (!dir)
        return err_set(
            err, ERR_UNSUPPORTED,
            "pausing requires the freezer cgroup controller, which this node does not have");
    int64_t deadline = clock_boot_ms() + FREEZE_MS;
    int rv = set(dir, v2, true, err);
    while (rv == 0 && !is_frozen(dir, v2)) {
        struct timespec pause = {.tv_nsec = 2000000};
        nanosleep(&pause, NULL);
        if (clock_boot_ms() > deadline)
            rv = err_set(err, ERR_TIMEOUT,
                         "cannot freeze its processes; one may be blocked on a device or network "
                         "file system");
        else if (!v2) /* one that was forked meanwhile is frozen by asking again */
            rv = set(dir, v2, true, err);
    }
    if (rv < 0)
        set(dir, v2, false, NULL);
    return rv;
}

void freeze_thaw(const struct runtime *rt, const char *group)
{
    bool v2;
    cleanup_free char *dir = freezer_dir(rt, group, &v2);
    if (dir)
        set(dir, v2, false, NULL);
}

char *freeze_members_file(const struct runtime *rt, const char *group)
{
    bool v2;
    cleanup_free char *dir = freezer_dir(rt, group, &v2);
    return dir ? str_printf("%scgroup.procs", dir) : NULL;
}

char *freeze_thaw_recipe(const struct runtime *rt, const char *group)
{
    bool v2;
    cleanup_free char *dir = freezer_dir(rt, group, &v2);
    return str_printf(v2 ? "0%scgroup.freeze" : "THAWED%sfreezer.state", str_or_empty(dir));
}

static int check_runs(struct runtime *rt, const char *id, struct err *err)
{
    struct container_state state;
    int rv = container_state(rt, id, &state, err);
    if (rv == 0 && state.status != CONTAINER_RUNNING)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    /* A paused boot would hold up its task's stop until the start's time limit. */
    cleanup_free char *guest = rv == 0 && state.pid <= 0 ? vm_guest_dir(rt, id) : NULL;
    if (guest)
        return err_set(err, ERR_CONFLICT, "container %s is still booting; try again", id);
    return rv;
}

int container_pause(struct runtime *rt, const char *id, struct err *err)
{
    int rv = check_runs(rt, id, err);
    if (rv < 0)
        return rv;
    rv = idle_sleep_freeze_for_pause(rt, id, err);
    return rv < 0 ? err_wrap(err, "pause container %s", id) : 0;
}

int container_resume(struct runtime *rt, const char *id, struct err *err)
{
    bool v2;
    int rv = check_runs(rt, id, err);
    if (rv < 0)
        return rv;
    if (live_checkpoint_holds(rt, id))
        return err_set(err, ERR_CONFLICT, "container %s is moving to another node", id);
    idle_sleep_wake(rt, id);
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *dir = freezer_dir(rt, group, &v2);
    if (dir && (rv = set(dir, v2, false, err)) < 0)
        return err_wrap(err, "resume container %s", id);
    return 0;
}
