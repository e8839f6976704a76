/* SPDX-License-Identifier: Apache-2.0 */
/* machine upgrade: install new binaries on one node after another, and roll back at the first
 * failure. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/commands.h"
#include "cli/machine/binaries.h"
#include "cli/machine/cluster_access.h"
#include "cli/machine/offline_bundle.h"
#include "cli/machine/os_reboot.h"
#include "cli/machine/os_update.h"
#include "cli/machine/requirements.h"
#include "cli/machine/restart_safety.h"
#include "cli/machine/ssh.h"
#include "cli/machine/task_hold.h"

enum {
    STEADY_MS = 3000,
};

#define BACKUP "/var/lib/wherry-machine/before-upgrade.backup"

struct upgrade_options {
    struct fleet_options fleet;
    struct programs_options programs;
    const char *bundle, *since;
    int64_t steady_ms, trial_ms;
    bool dry_run, no_drain, downgrade, minimal;
};

struct upgrade {
    const struct upgrade_options *options;
    struct cluster_access *access;
    struct binaries programs;
    struct os_update os; /* if it has a directory, it takes the place of the programs */
    bool named;          /* the user has named the nodes */
    struct service_list_reply before;
    struct task_hold hold;
    struct machine *switched[FLEET_MAX];
    size_t switched_n;
};

/* A cluster may have both kinds of nodes, and each kind takes its own run. */
static int skip_other_kind(struct machine *m, void *arg, struct err *err)
{
    const struct upgrade *u = arg;
    const bool image = os_slots_present(m);
    if (image == (u->os.directory != NULL))
        return 0;
    const char *why =
        image ? "runs the OS image: upgrade it with 'wherry machine os build -o os/' and 'wherry "
                "machine upgrade --from os/'"
              : "does not run the OS image: upgrade it with a plain 'wherry machine upgrade'";
    bool any_fits = false;
    for (size_t i = 0; i < m->fleet->n; i++)
        any_fits |= os_slots_present(m->fleet->machines[i]) != image;
    if (u->named || !any_fits)
        return err_set(err, ERR_UNSUPPORTED, "%s %s", m->name, why);
    buf_printf(&m->notes, "%s was skipped, because it %s\n", m->name, why);
    machine_say(m, "skipped");
    m->aside = true;
    return 0;
}

static int stage_os(struct machine *m, void *arg, struct err *err)
{
    const struct upgrade *u = arg;
    return os_update_stage(&u->os, m, u->options->downgrade, err);
}

static int stage(struct machine *m, void *arg, struct err *err)
{
    const struct upgrade *u = arg;
    if (!*m->facts.kind || !*m->facts.pid)
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot upgrade: the daemon is stopped, or was not started by systemd or "
                       "'wherry machine add'");
    if (binaries_stage(&u->programs, m, err) < 0)
        return err->code;
    if (strverscmp(m->staged->version, m->facts.version) < 0 && !u->options->downgrade)
        return err_set(
            err, ERR_INVALID,
            "the node runs %.30s, and %s is older: use --allow-downgrade to install it anyway",
            m->facts.version, m->staged->version);
    if (m->current)
        machine_say(m, "up to date, Wherry %s", m->facts.version);
    else
        machine_say(m, "can upgrade from %s to %s%s", m->facts.version,
                    str_equal(m->facts.version, m->staged->version) ? "another build of " : "",
                    m->staged->version);
    return 0;
}

/* Before the restart, so that the new daemon finds them. The node has worked without them so far,
 * so a failure is only a note. */
static int add_packages(struct machine *m, void *arg, struct err *err)
{
    const struct upgrade_options *o = ((const struct upgrade *)arg)->options;
    const struct package_choice choice = {.bundled = o->bundle != NULL};
    if (o->minimal || *m->facts.minimal)
        return 0;
    cleanup_free char *missing = requirements_missing(m, &choice), *state = str_copy(m->state);
    if (*missing && o->dry_run)
        buf_printf(&m->notes, "the upgrade would install %s (use --minimal to skip that)\n",
                   missing);
    if (!*missing || o->dry_run)
        return 0;
    machine_say(m, "installing %s", missing);
    if (requirements_install(m, &choice, err) < 0)
        buf_printf(&m->notes, "cannot install %s: %s\n", missing, err->msg);
    machine_say(m, "%s", state);
    return 0;
}

