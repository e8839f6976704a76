/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/files/copy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/user_namespace.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/idmap.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/container_root.h"
#include "runtime/container/mounts/snapshot.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/image_store.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

/* What the helper works on. */
struct place {
    int fd;     /* its descriptor 3 */
    char *root; /* fd is a folder of /proc, and this the container's root from there; else NULL */
    char *path; /* in there */
    uint32_t first_id; /* of its user namespace; 0: it has none */
};

static void place_release(struct place *p)
{
    if (p->fd >= 0)
        close(p->fd);
    free(p->root);
    free(p->path);
}

/* --- where ------------------------------------------------------------------------------------ */

/* "/a//b/../c" → "/a/c", by the text alone; a slash or dot at its end stays. */
static char *clean_path(const char *path)
{
    char *out = mem_alloc(strlen(path) + 2, 1);
    size_t n = 0;
    for (const char *p = path; *p;) {
        size_t len = strcspn(p, "/");
        bool dot = len == 1 && p[0] == '.' && p[1] == '/',
             up = len == 2 && p[0] == '.' && p[1] == '.';
        if (up)
            while (n > 0 && out[--n] != '/')
                ;
        else if (len > 0 && !dot) {
            out[n++] = '/';
            memcpy(out + n, p, len);
            n += len;
        }
        p += len;
        p += *p == '/';
        if (!*p && p[-1] == '/')
            out[n++] = '/';
    }
    if (n == 0)
        out[n++] = '/';
    out[n] = '\0';
    return out;
}

static int clone_tree(const char *path, struct place *ret, struct err *err)
{
    ret->fd = (int)syscall(SYS_open_tree, AT_FDCWD, path,
                           OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
    return ret->fd < 0 ? err_errno(err, errno, "open %.150s", path) : 0;
}

static int clone_source(const struct container_mount *mount, struct place *ret, struct err *err)
{
    cleanup_close int source = subpath_open(mount, err);
    if (source < 0)
        return source;
    ret->fd = (int)syscall(SYS_open_tree, source, "",
                           OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE | AT_EMPTY_PATH);
    return ret->fd < 0 ? err_errno(err, errno, "open %.150s", mount->source) : 0;
}

/* The mount of @spec that @path is in: the longest target that begins it. */
static const struct container_mount *mount_of(const struct container_spec *spec, const char *path)
{
    const struct container_mount *best = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct container_mount *m = &spec->mounts[i];
        size_t len = strlen(m->target);
        if (strncmp(path, m->target, len) == 0 && (path[len] == '/' || path[len] == '\0') &&
            (!best || len > strlen(best->target)))
            best = m;
    }
    return best;
}

static int mount_root(struct runtime *rt, const char *id, const struct container_record *record,
                      struct place *ret, struct err *err)
{
    struct image image = {0};
    int rv = image_find(rt, record->image_digest, &image, err);
    if (rv < 0)
        return rv;
    cleanup_free char *dir = container_data_dir(rt, id);
    cleanup_free char *scratch = str_printf("%s/copy-%s", rt->run_dir, id);
    if ((rv = file_mkdirs(scratch, 0700, err)) == 0)
        rv = snapshot_mount(dir, (const char *const *)image.layer_dirs, scratch, &ret->fd, err);
    rmdir(scratch);
    image_release(&image);
    return rv;
}

static int find_stopped(struct runtime *rt, const char *id, const char *path, bool writing,
                        struct place *ret, struct err *err)
{
    cleanup_record struct container_record record = {0};
    int rv = container_record_load(rt, id, &record, err);
    if (rv < 0)
        return rv;
    subpath_find_bases(rt, &record.spec);
    const struct container_mount *m = mount_of(&record.spec, path);
    if (writing && (m ? m->read_only : record.spec.read_only))
        return err_set(err, ERR_DENIED, "%.100s is read-only in container %s", path, id);
    struct stat st;
    if (m && stat(m->source, &st) == 0 && S_ISDIR(st.st_mode)) {
        const char *rest = path + strlen(m->target);
        ret->path = str_printf("/%s", *rest == '/' ? rest + 1 : rest);
        return clone_source(m, ret, err);
    }
    ret->path = str_copy(path);
    return mount_root(rt, id, &record, ret, err);
}

