/* SPDX-License-Identifier: Apache-2.0 */
/* os status, os rollback: the slots of nodes that run the OS image. */
#include "cli/os/os.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/machine/os_reboot.h"
#include "cli/machine/restart_safety.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <sys/utsname.h>
#include <unistd.h>

#define SLOT_TOOL "/usr/sbin/wherry-slot"

struct os_options {
    struct fleet_options fleet;
    int64_t trial_ms;
    bool yes, no_drain;
};

#define OPTION(...) ARG_OPTION(struct os_options, __VA_ARGS__)

static int run_here(const char *const *argv, struct buf *out, struct err *err)
{
    cleanup_subprocess struct subprocess child = {.argv = argv};
    cleanup_buf struct buf notes = BUF_INIT;
    if (geteuid() != 0)
        return err_set(err, ERR_DENIED,
                       "accessing this machine's OS partitions requires root: use sudo");
    if (subprocess_run(&child, err) < 0 || script_outcome(&child, &notes, err) < 0)
        return err->code;
    for (char *rest = notes.data; rest && *rest;)
        cli_warn("%s", strsep(&rest, "\n"));
    if (out)
        buf_puts(out, str_or_empty(child.out.data));
    return 0;
}

static int read_here(struct os_slots *ret, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct utsname system;
    uname(&system);
    if (run_here(LIST(SLOT_TOOL, "status"), &out, err) < 0)
        return err->code;
    return os_slots_parse(&out, system.nodename, ret, err);
}

static int add_node(struct fleet *fleet, const struct cluster_access *a, const char *name,
                    struct err *err)
{
    const struct node_info *node = cluster_access_member(a, name);
    if (!node)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, name,
                              "node '%.80s' not found", name);
    if (fleet->n == FLEET_MAX)
        return err_set(err, ERR_TOOBIG, "too many nodes (limit %d)", FLEET_MAX);
    cleanup_free char *host = cluster_access_host(a, node);
    fleet_add(fleet, host, name);
    return 0;
}

static int check_node(struct machine *m, void *arg, struct err *err)
{
    if (cluster_access_check_member(m, arg, err) < 0)
        return err->code;
    return os_slots_present(m)
               ? 0
               : err_set(err, ERR_UNSUPPORTED, "%s does not run the OS image", m->name);
}

/* --- status ----------------------------------------------------------------------------------- */

static void add_row(struct table *table, const char *node, const struct os_slot *slot)
{
    char ago[UNITS_TEXT];
    table_add(table, node);
    table_add(table, slot->name);
    table_add(table, slot->state);
    table_add(table, *str_or_empty(slot->version) ? slot->version : "-");
    table_add(table, *str_or_empty(slot->wherry) ? slot->wherry : "-");
    table_add(table, slot->built_ms ? units_ago(slot->built_ms, clock_wall_ms(), ago) : "-");
}

static void add_remark(struct buf *out, const char *node, const char *lead, const char *text)
{
    if (!*str_or_empty(text))
        return;
    buf_printf(out, "%s: %s", node, lead);
    text_clean(text, out);
    buf_putc(out, '\n');
}

static void print_slots(struct cli *cli, const struct os_slots *all, size_t n)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_buf struct buf remarks = BUF_INIT;
    struct table table;
    if (cli->json) {
        cli_print_json(cli, &os_slots_type, all, n);
        return;
    }
    table_init(&table, LIST("NODE", "SLOT", "STATE", "VERSION", "WHERRY", "BUILT"));
    for (const struct os_slots *s = all; s < all + n; s++) {
        add_row(&table, s->node, &s->running);
        add_row(&table, s->node, &s->other);
        add_remark(&remarks, s->node, "the trial has not passed yet: ", s->problem);
        add_remark(&remarks, s->node, "", s->fallback);
        add_remark(&remarks, s->node, "the log of that boot is in: journalctl -b ",
                   s->fallback_boot_id);
    }
    table_print(&table, &out);
    table_release(&table);
    printf("%s%s%s", out.data, remarks.len ? "\n" : "", str_or_empty(remarks.data));
}

