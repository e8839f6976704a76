/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/shared_mounts.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    MOUNTINFO_MAX = 16 << 20,
};

/* The mount that @path is in has "shared:N" among the fields after its options (proc(5)). */
static bool is_shared(const char *mounts, const char *path)
{
    struct statx st;
    if (statx(AT_FDCWD, path, 0, STATX_MNT_ID, &st) < 0)
        return false;
    for (const char *line = mounts; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        if (strtoull(line, NULL, 10) != st.stx_mnt_id)
            continue;
        const char *end = strstr(line, " - "), *word = strstr(line, " shared:");
        return end && word && word < end;
    }
    return false;
}

int shared_mounts_write(const struct container_spec *spec, const char *state_dir, struct err *err)
{
    cleanup_free char *path = str_printf("%s/" SHIM_FILE_SHARED, state_dir);
    cleanup_buf struct buf list = BUF_INIT, mounts = BUF_INIT;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct container_mount *m = &spec->mounts[i];
        /* The kernel lets nothing out of a user namespace. */
        if (!str_ends(str_or_empty(m->propagation), "shared") ||
            options_have_userns(&spec->options))
            continue;
        if (!mounts.data && file_read("/proc/self/mountinfo", MOUNTINFO_MAX, &mounts, err) < 0)
            return err->code;
        const char *source = *str_or_empty(m->base) ? m->base : m->source; /* subpath.h */
        if (is_shared(mounts.data, source))
            buf_append(&list, source, strlen(source) + 1);
        else if (spec->pod.enabled)
            return err_set(err, ERR_INVALID,
                           "mounts: %.100s is not on a shared mount, which bidirectional "
                           "propagation requires (see 'mount --make-shared')",
                           m->source);
        else
            log_warn("container",
                     "%s: mounts under %.100s will not propagate out of the container: it is not a "
                     "shared mount (see 'mount --make-shared')",
                     spec->id, m->source);
    }
    if (list.len > 0)
        return file_write_fast(path, list.data, list.len, 0600, err);
    if (unlink(path) < 0 && errno != ENOENT)
        return err_errno(err, errno, "remove %s", path);
    return 0;
}
