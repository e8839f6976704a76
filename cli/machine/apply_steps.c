/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/apply_steps.h"

#include "base/base.h"
#include "cli/machine/node_flags.h"
#include "cli/machine/remove.h"
#include "cli/machine/restart_safety.h"
#include "cli/machine/ssh.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"

bool apply_steps_print(struct applying *p, const char *action, const char *kind, const char *name,
                       const char *detail)
{
    struct plan_reply *plan = &p->plan;
    if (p->acting)
        return true;
    LIST_ADD(plan->items) = (struct plan_item){.action = str_copy(action),
                                               .object = str_printf("%s %s", kind, name),
                                               .detail = str_copy(detail)};
    plan->changes |= !str_equal(action, "keep");
    return false;
}

bool apply_steps_surplus(struct applying *p, const char *kind, const char *name)
{
    if (p->options->prune)
        return apply_steps_print(p, "remove", kind, name, "");
    apply_steps_print(p, "keep", kind, name, "not in the file; use --prune to remove it");
    return false;
}

/* --- machines --------------------------------------------------------------------------------- */

static int restart(struct machine *m, const char *options, struct err *err)
{
    const struct service_list_reply none = {0};
    machine_say(m, "restarting the daemon");
    if (restart_safety_ask_key(m, err) < 0 || enroll_runtime(m, err) < 0)
        return err->code;
    if (ssh_step(m, LIST("configure", m->fleet->seconds, options), err) < 0) {
        restart_safety_await(m, &none, 0, &(struct err){0}); /* it went back, and may be locked */
        return err->code;
    }
    /* Not for services: a new label may be meant to move them. */
    if (restart_safety_await(m, &none, 0, err) < 0)
        return err->code;
    machine_say(m, "updated");
    return 0;
}

/* The labels of @spec without those that @node, which may be NULL, got from 'wherry node label':
 * they need no restart. The caller frees the array, whose strings are borrowed. */
static struct pair *labels_for_daemon(const struct machine_spec *spec, const struct node_info *node,
                                      size_t *ret_n)
{
    struct pair *labels = mem_alloc(spec->labels_n, sizeof(*labels));
    *ret_n = 0;
    for (size_t i = 0; i < spec->labels_n; i++) {
        const struct pair *label = &spec->labels[i];
        const char *assigned =
            node ? pair_get(node->assigned_labels, node->assigned_labels_n, label->key) : NULL;
        if (!assigned || !str_equal(assigned, label->value))
            labels[(*ret_n)++] = *label;
    }
    return labels;
}

static int set_options(struct machine *m, struct applying *p, struct err *err)
{
    cleanup_buf struct buf changes = BUF_INIT;
    cleanup_free char *options = NULL;
    struct machine_spec spec = *m->spec;
    spec.name = NULL; /* it has that name, by an option or as its host name */
    cleanup_free struct pair *labels =
        labels_for_daemon(m->spec, cluster_access_member(p->access, m->name), &spec.labels_n);
    spec.labels = labels;
    if (str_equal(spec.role, "witness") != (strstr(m->facts.options, "--witness") != NULL))
        return err_set(err, ERR_CONFLICT,
                       "cannot change a node's role: run 'wherry machine rm %s', then apply again",
                       m->name);
    if (node_flags_change(m->facts.options, &spec, false, &options, &changes, err) < 0)
        return err->code;
    if (changes.len == 0 || !apply_steps_print(p, "update", "machine", m->name, changes.data))
        return 0;
    return restart(m, options, err);
}

static int set_availability(struct machine *m, struct applying *p, struct err *err)
{
    const struct node_info *member = cluster_access_member(p->access, m->name);
    char active[] = "active", *wanted = m->spec->availability ? m->spec->availability : active;
    cleanup_free char *detail = str_printf("availability %s", wanted);
    struct node_set_request request = {
        .name = m->name, .availability = wanted, .yes = p->options->yes};
    cleanup_of(node_change_reply) struct node_change_reply reply = {0};
    if (str_equal(m->spec->role, "witness") ||
        str_equal(member ? member->availability : active, wanted) ||
        !apply_steps_print(p, "update", "machine", m->name, detail))
        return 0;
    if (cli_call(p->access->cli, "node.set", &request, &reply, err) < 0)
        return err->code;
    if (!reply.done)
        return err_set(err, ERR_CANCELED, "draining requires --yes: %s",
                       str_or_empty(reply.warning));
    confirm_print(str_or_empty(reply.warning));
    machine_say(m, "updated");
    return 0;
}

