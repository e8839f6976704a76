/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/moment/view.h"

#include "base/base.h"
#include "base/os/thread.h"
#include "runtime/moment/moment.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fuse.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
    PROTOCOL_MINOR = 31, /* that of Linux 5.10 */
    REPLY_BYTES = 1 << 20,
    WRITE_BYTES = 4096,
    REQUEST_BYTES = 2 * FUSE_MIN_READ_BUFFER,
    OPEN_FILES_MAX = 256,
    SMALL_BYTES = 256 << 10,
    VALID_S = 365 * 24 * 3600, /* nothing ever changes */
    DISK_SHIFT = 56,           /* tells the inode numbers of inner file systems apart */
    IOPRIO_OF_THREAD = 1,
    LOWEST_IOPRIO = 2 << 13 | 7,
};

struct view {
    struct moment *moment;
    const struct moment_draft *draft;
    const struct listing *listing;
    int device_fd, mount_fd, stop_fd;
    pthread_t thread;
    struct moment_file *files[OPEN_FILES_MAX];
    struct err failure;
    alignas(uint64_t) char request[REQUEST_BYTES + 1];
    alignas(uint64_t) char reply[REPLY_BYTES];
};

/* --- requests ---------------------------------------------------------------------------------
 * Each writes its reply to view.reply, and returns the length or a negative errno. */

static int64_t put_reply(struct view *view, const void *data, size_t len)
{
    memcpy(view->reply, data, len);
    return (int64_t)len;
}

static uint64_t node_of(const struct view *view, const struct listing_entry *entry)
{
    return FUSE_ROOT_ID + (uint64_t)(entry - view->listing->entries);
}

static struct fuse_entry_out describe_node(const struct view *view,
                                           const struct listing_entry *entry)
{
    const struct listing_entry seen = moment_describe(view->moment, entry);
    const unsigned minor_number = minor(seen.special);
    return (struct fuse_entry_out){
        .nodeid = node_of(view, entry),
        .entry_valid = VALID_S,
        .attr_valid = VALID_S,
        .attr = {.ino = seen.inode ^ (uint64_t)seen.disk << DISK_SHIFT,
                 .size = (uint64_t)seen.size,
                 .blocks = (uint64_t)howmany(seen.stored_bytes, S_BLKSIZE),
                 .atime = (uint64_t)seen.modified.tv_sec,
                 .atimensec = (uint32_t)seen.modified.tv_nsec,
                 .mtime = (uint64_t)seen.modified.tv_sec,
                 .mtimensec = (uint32_t)seen.modified.tv_nsec,
                 .ctime = (uint64_t)(seen.changed_ns / 1000000000),
                 .ctimensec = (uint32_t)(seen.changed_ns % 1000000000),
                 .mode = seen.mode,
                 .nlink = seen.links,
                 .uid = seen.uid,
                 .gid = seen.gid,
                 .rdev = (minor_number & 0xff) | major(seen.special) << 8 |
                         (minor_number & ~0xffU) << 12}};
}

static int64_t serve_init(struct view *view, const struct fuse_init_in *in)
{
    const struct fuse_init_out out = {
        .major = FUSE_KERNEL_VERSION,
        .minor = PROTOCOL_MINOR,
        .flags = in->flags & (FUSE_DO_READDIRPLUS | FUSE_POSIX_ACL | FUSE_MAX_PAGES),
        .max_write = WRITE_BYTES,
        .time_gran = 1,
        .max_pages = (uint16_t)(REPLY_BYTES / getpagesize())};
    return put_reply(view, &out, sizeof(out));
}

static int64_t serve_lookup(struct view *view, const struct listing_entry *directory,
                            const char *name)
{
    const struct listing_entry *entry = listing_child(view->listing, directory, name);
    if (!entry)
        return -ENOENT;
    const struct fuse_entry_out out = describe_node(view, entry);
    return put_reply(view, &out, sizeof(out));
}

static int64_t serve_getattr(struct view *view, const struct listing_entry *entry)
{
    const struct fuse_attr_out out = {.attr_valid = VALID_S,
                                      .attr = describe_node(view, entry).attr};
    return put_reply(view, &out, sizeof(out));
}

