/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of the containers of runtime/container. A container's record is a real file. Its runs
 * are a box in the world, whose program the coordinator plays (programs.c).
 */
#include "world.h"

#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/lifecycle/checkpoint.h"
#include "runtime/container/lifecycle/host_shutdown.h"
#include "runtime/container/lifecycle/init_step.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/container/mounts/mounted_directory.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/container/quota_group.h"
#include "runtime/image/image.h"
#include "runtime/volume/volume.h"
#include "stacks.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>

enum {
    START_MAX_MS = 120,
    STEP_MS = 300,
    MEMORY_BYTES = 20 << 20,
};

static struct box *box_here(const char *id)
{
    return box_find(me->machine, id);
}

static struct box *box_get(const char *id)
{
    struct box *b = box_here(id);
    if (b)
        return b;
    for (b = world->boxes; *b->id; b++)
        check(b + 1 < world->boxes + BOXES);
    if (b == world->boxes + world->boxes_n)
        world->boxes_n++;
    *b = (struct box){.machine = me->machine, .status = CONTAINER_CREATED, .next_ms = NEVER};
    str_fill(b->id, sizeof(b->id), id);
    return b;
}

struct box *box_running(const char *id, struct err *err)
{
    struct box *b = box_here(id);
    if (b && b->status == CONTAINER_RUNNING)
        return b;
    err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    return NULL;
}

struct box *box_in(const char *netns)
{
    struct box *b = box_here(strrchr(netns, '/') + 1);
    return b && b->status == CONTAINER_RUNNING ? b : NULL;
}

/* --- create and start ------------------------------------------------------------------------- */

int container_create(struct runtime *rt, const struct container_spec *spec, struct err *err)
{
    cleanup_free char *dir = container_data_dir(rt, spec->id);
    cleanup_free char *fresh = str_printf("%s/containers/.new-%s", rt->data_dir, spec->id);
    cleanup_free char *path = str_printf("%s/spec.json", fresh);
    struct image image;
    fiber_sleep(world_below(10));
    if (file_exists(dir))
        return err_set_reason(err, ERR_EXISTS, REASON_CONTAINER_EXISTS, spec->id,
                              "container %s already exists", spec->id);
    if (boundary_may_fail("create", err) < 0 || image_find(rt, spec->image, &image, err) < 0)
        return err->code;
    cleanup_of(container_spec) struct container_spec stored = {0};
    record_copy(&container_spec_type, spec, &stored);
    subpath_find_bases(rt, &stored);
    int rv = file_mkdirs(fresh, 0700, err);
    if (rv == 0)
        rv = container_record_save(path, &stored, image.digest, err);
    if (rv == 0 && rename(fresh, dir) < 0)
        rv = err_errno(err, errno, "create container %s", spec->id);
    image_release(&image);
    if (rv < 0)
        file_remove_tree(fresh, NULL);
    return rv < 0 ? rv : file_sync_parent(dir, err);
}

static const char *variable(const struct container_spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->env_n; i++)
        if (str_starts(spec->env[i], name) && spec->env[i][strlen(name)] == '=')
            return spec->env[i] + strlen(name) + 1;
    return "";
}

static void read_behaviour(const struct container_spec *spec, struct behaviour *does)
{
    const char *traits = variable(spec, "DOES");
    *does = (struct behaviour){.release = strtoll(variable(spec, "RELEASE"), NULL, 10),
                               .starts_ms = strtoll(variable(spec, "STARTS_MS"), NULL, 10),
                               .port = strtoll(variable(spec, "PORT"), NULL, 10),
                               .exit_code = (int)MAX(1, strtol(variable(spec, "EXIT"), NULL, 10)),
                               .runs_once = strstr(traits, "once"),
                               .migrates = strstr(traits, "migrate"),
                               .fails = strstr(traits, "fail"),
                               .never_ready = strstr(traits, "hang"),
                               .ignores_signals = strstr(traits, "deaf"),
                               .initializes = strstr(traits, "setup"),
                               .hoards = strstr(traits, "hoard"),
                               .only_once = strstr(traits, "rm")};
    str_fill(does->service, sizeof(does->service), variable(spec, "SERVICE"));
    str_fill(does->meant_for, sizeof(does->meant_for), variable(spec, "FOR"));
    if (*variable(spec, "OWNER") && !str_equal(variable(spec, "OWNER"), does->meant_for))
        str_fill(does->meant_for, sizeof(does->meant_for), "both");
    does->is_renamed = strstr(traits, "renamed");
    str_fill(does->needs, sizeof(does->needs), variable(spec, "NEEDS"));
}

