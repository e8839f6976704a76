/* SPDX-License-Identifier: Apache-2.0 */
/* The command 'wherry node', and its subcommands ls, inspect and run (which runs the daemon). */
#include "cli/cluster/node_command.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/cluster/node_discover.h"
#include "cli/cluster/node_set.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"
#include "store/node/node_labels.h"

/* --- ls ----------------------------------------------------------------------------------------
 */

static const char *site_of(const struct node_info *n)
{
    return str_or_empty(pair_get(n->labels, n->labels_n, NODE_LABEL_SITE));
}

static void add_swap(struct table *table, const struct node_info *n)
{
    char reserved[UNITS_TEXT];
    char capacity[UNITS_TEXT];
    if (node_swap_is_usable(&n->swap))
        table_addf(table, "%s/%s", units_memory(n->swap_reserved_bytes, reserved),
                   units_memory(n->swap.bytes, capacity));
    else
        table_add(table, n->swap.bytes > 0 ? "unusable" : "-");
}

static void add_node(struct table *table, const struct node_info *n, bool with_swap, bool with_site)
{
    char reserved[UNITS_TEXT];
    char capacity[UNITS_TEXT];
    char since[UNITS_TEXT];
    table_addf(table, "n%" PRId64, n->id);
    table_add(table, n->name);
    table_addf(table, "%s%s%s%s", n->status, n->clock_offset_ms ? ", clock skew" : "",
               n->disk_full ? ", disk full" : "",
               str_equal(n->availability, "active")  ? ""
               : str_equal(n->availability, "pause") ? ", paused"
                                                     : ", draining");
    bool silent = str_equal(n->role, "witness") && !n->votes;
    table_add(table, n->leader ? "leader" : silent ? "witness, non-voter" : n->role);
    table_add(table, n->address);
    table_addf(table, "%" PRId64, n->tasks);
    table_addf(table, "%s/%s", units_cpu(n->cpu_reserved_milli, reserved),
               units_cpu(n->cpu_milli, capacity));
    table_addf(table, "%s/%s", units_memory(n->memory_reserved_bytes, reserved),
               units_memory(n->memory_bytes, capacity));
    table_add(table, n->version);
    table_add(table, units_ago(n->status_ms ? n->status_ms : n->joined_ms, clock_wall_ms(), since));
    if (with_swap)
        add_swap(table, n);
    if (with_site)
        table_add(table, *site_of(n) ? site_of(n) : "-");
}

static void print_nodes(struct cli *cli, const struct node_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli->json) {
        cli_print_json(cli, &node_info_type, reply->nodes, reply->nodes_n);
        return;
    }
    for (size_t i = 0; cli->quiet && i < reply->nodes_n; i++)
        puts(reply->nodes[i].name);
    if (cli->quiet)
        return;
    bool with_swap = false, with_site = false;
    for (size_t i = 0; i < reply->nodes_n; i++) {
        with_swap |= reply->nodes[i].swap.bytes > 0;
        with_site |= *site_of(&reply->nodes[i]) != '\0';
    }
    const char *site = with_site ? "SITE" : NULL;
    table_init(&table, (const char *[]){"ID", "NAME", "STATUS", "ROLE", "ADDRESS", "TASKS", "CPU",
                                        "MEMORY", "VERSION", "SINCE", with_swap ? "SWAP" : site,
                                        with_swap ? site : NULL, NULL});
    for (size_t i = 0; i < reply->nodes_n; i++)
        add_node(&table, &reply->nodes[i], with_swap, with_site);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct node_list_reply reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "node.list", &(struct empty){0}, &reply, err) < 0 ||
        cli_filter(cli, "node.list", &reply, err) < 0)
        return err->code;
    print_nodes(cli, &reply);
    record_release(&node_list_reply_type, &reply);
    return 0;
}

static const struct command node_ls = {
    .name = "ls",
    .usage = "[--filter KEY=VALUE] [--json] [-q] [--stale]",
    .summary = "list nodes",
    .details = "List nodes. CPU and MEMORY show the amount reserved by services and the total\n"
               "capacity. So does SWAP, which is shown if any node has swap. SITE is shown if\n"
               "any node has the label 'site'.",
    .examples = "  wherry node ls\n",
    .json = true,
    .stale = true,
    .filter = true,
    .quiet = true,
    .run = run_ls,
};