static int64_t serve_readdir(struct view *view, const struct listing_entry *directory,
                             const struct fuse_read_in *in)
{
    size_t len = 0;
    for (uint64_t i = in->offset; i < directory->children; i++) {
        const struct listing_entry *entry = &view->listing->entries[directory->first + i];
        const char *name = listing_name(view->listing, entry);
        struct fuse_direntplus out = {.entry_out = describe_node(view, entry),
                                      .dirent = {.off = i + 1,
                                                 .namelen = (uint32_t)strlen(name),
                                                 .type = IFTODT(entry->mode)}};
        const size_t size = FUSE_DIRENTPLUS_SIZE(&out);
        if (len + size > MIN(in->size, REPLY_BYTES))
            break;
        out.dirent.ino = out.entry_out.attr.ino;
        memset(view->reply + len, 0, size);
        memcpy(view->reply + len, &out, FUSE_NAME_OFFSET_DIRENTPLUS);
        memcpy(view->reply + len + FUSE_NAME_OFFSET_DIRENTPLUS, name, out.dirent.namelen);
        len += size;
    }
    return (int64_t)len;
}

/* @name is NULL for the list of names. After ENOSYS, the kernel asks for no other file. */
static int64_t serve_attribute(struct view *view, const struct listing_entry *entry,
                               const struct fuse_getxattr_in *in, const char *name)
{
    struct tree_bytes list = listing_attributes(view->listing, entry), value;
    int64_t len = name ? -ENODATA : 0;
    if (!view->listing->has_attributes)
        return -ENOSYS;
    for (const char *next; (next = tree_attribute_next(&list, &value));) {
        if (name && str_equal(name, next))
            len = put_reply(view, value.data, value.len);
        if (!name)
            len = stpcpy(view->reply + len, next) + 1 - view->reply;
    }
    if (len >= 0 && in->size == 0)
        return put_reply(view, &(struct fuse_getxattr_out){.size = (uint32_t)len},
                         sizeof(struct fuse_getxattr_out));
    return len > in->size ? -ERANGE : len;
}

/* The data are in view.reply. Returns false if the kernel refuses. */
static bool notify_kernel(struct view *view, int code, void *head, size_t head_len, size_t data_len)
{
    struct fuse_out_header out = {.len = (uint32_t)(sizeof(out) + head_len + data_len),
                                  .error = code};
    const struct iovec parts[] = {{&out, sizeof(out)}, {head, head_len}, {view->reply, data_len}};
    return writev(view->device_fd, parts, ARRAY_SIZE(parts)) == out.len;
}

static bool is_small(const struct view *view, const struct listing_entry *entry)
{
    return moment_describe(view->moment, entry).size <= SMALL_BYTES;
}

/* Returns true if the page cache has all of the file now. That spares the requests to read it. */
static bool store_in_cache(struct view *view, const struct listing_entry *entry,
                           struct moment_file *file)
{
    const int64_t size = moment_describe(view->moment, entry).size;
    struct fuse_notify_store_out store = {.nodeid = node_of(view, entry), .size = (uint32_t)size};
    return size == 0 ||
           (moment_read(file, view->reply, (size_t)size, 0, &(struct err){0}) == size &&
            notify_kernel(view, FUSE_NOTIFY_STORE, &store, sizeof(store), (size_t)size));
}

/* Direct reads come in the program's order, and put no second copy into the page cache. A small
 * file is there only while it is open. */
static int64_t serve_open(struct view *view, const struct listing_entry *entry)
{
    struct fuse_open_out out = {.open_flags = FOPEN_DIRECT_IO};
    while (out.fh < OPEN_FILES_MAX && view->files[out.fh])
        out.fh++;
    if (out.fh == OPEN_FILES_MAX || !S_ISREG(entry->mode))
        return -EMFILE;
    view->files[out.fh] = moment_open(view->moment, entry, view->draft);
    if (!view->files[out.fh])
        return -errno;
    if (is_small(view, entry) && store_in_cache(view, entry, view->files[out.fh]))
        out.open_flags = FOPEN_KEEP_CACHE;
    return put_reply(view, &out, sizeof(out));
}

