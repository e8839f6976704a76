/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/live_checkpoint.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/checkpoint.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/mounts/scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#define LIVE_DIR "live"
/* The first two are deleted before the container is thawed, and the last one afterwards. */
#define FILE_COMPLETE LIVE_DIR "/complete"
#define FILE_HELD     LIVE_DIR "/held"
#define FILE_MOVE     LIVE_DIR "/move"

static const char *const part_names[CHECKPOINT_PARTS] = {
    [CHECKPOINT_LAYER] = "upper",
    [CHECKPOINT_SCRATCH] = CONTAINER_DIR_TEMP,
    [CHECKPOINT_MEMORY] = LIVE_DIR "/" CHECKPOINT_IMAGES,
};

char *live_checkpoint_dir(const struct runtime *rt, const char *id)
{
    return container_file_path(rt, id, LIVE_DIR);
}

static bool has_file(const struct runtime *rt, const char *id, const char *name)
{
    cleanup_free char *path = container_file_path(rt, id, name);
    return file_exists(path);
}

static void remove_file(const struct runtime *rt, const char *id, const char *name)
{
    cleanup_free char *path = container_file_path(rt, id, name);
    unlink(path);
}

bool live_checkpoint_holds(const struct runtime *rt, const char *id)
{
    return has_file(rt, id, FILE_HELD);
}

int64_t live_checkpoint_move(const struct runtime *rt, const char *id)
{
    cleanup_free char *path = container_file_path(rt, id, FILE_MOVE);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, 32, &text, NULL) == 0 ? strtoll(str_or_empty(text.data), NULL, 10) : 0;
}

int live_checkpoint_discard(struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *dir = live_checkpoint_dir(rt, id);
    struct err why;
    remove_file(rt, id, FILE_COMPLETE);
    remove_file(rt, id, FILE_HELD);
    if (has_file(rt, id, FILE_MOVE) && container_resume(rt, id, &why) < 0 &&
        why.code != ERR_NOTFOUND)
        return err_set_from(err, &why, why.code, "%s", why.msg);
    remove_file(rt, id, FILE_MOVE); /* a full disk may keep the rest from being removed */
    return file_remove_tree(dir, err);
}

/* After a power cut, the container must not start again before the move's result is known. */
static int hold(struct runtime *rt, const char *id, int64_t move, struct err *err)
{
    cleanup_free char *data = container_file_path(rt, id, ".");
    cleanup_free char *move_path = container_file_path(rt, id, FILE_MOVE);
    cleanup_free char *held_path = container_file_path(rt, id, FILE_HELD);
    cleanup_free char *text = str_printf("%" PRId64 "\n", move);
    remove_file(rt, id, FILE_COMPLETE);
    if (file_write(move_path, text, strlen(text), 0600, err) < 0 || file_sync_dir(data, err) < 0 ||
        file_write_fast(held_path, "", 0, 0600, err) < 0)
        return err->code;
    return container_pause(rt, id, err);
}

int live_checkpoint_write(struct runtime *rt, const char *id, int64_t move, struct err *err)
{
    cleanup_free char *dir = live_checkpoint_dir(rt, id);
    cleanup_free char *complete = container_file_path(rt, id, FILE_COMPLETE);
    struct container_state state;
    if (live_checkpoint_move(rt, id) == move && file_exists(complete))
        return 0; /* its copy may be running by now, so nothing may thaw it */
    if (container_state(rt, id, &state, err) < 0 || file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    /* The OCI runtime inherits the lock, and finishes its work even if this process dies. */
    cleanup_close int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0)
        return err_errno(err, errno, "open %s", dir);
    if (flock(lock, LOCK_EX | LOCK_NB) < 0)
        return err_set(err, ERR_BUSY, "a checkpoint of container %s is still being written", id);
    if (state.paused && state.held_for == 0)
        return err_set(err, ERR_CONFLICT, "it is paused");
    if (hold(rt, id, move, err) == 0 && checkpoint_dump(rt, id, dir, true, lock, err) == 0 &&
        file_write_fast(complete, "", 0, 0600, err) == 0)
        return 0;
    live_checkpoint_discard(rt, id, &(struct err){0});
    return err->code == ERR_BUSY ? (err->code = ERR_FAILED) : err->code;
}

int live_checkpoint_open(struct runtime *rt, const char *id, int64_t move,
                         enum checkpoint_part part, struct err *err)
{
    if (!container_record_id_ok(id) || (unsigned)part >= CHECKPOINT_PARTS ||
        live_checkpoint_move(rt, id) != move || !has_file(rt, id, FILE_COMPLETE))
        return err_set(err, ERR_NOTFOUND, "the checkpoint no longer exists");
    cleanup_free char *path = container_file_path(rt, id, part_names[part]);
    if (file_mkdirs(path, 0700, err) < 0)
        return err->code;
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}

/* The directory itself stays, because it may belong to the project of a disk quota. */
static int empty_directory(const char *path, struct err *err)
{
    DIR *dir = opendir(path);
    int rv = dir ? 0 : err_errno(err, errno, "open %s", path);
    for (struct dirent *e; dir && rv == 0 && (e = readdir(dir));) {
        cleanup_free char *entry = str_printf("%s/%s", path, e->d_name);
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, ".."))
            rv = file_remove_tree(entry, err);
    }
    if (dir)
        closedir(dir);
    return rv;
}

int live_checkpoint_receive(struct runtime *rt, const char *id, enum checkpoint_part part,
                            char **ret_path, struct err *err)
{
    cleanup_free char *path = container_file_path(rt, id, part_names[part]);
    struct container_state state;
    if (container_state(rt, id, &state, err) < 0)
        return err->code;
    if (state.status != CONTAINER_CREATED)
        return err_set(err, ERR_CONFLICT, "container %s has run already", id);
    if (file_mkdirs(path, 0700, err) < 0 || empty_directory(path, err) < 0)
        return err->code;
    *ret_path = steal(&path);
    return 0;
}