/* A failed check stops nothing. It may have failed before, the node may work all the same with the
 * options of its daemon, and the upgrade may be what the user needs to fix it. */
static int check_node(struct machine *m, void *arg, struct err *err)
{
    (void)arg;
    if (requirements_check(m, CHECK_NODE, false, NULL, err) < 0)
        buf_printf(&m->notes, "cannot run 'wherry machine check': %s\n", err->msg);
    return 0;
}

static int switch_binaries(struct upgrade *u, struct machine *m, struct err *err)
{
    if (ssh_step(m, LIST("keep"), err) < 0 ||
        (!u->options->no_drain && restart_safety_vacate(m, &u->before, err) < 0) ||
        restart_safety_await_copies(m, err) < 0 || task_hold_node(&u->hold, m, false, err) < 0)
        return err->code;
    machine_say(m, "restarting with %s", m->staged->version);
    return ssh_step(m, LIST("switch", m->fleet->seconds), err);
}

static int switch_os(struct upgrade *u, struct machine *m, bool back, struct err *err)
{
    const struct service_list_reply none = {0};
    const struct os_reboot reboot = {.access = u->access,
                                     .hold = &u->hold,
                                     .before = back ? &none : &u->before,
                                     .rollback = back,
                                     .no_drain = u->options->no_drain,
                                     .best_effort = back,
                                     .trial_ms = u->options->trial_ms};
    if ((back ? ssh_step(m, LIST("slots", "check-rollback"), err) : os_update_install(m, err)) < 0)
        return err->code;
    return os_reboot(&reboot, m, err);
}

static int upgrade_one(struct machine *m, void *arg, struct err *err)
{
    struct upgrade *u = arg;
    const struct upgrade_options *o = u->options;
    if (!machine_is_witness(m) && ssh_step(m, LIST("call", "backup", "--force", BACKUP), err) < 0)
        return err_wrap(err, "back up the cluster state");
    if (restart_safety_ask_key(m, err) < 0 ||
        (u->os.directory ? switch_os(u, m, false, err) : switch_binaries(u, m, err)) < 0)
        return err->code;
    u->switched[u->switched_n++] = m;
    if (restart_safety_await(m, &u->before, o->steady_ms ? o->steady_ms : STEADY_MS, err) < 0)
        return err->code;
    task_hold_release_node(&u->hold);
    machine_say(m, "upgraded to %s", u->os.directory ? m->staged->version : m->facts.version);
    return 0;
}

static int read_level(struct cli *cli, int64_t *ret, struct err *err)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0)
        return err->code;
    *ret = status.level;
    return 0;
}

/* Only the nodes are waited for: a service may be unhealthy until the last one is back. */
static int go_back(struct upgrade *u, struct machine *faulty, int64_t level, struct err *err)
{
    const struct service_list_reply none = {0};
    int64_t now = level;
    if (read_level(faulty->fleet->cli, &now, err) == 0 && now > level)
        return err_set(err, ERR_FAILED,
                       "cannot roll back: the cluster already uses the new release; each node has "
                       "a backup of the previous state in " BACKUP);
    if (u->switched_n == 0 || u->switched[u->switched_n - 1] != faulty) {
        int rv = restart_safety_await(faulty, &none, 0, err);
        machine_say(faulty, "failed");
        if (rv < 0)
            return err_wrap(
                err, "upgrade stopped; the other nodes are left as they are while %s is unhealthy",
                faulty->name);
    }
    while (u->switched_n > 0) {
        struct machine *m = u->switched[--u->switched_n];
        /* The faulty node is held already. A hold that fails must not stop the rollback. */
        if (m != faulty && !u->os.directory && task_hold_node(&u->hold, m, false, err) < 0)
            cli_warn("cannot turn off failover for node %s, so its tasks may move during the "
                     "restart: %s",
                     m->name, err->msg);
        machine_say(m, "rolling back");
        if ((u->os.directory ? switch_os(u, m, true, err)
                             : ssh_step(m, LIST("back", m->fleet->seconds), err)) < 0 ||
            restart_safety_await(m, &none, u->hold.held || u->hold.paused_n > 0 ? STEADY_MS : 0,
                                 err) < 0)
            return err_wrap(err, "upgrade stopped, and %s could not be rolled back", m->name);
        machine_say(m, "rolled back to %s",
                    u->os.directory ? "its previous system" : m->facts.version);
    }
    return err_set(err, ERR_FAILED,
                   "upgrade stopped at %s; all nodes are running their previous version",
                   faulty->name);
}