static int64_t serve_read(struct view *view, const struct listing_entry *entry,
                          const struct fuse_read_in *in)
{
    struct err err;
    if (in->fh >= OPEN_FILES_MAX || !view->files[in->fh] || in->size > REPLY_BYTES ||
        in->offset > INT64_MAX - REPLY_BYTES)
        return -EINVAL;
    const int64_t n =
        moment_read(view->files[in->fh], view->reply, in->size, (int64_t)in->offset, &err);
    if (n < 0 && view->failure.code == 0) {
        cleanup_free char *path = listing_path(view->listing, entry);
        view->failure = err;
        err_wrap(&view->failure, "cannot back up ./%.100s", path);
    }
    return n < 0 ? -EIO : n;
}

static int64_t serve_release(struct view *view, const struct listing_entry *entry,
                             const struct fuse_release_in *in)
{
    struct fuse_notify_inval_inode_out drop = {.ino = node_of(view, entry)};
    if (is_small(view, entry))
        notify_kernel(view, FUSE_NOTIFY_INVAL_INODE, &drop, sizeof(drop), 0);
    if (in->fh < OPEN_FILES_MAX)
        moment_close(steal(&view->files[in->fh]));
    return 0;
}

static int64_t serve_request(struct view *view, const struct fuse_in_header *header)
{
    const void *in = header + 1;
    if (header->opcode == FUSE_INIT)
        return serve_init(view, in);
    if (header->nodeid - FUSE_ROOT_ID >= view->listing->entries_n)
        return -ENOSYS;
    const struct listing_entry *entry = &view->listing->entries[header->nodeid - FUSE_ROOT_ID];
    const struct tree_bytes link = listing_link(view->listing, entry);
    switch (header->opcode) {
    case FUSE_LOOKUP:
        return serve_lookup(view, entry, in);
    case FUSE_GETATTR:
        return serve_getattr(view, entry);
    case FUSE_READLINK:
        return put_reply(view, link.data, link.len);
    case FUSE_OPENDIR:
        return put_reply(view,
                         &(struct fuse_open_out){.open_flags = FOPEN_CACHE_DIR | FOPEN_KEEP_CACHE},
                         sizeof(struct fuse_open_out));
    case FUSE_READDIRPLUS:
        return serve_readdir(view, entry, in);
    case FUSE_RELEASEDIR:
        return 0;
    case FUSE_LISTXATTR:
        return serve_attribute(view, entry, in, NULL);
    case FUSE_GETXATTR:
        return serve_attribute(view, entry, in, (const char *)in + sizeof(struct fuse_getxattr_in));
    case FUSE_OPEN:
        return serve_open(view, entry);
    case FUSE_READ:
        return serve_read(view, entry, in);
    case FUSE_RELEASE:
        return serve_release(view, entry, in);
    case FUSE_STATFS:
        return put_reply(view, &(struct fuse_statfs_out){.st.namelen = NAME_MAX},
                         sizeof(struct fuse_statfs_out));
    default:
        return -ENOSYS;
    }
}

/* --- the thread ------------------------------------------------------------------------------- */

static void answer_request(struct view *view)
{
    const struct fuse_in_header *header = (const void *)view->request;
    if (header->opcode == FUSE_FORGET || header->opcode == FUSE_BATCH_FORGET ||
        header->opcode == FUSE_INTERRUPT)
        return;
    const int64_t result = serve_request(view, header);
    struct fuse_out_header out = {.len = (uint32_t)(sizeof(out) + (size_t)MAX(result, 0)),
                                  .error = (int32_t)MIN(result, 0),
                                  .unique = header->unique};
    const struct iovec parts[] = {{&out, sizeof(out)}, {view->reply, out.len - sizeof(out)}};
    /* It fails if the program has gone meanwhile. */
    if (writev(view->device_fd, parts, ARRAY_SIZE(parts)) < 0 && errno != ENOENT &&
        errno != ENODEV && view->failure.code == 0)
        err_errno(&view->failure, errno, "answer a request of FUSE");
}