static bool is_production_data(const char *source)
{
    for (int stack = 0; stack < STACKS; stack++) {
        cleanup_free char *named = str_printf("/volumes/%s_", stack_names[stack]);
        cleanup_free char *of_slot = str_printf("/volumes/_%s.", stack_names[stack]);
        if (strstr(source, named) || strstr(source, of_slot))
            return true;
    }
    cleanup_free char *rows = str_printf("%s/rows", source);
    return str_starts(source, "/srv/") || file_exists(rows);
}

static int read_mount(const struct container_spec *spec, struct box *b, struct err *err)
{
    int stack, service;
    const bool is_ours = service_parse(b->does.service, &stack, &service);
    b->mount = (struct box_mount){0};
    b->has_production_data = false;
    for (const struct container_mount *m = spec->mounts; m < spec->mounts + spec->mounts_n; m++) {
        if (*str_or_empty(m->source) && !file_exists(m->source))
            return err_set(err, ERR_NOTFOUND, "mount source %s does not exist", m->source);
        if (m->base_mounted && !volume_is_mounted(m->base))
            return err_set(err, ERR_UNAVAILABLE, "%s is not mounted", m->base);
        b->has_production_data |= is_production_data(str_or_empty(m->source));
        for (int kind = NAMED; kind < STORAGE_KINDS && is_ours; kind++)
            if (str_equal(m->target, storage_targets[kind]))
                check(str_fill(b->mount.source, sizeof(b->mount.source), m->source) &&
                      str_fill(b->mount.target, sizeof(b->mount.target), m->target));
    }
    return 0;
}

static void take_memory(struct box *b, int64_t memory)
{
    for (struct box *other = world->boxes; other < world->boxes + world->boxes_n; other++)
        other->was_copied |= memory != 0 && other->memory == memory;
    b->memory = memory ?: world->now_ms * BOXES + (b - world->boxes);
    b->was_copied = false;
}

static int start_box(const char *id, int64_t run, int64_t step, const struct container_spec *spec,
                     int64_t memory, struct err *err)
{
    fiber_sleep(world_below(START_MAX_MS));
    fiber_reach_crash_point();
    if (boundary_may_fail("start", err) < 0)
        return err->code;
    struct box *b = box_get(id);
    if (b->status == CONTAINER_RUNNING)
        return err_set(err, ERR_BUSY, "container %s is already running", id);
    const bool goes_on = run == b->asleep_run || (b->step != 0 && b->steps_done == b->step);
    if (run < b->run || (run == b->run && !goes_on))
        return err_set(err, ERR_INVALID, "run %lld of container %s is not newer than its last",
                       (long long)run, id);
    b->step = step;
    const char *dash = strrchr(str_or_empty(spec->hostname), '-');
    b->does = (struct behaviour){.starts_ms = STEP_MS, .runs_once = true};
    if (step == 0)
        read_behaviour(spec, &b->does);
    if (read_mount(spec, b, err) < 0)
        return err->code;
    check(str_fill(b->netns, sizeof(b->netns), str_or_empty(spec->netns)));
    b->past_steps |= step == 0;
    b->slot = dash ? strtoll(dash + 1, NULL, 10) : 0;
    b->run = run;
    b->starts++;
    take_memory(b, memory);
    b->status = CONTAINER_RUNNING;
    b->started_ms = world->now_ms;
    b->relief = NULL;
    b->stop_due_ms = b->finished_ms = b->cpu_ms = b->exit_code = b->signal = 0;
    b->rebooted = b->serves = b->paused = b->asleep = b->busy = false;
    b->fresh = world->boxes_changed = true;
    fiber_sleep(1); /* the coordinator mounts its directory */
    fiber_reach_crash_point();
    return 0;
}

int init_step_start(struct runtime *rt, const char *id, int64_t run, int64_t step,
                    const struct container_spec *spec, struct err *err)
{
    (void)rt;
    return start_box(id, run, step, spec, 0, err);
}