static int read_slots(struct machine *m, void *arg, struct err *err)
{
    struct os_slots *slots = arg;
    for (struct machine *const *other = m->fleet->machines; *other != m; other++)
        slots++;
    return os_slots_read(m, slots, err);
}

static int choose(struct fleet *fleet, const struct cluster_access *a, int n, char **names,
                  struct err *err)
{
    for (int i = 0; i < n; i++)
        if (add_node(fleet, a, names[i], err) < 0)
            return err->code;
    for (size_t i = 0; n == 0 && i < a->members.nodes_n; i++)
        if (*str_or_empty(a->members.nodes[i].os_image.version) &&
            add_node(fleet, a, a->members.nodes[i].name, err) < 0)
            return err->code;
    return fleet->n > 0 ? 0 : err_set(err, ERR_NOTFOUND, "no node runs the OS image");
}

static int run_status(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct os_options *o = options;
    cleanup_cluster_access struct cluster_access a = {0};
    cleanup_fleet struct fleet fleet = {0};
    if (words_n == 0 && file_exists(SLOT_TOOL)) {
        cleanup_of(os_slots) struct os_slots here = {0};
        if (read_here(&here, err) < 0)
            return err->code;
        print_slots(cli, &here, 1);
        return 0;
    }
    if (cluster_access_open(&a, cli, &o->fleet, true, err) < 0 ||
        fleet_init(&fleet, cli, &o->fleet, err) < 0 || choose(&fleet, &a, words_n, words, err) < 0)
        return err->code;
    struct os_slots *all = mem_alloc(fleet.n, sizeof(*all));
    size_t n = 0;
    fleet.silent = true;
    ssh_connect(&fleet);
    fleet_each(&fleet, check_node, &a);
    fleet_each(&fleet, read_slots, all);
    for (size_t i = 0; i < fleet.n; i++)
        if (fleet.machines[i]->err.code == 0)
            all[n++] = all[i];
    if (n > 0 || cli->json)
        print_slots(cli, all, n);
    record_free_list(&os_slots_type, all, n);
    fleet_report(&fleet);
    return 0;
}

const struct command os_status = {
    .name = "status",
    .usage = "[NODE]...",
    .summary = "show the slots of nodes that run the OS image",
    .details = "Show what is in both slots of each node, and why its last update failed, if it\n"
               "did. The nodes are asked over ssh. Without NODE, a node that runs the image\n"
               "shows its own slots, and any other machine shows those of all such nodes.",
    .examples = "  wherry machine os status\n"
                "  wherry machine os status attic --json\n",
    .options = (const struct arg_option[]){FLEET_OPTIONS(struct os_options), ARG_END},
    .options_size = sizeof(struct os_options),
    .words_max = -1,
    .json = true,
    .run = run_status,
};

/* --- rollback --------------------------------------------------------------------------------- */

static int roll_back_here(const struct os_options *o, int trial_seconds, struct err *err)
{
    cleanup_of(os_slots) struct os_slots slots = {0};
    cleanup_free char *seconds = str_printf("%d", trial_seconds);
    if (!file_exists(SLOT_TOOL))
        return err_set(
            err, ERR_INVALID,
            "this machine does not run the OS image: use 'wherry machine os rollback NODE'");
    if (read_here(&slots, err) < 0 || run_here(LIST(SLOT_TOOL, "check-rollback"), NULL, err) < 0)
        return err->code;
    cleanup_free char *warning =
        str_printf("This reboots the machine from %s into %s, and its tasks stop.\n"
                   "To drain it first, run 'wherry machine os rollback %s' on another machine.",
                   slots.running.version, slots.other.version, slots.node);
    if ((!o->yes && confirm(warning, "roll back", err) < 0) ||
        run_here(LIST(SLOT_TOOL, "rollback", seconds), NULL, err) < 0)
        return err->code;
    printf("Rebooting into %s.\n", slots.other.version);
    fflush(stdout);
    return run_here(LIST("systemctl", "--no-block", "reboot"), NULL, err);
}

/* A node that is down already takes nothing more from the quorum. */
static int agree(const struct cluster_access *a, struct machine *m, struct err *err)
{
    for (size_t i = 0; i < a->members.nodes_n; i++) {
        const struct node_info *node = &a->members.nodes[i];
        if (str_equal(node->status, "up"))
            continue;
        cleanup_free char *warning = str_printf(
            "%s is down, so the cluster may lose quorum while %s reboots.", node->name, m->name);
        progress_clear(&m->fleet->progress);
        return confirm(warning, "roll back", err);
    }
    return 0;
}

