/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/restart_safety.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/machine/copy_safety.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"
#include "cli/machine/task_hold.h"
#include "cli/resource/volume_copies.h"
#include "store/storage/slot_data.h"
#include "store/storage/storage.h"

#include <unistd.h>

enum {
    POLL_US = 200000,
};

typedef int (*condition_cb)(struct machine *m, const void *arg, struct err *err);

static int await(struct machine *m, condition_cb holds, const void *arg, int64_t steady_ms,
                 struct err *err)
{
    int64_t failed_ms = clock_boot_ms(), end_ms = failed_ms + m->fleet->options.timeout_ms;
    for (;; usleep(POLL_US)) {
        if (holds(m, arg, err) < 0)
            failed_ms = clock_boot_ms();
        else if (clock_boot_ms() - failed_ms >= steady_ms)
            return 0;
        if (task_hold_is_interrupted())
            return err_set(err, ERR_CANCELED, "interrupted");
        if (failed_ms > end_ms)
            return err_wrap(err, "after %s s", m->fleet->seconds);
    }
}

static int is_up(struct machine *m, const void *arg, struct err *err)
{
    cleanup_of(node_info) struct node_info node = {0};
    (void)arg;
    if (cli_call(m->fleet->cli, "node.inspect", &(struct name_request){m->name}, &node, err) < 0)
        return err->code;
    if (str_equal(node.status, "up") && !str_equal(node.role, "joining") &&
        str_equal(node.version, m->facts.version))
        return 0;
    return err_set(
        err, ERR_TIMEOUT,
        "the node is not ready: the cluster reports it as %s, %s, version %s; see 'wherry why %s'",
        node.status, node.role, node.version, m->name);
}

int restart_safety_await_member(struct machine *m, struct err *err)
{
    return ssh_probe(m, err) < 0 ? err->code : await(m, is_up, NULL, 0, err);
}

int restart_safety_ask_key(struct machine *m, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (!str_equal(m->facts.lock, "on") || strstr(m->facts.options, "--witness"))
        return 0;
    if (ssh_exchange(m, LIST("unlock_key"), NULL, &out, err) < 0)
        return err_wrap(err, "a restart would leave the node locked");
    m->unlock_key = script_value(&out, "key");
    return 0;
}

static int unlock(struct machine *m, struct err *err)
{
    if (!m->unlock_key || ssh_step(m, LIST("unlock", m->unlock_key), err) == 0)
        return 0;
    return err_wrap(err, "the node is locked until you run 'wherry node unlock' on it");
}

int restart_safety_note(struct cli *cli, struct service_list_reply *ret, struct err *err)
{
    return cli_brief(cli, "service.list", &(struct filter_request){0}, ret, err);
}

static bool is_well(const struct service_info *s)
{
    return str_equal(s->state, "running") && !str_ends(s->mode, "job");
}

static int all_is_well(struct machine *m, const void *arg, struct err *err)
{
    const struct service_list_reply *before = arg;
    cleanup_of(service_list_reply) struct service_list_reply now = {0};
    if (is_up(m, NULL, err) < 0 || restart_safety_note(m->fleet->cli, &now, err) < 0)
        return err->code;
    for (size_t i = 0; i < now.services_n; i++) {
        const struct service_info *s = &now.services[i];
        for (size_t k = 0; k < before->services_n && !s->removed && !s->stopped; k++) {
            const struct service_info *was = &before->services[k];
            bool sick = s->healthy < was->healthy && s->healthy < s->replicas;
            if (was->id == s->id && is_well(was) && (!is_well(s) || sick))
                return err_set(err, ERR_FAILED, "service %s was healthy and is now %s%s%s", s->name,
                               is_well(s) ? "unhealthy" : s->state,
                               *str_or_empty(s->message) ? ": " : "", str_or_empty(s->message));
        }
    }
    return 0;
}

/* A read that is not stale: the node has found the leader, and has caught up. */
static int has_caught_up(struct machine *m, const void *arg, struct err *err)
{
    (void)arg;
    return strstr(m->facts.options, "--witness")
               ? 0
               : ssh_step(m, LIST("call", "node", "ls", "-q"), err);
}