/* A checkpoint is a file with the box's memory. */
int checkpoint_dump(struct runtime *rt, const char *id, const char *dir, bool leave_running,
                    int lock_fd, struct err *err)
{
    cleanup_record struct container_record record = {0};
    cleanup_free char *images = str_printf("%s/" CHECKPOINT_IMAGES, dir);
    cleanup_free char *path = str_printf("%s/memory", images);
    (void)leave_running, (void)lock_fd;
    fiber_sleep(world_below(INT64_C(2) * START_MAX_MS));
    const struct box *b = box_running(id, err);
    if (!b || boundary_may_fail("checkpoint", err) < 0 ||
        container_record_load(rt, id, &record, err) < 0 || file_mkdirs(images, 0700, err) < 0)
        return err->code;
    if (strstr(variable(&record.spec, "DOES"), "nodump"))
        return err_set(err, ERR_UNSUPPORTED, "CRIU cannot dump this program");
    return file_write_fast(path, &b->memory, sizeof(b->memory), 0600, err);
}

int container_restore(struct runtime *rt, const char *id, int64_t run, struct err *err)
{
    cleanup_record struct container_record record = {0};
    cleanup_free char *dir = live_checkpoint_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" CHECKPOINT_IMAGES "/memory", dir);
    cleanup_buf struct buf image = BUF_INIT;
    int64_t memory;
    if (container_record_load(rt, id, &record, err) < 0 ||
        file_read(path, sizeof(memory), &image, err) < 0 || file_remove_tree(dir, err) < 0)
        return err->code;
    if (image.len != sizeof(memory) || strstr(variable(&record.spec, "DOES"), "norestore"))
        return err_set(err, ERR_FAILED, "CRIU cannot restore this program");
    memcpy(&memory, image.data, sizeof(memory));
    return start_box(id, run, 0, &record.spec, memory, err);
}

int container_start(struct runtime *rt, const char *id, int64_t run, struct err *err)
{
    cleanup_record struct container_record record = {0};
    return container_record_load(rt, id, &record, err) < 0
               ? err->code
               : init_step_start(rt, id, run, 0, &record.spec, err);
}

int container_set_deadline(struct runtime *rt, const char *id, int64_t boot_ms, struct err *err)
{
    (void)rt, (void)err;
    box_get(id)->deadline_ms = boot_ms ? boot_ms - BOOTED_MS : 0;
    world->boxes_changed = true;
    return 0;
}

/* --- stop and remove -------------------------------------------------------------------------- */

int container_signal(struct runtime *rt, const char *id, int signal, struct err *err)
{
    struct box *b = box_running(id, err);
    if (!b)
        return ERR_NOTFOUND;
    b->signal = signal ? signal : SIGTERM;
    if (rt && b->paused && live_checkpoint_holds(rt, id))
        b->signal = SIGKILL;
    b->asleep = b->paused = false;
    world->boxes_changed = true;
    return 0;
}

int container_stop(struct runtime *rt, const char *id, int64_t due_ms, struct container_stop *ret,
                   struct err *err)
{
    if (container_signal(rt, id, 0, err) < 0)
        return ERR_NOTFOUND;
    struct box *b = box_here(id);
    for (const struct box *other = world->boxes; other < world->boxes + world->boxes_n; other++)
        if (!b->stop_due_ms && other != b && *other->id && other->serves && !other->stop_due_ms &&
            str_equal(other->does.service, b->does.service)) {
            b->relief = other;
            b->relief_run = other->run;
        }
    b->stop_due_ms = due_ms;
    *ret = (struct container_stop){.signal = "SIGTERM"};
    return 0;
}

int container_kill(struct runtime *rt, const char *id, struct err *err)
{
    struct err ignored;
    (void)err;
    if (container_signal(rt, id, SIGKILL, &ignored) == 0)
        fiber_sleep(1 + world_below(10));
    return 0;
}

int container_remove(struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *dir = container_data_dir(rt, id);
    container_kill(rt, id, err);
    if (boundary_may_fail("remove", err) < 0)
        return err->code;
    if (box_here(id))
        box_here(id)->id[0] = '\0';
    return file_remove_tree(dir, err) < 0 ? err->code : file_sync_parent(dir, err);
}

/* --- questions -------------------------------------------------------------------------------- */

static int64_t wall_ms(int64_t ms)
{
    return ms ? ms + EPOCH_MS + world->machines[me->machine].skew_ms : 0;
}

int container_checkpoint(struct runtime *rt, const char *id, const char *name, bool leave_running,
                         struct err *err)
{
    (void)rt, (void)name, (void)leave_running;
    return box_running(id, err) ? err_set(err, ERR_UNSUPPORTED, "there is no criu") : err->code;
}