/* The leader goes last, so that it changes only once. */
static int upgrade_each(struct fleet *fleet, const struct cluster_access *a, struct upgrade *u,
                        int64_t level, struct err *err)
{
    bool leads[FLEET_MAX] = {0}; /* as it is now: a reboot may list the nodes again */
    for (size_t i = 0; i < fleet->n; i++) {
        const struct node_info *member = cluster_access_member(a, fleet->machines[i]->name);
        leads[i] = member && member->leader;
    }
    for (int leaders = 0; leaders <= 1; leaders++)
        for (size_t i = 0; i < fleet->n; i++) {
            struct machine *m = fleet->machines[i];
            if (leads[i] == leaders && !m->current && machine_do(m, upgrade_one, u) < 0)
                return task_hold_is_interrupted() ? err_set(err, ERR_CANCELED, "interrupted")
                                                  : go_back(u, m, level, err);
        }
    return 0;
}

static int roll(struct fleet *fleet, const struct cluster_access *a, struct upgrade *u,
                struct err *err)
{
    /* Now, so that a copy that is stuck causes no rollback. */
    for (size_t i = 0; i < fleet->n; i++)
        if (!fleet->machines[i]->aside && !fleet->machines[i]->current &&
            restart_safety_await_copies(fleet->machines[i], err) < 0)
            return err_wrap(err, "nothing was upgraded");
    if (restart_safety_note(a->cli, &u->before, err) < 0)
        return err->code;
    int rv = task_hold_begin(&u->hold, a->cli, u->options->steady_ms, err);
    if (rv == 0)
        rv = upgrade_each(fleet, a, u, u->hold.level, err);
    /* The signal ends the process in task_hold_end(), before an error could be printed. */
    if (rv < 0 && task_hold_is_interrupted())
        cli_warn("the upgrade was interrupted; the cluster keeps working with both versions, and "
                 "running the same command again continues it");
    task_hold_end(&u->hold);
    return rv;
}

static int choose(struct fleet *fleet, const struct cluster_access *a, int n, char **names,
                  struct err *err)
{
    for (size_t i = 0; i < a->members.nodes_n; i++)
        if (!str_equal(a->members.nodes[i].status, "up"))
            return err_set(err, ERR_UNAVAILABLE,
                           "cannot upgrade while %s is down, because restarting another node could "
                           "lose quorum: bring it back or remove it first",
                           a->members.nodes[i].name);
    for (int i = 0; i < n; i++)
        if (!cluster_access_member(a, names[i]))
            return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, names[i],
                                  "node '%.80s' not found; to specify binaries, use --from",
                                  names[i]);
    for (size_t i = 0; i < a->members.nodes_n && fleet->n < FLEET_MAX; i++) {
        const struct node_info *member = &a->members.nodes[i];
        cleanup_free char *host = cluster_access_host(a, member);
        bool named = n == 0;
        for (int k = 0; k < n; k++)
            named |= str_equal(names[k], member->name);
        if (named)
            fleet_add(fleet, host, member->name);
    }
    return 0;
}

static int find_programs(const struct upgrade_options *o, const char *root, struct binaries *ret,
                         struct err *err)
{
    if (o->since && !o->bundle)
        return err_set(err, ERR_INVALID, "--since requires --bundle");
    if (!o->bundle)
        return binaries_gather(&o->programs, root, ret, err);
    if (o->programs.from)
        return err_set(err, ERR_INVALID,
                       "--from cannot be used with a bundle, which contains its own binaries");
    return offline_bundle_unpack(o->bundle, o->since, root, err) < 0
               ? err->code
               : binaries_open(root, ret, err);
}

static int find_source(struct upgrade *u, const char *root, struct err *err)
{
    const struct upgrade_options *o = u->options;
    if (os_update_refuse_file(o->programs.from, err) < 0)
        return err->code;
    if (o->bundle || o->since || o->programs.sha256 || !os_update_is_at(o->programs.from))
        return o->trial_ms
                   ? err_set(err, ERR_INVALID,
                             "--trial-timeout requires --from with an update of the OS image")
                   : find_programs(o, root, &u->programs, err);
    if (os_reboot_trial_seconds(o->trial_ms, err) < 0)
        return err->code;
    if (os_update_open(o->programs.from, &u->os, err) < 0)
        return err_wrap(err, "%.80s", o->programs.from);
    return 0;
}