/* --- inspect ----------------------------------------------------------------------------
 */

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct node_info node;
    (void)options;
    (void)words_n;
    if (cli_call(cli, "node.inspect", &(struct name_request){.name = words[0]}, &node, err) < 0)
        return err->code;
    cli_print_json_one(cli, &node_info_type, &node);
    record_release(&node_info_type, &node);
    return 0;
}

static const struct command node_inspect = {
    .name = "inspect",
    .usage = "[--stale] NODE",
    .summary = "show details of a node as JSON",
    .examples = "  wherry node inspect n2\n",
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_inspect,
};

/* --- the daemon --------------------------------------------------------------------------------
 */

static int check_daemon_options(const struct daemon_options *o, struct err *err)
{
    for (size_t i = 0; i < o->labels.n; i++)
        if (!strchr(o->labels.items[i], '=') || o->labels.items[i][0] == '=')
            return err_set(err, ERR_INVALID, "invalid label '%.60s': expected KEY=VALUE",
                           o->labels.items[i]);
    if (o->name && !node_name_is_valid(o->name))
        return err_set(err, ERR_INVALID,
                       "invalid node name '%.60s': use up to 63 letters, digits, '-', '_' and '.'",
                       o->name);
    if (o->log_format && !str_equal(o->log_format, "text") && !str_equal(o->log_format, "json"))
        return err_set(err, ERR_INVALID, "invalid --log-format '%.40s': expected text or json",
                       o->log_format);
    return 0;
}

int node_command_check_options(const char *text, struct err *err)
{
    struct daemon_options options = {0};
    const struct arg_set set = {command_node.options, &options};
    cleanup_free char *copy = str_copy(text);
    cleanup_free char **words = mem_alloc(strlen(text) + 1, sizeof(*words));
    int n = 0;
    for (char *rest = copy, *word; (word = strsep(&rest, " \t"));)
        if (*word)
            words[n++] = word;
    int rv = args_parse(&set, 1, n, words, err);
    if (rv > 0)
        rv = err_set(err, ERR_INVALID, "'%.60s' is not an option", words[0]);
    if (rv == 0)
        rv = check_daemon_options(&options, err);
    args_release(&set);
    return rv;
}

static int run_node(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct daemon_options *o = options;
    (void)words_n;
    (void)words;
    if (cli->host || cli->token || cli->context)
        return err_set(err, ERR_INVALID,
                       "'wherry node' runs the daemon and does not connect to a node; use 'wherry "
                       "node ls' to list nodes, or --address to set the listen address");
    return check_daemon_options(o, err) < 0 ? err->code : cli->program->run_daemon(o, err);
}

