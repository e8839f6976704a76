/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/daemon_paths.h"

#include "base/base.h"
#include "cli/machine/script.h"
#include "node/node.h"

#include <unistd.h>

#define DAEMON_SETTINGS "/etc/default/wherry"

/* The script splits the options at spaces, and systemd also takes quotes away. */
static int read_path(const struct buf *result, const char *option, char **ret, struct err *err)
{
    cleanup_free char *path = script_value(result, option);
    if (*path && (*path != '/' || strpbrk(path, "\"'\\")))
        return err_set(err, ERR_INVALID, "--%s is not a plain absolute path", option);
    *ret = *path ? steal(&path) : NULL;
    return 0;
}

int daemon_paths_find(const char *data_dir, struct daemon_paths *ret, struct err *err)
{
    cleanup_daemon_paths struct daemon_paths found = {0};
    cleanup_buf struct buf result = BUF_INIT;
    if (!data_dir && access(DAEMON_SETTINGS, R_OK) == 0 &&
        (script_here(LIST("paths"), &result, err) < 0 ||
         read_path(&result, "data", &found.data_dir, err) < 0 ||
         read_path(&result, "run", &found.run_dir, err) < 0 ||
         read_path(&result, "cgroup-parent", &found.cgroup_parent, err) < 0))
        return err_set(err, err->code,
                       "cannot read the daemon's options in " DAEMON_SETTINGS
                       " (%s): specify its directory with --data",
                       err->msg);
    if (!found.data_dir)
        found.data_dir = str_copy(data_dir ? data_dir : NODE_DATA_DIR);
    *ret = (struct daemon_paths){steal(&found.data_dir), steal(&found.run_dir),
                                 steal(&found.cgroup_parent)};
    return 0;
}

void daemon_paths_release(struct daemon_paths *paths)
{
    free(paths->data_dir);
    free(paths->run_dir);
    free(paths->cgroup_parent);
}
