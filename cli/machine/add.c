/* SPDX-License-Identifier: Apache-2.0 */
/* machine add: turn hosts that ssh can reach into nodes of a cluster. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "cli/common/commands.h"
#include "cli/common/swap_options.h"
#include "cli/machine/add_restore.h"
#include "cli/machine/apply_steps.h"
#include "cli/machine/node_flags.h"
#include "cli/machine/offline_bundle.h"
#include "cli/machine/remove.h"
#include "cli/machine/ssh.h"
#include "cli/text/units.h"

struct add_options {
    struct enroll_options enroll;
    struct arg_texts labels;
    const char *bundle, *since, *swap;
    bool witness;
    struct cluster_restore_options restore;
    struct access_options access;
};

/* [NAME=][USER@]HOST[:PORT] */
static int add_word(struct fleet *fleet, const char *word, const struct machine_spec *spec,
                    struct err *err)
{
    const char *equals = strchr(word, '='), *host = equals ? equals + 1 : word;
    cleanup_free char *name = equals ? str_printf("%.*s", (int)(equals - word), word) : NULL;
    if (str_ends(word, ".yaml") || str_ends(word, ".yml"))
        return err_set(err, ERR_INVALID,
                       "expected a host, not a YAML file; to apply the file, run 'wherry machine "
                       "apply %.100s'",
                       word);
    if (str_ends(word, ".bundle"))
        return err_set(err, ERR_INVALID,
                       "expected a host, not a bundle; to install it, use '--bundle %.100s'", word);
    if (ssh_check_host(host, err) < 0)
        return err->code;
    for (size_t i = 0; i < fleet->n; i++)
        if (str_equal(fleet->machines[i]->host, host))
            return err_set(err, ERR_INVALID, "%.100s is specified twice", host);
    fleet_add(fleet, host, name)->spec = spec;
    return 0;
}

static void sum_up(const struct cluster_access *a, int64_t took_ms)
{
    char took[UNITS_TEXT];
    size_t n = a->members.nodes_n;
    printf("Finished%s in %s. Cluster %.8s has %zu node%s.",
           a->cli->exit_status ? " with errors" : "", units_duration(took_ms, took), a->cluster, n,
           n == 1 ? "" : "s");
    if (a->context)
        printf(" You are logged in with context %s.", a->context);
    putchar('\n');
    fflush(stdout);
    if (a->tunnel.cli)
        cli_warn("the nodes' API port 7401 is unreachable from here; until you open it, only the "
                 "commands under 'wherry machine' work (over ssh)");
}

static int add_hosts(struct cluster_access *a, const struct add_options *o, int n, char **words,
                     struct err *err)
{
    cleanup_of(machine_spec) struct machine_spec spec = {
        .role = str_copy(o->witness ? "witness" : NULL), .swap = str_copy(o->swap)};
    cleanup_fleet struct fleet fleet = {0};
    cleanup_restore_request struct cluster_restore_request request = {0};
    int64_t begun_ms = clock_boot_ms();
    if (o->swap && swap_options_parse_size(o->swap, &(int64_t){0}, err) < 0)
        return err->code;
    int rv = fleet_init(&fleet, a->cli, &o->enroll.fleet, err);
    if (rv == 0 && o->restore.url)
        rv = cluster_restore_read(&o->restore, &o->access, &request, err);
    for (size_t i = 0; i < o->labels.n && rv == 0; i++)
        rv = node_flags_add_pair(o->labels.items[i], &spec.labels, &spec.labels_n, err);
    for (int i = 0; i < n && rv == 0; i++)
        rv = add_word(&fleet, words[i], &spec, err);
    if (rv < 0)
        return rv;
    ssh_connect(&fleet);
    if (o->restore.url) {
        rv = add_restore(&fleet, a, &o->enroll, &request, err);
    } else {
        enroll_admit(&fleet, a);
        rv = enroll(&fleet, a, &o->enroll, err);
        fleet_report(&fleet);
        fleet_print_json(&fleet);
    }
    if (rv == 0 && a->members.nodes_n > 0 && !o->enroll.dry_run && !a->cli->json)
        sum_up(a, clock_boot_ms() - begun_ms);
    return rv;
}

/* Hosts on the command line take the place of the definition's machines. */
static int add_bundle(struct cli *cli, struct add_options *o, const char *root, int n, char **words,
                      struct err *err)
{
    cleanup_free char *path = str_printf("%s/cluster.yaml", root);
    cleanup_of(definition) struct definition d = {0};
    cleanup_cluster_access struct cluster_access a = {0};
    if (offline_bundle_unpack(o->bundle, o->since, root, err) < 0 ||
        (file_exists(path) && cluster_file_load(path, &d, err) < 0) ||
        apply_steps_open(&a, cli, &d, &o->enroll, err) < 0)
        return err->code;
    if (n == 0 && d.machines_n == 0 && !a.cluster)
        return err_set(err, ERR_INVALID,
                       "the bundle lists no machines: specify them on the command line");
    struct definition rest = d;
    rest.machines_n = n > 0 ? 0 : d.machines_n;
    o->enroll.bundle_root = root;
    if (!o->enroll.address_pool)
        o->enroll.address_pool = d.settings.address_pool;
    if ((n > 0 && add_hosts(&a, o, n, words, err) < 0) ||
        (file_exists(path) && (a.cluster || n == 0) &&
         apply_steps_definition(&a, &rest, &(struct apply_options){.enroll = o->enroll}, err) < 0))
        return err->code;
    if (cli->exit_status)
        cli_warn(
            "the stack is not deployed until all machines have joined; run the same command again");
    return cli->exit_status || o->enroll.dry_run ? 0 : offline_bundle_deploy(cli, root, err);
}

