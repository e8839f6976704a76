/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/add_restore.h"

#include "base/base.h"
#include "cli/common/context.h"
#include "cli/machine/ssh.h"
#include "cli/text/secret_input.h"

#include <jansson.h>

static bool is_member(const struct machine *m)
{
    return *str_or_empty(m->facts.cluster);
}

static bool is_witness(const struct machine *m)
{
    return strstr(str_or_empty(m->facts.options), "--witness");
}

static const char *chosen_context(const struct cli *cli)
{
    const char *name = *str_or_empty(cli->context) ? cli->context : getenv("WHERRY_CONTEXT");
    return *str_or_empty(name) ? name : NULL;
}

int add_restore_open(struct cluster_access *a, struct cli *cli, const struct enroll_options *o,
                     struct err *err)
{
    const char *name = chosen_context(cli);
    *a = (struct cluster_access){.cli = cli, .options = o->fleet, .visiting = o->dry_run};
    if (*str_or_empty(cli->host) || *str_or_empty(getenv("WHERRY_HOST")))
        return err_set(err, ERR_INVALID,
                       "--restore creates a new cluster, so it cannot be used with an existing "
                       "one: omit -H and unset WHERRY_HOST");
    if (name && (!node_name_is_valid(name) || str_equal(name, CONTEXT_LOCAL)))
        return err_set(err, ERR_INVALID, "invalid context name '%.63s' for a new cluster", name);
    a->context = str_copy(name);
    return 0;
}

/* Run a step that prints a cluster_restore_info. */
static int ask(struct machine *m, const char *const *step, struct cluster_restore_info *ret,
               struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (ssh_exchange(m, step, NULL, &out, err) < 0)
        return err->code;
    json_t *root = json_loads(str_or_empty(out.data), 0, NULL);
    const json_t *info = json_array_get(root, 0);
    int rv = info ? record_from_json_value(&cluster_restore_info_type, info, ret, err)
                  : err_set(err, ERR_CORRUPT,
                            "unexpected output from 'wherry cluster restore' on the machine");
    json_decref(root);
    return rv;
}

static int send_request(struct machine *m, const struct cluster_restore_request *request,
                        struct cluster_restore_info *ret, struct err *err)
{
    char *line = cluster_restore_request_format(request);
    int rv = ask(m, LIST("restore", line), ret, err);
    secret_free(line);
    return rv;
}

static int restore_first(struct machine *m, void *request, struct err *err)
{
    cleanup_of(cluster_restore_info) struct cluster_restore_info info = {0};
    machine_say(m, "reading the backup");
    return send_request(m, request, &info, err);
}

/* --- an earlier run --------------------------------------------------------------------------- */

static int check_restored(struct machine *m, void *arg, struct err *err)
{
    const struct cluster_restore_request *request = arg;
    cleanup_of(cluster_restore_info) struct cluster_restore_info info = {0};
    if (!is_member(m) || !*m->facts.version)
        return 0;
    int rv = ask(m, LIST("call", "restore", "--status", "--json"), &info, err);
    if (rv < 0 && rv != ERR_FAILED)
        return rv;
    if (rv < 0)
        return err_set(
            err, rv,
            "cannot restore onto this machine, because it is already a node of cluster %.8s",
            m->facts.cluster);
    if (!str_equal(info.url, request->access.url) ||
        !str_starts(str_or_empty(info.from), str_or_empty(request->cluster)) ||
        (request->at_ms != 0 && info.backup_ms / 1000 > request->at_ms / 1000))
        return err_set(err, ERR_EXISTS,
                       "the machine is already a node of cluster %.8s, which was restored from "
                       "another backup: to "
                       "start again, remove that cluster's machines with 'wherry machine rm'",
                       m->facts.cluster);
    return 0;
}

static const char *cluster_of(const struct fleet *fleet)
{
    for (size_t i = 0; i < fleet->n; i++)
        if (is_member(fleet->machines[i]))
            return fleet->machines[i]->facts.cluster;
    return NULL;
}

/* An earlier run's context is used again. Another cluster's is never replaced. */
static int choose_context(struct cluster_access *a, const char *cluster, struct err *err)
{
    struct contexts contexts;
    if (contexts_load(&contexts, err) < 0)
        return err->code;
    const struct context *named = a->context ? contexts_find(&contexts, a->context) : NULL;
    int rv = 0;
    if (named && !str_equal(named->cluster, cluster))
        rv = err_set(err, ERR_EXISTS,
                     "context %.40s belongs to cluster %.8s: choose a new name with --context, or "
                     "run 'wherry context rm %.40s' if that cluster is lost",
                     named->name, named->cluster, named->name);
    for (size_t i = 0; i < contexts.n && !a->context; i++)
        if (str_equal(contexts.items[i].cluster, cluster))
            a->context = str_copy(contexts.items[i].name);
    contexts_release(&contexts);
    return rv;
}

/* --- this run --------------------------------------------------------------------------------- */

/* Only a daemon can read the backup, and a dry run installs none. */
static void try_backup(struct fleet *fleet, struct cluster_restore_request *request)
{
    cleanup_of(cluster_restore_info) struct cluster_restore_info info = {0};
    struct machine *m = NULL;
    for (size_t i = fleet->n; i-- > 0;)
        if (*fleet->machines[i]->facts.version && !is_witness(fleet->machines[i]))
            m = fleet->machines[i];
    request->dry_run = true;
    if (!m)
        cli_warn("the backup was not checked, because none of the machines runs Wherry yet");
    else if (send_request(m, request, &info, &m->err) == 0 && !fleet->cli->json)
        cluster_restore_print(&info);
}

int add_restore(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
                struct cluster_restore_request *request, struct err *err)
{
    struct enroll_options options = *o;
    options.create = restore_first;
    options.create_arg = request;
    fleet_each(fleet, check_restored, request);
    if (!fleet_failure(fleet) && choose_context(a, cluster_of(fleet), err) < 0)
        return err->code;
    if (!fleet_failure(fleet))
        enroll_admit(fleet, a);
    for (size_t i = 0; i < fleet->n; i++)
        if (!is_witness(fleet->machines[i]))
            LIST_ADD(request->nodes) = str_copy(fleet->machines[i]->name);
    int rv = fleet_failure(fleet) ? 0 : enroll(fleet, a, &options, err);
    if (rv == 0 && o->dry_run && !fleet_failure(fleet) && !a->cluster)
        try_backup(fleet, request);
    fleet_report(fleet);
    fleet_print_json(fleet);
    if (rv < 0 || o->dry_run || !a->cluster)
        return rv;
    if (!fleet_failure(fleet))
        return cluster_restore_start(a->cli, o->fleet.timeout_ms, NULL, err);
    cli_warn("no service starts until all machines have joined: run the same command again, or "
             "'wherry cluster restore --start' to go on without them");
    return 0;
}