static int run_upgrade(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct upgrade_options *o = options;
    cleanup_cluster_access struct cluster_access a = {0};
    cleanup_fleet struct fleet fleet = {0};
    struct upgrade u = {.options = o, .access = &a, .named = words_n > 0};
    if (cluster_access_open(&a, cli, &o->fleet, true, err) < 0 ||
        fleet_init(&fleet, cli, &o->fleet, err) < 0)
        return err->code;
    cleanup_free char *root = str_printf("%s/new", fleet.scratch.path);
    if (choose(&fleet, &a, words_n, words, err) < 0 || find_source(&u, root, err) < 0)
        return err->code;
    ssh_connect(&fleet);
    fleet_each(&fleet, cluster_access_check_member, &a);
    if (!fleet_failure(&fleet))
        fleet_each(&fleet, skip_other_kind, &u);
    if (!fleet_failure(&fleet))
        fleet_each(&fleet, u.os.directory ? stage_os : stage, &u);
    const struct machine *failure = fleet_failure(&fleet);
    /* The OS image brings its packages, and runs the host check in its trial boot. */
    if (!failure && !u.os.directory)
        fleet_each(&fleet, add_packages, &u);
    int rv = failure      ? err_set(err, failure->err.code, "nothing was upgraded")
             : o->dry_run ? 0
                          : roll(&fleet, &a, &u, err);
    if (rv == 0 && !u.os.directory)
        fleet_each(&fleet, check_node, NULL);
    service_list_reply_cleanup(&u.before);
    binaries_clean(&fleet);
    fleet_report(&fleet);
    fleet_print_json(&fleet);
    return rv;
}

#define OPTION(...) ARG_OPTION(struct upgrade_options, __VA_ARGS__)

const struct command command_upgrade = {
    .name = "upgrade",
    .usage = "[--from SOURCE [--sha256 HEX]] [--dry-run] [NODE]...",
    .summary = "upgrade nodes one at a time, rolling back on failure",
    .details = "Upload new binaries over ssh to all nodes, or to the given ones, then restart\n"
               "the daemons one at a time. Containers keep running. A service's only replica is\n"
               "moved to another node first if it has 'rebalance: true' and no volume.\n\n"
               "The packages that the new version needs are installed first, as by 'wherry\n"
               "machine add'. At the end each node runs 'wherry machine check'. What fails in\n"
               "these two steps is reported, but does not fail the upgrade.\n\n"
               "If a daemon fails to start or a healthy service becomes unhealthy, all nodes are\n"
               "rolled back. Each node keeps a backup of the previous state in\n" BACKUP ".\n\n"
               "If SOURCE is a directory from 'wherry machine os build', upgrade the nodes that\n"
               "run the OS image instead. Each is drained and rebooted, and returns to its\n"
               "previous system by itself if it does not become healthy.",
    .examples = "  wherry machine upgrade\n"
                "  wherry machine upgrade --from wherry_0.12.0_amd64.deb\n"
                "  wherry machine upgrade --from os/\n"
                "  wherry machine upgrade --from https://example.com/wherry.tar.xz --sha256 HEX\n",
    .options =
        (const struct arg_option[]){
            PROGRAMS_OPTIONS(struct upgrade_options),
            OPTION(ARG_TEXT, bundle, 0, "bundle", "FILE", "use the binaries in this bundle"),
            OPTION(ARG_TEXT, since, 0, "since", "FILE", BUNDLE_SINCE_HELP),
            OPTION(ARG_FLAG, dry_run, 0, "dry-run", NULL, "only check the binaries and the nodes"),
            OPTION(ARG_FLAG, minimal, 0, "minimal", NULL, MINIMAL_HELP),
            OPTION(ARG_FLAG, no_drain, 0, "no-drain", NULL, "do not move any tasks"),
            OPTION(ARG_DURATION, steady_ms, 0, "monitor", "DURATION",
                   "how long everything must stay healthy before the next node (default 3s)"),
            TRIAL_OPTION(struct upgrade_options),
            OPTION(ARG_FLAG, downgrade, 0, "allow-downgrade", NULL,
                   "allow installing an older release"),
            FLEET_OPTIONS(struct upgrade_options),
            ARG_END,
        },
    .options_size = sizeof(struct upgrade_options),
    .words_max = -1,
    .json = true,
    .run = run_upgrade,
};
