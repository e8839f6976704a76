/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/directory_probe.h"

#include "base/base.h"
#include "base/time/clock.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

enum {
    DATA_ENTRIES_MAX = 256, /* also limits the inotify watches of one tree */
    CHANGE_ENTRIES_MAX = 500000,
    DEPTH_MAX = 32,
    CLOCK_ERROR_S = 24 * 3600,
    NS_PER_MS = 1000000,
};

static int64_t ms_of(struct statx_timestamp time)
{
    return time.tv_sec * 1000 + time.tv_nsec / NS_PER_MS;
}

static int64_t mount_depth(const char *path, uint64_t mount_id)
{
    cleanup_free char *real = realpath(path, NULL);
    int64_t depth = 0;
    for (char *slash; real && real[0] && real[1] && (slash = strrchr(real, '/'));) {
        struct statx above;
        *slash = '\0';
        if (depth > 0 || (statx(AT_FDCWD, *real ? real : "/", 0, STATX_MNT_ID, &above) == 0 &&
                          above.stx_mnt_id != mount_id))
            depth++;
    }
    return depth;
}

int directory_probe(const char *path, struct directory_probe *ret, struct err *err)
{
    struct statx st;
    struct statfs fs;
    /* statfs() triggers an automount, which statx() alone would describe as an empty directory. */
    if (statfs(path, &fs) < 0 ||
        statx(AT_FDCWD, path, 0, STATX_BASIC_STATS | STATX_BTIME | STATX_MNT_ID, &st) < 0) {
        if (errno != ENOENT && errno != ENOTDIR)
            return err_errno(err, errno, "access %.150s", path);
        *ret = (struct directory_probe){.kind = PROBED_MISSING};
        return 0;
    }
    uint64_t born_ns = (uint64_t)st.stx_btime.tv_sec * 1000 * NS_PER_MS + st.stx_btime.tv_nsec;
    *ret = (struct directory_probe){
        .kind = S_ISDIR(st.stx_mode)   ? PROBED_DIRECTORY
                : S_ISREG(st.stx_mode) ? PROBED_FILE
                                       : PROBED_OTHER,
        .id = {.inode = (int64_t)st.stx_ino,
               .born_ns = st.stx_mask & STATX_BTIME ? (int64_t)born_ns : 0,
               .fs_type = (int64_t)fs.f_type},
        .mount_depth = mount_depth(path, st.stx_mnt_id),
        .changed_ms = ms_of(st.stx_ctime),
        .size_bytes = (int64_t)st.stx_size,
        .in_memory = fs.f_type == TMPFS_MAGIC || (uint32_t)fs.f_type == RAMFS_MAGIC};
    return 0;
}

/* A search for the first entry that @matches accepts. */
struct search {
    bool (*matches)(const struct search *search, const struct statx *st);
    int64_t entries_left;
    bool if_unsure; /* the result when the search cannot be finished */
    int inotify_fd;
    int64_t now_ms, window_ms;
    int64_t *newest_ms;
};

static bool is_ignored(const char *name)
{
    static const char *const names[] = {".", "..", "lost+found", ".gitkeep", ".keep", ".gitignore"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (str_equal(name, names[i]))
            return true;
    return false;
}

static void watch(int inotify_fd, int fd)
{
    char path[32];
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (inotify_fd >= 0)
        inotify_add_watch(inotify_fd, path, IN_CREATE | IN_MOVED_TO | IN_ONESHOT);
}

static bool search_in(struct search *search, int parent, const char *name, int depth)
{
    int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC | (depth > 0 ? O_NOFOLLOW : 0);
    int fd = depth < DEPTH_MAX ? openat(parent, name, flags) : -1;
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    bool found = false;
    if (!dir) {
        bool gone = depth < DEPTH_MAX && errno == ENOENT;
        if (fd >= 0)
            close(fd);
        return !gone && search->if_unsure;
    }
    watch(search->inotify_fd, fd); /* first, so that no entry falls between watching and reading */
    for (struct dirent *entry; !found && (entry = readdir(dir));) {
        struct statx st;
        if (is_ignored(entry->d_name))
            continue;
        if (--search->entries_left < 0) {
            found = search->if_unsure;
            break;
        }
        if (statx(fd, entry->d_name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC,
                  STATX_TYPE | STATX_CTIME | STATX_MTIME, &st) < 0)
            continue;
        /* Another file system is not entered: its server may be gone. */
        if (st.stx_attributes & (STATX_ATTR_MOUNT_ROOT | STATX_ATTR_AUTOMOUNT))
            found = search->if_unsure;
        else
            found = search->matches(search, &st) ||
                    (S_ISDIR(st.stx_mode) && search_in(search, fd, entry->d_name, depth + 1));
    }
    closedir(dir);
    return found;
}

static bool is_data(const struct search *search, const struct statx *st)
{
    (void)search;
    return S_ISREG(st->stx_mode) || S_ISLNK(st->stx_mode);
}

bool directory_has_data(const char *path, int inotify_fd)
{
    struct search search = {.matches = is_data,
                            .entries_left = DATA_ENTRIES_MAX,
                            .if_unsure = true,
                            .inotify_fd = inotify_fd};
    return search_in(&search, AT_FDCWD, path, 0);
}

static bool is_recent(const struct search *search, const struct statx *st)
{
    return llabs(search->now_ms - ms_of(st->stx_ctime)) < search->window_ms;
}

bool directory_is_changing(const char *path, int64_t window_ms)
{
    struct search search = {.matches = is_recent,
                            .entries_left = CHANGE_ENTRIES_MAX,
                            .inotify_fd = -1,
                            .now_ms = clock_wall_ms(),
                            .window_ms = window_ms};
    return search_in(&search, AT_FDCWD, path, 0);
}

static bool note_newest(const struct search *search, const struct statx *st)
{
    const bool is_future = st->stx_mtime.tv_sec > search->now_ms / 1000 + CLOCK_ERROR_S;
    const int64_t ms = ms_of(is_future || st->stx_mtime.tv_sec < 0 ? st->stx_ctime : st->stx_mtime);
    if (ms > *search->newest_ms)
        *search->newest_ms = ms;
    return false;
}

int64_t directory_modified_ms(const char *path)
{
    int64_t newest_ms = 0;
    struct statx st;
    struct search search = {.matches = note_newest,
                            .entries_left = INT64_MAX,
                            .inotify_fd = -1,
                            .now_ms = clock_wall_ms(),
                            .newest_ms = &newest_ms};
    if (statx(AT_FDCWD, path, 0, STATX_CTIME | STATX_MTIME, &st) == 0)
        note_newest(&search, &st);
    search_in(&search, AT_FDCWD, path, 0);
    return newest_ms;
}