static int run_add(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct add_options o = *(const struct add_options *)options;
    cleanup_cluster_access struct cluster_access a = {0};
    cleanup_scratch struct scratch scratch = {0};
    if (o.bundle && (o.enroll.programs.from || cli->json))
        return err_set(err, ERR_INVALID, "--bundle cannot be used with --from or --json");
    if (o.since && !o.bundle)
        return err_set(err, ERR_INVALID, "--since requires --bundle");
    if (cluster_restore_check_unused(&o.restore, &o.access, "--restore", err) < 0)
        return err->code;
    if (o.restore.url && (o.bundle || o.witness || o.enroll.address_pool))
        return err_set(err, ERR_INVALID,
                       "--restore cannot be used with --bundle, --witness or --pool");
    if (o.bundle)
        return scratch_init(&scratch, err) < 0
                   ? err->code
                   : add_bundle(cli, &o, scratch.path, words_n, words, err);
    if (words_n == 0)
        return err_set(err, ERR_INVALID,
                       "specify at least one machine, as in: wherry machine add root@192.0.2.1");
    if (o.restore.url)
        return add_restore_open(&a, cli, &o.enroll, err) < 0
                   ? err->code
                   : add_hosts(&a, &o, words_n, words, err);
    if (apply_steps_open(&a, cli, &(struct definition){0}, &o.enroll, err) < 0)
        return a.context
                   ? err_wrap(err, "current cluster (use --context NEW-NAME to create a new one)")
                   : err->code;
    return add_hosts(&a, &o, words_n, words, err);
}

#define OPTION(...) ARG_OPTION(struct add_options, __VA_ARGS__)

const struct command command_machine_add = {
    .name = "add",
    .usage = "[OPTIONS] [NAME=][USER@]HOST[:PORT]...",
    .summary = "install Wherry on machines and add them to the cluster",
    .details = "Connect to each machine over ssh (as root or with sudo), check it, install\n"
               "Wherry and its dependencies, and join it to the cluster that you are logged in\n"
               "to.\n\n"
               "If you are not logged in, or with --context NEW-NAME, the machines form a new\n"
               "cluster and you are logged in to it. If one of them is already in a cluster,\n"
               "that cluster is used instead. After a failure, run the same command again to\n"
               "resume. Each node is named NAME, or after its host name.\n\n"
               "With --restore, the machines form a new cluster from an off-site backup, with its\n"
               "services, volumes, secrets, images and certificates. The command waits until the\n"
               "services run, and exits with 1 if some do not.",
    .examples =
        "  wherry machine add root@192.0.2.1 root@192.0.2.2 root@192.0.2.3\n"
        "  wherry machine add --from build --label zone=b attic=pi@192.0.2.4\n"
        "  wherry machine add --bundle shop.bundle root@192.0.2.1\n"
        "  wherry machine add --restore s3:https://HOST/BUCKET --key-file KEY root@a root@b\n",
    .options =
        (const struct arg_option[]){
            OPTION(ARG_FLAG, enroll.dry_run, 0, "dry-run", NULL, "only check the machines"),
            OPTION(ARG_TEXTS, labels, 0, "label", "KEY=VALUE",
                   "set a label on the new nodes (repeatable)"),
            OPTION(ARG_TEXT, swap, 0, "swap", "SIZE",
                   "give the new nodes a swap file, for sleeping tasks"),
            OPTION(ARG_FLAG, witness, 0, "witness", NULL,
                   "add the nodes as witnesses, which vote but run no tasks"),
            OPTION(ARG_TEXT, enroll.address_pool, 0, "pool", "PREFIX",
                   "container address range for a new cluster (default 10.192.0.0/10)"),
            OPTION(ARG_TEXT, bundle, 0, "bundle", "FILE",
                   "install and deploy offline from a 'wherry machine bundle' file"),
            OPTION(ARG_TEXT, since, 0, "since", "FILE", BUNDLE_SINCE_HELP),
            ENROLL_OPTIONS,
            OPTION(ARG_TEXT, restore.url, 0, "restore", "URL",
                   "restore a lost cluster from the backup target at URL"),
            CLUSTER_RESTORE_OPTIONS(struct add_options),
            ARG_END,
        },
    .options_size = sizeof(struct add_options),
    .words_max = FLEET_MAX,
    .json = true,
    .run = run_add,
};