static const struct arg_option daemon_options[] = {
    ARG_OPTION(struct daemon_options, ARG_TEXT, name, 0, "name", "NAME",
               "node name (default: the host name)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, data_dir, 0, "data", "DIR",
               "directory for persistent data (default /var/lib/wherry)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, run_dir, 0, "run", "DIR",
               "directory for runtime state and the socket (default /run/wherry)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, address, 0, "address", "IP[:PORT]",
               "address to listen on for other nodes, or an IPv4 and an IPv6 one separated "
               "by a comma; 'ipv4' or 'ipv6' finds one (default: those of the default "
               "routes, port 7400)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, advertise, 0, "advertise", "IP[:PORT]",
               "address to advertise to other nodes, if different (behind NAT); one for "
               "each family"),
    ARG_OPTION(struct daemon_options, ARG_FLAG, no_discovery, 0, "no-discovery", NULL,
               "do not use multicast DNS to find nodes or to be found"),
    ARG_OPTION(struct daemon_options, ARG_TEXTS, labels, 0, "label", "KEY=VALUE",
               "set a node label for placement constraints (repeatable)"),
    ARG_OPTION(struct daemon_options, ARG_TEXTS, resources, 0, "resource", "NAME=COUNT",
               "offer a countable resource, such as gpu=2 (repeatable)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, swap, 0, "swap", "SIZE",
               "create a swap file in the data directory and turn it on, for sleeping "
               "tasks; 'off' removes it"),
    ARG_OPTION(struct daemon_options, ARG_FLAG, witness, 0, "witness", NULL,
               "run as a witness, which votes but runs no tasks"),
    ARG_OPTION(struct daemon_options, ARG_TEXTS, oci_runtimes, 0, "oci-runtime", "NAME[=PATH]",
               "add an OCI runtime (with a path) or set the default (without); otherwise "
               "crun or runc, whichever works first (repeatable)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, seccomp_profile, 0, "seccomp-profile", "FILE",
               "default seccomp profile, in Docker's format (default: built in)"),
    ARG_OPTION(struct daemon_options, ARG_TEXTS, cdi_dirs, 0, "cdi-spec-dir", "DIR",
               "directory with CDI files (repeatable; default /etc/cdi and /var/run/cdi)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, http, 0, "http", "ADDRESS:PORT",
               "address for the HTTP API and metrics, unix:PATH or off (default 127.0.0.1:7480)"),
    ARG_OPTION(struct daemon_options, ARG_TEXTS, http_names, 0, "http-name", "NAME",
               "additional host name or address of the HTTP API (repeatable)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, http_cert, 0, "http-cert", "FILE",
               "TLS certificate chain for the HTTP API (PEM); reloaded when it changes"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, http_key, 0, "http-key", "FILE",
               "private key for that certificate (default: in the same file)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, catalog, 0, "catalog", "URL|DIR",
               "git URL or directory of the templates in the web UI (default: Dokploy's)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, cgroup_parent, 0, "cgroup-parent", "GROUP",
               "parent cgroup for all of Wherry's cgroups (default /wherry)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, log_format, 0, "log-format", "text|json",
               "log format: text, or json with one object per line (default text)"),
    ARG_OPTION(struct daemon_options, ARG_TEXT, docker_tls, 0, "docker-tls", "ADDRESS:PORT",
               "serve the Docker API over TLS at this address (see 'wherry docker cert')"),
    ARG_OPTION(struct daemon_options, ARG_TEXTS, plain_http, 0, "plain-http", "HOST[:PORT]",
               "use plain HTTP for this registry (repeatable)"),
    ARG_OPTION(struct daemon_options, ARG_DURATION, drain_ms, 0, "drain-on-stop", "DURATION",
               "on SIGTERM, first move tasks to other nodes, waiting up to this long"),
    ARG_OPTION(struct daemon_options, ARG_DURATION, certificate_ms, 0, "certificate-lifetime",
               "DURATION", NULL),
    ARG_OPTION(struct daemon_options, ARG_NUMBER, snapshot_entries, 0, "snapshot-entries", "N",
               NULL),
    ARG_END,
};

#define DAEMON_USAGE "[--name NAME] [--data DIR] [--run DIR] [--address IP[:PORT]] [--label K=V]..."

static const struct command node_run_command = {
    .name = "run",
    .usage = DAEMON_USAGE,
    .summary = "run the daemon of this node",
    .details = "Run the daemon in the foreground, as root, logging to stderr. SIGTERM stops the\n"
               "daemon and leaves containers running.",
    .examples = "  wherry node run --name n1 --address 10.0.0.1 --label zone=a\n"
                "  wherry node run --swap 8g\n"
                "  wherry node run --witness\n",
    .options = daemon_options,
    .options_size = sizeof(struct daemon_options),
    .local = true,
    .run = run_node,
};

const struct command command_node = {
    .name = "node",
    .usage = DAEMON_USAGE,
    .summary = "list, label, drain and remove nodes",
    .details = "A node is a machine in the cluster. To remove one that still works, use\n"
               "'wherry machine rm'. For one that is lost, use 'wherry node rm'.\n\n"
               "Without a command, this starts the daemon, as 'wherry node run' does.",
    .examples = "  wherry node ls\n"
                "  wherry node drain n2\n",
    .bare_is_old = true,
    .options = daemon_options,
    .options_size = sizeof(struct daemon_options),
    .local = true,
    .run = run_node,
    .subcommands =
        (const struct command *const[]){&node_ls, &node_inspect, &node_label_command, &node_drain,
                                        &node_pause, &node_activate, &node_rm, &node_repair,
                                        &node_discover, &node_run_command, &command_join,
                                        &command_leave, &command_connect, &command_unlock, NULL},
};