int restart_safety_await(struct machine *m, const struct service_list_reply *before,
                         int64_t steady_ms, struct err *err)
{
    machine_say(m, "waiting for health checks");
    if (ssh_probe(m, err) < 0)
        return err->code;
    cleanup_free char *pid = str_copy(m->facts.pid);
    if (await(m, has_caught_up, NULL, 0, err) < 0 || unlock(m, err) < 0 ||
        await(m, all_is_well, before, steady_ms, err) < 0 || ssh_probe(m, err) < 0)
        return err->code;
    if (!*pid || !str_equal(pid, m->facts.pid))
        return err_set(err, ERR_FAILED, "the daemon exited shortly after starting; see its log");
    return 0;
}

int restart_safety_await_copies(struct machine *m, struct err *err)
{
    cleanup_free char *shown = NULL;
    for (int64_t end_ms = 0;; usleep(POLL_US)) {
        cleanup_of(volume_locate_reply) struct volume_locate_reply list = {0};
        if (copy_safety_list(m->fleet->cli, &list, err) < 0)
            return err->code;
        const struct volume_info *busy = copy_safety_find_busy(&list, m->name);
        if (!busy)
            return 0;
        cleanup_buf struct buf state = BUF_INIT;
        buf_printf(&state, "volume %s (", busy->name);
        volume_copies_put(&busy->copies, &state);
        if (!str_equal(shown, state.data)) {
            free(shown);
            shown = buf_take(&state);
            end_ms = clock_boot_ms() + m->fleet->options.timeout_ms;
            machine_say(m, "waiting for %s)", shown);
        }
        if (task_hold_is_interrupted())
            return err_set(err, ERR_CANCELED, "interrupted");
        if (clock_boot_ms() > end_ms)
            return err_set(err, ERR_TIMEOUT,
                           "%.150s) made no progress in %s s: see 'wherry status'", shown,
                           m->fleet->seconds);
    }
}

/* --- single replicas -------------------------------------------------------------------------- */

/* It has ended, or the scheduler has given up moving it. */
static int has_settled(struct machine *m, const void *arg, struct err *err)
{
    const struct task_info *old = arg;
    cleanup_of(task_list_reply) struct task_list_reply list = {0};
    if (cli_call(m->fleet->cli, "task.list", &(struct filter_request){old->name}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.tasks_n; i++) {
        const struct task_info *t = &list.tasks[i];
        if (t->id == old->id && str_equal(t->state, "running") &&
            (*str_or_empty(t->moves_to) || !str_equal(t->desired, "run")))
            return err_set(err, ERR_TIMEOUT,
                           "task %s has not moved to another node yet; use --no-drain to leave "
                           "such tasks in place",
                           t->name);
    }
    return 0;
}

/* Release 0.9.0 keeps a VOLUME in the container, and a later one would stop the task to copy it. An
 * image that cannot be inspected may have one. */
static bool may_have_volume(struct cli *cli, const struct task_info *t, const struct spec *spec)
{
    cleanup_of(image_record) struct image_record image = {0};
    char *digest = strstr(str_or_empty(spec->image_digest), "sha256:");
    char *names[] = {spec->image_digest, digest, digest ? NULL : spec->image};
    struct err ignored;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (*str_or_empty(names[i]) &&
            cli_call(cli, "image.inspect",
                     &(struct image_request){.name = names[i], .node = t->node}, &image,
                     &ignored) == 0)
            return image.volumes_n > 0;
    return true;
}

static bool writes_unbound(const struct spec *spec, bool named)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (!spec->mounts[i].read_only &&
            (named || storage_of_mount(&spec->mounts[i], NULL) != STORAGE_VOLUME))
            return true;
    return false;
}