int container_state(struct runtime *rt, const char *id, struct container_state *ret_state,
                    struct err *err)
{
    const struct box *b = box_here(id);
    if (b && b->run > 0) {
        const bool was_shut_down =
            b->status == CONTAINER_EXITED && host_shutdown_has_stopped(rt, id, b->run);
        *ret_state = (struct container_state){
            .status = (enum container_status)b->status,
            .rebooted = b->rebooted || was_shut_down,
            .run = b->run,
            .stop_due_ms = b->status == CONTAINER_RUNNING ? b->stop_due_ms : 0,
            .exit_code = b->exit_code,
            .started_ms = wall_ms(b->started_ms),
            .finished_ms = wall_ms(b->finished_ms),
            .paused = b->paused,
            .asleep = b->asleep,
            .held_for =
                b->paused || b->status != CONTAINER_RUNNING ? live_checkpoint_move(rt, id) : 0,
            .step = b->step,
            .steps_done = b->steps_done,
            .past_steps = b->past_steps};
        return 0;
    }
    cleanup_free char *dir = container_data_dir(rt, id);
    if (!file_exists(dir))
        return err_set(err, ERR_NOTFOUND, "no such container: %s", id);
    *ret_state = (struct container_state){.status = CONTAINER_CREATED};
    return 0;
}

int container_cpu_time(struct runtime *rt, const char *id, int64_t *ret_run, int64_t *ret_ns,
                       struct err *err)
{
    struct box *b = box_running(id, err);
    (void)rt;
    if (!b)
        return ERR_NOTFOUND;
    *ret_run = b->run;
    *ret_ns = box_cpu_ms(b) * 1000000;
    return 0;
}

int container_stats(struct runtime *rt, const char *id, struct container_stats *ret,
                    struct err *err)
{
    *ret = (struct container_stats){.time_ns = (world->now_ms + BOOTED_MS) * 1000000,
                                    .memory_bytes = MEMORY_BYTES,
                                    .memory_anon_bytes = MEMORY_BYTES,
                                    .memory_working_bytes = MEMORY_BYTES,
                                    .pids = 1};
    return container_cpu_time(rt, id, &ret->run, &ret->cpu_ns, err);
}

/* Nobody replaces a directory under a running container yet. */
bool mounted_directory_is_replaced(struct runtime *rt, const char *id, const char *source,
                                   const char *target, struct mounted_directory *seen)
{
    (void)rt, (void)id, (void)source, (void)target, (void)seen;
    return false;
}

/* --- limits, which no program reaches --------------------------------------------------------- */

int container_update(struct runtime *rt, const char *id, unsigned set,
                     const struct container_spec *limits, struct err *err)
{
    (void)rt, (void)id, (void)set, (void)limits;
    return boundary_may_fail("update", err);
}

int quota_group_cap_container(struct runtime *rt, const char *id, const struct group_limits *cap,
                              struct err *err)
{
    (void)rt, (void)id, (void)cap;
    return boundary_may_fail("cap", err);
}

int quota_group_limit(struct runtime *rt, const char *group, const struct group_limits *limits,
                      struct err *err)
{
    struct quota_cgroup *groups = world->machines[me->machine].cgroups, *g = groups;
    (void)rt;
    if (boundary_may_fail("limit", err) < 0)
        return err->code;
    while (g < groups + CGROUPS_MAX - 1 && *g->name && !str_equal(g->name, group))
        g++;
    check(str_fill(g->name, sizeof(g->name), group));
    g->memory_bytes = limits->memory_bytes;
    return 0;
}

int quota_group_set(struct runtime *rt, const char *id, const char *group, struct err *err)
{
    struct box *b = box_get(id);
    (void)rt, (void)err;
    if (b->status != CONTAINER_RUNNING)
        check(str_fill(b->quota_group, sizeof(b->quota_group), str_or_empty(group)));
    return 0;
}

char *quota_group_of_container(struct runtime *rt, const char *id)
{
    const struct box *b = box_running(id, NULL);
    (void)rt;
    return b ? str_copy(b->quota_group) : NULL;
}

size_t cgroup_kill(const struct runtime *rt, const char *group, pid_t session)
{
    (void)rt, (void)session;
    return container_signal(NULL, strrchr(group, '/') + 1, SIGKILL, NULL) == 0;
}