static int find_place(struct runtime *rt, const char *id, const char *path, bool writing,
                      struct place *ret, struct err *err)
{
    struct container_state state;
    *ret = (struct place){.fd = -1};
    if (!*path || strlen(path) >= 4096)
        return err_set(err, ERR_INVALID, "the path is empty or too long");
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    cleanup_free char *clean = clean_path(path);
    if (state.status != CONTAINER_RUNNING)
        return find_stopped(rt, id, clean, writing, ret, err);
    /* A stopped one's files are on the disk as it sees them. */
    cleanup_record struct container_record record = {0};
    if ((rv = container_record_load(rt, id, &record, err)) < 0 ||
        (options_have_userns(&record.spec.options) &&
         (rv = idmap_base(rt, id, &ret->first_id, err)) < 0))
        return rv;
    struct container_root root = CONTAINER_ROOT_NONE;
    if ((rv = container_root_find(rt, id, &root, err)) < 0)
        return rv == ERR_NOTFOUND
                   ? err_set(err, ERR_BUSY, "container %s has just exited; try again", id)
                   : rv;
    ret->fd = steal_fd(&root.process_fd);
    ret->root = steal(&root.path);
    ret->path = str_copy(path);
    container_root_release(&root);
    return 0;
}

/* --- the helper ------------------------------------------------------------------------------- */

static int run(struct runtime *rt, struct image_helper_job *job, const struct place *place,
               const char *mode, int64_t max_bytes, const char *path, const char *flag,
               struct err *err)
{
    char max[24], first_id[16];
    cleanup_free char *folder = str_printf("%s/empty", rt->run_dir);
    int rv = file_mkdirs(folder, 0755, err);
    if (rv < 0)
        return rv;
    snprintf(max, sizeof(max), "%lld", (long long)max_bytes);
    snprintf(first_id, sizeof(first_id), "%u", place->first_id);
    const char *const argv[] = {mode, folder, max,      place->root ? place->root : "tree",
                                path, flag,   first_id, NULL};
    job->argv = argv;
    job->input_fd = place->fd;
    return image_helper_run(rt, job, err);
}

static int on_look(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                   struct err *err)
{
    struct container_file *f = arg;
    int parent, end = 0;
    unsigned mode;
    long long size;
    (void)ret_answer;
    if (n == 2 && strcmp(words[0], "time") == 0) {
        f->modified_s = strtoll(words[1], NULL, 10);
        return 0;
    }
    if (n != 2 || strcmp(words[0], "look") != 0 || !image_helper_decode(words[1]) ||
        sscanf(words[1], "%7s %d %u %lld %n", f->kind, &parent, &mode, &size, &end) != 4 || !end)
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    f->parent = parent != 0;
    f->mode = mode;
    f->size = size;
    str_fill(f->link, sizeof(f->link), words[1] + end);
    return 0;
}

int container_look(struct runtime *rt, const char *id, const char *path, struct container_file *ret,
                   struct err *err)
{
    struct place place;
    struct container_file file = {0};
    struct image_helper_job job = {.label = id, .second_fd = -1, .on_line = on_look, .arg = &file};
    int rv = find_place(rt, id, path, false, &place, err);
    if (rv == 0)
        rv = run(rt, &job, &place, "tar-look", 1, place.path, "1", err);
    place_release(&place);
    if (rv == 0)
        *ret = file;
    return rv;
}

int container_copy_out(struct runtime *rt, const char *id, const char *path, int fd,
                       int64_t max_bytes, image_progress_cb progress, void *arg, struct err *err)
{
    return container_copy_out_as(rt, id, path, (struct copy_form){0}, fd, max_bytes, progress, arg,
                                 err);
}

int container_copy_out_as(struct runtime *rt, const char *id, const char *path,
                          struct copy_form form, int fd, int64_t max_bytes,
                          image_progress_cb progress, void *arg, struct err *err)
{
    cleanup_free char *flag = form.bare   ? str_copy("bare")
                              : form.name ? str_printf("=%s", form.name)
                                          : str_copy("0");
    struct place place;
    struct image_helper_job job = {
        .label = id, .second_fd = fd, .progress = progress, .progress_arg = arg};
    int rv = find_place(rt, id, path, false, &place, err);
    if (rv == 0)
        rv = run(rt, &job, &place, "tar-out", max_bytes, place.path, flag, err);
    place_release(&place);
    return rv < 0 ? err_wrap(err, "copy from container %s", id) : 0;
}

