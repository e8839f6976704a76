/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/container_root.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/common/oci_json.h"
#include "runtime/container/container.h"

#include <fcntl.h>
#include <jansson.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOTE "root"

enum {
    CONFIG_MAX = 4 << 20,
    ABOVE_MAX = 64, /* folders between the process's root and the container's */
};

/* Which folder it is; a mounted file system has its device for itself. */
struct folder {
    unsigned long long device, inode;
};

static bool identify(int fd, struct folder *ret)
{
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return false;
    *ret = (struct folder){.device = st.st_dev, .inode = st.st_ino};
    return true;
}

static bool is_same(const struct folder *a, const struct folder *b)
{
    return a->device == b->device && a->inode == b->inode;
}

int container_root_note(const struct runtime *rt, const char *id, int root_fd, struct err *err)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" NOTE, dir);
    struct folder root = {0};
    identify(root_fd, &root);
    cleanup_free char *text = str_printf("%llu %llu\n", root.device, root.inode);
    return file_write_fast(path, text, strlen(text), 0600, err);
}

static bool read_note(const char *state_dir, struct folder *ret)
{
    cleanup_free char *path = str_printf("%s/" NOTE, state_dir);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, 64, &text, NULL) == 0 &&
           sscanf(text.data, "%llu %llu", &ret->device, &ret->inode) == 2;
}

/* The path of the root in the bundle's config.json, or NULL. */
static char *path_in_bundle(const char *state_dir)
{
    cleanup_free char *path = str_printf("%s/config.json", state_dir);
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, CONFIG_MAX, &text, NULL) < 0)
        return NULL;
    json_t *config = oci_json_parse(text.data);
    const char *root = json_string_value(json_object_get(json_object_get(config, "root"), "path"));
    char *found = root && root[0] == '/' ? str_copy(root) : NULL;
    json_decref(config);
    return found;
}

static int open_folder(int dir_fd, const char *path)
{
    return openat(dir_fd, path, O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/* Take @path below the process if it is @wanted. */
static bool take(struct container_root *root, const char *path, const struct folder *wanted)
{
    struct folder found;
    cleanup_close int fd = open_folder(root->process_fd, path);
    if (!identify(fd, &found) || !is_same(&found, wanted))
        return false;
    root->path = str_copy(path);
    root->fd = steal_fd(&fd);
    return true;
}

/* The process's root, or a folder above it. */
static bool take_upwards(struct container_root *root, const struct folder *wanted)
{
    cleanup_buf struct buf path = BUF_INIT;
    struct folder last = {0}, here;
    buf_puts(&path, "root");
    for (int i = 0; i < ABOVE_MAX; i++) {
        if (take(root, path.data, wanted))
            return true;
        cleanup_close int fd = open_folder(root->process_fd, path.data);
        if (!identify(fd, &here) || is_same(&here, &last))
            return false;
        last = here;
        buf_puts(&path, "/..");
    }
    return false;
}

static bool take_in_bundle(struct container_root *root, const char *state_dir,
                           const struct folder *wanted)
{
    cleanup_free char *bundled = path_in_bundle(state_dir);
    cleanup_free char *path = str_printf("root%s", str_or_empty(bundled));
    root->apart = bundled && take(root, path, wanted);
    return root->apart;
}

/* Of a run that an earlier release started nothing is noted: whatever is not this machine's. */
static bool take_unknown(struct container_root *root)
{
    struct folder own, its;
    cleanup_close int own_fd = open_folder(AT_FDCWD, "/");
    cleanup_close int its_fd = open_folder(root->process_fd, "root");
    return identify(own_fd, &own) && identify(its_fd, &its) && !is_same(&own, &its) &&
           take(root, "root", &its);
}

int container_root_find(struct runtime *rt, const char *id, struct container_root *ret,
                        struct err *err)
{
    struct container_state state, after;
    struct folder wanted;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    if (state.status != CONTAINER_RUNNING || state.pid <= 0)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    cleanup_free char *state_dir = container_state_dir(rt, id);
    cleanup_free char *process = str_printf("/proc/%d", (int)state.pid);
    struct container_root root = CONTAINER_ROOT_NONE;
    root.process_fd = open(process, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool known = read_note(state_dir, &wanted);
    bool found = root.process_fd >= 0 &&
                 (known ? take_upwards(&root, &wanted) || take_in_bundle(&root, state_dir, &wanted)
                        : take_unknown(&root));
    /* The number was that process's when its folder was opened, if it still is. */
    if (root.process_fd < 0 || container_state(rt, id, &after, NULL) < 0 || after.pid != state.pid)
        rv = err_set(err, ERR_NOTFOUND,
                     "container %s has just exited; try again to access its files", id);
    else if (!found)
        rv = err_set(err, ERR_UNSUPPORTED,
                     "cannot access the files of container %s while it is running: its OCI runtime "
                     "hides them from the host; stop it first",
                     id);
    if (rv < 0)
        container_root_release(&root);
    else
        *ret = root;
    return rv;
}

void container_root_release(struct container_root *root)
{
    if (root->process_fd >= 0)
        close(root->process_fd);
    if (root->fd >= 0)
        close(root->fd);
    free(root->path);
    *root = CONTAINER_ROOT_NONE;
}
