/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/cluster_access.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/net/hostport.h"
#include "cli/common/context.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"
#include "cli/text/secret_input.h"
#include "cluster/rpc/client.h"

#include <jansson.h>
#include <libgen.h>

/* --- the notebook ----------------------------------------------------------------------------- */

void pairs_set(struct pair **pairs, size_t *n, const char *key, const char *value)
{
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*pairs)[i].key, key)) {
            pair_cleanup(&(*pairs)[i]);
            (*pairs)[i] = (*pairs)[--*n];
            break;
        }
    if (!value)
        return;
    ARRAY_ADD(*pairs, *n) = (struct pair){str_copy(key), str_copy(value)};
}

static int notebook_path(const struct cluster_access *a, char **ret, struct err *err)
{
    cleanup_free char *folder = NULL;
    unsigned char uuid[16];
    if (strlen(a->cluster) != 2 * sizeof(uuid) || !hex_decode(a->cluster, uuid, sizeof(uuid)))
        return err_set(err, ERR_CORRUPT, "invalid cluster ID '%.40s'", a->cluster);
    if (context_folder(&folder, err) < 0)
        return err->code;
    *ret = str_printf("%s/machines/%s", folder, a->cluster);
    return 0;
}

static int notebook_load(struct cluster_access *a, struct err *err)
{
    cleanup_free char *path = NULL;
    json_error_t error;
    if (notebook_path(a, &path, err) < 0)
        return err->code;
    notebook_cleanup(&a->notebook);
    if (!file_exists(path))
        return 0;
    json_t *json = json_load_file(path, 0, &error);
    int rv = json ? record_from_json_value(&notebook_type, json, &a->notebook, err)
                  : err_set(err, ERR_CORRUPT, "line %d: %s", error.line, error.text);
    json_decref(json);
    return rv < 0 ? err_wrap(err, "%.150s", path) : 0;
}

static int note(struct cluster_access *a, struct pair **pairs, size_t *n, const char *key,
                const char *value, struct err *err)
{
    cleanup_free char *path = NULL;
    cleanup_buf struct buf text = BUF_INIT;
    if (notebook_path(a, &path, err) < 0 || notebook_load(a, err) < 0)
        return err->code;
    if (str_equal(pair_get(*pairs, *n, key), value))
        return 0;
    cleanup_free char *folder = str_copy(path);
    pairs_set(pairs, n, key, value);
    record_json(&notebook_type, &a->notebook, 0, &text);
    if (file_mkdirs(dirname(folder), 0700, err) < 0)
        return err->code;
    return file_write(path, text.data, text.len, 0600, err);
}

int cluster_access_note_host(struct cluster_access *a, const char *name, const char *host,
                             struct err *err)
{
    return note(a, &a->notebook.hosts, &a->notebook.hosts_n, name, host, err);
}

int cluster_access_note_applied(struct cluster_access *a, const char *object, const char *hash,
                                struct err *err)
{
    return note(a, &a->notebook.applied, &a->notebook.applied_n, object, hash, err);
}

/* --- the way to the cluster ------------------------------------------------------------------- */

static void hang_up(struct cluster_access *a)
{
    client_close(steal(&a->cli->client));
}

/* Nodes listen for command lines one port above their own. */
static char *call_address(const struct buf *result)
{
    cleanup_free char *address = script_value(result, "address");
    const int port = hostport_port(address);
    return hostport_with_port(address, port > 0 ? port % UINT16_MAX + 1 : 0);
}

static int dig(struct machine *m, void *arg, struct err *err)
{
    struct cluster_access *a = arg;
    cleanup_buf struct buf out = BUF_INIT;
    if (ssh_exchange(
            m, LIST("call", "node", "inspect", "--format", "address={address}", m->facts.name),
            NULL, &out, err) < 0)
        return err->code;
    cleanup_free char *target = call_address(&out);
    hang_up(a);
    free(steal(&a->tunnel_end));
    int rv = ssh_forward(m, target, &a->tunnel_end, err);
    a->cli->host = a->tunnel_end;
    a->cli->token = a->token;
    return rv;
}

