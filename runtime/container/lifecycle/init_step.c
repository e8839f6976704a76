/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/init_step.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/container/mounts/scratch.h"
#include "runtime/container/mounts/snapshot.h"
#include "runtime/image/image.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NOTE "step" /* "STEP DONE LAUNCHED PAST BOOT_ID\n" */
#define DIR_LAYER CONTAINER_DIR_TEMP "/step"

enum {
    ALL_STEPS = INT32_MAX,
    NOTE_BYTES_MAX = 128,
};

struct note {
    long long step;
    long long done; /* before it */
    long long launched;
    long long past;
    bool this_boot;
};

static bool read_note(const struct runtime *rt, const char *id, struct note *ret)
{
    cleanup_free char *path = container_file_path(rt, id, FILE_NOTE);
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, NOTE_BYTES_MAX, &text, NULL) < 0 || text.len == 0)
        return false;
    char *rest = text.data;
    ret->step = strtoll(rest, &rest, 10);
    ret->done = strtoll(rest, &rest, 10);
    ret->launched = strtoll(rest, &rest, 10);
    ret->past = strtoll(rest, &rest, 10);
    /* Without the run directory, the scratch directories in memory are gone too. */
    cleanup_free char *state_dir = container_state_dir(rt, id);
    cleanup_free char *run = str_printf("%s/run", state_dir);
    ret->this_boot = strstr(rest, rt->boot_id) && file_exists(run);
    return true;
}

static int write_note(const struct runtime *rt, const char *id, int64_t step, bool launched,
                      const struct container_state *before, struct err *err)
{
    cleanup_free char *path = container_file_path(rt, id, FILE_NOTE);
    cleanup_free char *text = str_printf(
        "%" PRId64 " %" PRId64 " %d %d %s\n", step, step ? before->steps_done : (int64_t)ALL_STEPS,
        launched, before->past_steps || (step == 0 && launched), rt->boot_id);
    return file_write(path, text, strlen(text), 0600, err);
}

void init_step_read(const struct runtime *rt, const char *id, struct container_state *state)
{
    struct note note;
    if (!read_note(rt, id, &note)) {
        state->past_steps = state->run > 0;
        return;
    }
    if (!note.launched || (!note.this_boot && note.step != 0))
        *state = (struct container_state){.status = CONTAINER_CREATED, .run = state->run};
    state->past_steps = note.past != 0;
    if (!note.this_boot)
        return;
    state->step = note.launched ? note.step : 0;
    state->steps_done = note.done;
    /* A step that was told to stop may exit with 0 without having done its work. */
    cleanup_free char *dir = container_state_dir(rt, id);
    if (state->step != 0 && state->status == CONTAINER_EXITED && state->exit_code == 0 &&
        container_stop_due(dir, state->run) == 0)
        state->steps_done = state->step;
}

static int remove_exit(const char *dir, struct err *err)
{
    cleanup_free char *path = str_printf("%s/" SHIM_FILE_EXIT, dir);
    return unlink(path) < 0 && errno != ENOENT ? err_errno(err, errno, "remove %s", path) : 0;
}

/* A container without steps has no note, and a restart of its own program changes none. */
static bool needs_note(const struct runtime *rt, const char *id, int64_t step)
{
    struct note note;
    return step != 0 ||
           (read_note(rt, id, &note) && (note.step != 0 || !note.launched || !note.this_boot));
}

int init_step_announce(struct runtime *rt, const char *id, int64_t step,
                       const struct container_state *before, struct err *err)
{
    if (!needs_note(rt, id, step))
        return 0;
    cleanup_free char *state_dir = container_state_dir(rt, id);
    cleanup_free char *data_dir = container_data_dir(rt, id);
    int rv = write_note(rt, id, step, false, before, err);
    if (rv == 0)
        rv = remove_exit(state_dir, err);
    if (rv == 0)
        rv = remove_exit(data_dir, err);
    if (rv == 0)
        rv = file_sync_dir(data_dir, err);
    return rv < 0 ? rv : init_step_remove(rt, id, err);
}

int init_step_launch(const struct runtime *rt, const char *id, int64_t step,
                     const struct container_state *before, struct err *err)
{
    return needs_note(rt, id, step) ? write_note(rt, id, step, true, before, err) : 0;
}

/* image_forget_lost() drops a holder whose name is no directory among the containers. */
static char *holder_of(const char *id)
{
    return str_printf("%s/" DIR_LAYER, id);
}

int init_step_create(struct runtime *rt, const char *id, const char *ref, struct image *ret_image,
                     char **ret_dir, struct err *err)
{
    cleanup_free char *dir = container_file_path(rt, id, DIR_LAYER);
    cleanup_free char *etc = str_printf("%s/etc", dir);
    cleanup_free char *holder = holder_of(id);
    struct image image = {0};
    int rv = scratch_make_parent(rt, id, err);
    if (rv == 0 && (mkdir(dir, 0700) < 0 || mkdir(etc, 0755) < 0))
        rv = err_errno(err, errno, "create directory %s", dir);
    if (rv == 0)
        rv = image_find(rt, ref, &image, err);
    if (rv == 0)
        rv = image_hold(rt, holder, image.digest, err);
    if (rv == 0)
        rv = image_find(rt, image.digest, ret_image, err);
    image_release(&image);
    if (rv < 0)
        return rv;
    const char *top = NULL;
    for (char **layer = ret_image->layer_dirs; layer && *layer; layer++)
        top = *layer;
    *ret_dir = steal(&dir);
    return snapshot_create(*ret_dir, top, err);
}

int init_step_remove(struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *dir = container_file_path(rt, id, DIR_LAYER);
    cleanup_free char *holder = holder_of(id);
    if (!file_exists(dir))
        return 0;
    int rv = file_remove_tree(dir, err);
    return rv < 0 ? rv : image_unhold(rt, holder, err);
}