static int compare(struct machine *m, void *arg, struct err *err)
{
    struct applying *p = arg;
    bool member = *m->facts.cluster;
    if (!member || !*m->facts.version)
        apply_steps_print(p, member ? "start" : "add", "machine", m->name, m->host);
    else if (!p->acting)
        machine_say(m, "node %s", m->name);
    if (member && !p->options->enroll.dry_run &&
        cluster_access_note_host(p->access, m->name, m->host, err) < 0)
        return err->code;
    return member && set_options(m, p, err) < 0 ? err->code : set_availability(m, p, err);
}

/* A file without machines says nothing about them. */
static int prune_machines(struct applying *p, struct err *err)
{
    const struct node_list_reply *members = &p->access->members;
    const struct definition *d = p->definition;
    struct remove_options o = {.fleet = p->options->enroll.fleet, .yes = p->options->yes};
    char *names[FLEET_MAX];
    size_t n = 0;
    for (size_t i = 0; i < members->nodes_n && n < FLEET_MAX; i++) {
        bool listed = d->machines_n == 0;
        for (size_t k = 0; k < d->machines_n; k++)
            listed |= str_equal(d->machines[k].name, members->nodes[i].name);
        if (!listed && apply_steps_surplus(p, "machine", members->nodes[i].name))
            names[n++] = members->nodes[i].name;
    }
    return n > 0 ? remove_machines(p->access, &o, names, n, err) : 0;
}

static int change_machines(struct fleet *fleet, struct applying *p, struct err *err)
{
    struct enroll_options o = p->options->enroll;
    o.address_pool = p->definition->settings.address_pool;
    for (size_t i = 0; i < fleet->n; i++) {
        struct machine *m = fleet->machines[i];
        m->aside = !m->err.code && *m->facts.cluster && *m->facts.version && !o.open_firewall;
    }
    if (enroll(fleet, p->access, &o, err) < 0)
        return err->code;
    /* One daemon is away at a time, and a mistake is not repeated on the next. */
    for (size_t i = 0; i < fleet->n && !o.dry_run && p->access->cluster; i++) {
        struct machine *m = fleet->machines[i];
        m->aside = false;
        if (!m->err.code && machine_do(m, compare, p) < 0)
            return err_set(
                err, m->err.code,
                "stopped because machine %s could not be updated; apply the file again to resume",
                m->name);
    }
    return 0;
}

/* --- the whole -------------------------------------------------------------------------------- */

static void print_plan(struct cli *cli, const struct plan_reply *plan, bool complete)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli->json) {
        cli_print_json(cli, &plan_item_type, plan->items, plan->items_n);
        return;
    }
    table_init(&table, LIST("", "", ""));
    for (size_t i = 0; i < plan->items_n; i++) {
        table_add(&table, plan->items[i].action);
        table_add(&table, plan->items[i].object);
        table_add(&table, plan->items[i].detail);
    }
    table_print(&table, &out);
    table_release(&table);
    if (!plan->changes && complete)
        buf_puts(&out, "Nothing to do: the cluster already matches the file.\n");
    fputs(str_or_empty(out.data), stdout);
    fflush(stdout);
}

/* Settings must not land on a cluster that only happens to be the current one. */
static int check_cluster(const struct fleet *fleet, const struct cluster_access *a, struct err *err)
{
    size_t failed = 0;
    for (size_t i = 0; i < fleet->n; i++) {
        const struct machine *m = fleet->machines[i];
        if (*str_or_empty(m->facts.cluster) && !str_equal(m->facts.cluster, a->cluster))
            return err_set(err, ERR_EXISTS,
                           "nothing was changed: the file appears to describe another cluster; "
                           "select that cluster with 'name:' in the file or with --context");
        failed += m->err.code != 0;
    }
    if (failed > 0 && failed == fleet->n)
        return err_set(err, fleet->machines[0]->err.code, "nothing was changed");
    return 0;
}