static int list_members(struct cluster_access *a, struct err *err)
{
    struct node_list_reply list;
    a->cli->members_known = false; /* so that the context learns of new ones */
    if (cli_call(a->cli, "node.list", &(struct empty){0}, &list, err) < 0)
        return err->code;
    node_list_reply_cleanup(&a->members);
    a->members = list;
    return 0;
}

int cluster_access_refresh(struct cluster_access *a, struct err *err)
{
    int rv = list_members(a, err);
    if (rv == 0 || !a->token || !cli_may_retry(rv))
        return rv;
    if (!a->tunnel.cli && fleet_init(&a->tunnel, a->cli, &a->options, err) < 0)
        return err->code;
    a->tunnel.silent = true;
    for (size_t i = 0; i < a->notebook.hosts_n && a->tunnel.n < FLEET_MAX; i++) {
        struct machine *m = fleet_add(&a->tunnel, a->notebook.hosts[i].value, NULL);
        struct err again;
        ssh_connect(&a->tunnel);
        if (machine_do(m, dig, a) == 0 && list_members(a, &again) == 0)
            return 0;
    }
    return rv;
}

void cluster_access_reconnect(struct cluster_access *a)
{
    struct err ignored; /* the next call reports it */
    hang_up(a);
    if (a->tunnel_end)
        cluster_access_refresh(a, &ignored);
}

static const char *given(const char *option, const char *variable)
{
    const char *value = *str_or_empty(option) ? option : getenv(variable);
    return *str_or_empty(value) ? value : NULL;
}

static int find_context(struct cluster_access *a, struct err *err)
{
    struct contexts contexts;
    const char *name = given(a->cli->context, "WHERRY_CONTEXT");
    if (name && !node_name_is_valid(name))
        return err_set(err, ERR_INVALID,
                       "invalid context name '%.63s': use letters, digits, '-', '_' and '.'", name);
    if (contexts_load(&contexts, err) < 0)
        return err->code;
    name = name ? name : contexts.current;
    a->context = str_equal(name, CONTEXT_LOCAL) ? NULL : str_copy(name);
    const struct context *c = a->context ? contexts_find(&contexts, name) : NULL;
    if (c) {
        a->cluster = str_copy(c->cluster);
        a->token = str_copy(*str_or_empty(a->cli->token) ? a->cli->token : c->token);
    }
    contexts_release(&contexts);
    return 0;
}

int cluster_access_open(struct cluster_access *a, struct cli *cli,
                        const struct fleet_options *options, bool needed, struct err *err)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    const char *host = given(cli->host, "WHERRY_HOST");
    *a = (struct cluster_access){.cli = cli, .options = *options};
    if (!host && find_context(a, err) < 0)
        return err->code;
    if (!a->context) {
        if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0 && host)
            return err->code;
        if (*str_or_empty(status.cluster))
            a->cluster = steal(&status.cluster);
    }
    if (a->cluster)
        return notebook_load(a, err) < 0 ? err->code : cluster_access_refresh(a, err);
    if (host)
        return err_set(err, ERR_NOTFOUND,
                       "%.100s is not in a cluster: omit -H and unset WHERRY_HOST", host);
    if (needed)
        return err_set(err, ERR_NOTFOUND,
                       "you are not logged in to %.63s: run 'wherry machine add HOST' to log in "
                       "through a node or create a cluster",
                       a->context ? a->context : "a cluster");
    return 0;
}

void cluster_access_release(struct cluster_access *a)
{
    if (!a->cli)
        return;
    hang_up(a);
    if (a->tunnel.cli || a->tunnel_end)
        a->cli->host = a->cli->token = NULL;
    a->cli->context = NULL;
    fleet_release(&a->tunnel);
    free(a->context);
    free(a->cluster);
    free(a->tunnel_end);
    secret_free(a->token);
    node_list_reply_cleanup(&a->members);
    notebook_cleanup(&a->notebook);
}

/* Without a name it is "default", or the start of the cluster's id if that is taken. */
static int keep_context(struct contexts *contexts, void *arg, struct err *err)
{
    struct context *c = arg;
    if (!c->name)
        c->name = str_printf("%.8s", contexts_find(contexts, "default") ? c->cluster : "default");
    free(contexts->current);
    contexts->current = str_copy(c->name);
    return contexts_put(contexts, c, err);
}

