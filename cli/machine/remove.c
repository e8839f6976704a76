/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/remove.h"

#include "base/base.h"
#include "cli/machine/copy_safety.h"
#include "cli/machine/impostor.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"

struct removal {
    struct cluster_access *access;
    const struct remove_options *options;
    size_t members; /* among the machines */
    bool all;       /* the cluster ends */
};

static void add_named(struct fleet *fleet, const struct cluster_access *a, const char *word)
{
    for (size_t i = 0; i < a->members.nodes_n; i++) {
        const struct node_info *member = &a->members.nodes[i];
        cleanup_free char *host = cluster_access_host(a, member);
        if (str_equal(member->name, word) || str_equal(host, word)) {
            fleet_add(fleet, host, member->name);
            return;
        }
    }
    /* The cluster may be out of reach. */
    const char *noted = pair_get(a->notebook.hosts, a->notebook.hosts_n, word);
    fleet_add(fleet, noted ? noted : word, NULL);
}

/* A host was taken for a node by its address. Its disk knows better. */
static void doubt_name(struct machine *m, const struct cluster_access *a, const char *word)
{
    if (!m->name || m->err.code || str_equal(m->name, word) ||
        !str_equal(m->facts.cluster, a->cluster))
        return;
    const struct node_info *node = impostor_claimed_node(m, a);
    if (!node || str_equal(node->name, m->name))
        free(steal(&m->name));
}

/* From here on only nodes have a name. */
static int identify(struct machine *m, void *arg, struct err *err)
{
    const struct removal *r = arg;
    struct cluster_access *a = r->access;
    enum impostor impostor;
    if (m->name && cluster_access_check_member(m, a, err) < 0)
        return err->code;
    if (!*m->facts.cluster || (!a->cluster && r->options->force))
        return 0;
    if (!a->cluster)
        return err_set(
            err, ERR_EXISTS,
            "you are not logged in to this machine's cluster (%.8s); log in with 'wherry "
            "machine add %.80s'",
            m->facts.cluster, m->host);
    if (!str_equal(m->facts.cluster, a->cluster))
        return err_set(err, ERR_EXISTS,
                       "the machine belongs to another cluster (%.8s); log in to it with 'wherry "
                       "--context NEW-NAME machine add %.80s'",
                       m->facts.cluster, m->host);
    if (impostor_check(m, a, &impostor, err) < 0)
        return err->code;
    const struct node_info *node = impostor_claimed_node(m, a);
    if (m->name && impostor == IMPOSTOR_COPY)
        return err_set(err, ERR_CONFLICT,
                       "the machine that ssh reached is a copy of node %s (a cloned disk), and the "
                       "real node is up elsewhere; run 'wherry "
                       "machine add HOST' with that node's current address",
                       m->name);
    if (m->name || !node)
        return 0;
    if (impostor == IMPOSTOR_NONE)
        m->name = str_copy(node->name);
    else if (impostor == IMPOSTOR_COPY)
        buf_printf(&m->notes, "it is a copy of node %s, which stays in the cluster\n", node->name);
    else
        buf_printf(&m->notes,
                   "it may be a copy of node %s, which is down and stays in the cluster; to "
                   "remove that node too, run 'wherry machine rm --force %s'\n",
                   node->name, node->name);
    return 0;
}

static int count(struct machine *m, void *arg, struct err *err)
{
    struct removal *r = arg;
    for (struct machine *const *other = m->fleet->machines; m->name && *other != m; other++)
        if (str_equal((*other)->name, m->name))
            return err_set(err, ERR_INVALID, "%s is specified twice", m->name);
    r->members += m->name != NULL;
    r->all = r->members > 0 && r->members == r->access->members.nodes_n;
    return 0;
}

/* With --force a node that is out of reach is only struck from the cluster. @listed: the cluster
 * has said who its nodes are. */
static void give_up(struct machine *m, bool force, bool listed)
{
    if (listed && m->err.code == ERR_UNAVAILABLE && !m->name && !strpbrk(m->host, "@.:"))
        buf_printf(&m->notes, "no node is named %s; treating it as an ssh host\n", m->host);
    if (!m->err.code || !m->name)
        return;
    if (!force) {
        buf_printf(&m->notes,
                   "if %s is permanently lost, use --force to remove it from the cluster\n",
                   m->name);
        return;
    }
    buf_printf(&m->notes, "%s\n", m->err.msg);
    m->err = (struct err){0};
    m->connected = false;
}

