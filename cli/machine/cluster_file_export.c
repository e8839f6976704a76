/* SPDX-License-Identifier: Apache-2.0 */
/* machine export: write the cluster.yaml of an existing cluster. */
#include "cli/machine/apply_steps.h"

#include "base/base.h"
#include "cli/common/log_history.h"
#include "cli/machine/node_flags.h"
#include "cli/machine/ssh.h"

#include <ctype.h>

struct export_options {
    struct fleet_options fleet;
};

/* "ghcr.io" and "PASSWORD" give WHERRY_GHCR_IO_PASSWORD. */
static char *variable_for(const char *name, const char *suffix)
{
    char *variable = str_printf("WHERRY_%s_%s", name, suffix);
    for (char *c = variable; *c; c++)
        *c = (char)(isalnum((unsigned char)*c) ? toupper((unsigned char)*c) : '_');
    return variable;
}

/* The file takes only labels that could also be options of a daemon. */
static void export_assigned(struct machine *m, const struct pair *label, struct machine_spec *s)
{
    cleanup_free char *word = str_printf("%s=%s", label->key, str_or_empty(label->value));
    if (node_flags_add_pair(word, &s->labels, &s->labels_n, &(struct err){0}) < 0)
        buf_printf(&m->notes, "its label %s is omitted from the file\n", label->key);
}

/* Only the machine knows its daemon's options. If it is out of reach the cluster knows most. */
static void export_machine(struct machine *m, const struct node_info *member,
                           struct machine_spec *s)
{
    if (m->err.code) {
        buf_puts(&m->notes, "its runtime and address are omitted from the file\n");
        s->role = str_equal(member->role, "witness") ? str_copy(member->role) : NULL;
        for (size_t i = 0; i < member->labels_n; i++)
            pairs_set(&s->labels, &s->labels_n, member->labels[i].key,
                      str_or_empty(member->labels[i].value));
        for (size_t i = 0; i < member->resources_n; i++) {
            cleanup_free char *count = str_printf("%" PRId64, member->resources[i].count);
            pairs_set(&s->resources, &s->resources_n, member->resources[i].name, count);
        }
    } else {
        node_flags_read(m->facts.options, s);
        for (size_t i = 0; i < member->assigned_labels_n; i++)
            export_assigned(m, &member->assigned_labels[i], s);
    }
    free(s->name);
    s->name = str_copy(m->name);
    s->host = str_copy(m->host);
    if (!str_equal(member->availability, "active") && !s->role)
        s->availability = str_copy(member->availability);
}

static int export_settings(struct cli *cli, struct settings_spec *s, struct err *err)
{
    cleanup_of(cluster_info) struct cluster_info info = {0};
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    s->address_pool = steal(&info.pool);
    s->spread = steal(&info.spread);
    s->rebalance = str_copy(info.rebalance ? "on" : "off");
    if (str_equal(info.docker, "viewer")) /* older releases can read a file without the key */
        s->docker = steal(&info.docker);
    if (info.copies == 2)
        s->copies = str_copy("2");
    if (info.sleep_reservation && info.sleep_reservation != SLEEP_RESERVATION_DEFAULT)
        s->sleep_reservation = str_printf("%" PRId64 "%%", info.sleep_reservation);
    if (info.log_history_bytes && info.log_history_bytes != LOG_HISTORY_DEFAULT_BYTES)
        s->log_history = log_history_text(info.log_history_bytes);
    if (info.safe_deploys)
        s->safe_deploys = str_copy("on");
    if (info.no_usage_history)
        s->usage_history = str_copy("off");
    if (!info.require_post)
        s->require_post = str_copy("off");
    record_copy(&backup_policy_type, &info.backup, &s->backup);
    return 0;
}