int cluster_access_log_in(struct cluster_access *a, struct machine *m, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    uint32_t tag;
    random_bytes(&tag, sizeof(tag));
    cleanup_free char *name = str_printf("machine-add-%08" PRIx32, tag);
    if (ssh_exchange(m,
                     LIST("call", "token", "create", "--format", "token={token}\naddress={address}",
                          name, a->visiting ? "--ttl=30m" : NULL),
                     NULL, &out, err) < 0)
        return err_wrap(err, "create token");
    /* A cloud's machine is reached at another address than the one it has. */
    cleanup_free char *inner = call_address(&out);
    cleanup_free char *direct = ssh_direct_name(m);
    const bool by_ipv6 = direct && strchr(direct, ':');
    cleanup_free char *by_ssh =
        direct ? hostport_with_port(direct, hostport_port(inner)) : str_copy(inner);
    /* A node need not listen on the IPv6 address that ssh uses, so that one is tried second. */
    cleanup_free char *outer = str_copy(by_ipv6 ? inner : by_ssh);
    char *second = by_ipv6 ? by_ssh : inner;
    a->cluster = str_copy(m->facts.cluster);
    a->token = script_value(&out, "token");
    hang_up(a);
    if (a->visiting) {
        a->cli->host = a->tunnel_end = steal(&outer);
        a->cli->token = a->token;
        pairs_set(&a->notebook.hosts, &a->notebook.hosts_n, m->name, m->host);
        return cluster_access_refresh(a, err);
    }
    struct context c = {.name = a->context,
                        .cluster = a->cluster,
                        .addresses = (char *[]){outer, second},
                        .addresses_n = str_equal(outer, second) ? 1 : 2,
                        .token = a->token};
    int rv = contexts_change(keep_context, &c, err);
    a->cli->context = a->context = c.name;
    if (rv < 0 || cluster_access_note_host(a, m->name, m->host, err) < 0)
        return err->code;
    return cluster_access_refresh(a, err);
}

static int drop_context(struct contexts *contexts, void *arg, struct err *err)
{
    return contexts_remove(contexts, arg, err);
}

int cluster_access_forget(struct cluster_access *a, struct err *err)
{
    cleanup_free char *path = NULL;
    if (notebook_path(a, &path, err) < 0 || file_remove_tree(path, err) < 0)
        return err->code;
    return a->context ? contexts_change(drop_context, a->context, err) : 0;
}

/* --- nodes ------------------------------------------------------------------------------------ */

const struct node_info *cluster_access_member(const struct cluster_access *a, const char *name)
{
    for (size_t i = 0; i < a->members.nodes_n; i++)
        if (str_equal(a->members.nodes[i].name, name))
            return &a->members.nodes[i];
    return NULL;
}

char *cluster_access_host(const struct cluster_access *a, const struct node_info *member)
{
    const char *host = pair_get(a->notebook.hosts, a->notebook.hosts_n, member->name);
    char address[HOSTPORT_HOST_MAX];
    /* The OS image has no other user. */
    if (!host && !a->options.user && *str_or_empty(member->os_image.version))
        return str_printf("root@%s", hostport_host(member->address, address));
    return str_copy(host ? host : hostport_host(member->address, address));
}

void cluster_access_add_members(const struct cluster_access *a, struct fleet *fleet)
{
    for (size_t i = 0; i < a->members.nodes_n && fleet->n < FLEET_MAX; i++) {
        cleanup_free char *host = cluster_access_host(a, &a->members.nodes[i]);
        fleet_add(fleet, host, a->members.nodes[i].name);
    }
}

int cluster_access_check_member(struct machine *m, void *arg, struct err *err)
{
    const struct cluster_access *a = arg;
    const struct node_info *node = cluster_access_member(a, m->name);
    if (str_equal(m->facts.cluster, a->cluster) && !*m->facts.copy && node &&
        node->id == strtoll(m->facts.id, NULL, 10))
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "the machine that ssh reached is not node %s; run 'wherry machine add HOST' "
                   "with that node's "
                   "current address",
                   m->name);
}