static int name_losses(struct machine *m, const struct removal *r, struct buf *text,
                       struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (!m->connected)
        return 0;
    if (!r->options->keep_volumes && ssh_exchange(m, LIST("volumes"), NULL, &out, err) < 0)
        return err_wrap(err, "nothing was removed: %.80s", m->host);
    cleanup_free char *volumes = script_value(&out, "volumes");
    if (*volumes) {
        buf_printf(text, "\nVolumes on %s: ", m->host);
        text_clean(volumes, text);
    }
    if (*m->facts.cluster && r->access->members.nodes_n == 0)
        buf_printf(text,
                   "\n"
                   "%s is in cluster %.8s, which will not be notified and may lose quorum or the "
                   "last copy of its state.",
                   m->host, m->facts.cluster);
    return 0;
}

/* --yes spares the question, not the warning. */
static int agree(struct fleet *fleet, const struct removal *r, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    size_t left = r->access->members.nodes_n - r->members;
    buf_printf(&text, "This deletes all containers%s on",
               r->options->keep_volumes ? " and images" : ", images, volumes and backups");
    for (size_t i = 0; i < fleet->n; i++)
        buf_printf(&text, "%s %s", i ? "," : "", fleet->machines[i]->host);
    buf_putc(&text, '.');
    for (size_t i = 0; i < fleet->n; i++)
        if (fleet->machines[i]->name)
            buf_printf(&text, "\nNode %s leaves the cluster.", fleet->machines[i]->name);
    if (r->all)
        buf_puts(&text,
                 "\n"
                 "No nodes will remain: this deletes the cluster with its services and secrets.");
    else if (r->members > 0)
        buf_puts(&text, "\n"
                        "Tasks move to the other nodes; those that cannot move are stopped.");
    if (r->members > 0 && left > 0 && left < 3)
        buf_puts(&text, " The cluster will not survive the loss of another node.");
    for (size_t i = 0; i < fleet->n; i++)
        if (name_losses(fleet->machines[i], r, &text, err) < 0)
            return err->code;
    progress_clear(&fleet->progress);
    if (r->options->yes) {
        fprintf(stderr, "%s\n", text.data);
        return 0;
    }
    return confirm(text.data, fleet->n > 1 ? "remove them" : "remove it", err);
}

static bool can_leave(const struct machine *m)
{
    return m->connected && *m->facts.version;
}

static int strike(struct machine *m, void *arg, struct err *err)
{
    cleanup_of(node_change_reply) struct node_change_reply reply = {0};
    struct node_remove_request request = {.name = m->name, .force = true, .yes = true};
    (void)arg;
    return !m->name || can_leave(m) ? 0
                                    : cli_call(m->fleet->cli, "node.remove", &request, &reply, err);
}

static int leave(struct machine *m, void *arg, struct err *err)
{
    cleanup_free char *timeout = str_printf("%ss", m->fleet->seconds);
    (void)arg;
    if (!m->name || !can_leave(m))
        return 0;
    machine_say(m, "moving tasks and leaving the cluster");
    return ssh_step(m, LIST("call", "leave", "--yes", "--timeout", timeout), err);
}

static int wipe(struct machine *m, void *arg, struct err *err)
{
    const struct removal *r = arg;
    cleanup_free char *installer = str_printf("%s/install.sh", m->fleet->scratch.path);
    if (m->connected) {
        machine_say(m, "uninstalling");
        if (ssh_exchange(m, LIST("remove", r->options->keep_volumes ? "--keep-volumes" : NULL),
                         installer, NULL, err) < 0)
            return err->code;
    } else {
        buf_printf(&m->notes,
                   "Wherry is still installed there, and may start its containers when the machine "
                   "comes back; to wipe it then, run 'wherry machine rm --force %s'\n",
                   m->host);
        if (!r->all)
            buf_puts(&m->notes, "its disk still contains the cluster's keys; unless it is wiped, "
                                "run 'wherry cluster key rotate' and 'wherry cluster ca rotate'\n");
    }
    machine_say(m, m->connected ? "removed" : "removed from the cluster only");
    return 0;
}

static int forget(struct machine *m, void *arg, struct err *err)
{
    return m->name ? cluster_access_note_host(arg, m->name, NULL, err) : 0;
}