static int export_registries(struct cli *cli, struct definition *d, struct err *err)
{
    cleanup_of(registry_list_reply) struct registry_list_reply all = {0};
    if (cli_call(cli, "registry.list", &(struct empty){0}, &all, err) < 0)
        return err->code;
    d->registries = mem_alloc(all.registries_n + 1, sizeof(*d->registries));
    for (size_t i = 0; i < all.registries_n; i++) {
        const struct registry_info *r = &all.registries[i];
        cleanup_free char *variable =
            *str_or_empty(r->username) ? variable_for(r->name, "PASSWORD") : NULL;
        struct registry_spec s = {.name = r->name,
                                  .mirrors = r->mirrors,
                                  .mirrors_n = r->mirrors_n,
                                  .plain_http = r->plain_http,
                                  .ca = r->ca,
                                  .username = r->username,
                                  .password_env = variable};
        record_copy(&registry_spec_type, &s, &d->registries[d->registries_n++]);
    }
    return 0;
}

static int export_notifiers(struct cli *cli, struct definition *d, struct err *err)
{
    cleanup_of(notify_list_reply) struct notify_list_reply all = {0};
    if (cli_call(cli, "notify.list", &(struct empty){0}, &all, err) < 0)
        return err->code == ERR_UNSUPPORTED ? 0 : err->code; /* release 0.8.0 has none */
    d->notifiers = mem_alloc(all.notifiers_n + 1, sizeof(*d->notifiers));
    for (size_t i = 0; i < all.notifiers_n; i++) {
        const struct notifier_info *n = &all.notifiers[i];
        const struct notifier_rules *r = &n->rules;
        cleanup_free char *variable = variable_for(n->name, "URL");
        cleanup_free char *kind = str_copy(notifier_kind_names[n->kind]);
        cleanup_free char *after = r->after_ms % 1000
                                       ? str_printf("%" PRId64 "ms", r->after_ms)
                                       : str_printf("%" PRId64 "s", r->after_ms / 1000);
        struct notifier_spec s = {.name = n->name,
                                  .kind = kind,
                                  .url_env = variable,
                                  .stacks = r->stacks,
                                  .stacks_n = r->stacks_n,
                                  .after = after,
                                  .quiet_hours = r->quiet,
                                  .time_zone = r->time_zone,
                                  .wake = r->wake};
        record_copy(&notifier_spec_type, &s, &d->notifiers[d->notifiers_n++]);
    }
    return 0;
}

static int run_export(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct export_options *o = options;
    cleanup_of(definition) struct definition d = {0};
    cleanup_cluster_access struct cluster_access a = {0};
    cleanup_fleet struct fleet fleet = {0};
    cleanup_buf struct buf out = BUF_INIT;
    (void)words_n, (void)words;
    if (cluster_access_open(&a, cli, &o->fleet, true, err) < 0 ||
        fleet_init(&fleet, cli, &o->fleet, err) < 0 || export_settings(cli, &d.settings, err) < 0 ||
        export_registries(cli, &d, err) < 0 || export_notifiers(cli, &d, err) < 0)
        return err->code;
    fleet.silent = true;
    cluster_access_add_members(&a, &fleet);
    ssh_connect(&fleet);
    fleet_each(&fleet, cluster_access_check_member, &a);
    d.name = str_copy(a.context);
    d.machines = mem_alloc(fleet.n + 1, sizeof(*d.machines));
    for (size_t i = 0; i < fleet.n; i++)
        export_machine(fleet.machines[i], &a.members.nodes[i], &d.machines[d.machines_n++]);
    cluster_file_write(&d, &out);
    fputs(out.data, stdout);
    fleet_report(&fleet);
    return 0;
}

const struct command machine_export = {
    .name = "export",
    .usage = "[OPTIONS]",
    .summary = "print the cluster as a file for 'machine apply'",
    .details = "Print the cluster's machines, settings, registries and notifiers. Passwords and\n"
               "the URLs and recipients of notifiers are stored encrypted and are not exported.",
    .examples = "  wherry machine export >cluster.yaml\n",
    .options = (const struct arg_option[]){FLEET_OPTIONS(struct export_options), ARG_END},
    .options_size = sizeof(struct export_options),
    .run = run_export,
};