static int list_changes(struct fleet *fleet, struct applying *p, struct err *err)
{
    const struct definition *d = p->definition;
    fleet->silent = !fleet->progress.terminal;
    for (size_t i = 0; i < d->machines_n; i++)
        fleet_add(fleet, d->machines[i].host, d->machines[i].name)->spec = &d->machines[i];
    ssh_connect(fleet);
    enroll_admit(fleet, p->access);
    for (size_t i = 0; i < fleet->n; i++)
        machine_do(fleet->machines[i], compare, p);
    progress_clear(&fleet->progress);
    fleet->silent = false;
    if (check_cluster(fleet, p->access, err) < 0 || apply_steps_settings(p, err) < 0 ||
        prune_machines(p, err) < 0)
        return err->code;
    print_plan(fleet->cli, &p->plan, !fleet_failure(fleet));
    return 0;
}

int apply_steps_definition(struct cluster_access *a, const struct definition *d,
                           const struct apply_options *o, struct err *err)
{
    cleanup_fleet struct fleet fleet = {0};
    struct applying p = {.access = a, .definition = d, .options = o};
    if (!a->cluster && d->machines_n == 0)
        return err_set(err, ERR_INVALID, "no cluster exists yet, and the file lists no machines");
    if (fleet_init(&fleet, a->cli, &o->enroll.fleet, err) < 0)
        return err->code;
    int rv = list_changes(&fleet, &p, err);
    plan_reply_cleanup(&p.plan);
    p.acting = true;
    if (rv == 0)
        rv = change_machines(&fleet, &p, err);
    fleet_report(&fleet);
    if (rv < 0 || o->enroll.dry_run || !a->cluster)
        return rv;
    if (apply_steps_settings(&p, err) < 0)
        return err->code;
    /* The machine that failed may be the one that was to take another's place. */
    if (fleet_failure(&fleet) && o->prune)
        cli_warn("not removing any machines, because a machine in the file failed");
    return fleet_failure(&fleet) ? 0 : prune_machines(&p, err);
}

int apply_steps_open(struct cluster_access *a, struct cli *cli, const struct definition *d,
                     const struct enroll_options *o, struct err *err)
{
    if (!cli->context)
        cli->context = d->name;
    int rv = cluster_access_open(a, cli, &o->fleet, false, err);
    a->visiting = o->dry_run;
    return rv;
}

static int run_apply(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct apply_options *o = options;
    cleanup_of(definition) struct definition d = {0};
    cleanup_cluster_access struct cluster_access a = {0};
    if (cluster_file_load(words_n ? words[0] : "cluster.yaml", &d, err) < 0 ||
        apply_steps_open(&a, cli, &d, &o->enroll, err) < 0)
        return err->code;
    return apply_steps_definition(&a, &d, o, err);
}

const struct command machine_apply = {
    .name = "apply",
    .usage = "[--dry-run] [--prune] [--yes] [FILE]",
    .summary = "update the machines and the cluster to match a file",
    .details = "Add the machines in FILE (default: cluster.yaml) and apply any changes. Keys:\n\n"
               "  name        context name; a new name creates a new cluster\n"
               "  pools       by name: labels, resources, runtime, swap, role (member, witness),\n"
               "              availability (active, pause, drain); machines in a pool get the\n"
               "              label pool=NAME\n"
               "  machines    by name: host, pool, address, advertise and any pool key\n"
               "  settings    address_pool, spread, rebalance, docker, copies, sleep_reservation,\n"
               "              log_history, require_post, safe_deploys, usage_history, backup\n"
               "              (schedule, zone, keep, folder); omitted ones stay unchanged\n"
               "  registries  by host: mirrors, plain_http, ca, username, password_env\n"
               "  notifiers   by name: url or url_env, kind, username, secret_env, to, from, ca,\n"
               "              stacks, after, quiet_hours, time_zone, wake\n\n"
               "A key that ends in _env names an environment variable that contains a secret.\n"
               "If the variable is not set, the cluster keeps its current value.",
    .examples = "  wherry machine apply --dry-run\n"
                "  wherry machine apply --prune home.yaml\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct apply_options, ARG_FLAG, enroll.dry_run, 0, "dry-run", NULL,
                       "only show what would change, and check new machines"),
            ARG_OPTION(struct apply_options, ARG_FLAG, prune, 0, "prune", NULL,
                       "remove machines, registries and notifiers that are not in the file"),
            ARG_OPTION(struct apply_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "remove and drain machines without prompting"),
            ENROLL_OPTIONS,
            ARG_END,
        },
    .options_size = sizeof(struct apply_options),
    .words_max = 1,
    .json = true,
    .run = run_apply,
};