/* @owners is the flag of wherry-image's tar-in. */
static int copy_in(struct runtime *rt, const char *id, const char *path, int fd, const char *owners,
                   image_progress_cb progress, void *arg, struct err *err)
{
    struct place place;
    struct image_helper_job job = {
        .label = id, .second_fd = fd, .progress = progress, .progress_arg = arg};
    int64_t room = image_store_room(rt);
    if (room == 0)
        return err_set(err, ERR_NOSPACE, "no space left in %s", rt->data_dir);
    int rv = find_place(rt, id, path, true, &place, err);
    if (rv == 0)
        rv = run(rt, &job, &place, "tar-in", room, place.path, owners, err);
    place_release(&place);
    return rv < 0 ? err_wrap(err, "copy into container %s", id) : 0;
}

int container_copy_in(struct runtime *rt, const char *id, const char *path, int fd, bool owners,
                      image_progress_cb progress, void *arg, struct err *err)
{
    return copy_in(rt, id, path, fd, owners ? "1" : "0", progress, arg, err);
}

static int find_user(struct runtime *rt, const char *id, const struct container_record *record,
                     const char *name, struct rootfs_user *ret, struct err *err)
{
    struct container_root root = CONTAINER_ROOT_NONE;
    struct place stopped = {.fd = -1};
    int rv = container_root_find(rt, id, &root, err);
    if (rv == ERR_NOTFOUND)
        rv = mount_root(rt, id, record, &stopped, err);
    if (rv == 0)
        rv = rootfs_user(stopped.fd >= 0 ? stopped.fd : root.fd, name, ret, err);
    container_root_release(&root);
    place_release(&stopped);
    return rv;
}

int container_copy_in_for_user(struct runtime *rt, const char *id, const char *path, int fd,
                               image_progress_cb progress, void *arg, struct err *err)
{
    cleanup_record struct container_record record = {0};
    struct image image = {0};
    struct rootfs_user user = {0};
    char owners[32] = "1";
    int rv = container_record_load(rt, id, &record, err);
    if (rv < 0 || (rv = image_find(rt, record.image_digest, &image, err)) < 0)
        return rv;
    const char *name =
        *str_or_empty(record.spec.user) ? record.spec.user : str_or_empty(image.user);
    if (*name && (rv = find_user(rt, id, &record, name, &user, err)) == 0)
        snprintf(owners, sizeof(owners), "=%u:%u", user.uid, user.gid);
    image_release(&image);
    return rv < 0 ? rv : copy_in(rt, id, path, fd, owners, progress, arg, err);
}

int folder_copy_in(struct runtime *rt, const char *path, int fd, int64_t max_bytes, struct err *err)
{
    struct place place = {.fd = -1};
    struct image_helper_job job = {.label = "archive", .second_fd = fd};
    int rv = clone_tree(path, &place, err);
    if (rv == 0)
        rv = run(rt, &job, &place, "tar-in", max_bytes, "/", "0", err);
    place_release(&place);
    return rv;
}

/* --- the writable layer ----------------------------------------------------------------------- */

struct layer_copy {
    int upper_fd;
};

/* trusted.overlay.* is only for those with CAP_SYS_ADMIN to see, which the helper has not. */
static int on_layer_line(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                         struct err *err)
{
    struct layer_copy *l = arg;
    char value[2] = "";
    if (n != 2 || strcmp(words[0], "opaque") != 0 || !image_helper_decode(words[1]))
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    cleanup_close int fd = (int)syscall(SYS_openat2, l->upper_fd, words[1], &how, sizeof(how));
    bool opaque =
        fd >= 0 && fgetxattr(fd, OVERLAY_OPAQUE, value, sizeof(value)) > 0 && value[0] == 'y';
    *ret_answer = opaque ? IMAGE_ANSWER_YES : IMAGE_ANSWER_NO;
    return 0;
}

int copy_layer(struct runtime *rt, const char *id, int fd, int64_t max_bytes,
               image_progress_cb progress, void *arg, struct err *err)
{
    cleanup_free char *dir = container_data_dir(rt, id);
    cleanup_free char *upper = str_printf("%s/upper", dir);
    cleanup_close int upper_fd = open(upper, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct layer_copy l = {.upper_fd = upper_fd};
    struct place place = {.fd = -1};
    struct image_helper_job job = {.label = id,
                                   .second_fd = fd,
                                   .progress = progress,
                                   .progress_arg = arg,
                                   .on_line = on_layer_line,
                                   .arg = &l};
    if (upper_fd < 0)
        return err_errno(err, errno, "open %s", upper);
    int rv = clone_tree(upper, &place, err);
    if (rv == 0)
        rv = run(rt, &job, &place, "tar-layer", max_bytes, "/", "0", err);
    place_release(&place);
    return rv;
}