/* Nodes that are out of reach are not wiped. */
static int check_copies(struct fleet *fleet, const struct removal *r, struct err *err)
{
    cleanup_of(volume_locate_reply) struct volume_locate_reply list = {0};
    cleanup_free const char **wiped = mem_alloc(fleet->n, sizeof(*wiped));
    size_t n = 0;
    for (size_t i = 0; i < fleet->n; i++)
        if (fleet->machines[i]->name && fleet->machines[i]->connected)
            wiped[n++] = fleet->machines[i]->name;
    if (n == 0 || r->all || r->options->keep_volumes)
        return 0;
    if (copy_safety_list(fleet->cli, &list, err) < 0)
        return r->options->force ? 0 : err->code;
    return copy_safety_check_wipe(&list, wiped, n, err) < 0 ? err_wrap(err, "nothing was removed")
                                                            : 0;
}

static int carry_out(struct fleet *fleet, struct removal *r, struct err *err)
{
    if (check_copies(fleet, r, err) < 0 || agree(fleet, r, err) < 0 ||
        script_write_kit(fleet->scratch.path, err) < 0)
        return err->code;
    /* The lost ones first, while there is a majority. */
    for (size_t i = 0; i < fleet->n && !r->all; i++)
        machine_do(fleet->machines[i], strike, NULL);
    for (size_t i = 0; i < fleet->n && !r->all; i++)
        machine_do(fleet->machines[i], leave, NULL);
    fleet_each(fleet, wipe, r);
    for (size_t i = 0; i < fleet->n; i++)
        machine_do(fleet->machines[i], forget, r->access);
    return r->all && !fleet_failure(fleet) ? cluster_access_forget(r->access, err) : 0;
}

int remove_machines(struct cluster_access *a, const struct remove_options *o, char *const *names,
                    size_t n, struct err *err)
{
    cleanup_fleet struct fleet fleet = {0};
    struct removal r = {.access = a, .options = o};
    if (fleet_init(&fleet, a->cli, &o->fleet, err) < 0)
        return err->code;
    for (size_t i = 0; i < n; i++)
        add_named(&fleet, a, names[i]);
    ssh_connect(&fleet);
    for (size_t i = 0; i < fleet.n; i++) {
        doubt_name(fleet.machines[i], a, names[i]);
        machine_do(fleet.machines[i], identify, &r);
        give_up(fleet.machines[i], o->force, a->members.nodes_n > 0);
        machine_do(fleet.machines[i], count, &r);
    }
    const struct machine *failure = fleet_failure(&fleet);
    int rv = failure ? err_set(err, failure->err.code, "nothing was removed")
                     : carry_out(&fleet, &r, err);
    fleet_report(&fleet);
    if (a->cli->command == &machine_rm)
        fleet_print_json(&fleet);
    return rv;
}

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct remove_options *o = options;
    cleanup_cluster_access struct cluster_access a = {0};
    if (cluster_access_open(&a, cli, &o->fleet, false, err) < 0 &&
        !(o->force && a.cluster && cli_may_retry(err->code)))
        return err->code;
    return remove_machines(&a, o, words, (size_t)words_n, err);
}

const struct command machine_rm = {
    .name = "rm",
    .usage = "[--yes] [--keep-volumes] [--force] NODE|HOST...",
    .summary = "retire working machines: drain, remove and wipe them over ssh",
    .details =
        "Use this to retire machines that still work. For a dead one, use 'wherry node\n"
        "rm'. To keep Wherry and the volumes on a machine, run 'wherry node leave' on it.\n\n"
        "Move the machines' tasks to other nodes, remove the machines from the cluster,\n"
        "and delete Wherry's containers, images, volumes, backups, firewall rules,\n"
        "settings and binaries from them. Removing all nodes deletes the cluster.",
    .examples = "  wherry machine rm c\n"
                "  wherry machine rm --force --yes root@192.0.2.3\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct remove_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt for confirmation"),
            ARG_OPTION(struct remove_options, ARG_FLAG, keep_volumes, 0, "keep-volumes", NULL,
                       "keep volumes and backups"),
            ARG_OPTION(struct remove_options, ARG_FLAG, force, 'f', "force", NULL,
                       "remove the machine even if it or its cluster is unreachable"),
            FLEET_OPTIONS(struct remove_options),
            ARG_END,
        },
    .options_size = sizeof(struct remove_options),
    .words_min = 1,
    .words_max = FLEET_MAX,
    .json = true,
    .run = run_rm,
};