int restart_safety_has_unbound_data(struct machine *m, int64_t level, bool reboot, bool *ret_has,
                                    struct err *err)
{
    const bool waits_by_default =
        level >= SLOT_DATA_LEVEL && !reboot; /* scheduler/failover/patience.h */
    struct cli *cli = m->fleet->cli;
    cleanup_of(task_list_reply) struct task_list_reply list = {0};
    bool has = false;
    if (cli_call(cli, "task.list", &(struct filter_request){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.tasks_n && !has; i++) {
        const struct task_info *t = &list.tasks[i];
        cleanup_of(service_info) struct service_info service = {0};
        struct err ignored;
        if (!str_equal(t->node, m->name) || !str_equal(t->desired, "run"))
            continue;
        has = cli_call(cli, "service.inspect", &(struct name_request){t->service}, &service,
                       &ignored) < 0 ||
              (!mode_is_global(service.spec.mode) &&
               (!waits_by_default || service.spec.failover_ms > 0) &&
               (writes_unbound(&service.spec, reboot) || may_have_volume(cli, t, &service.spec)));
    }
    *ret_has = has;
    return 0;
}

/* An older daemon does not say, so any writable mount may have data. */
static bool has_data(const struct service_info *service)
{
    return *str_or_empty(service->on_drain) ? !str_equal(service->on_drain, "move")
                                            : writes_unbound(&service->spec, true);
}

/* A reboot stops every task, so only its data is a reason to leave one where it is. Otherwise one
 * also stays if moving it would stop it first, or if its file does not ask for moves, which erase
 * the files that it has written. */
static bool must_stay(const struct service_info *service, bool reboot)
{
    const struct spec *spec = &service->spec;
    if (has_data(service) || spec->mode != MODE_REPLICATED)
        return true;
    if (reboot)
        return *str_or_empty(spec->network_of);
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].mode == PORT_HOST)
            return true;
    return writes_unbound(spec, true) || spec->single || spec->no_rebalance ||
           !spec->wants_rebalance || *spec_beside(spec);
}

static int move(struct machine *m, const struct task_info *t, bool reboot, struct err *err)
{
    struct cli *cli = m->fleet->cli;
    cleanup_of(service_info) struct service_info service = {0};
    if (cli_call(cli, "service.inspect", &(struct name_request){t->service}, &service, err) < 0)
        return err->code;
    if (must_stay(&service, reboot))
        return 0;
    if (t->written.directories_n > 0) {
        machine_say(m, "leaving %s in place: it has written files outside its volumes", t->name);
        return 0;
    }
    if (may_have_volume(cli, t, &service.spec)) {
        machine_say(m, "leaving %s in place: its image has a VOLUME", t->name);
        return 0;
    }
    machine_say(m, "moving %s to another node", t->name);
    int rv = cli_call(cli, "task.move", &(struct task_move_request){.name = t->name},
                      &(struct empty){0}, err);
    if (rv < 0)
        return cli_may_retry(rv) ? rv : 0;
    return await(m, has_settled, t, 0, err);
}

static bool runs_on(const struct task_info *t, const struct machine *m)
{
    return str_equal(t->node, m->name) && str_equal(t->desired, "run") &&
           str_equal(t->state, "running");
}

int restart_safety_drain(struct machine *m, const struct service_list_reply *before,
                         struct err *err)
{
    cleanup_of(task_list_reply) struct task_list_reply list = {0};
    if (cli_call(m->fleet->cli, "task.list", &(struct filter_request){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.tasks_n; i++)
        if (runs_on(&list.tasks[i], m) && move(m, &list.tasks[i], true, err) < 0)
            return err->code;
    return await(m, all_is_well, before, 0, err);
}

int restart_safety_vacate(struct machine *m, const struct service_list_reply *before,
                          struct err *err)
{
    cleanup_of(task_list_reply) struct task_list_reply list = {0};
    if (cli_call(m->fleet->cli, "task.list", &(struct filter_request){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.tasks_n; i++) {
        const struct task_info *t = &list.tasks[i];
        if (!runs_on(t, m))
            continue;
        for (size_t k = 0; k < before->services_n; k++) {
            const struct service_info *s = &before->services[k];
            if (str_equal(s->name, t->service) && s->replicas == 1 && is_well(s) &&
                move(m, t, false, err) < 0)
                return err->code;
        }
    }
    return await(m, all_is_well, before, 0, err);
}
