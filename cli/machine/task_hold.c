/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/task_hold.h"

#include "base/base.h"
#include "cli/machine/copy_safety.h"
#include "cli/machine/restart_safety.h"
#include "store/storage/slot_data.h"

#include <sys/param.h>

enum {
    STEPS = 5, /* of a restart, each of which has the fleet's timeout */
};

static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
static volatile sig_atomic_t received;

static void on_signal(int number)
{
    received = number;
}

static int set_rebalance(struct cli *cli, bool on, struct err *err)
{
    const struct cluster_set_request request = {.set_rebalance = true, .rebalance = on};
    return cli_call(cli, "cluster.set", &request, &(struct empty){0}, err);
}

static int set_availability(struct cli *cli, const char *node, const char *availability,
                            struct err *err)
{
    cleanup_of(node_change_reply) struct node_change_reply reply = {0};
    const struct node_set_request request = {.name = (char *)(uintptr_t)node,
                                             .availability = (char *)(uintptr_t)availability,
                                             .yes = true};
    return cli_call(cli, "node.set", &request, &reply, err);
}

int task_hold_begin(struct task_hold *hold, struct cli *cli, int64_t extra_ms, struct err *err)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    cleanup_of(cluster_info) struct cluster_info info = {0};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    *hold = (struct task_hold){.cli = cli, .extra_ms = extra_ms};
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
        sigaction(signals[i], NULL, &hold->old_actions[i]);
        if (hold->old_actions[i].sa_handler != SIG_IGN) /* as under nohup */
            sigaction(signals[i], &action, NULL);
    }
    if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0)
        return err->code;
    hold->level = status.level;
    if (hold->level >= SLOT_DATA_LEVEL)
        return 0;
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    hold->stopped_rebalancing = info.rebalance;
    return info.rebalance ? set_rebalance(cli, false, err) : 0;
}

static int pause_node(struct task_hold *hold, const char *node, struct err *err)
{
    LIST_ADD(hold->paused) = str_copy(node); /* a call that fails may still take effect */
    return set_availability(hold->cli, node, "pause", err) < 0 ? err_wrap(err, "pause %s", node)
                                                               : 0;
}

static void activate(struct task_hold *hold, const char *node)
{
    struct err err;
    if (set_availability(hold->cli, node, "active", &err) < 0)
        cli_warn("%s is still paused (%s); run 'wherry node activate %s'", node, err.msg, node);
}

static int renew_hold(struct task_hold *hold, struct machine *m, struct err *err)
{
    const int64_t steps_ms = STEPS * MIN(m->fleet->options.timeout_ms, NODE_HOLD_MAX_MS);
    const struct node_hold_request request = {.name = m->name,
                                              .duration_ms =
                                                  MIN(steps_ms + hold->extra_ms, NODE_HOLD_MAX_MS),
                                              .pause = hold->pauses_own};
    hold->held = m->name;
    return cli_call(hold->cli, "node.hold", &request, &(struct empty){0}, err);
}

int task_hold_pause(struct task_hold *hold, struct machine *m, struct err *err)
{
    cleanup_of(node_info) struct node_info info = {0};
    hold->pauses_own = hold->level >= NODE_HOLD_LEVEL;
    if (hold->pauses_own)
        return renew_hold(hold, m, err);
    if (cli_call(hold->cli, "node.inspect", &(struct name_request){m->name}, &info, err) < 0)
        return err->code;
    hold->pauses_own = str_equal(info.availability, "active") && !str_equal(info.role, "witness");
    return hold->pauses_own ? set_availability(hold->cli, m->name, "pause", err) : 0;
}

void task_hold_unpause(struct task_hold *hold, struct machine *m)
{
    struct err err;
    if (!hold->pauses_own)
        return;
    hold->pauses_own = false;
    if (hold->level < NODE_HOLD_LEVEL)
        activate(hold, m->name);
    else if (renew_hold(hold, m, &err) < 0)
        cli_warn(
            "cannot unpause node %s; it gets no new tasks until its restart timeout expires: %s",
            m->name, err.msg);
}

static int pause_others(struct task_hold *hold, struct machine *m, bool reboot, struct err *err)
{
    cleanup_of(node_list_reply) struct node_list_reply list = {0};
    cleanup_of(volume_locate_reply) struct volume_locate_reply volumes = {0};
    if (copy_safety_list(hold->cli, &volumes, err) < 0)
        return err->code;
    bool at_risk = copy_safety_has_primary(&volumes, m->name);
    if ((!at_risk && restart_safety_has_unbound_data(m, hold->level, reboot, &at_risk, err) < 0) ||
        (at_risk && cli_call(hold->cli, "node.list", &(struct empty){0}, &list, err) < 0))
        return err->code;
    for (size_t i = 0; i < list.nodes_n; i++) {
        const struct node_info *node = &list.nodes[i];
        if (str_equal(node->name, m->name) || !str_equal(node->availability, "active") ||
            str_equal(node->role, "witness"))
            continue;
        if (hold->paused_n == 0)
            machine_say(m, "pausing the other nodes, so that its tasks stay with their data");
        if (pause_node(hold, node->name, err) < 0)
            return err->code;
    }
    return 0;
}

int task_hold_node(struct task_hold *hold, struct machine *m, bool reboot, struct err *err)
{
    if (!str_equal(hold->held, m->name))
        task_hold_release_node(hold);
    return hold->level >= NODE_HOLD_LEVEL ? renew_hold(hold, m, err)
                                          : pause_others(hold, m, reboot, err);
}

void task_hold_release_node(struct task_hold *hold)
{
    const struct node_hold_request end = {.name = steal(&hold->held)};
    struct err err;
    /* After an interruption the node may still be away, so its hold is left to expire. */
    if (end.name && !task_hold_is_interrupted() &&
        cli_call(hold->cli, "node.hold", &end, &(struct empty){0}, &err) < 0)
        cli_warn("cannot turn failover back on for node %s; it stays off until the restart timeout "
                 "expires: %s",
                 end.name, err.msg);
    for (size_t i = 0; i < hold->paused_n; i++) {
        activate(hold, hold->paused[i]);
        free(hold->paused[i]);
    }
    free(steal(&hold->paused));
    hold->paused_n = 0;
}

bool task_hold_is_interrupted(void)
{
    return received != 0;
}

void task_hold_end(struct task_hold *hold)
{
    struct err err;
    task_hold_release_node(hold);
    if (hold->stopped_rebalancing && set_rebalance(hold->cli, true, &err) < 0)
        cli_warn("rebalancing is still off (%s); run 'wherry cluster set rebalance=on'", err.msg);
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigaction(signals[i], &hold->old_actions[i], NULL);
    if (received != 0)
        raise(received);
}