static void *serve_view(void *arg)
{
    struct view *view = arg;
    struct pollfd fds[] = {{view->device_fd, POLLIN, 0}, {view->stop_fd, POLLIN, 0}};
    syscall(SYS_ioprio_set, IOPRIO_OF_THREAD, 0, LOWEST_IOPRIO);
    while (TEMP_FAILURE_RETRY(poll(fds, ARRAY_SIZE(fds), -1)) > 0 && !fds[1].revents) {
        const ssize_t n = read(view->device_fd, view->request, REQUEST_BYTES);
        if (n < 0 && errno != EAGAIN && errno != EINTR && errno != ENOENT)
            break;
        if (n < (ssize_t)sizeof(struct fuse_in_header))
            continue;
        view->request[n] = '\0';
        answer_request(view);
    }
    return NULL;
}

static int mount_fuse(mode_t type, int *ret_device_fd, int *ret_mount_fd, struct err *err)
{
    cleanup_close int device_fd = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (device_fd < 0)
        return err_errno(err, errno, "open /dev/fuse");
    cleanup_free char *number = str_printf("%d", device_fd);
    cleanup_free char *mode = str_printf("%o", type);
    const char *const options[][2] = {
        {"fd", number}, {"rootmode", mode}, {"user_id", "0"}, {"group_id", "0"}};
    cleanup_close int fs_fd = fsopen("fuse", FSOPEN_CLOEXEC);
    int rv = fs_fd < 0 ? -1 : fsconfig(fs_fd, FSCONFIG_SET_FLAG, "ro", NULL, 0);
    for (size_t i = 0; i < ARRAY_SIZE(options) && rv == 0; i++)
        rv = fsconfig(fs_fd, FSCONFIG_SET_STRING, options[i][0], options[i][1], 0);
    if (rv == 0 && fsconfig(fs_fd, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
        *ret_mount_fd =
            fsmount(fs_fd, FSMOUNT_CLOEXEC,
                    MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
    if (*ret_mount_fd < 0)
        return err_errno(err, errno, "mount a FUSE file system");
    *ret_device_fd = steal_fd(&device_fd);
    return 0;
}

int view_check(struct err *err)
{
    cleanup_close int mount_fd = -1;
    cleanup_close int device_fd = -1;
    return mount_fuse(S_IFDIR, &device_fd, &mount_fd, err);
}

/* The kernel takes about 2 s to forget a million files, which nobody has to wait for. */
static void *close_mount(void *arg)
{
    cleanup_free struct view *view = arg;
    cleanup_close_fn(&view->mount_fd);
    return NULL;
}

void view_free(struct view *view)
{
    if (!view)
        return;
    cleanup_close_fn(&view->device_fd);
    cleanup_close_fn(&view->stop_fd);
    if (view->mount_fd < 0 || !thread_start(close_mount, view))
        close_mount(view);
}

int view_start(struct moment *moment, const struct moment_draft *draft, struct view **ret,
               struct err *err)
{
    struct view *view = mem_alloc(1, sizeof(*view));
    view->moment = moment;
    view->draft = draft;
    view->listing = moment_listing(moment);
    view->device_fd = view->mount_fd = -1;
    view->stop_fd = eventfd(0, EFD_CLOEXEC);
    int rv = view->stop_fd < 0 ? err_errno(err, errno, "create an eventfd")
                               : mount_fuse(view->listing->entries->mode & S_IFMT, &view->device_fd,
                                            &view->mount_fd, err);
    const int errnum = rv < 0 ? 0 : pthread_create(&view->thread, NULL, serve_view, view);
    if (errnum != 0)
        rv = err_errno(err, errnum, "start a thread");
    if (rv < 0)
        view_free(view);
    else
        *ret = view;
    return rv;
}

int view_mount_fd(const struct view *view)
{
    return view->mount_fd;
}

int view_stop(struct view *view, struct err *err)
{
    check(eventfd_write(view->stop_fd, 1) == 0 && pthread_join(view->thread, NULL) == 0);
    close(steal_fd(&view->device_fd)); /* fails every request that is still waiting */
    for (size_t i = 0; i < OPEN_FILES_MAX; i++)
        moment_close(steal(&view->files[i]));
    if (view->failure.code != 0)
        *err = view->failure;
    return view->failure.code;
}