struct rollback {
    const struct os_options *options;
    struct cluster_access *access;
    struct task_hold hold;
    struct service_list_reply before;
};

static int roll_back(struct machine *m, void *arg, struct err *err)
{
    struct rollback *r = arg;
    cleanup_of(os_slots) struct os_slots slots = {0};
    const bool up = str_equal(cluster_access_member(r->access, m->name)->status, "up");
    const struct os_reboot reboot = {.access = r->access,
                                     .hold = up ? &r->hold : NULL,
                                     .before = &r->before,
                                     .rollback = true,
                                     .no_drain = r->options->no_drain,
                                     .trial_ms = r->options->trial_ms};
    machine_say(m, "checking the previous slot");
    if (os_slots_read(m, &slots, err) < 0 || os_reboot_check(m, &slots, err) < 0 ||
        ssh_step(m, LIST("slots", "check-rollback"), err) < 0 ||
        (up && !r->options->yes && agree(r->access, m, err) < 0) ||
        restart_safety_ask_key(m, err) < 0 ||
        (up && restart_safety_note(m->fleet->cli, &r->before, err) < 0) ||
        task_hold_begin(&r->hold, m->fleet->cli, 0, err) < 0)
        return err->code;
    int rv = os_reboot(&reboot, m, err);
    struct err later;
    /* A node that fell back must be unlocked too. */
    if (rv == 0 || (rv == ERR_FAILED && m->unlock_key)) {
        const int awaited = restart_safety_await(m, &r->before, 0, rv == 0 ? err : &later);
        rv = rv == 0 ? awaited : rv;
    }
    task_hold_end(&r->hold);
    if (rv == 0)
        machine_say(m, "rolled back to %s", slots.other.version);
    return rv;
}

static int run_rollback(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    const struct os_options *o = options;
    cleanup_cluster_access struct cluster_access a = {0};
    cleanup_fleet struct fleet fleet = {0};
    struct rollback r = {.options = o, .access = &a};
    const int trial_seconds = os_reboot_trial_seconds(o->trial_ms, err);
    if (trial_seconds < 0)
        return trial_seconds;
    if (words_n == 0)
        return cli->json ? err_set(err, ERR_INVALID, "--json requires a NODE")
                         : roll_back_here(o, trial_seconds, err);
    if (cluster_access_open(&a, cli, &o->fleet, true, err) < 0 ||
        fleet_init(&fleet, cli, &o->fleet, err) < 0 || add_node(&fleet, &a, words[0], err) < 0)
        return err->code;
    ssh_connect(&fleet);
    machine_do(fleet.machines[0], check_node, &a);
    machine_do(fleet.machines[0], roll_back, &r);
    service_list_reply_cleanup(&r.before);
    fleet_report(&fleet);
    fleet_print_json(&fleet);
    return 0;
}

const struct command os_rollback = {
    .name = "rollback",
    .usage = "[--yes] [--no-drain] [NODE]",
    .summary = "reboot a node into its previous system",
    .details = "Drain NODE, and reboot it into the system in its other slot. That boot is on\n"
               "trial: if the node does not become healthy, it returns to the system that it\n"
               "runs now. Without NODE, reboot this machine, which is not drained first.\n\n"
               "A rollback is refused if the other slot is empty or damaged, or if its Wherry is\n"
               "too old for the cluster's feature level.",
    .examples = "  wherry machine os rollback attic\n",
    .options =
        (const struct arg_option[]){
            OPTION(ARG_FLAG, yes, 'y', "yes", NULL, "do not prompt for confirmation"),
            OPTION(ARG_FLAG, no_drain, 0, "no-drain", NULL, "do not move any tasks"),
            TRIAL_OPTION(struct os_options),
            FLEET_OPTIONS(struct os_options),
            ARG_END,
        },
    .options_size = sizeof(struct os_options),
    .words_max = 1,
    .json = true,
    .run = run_rollback,
};
