/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/impostor.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "cli/machine/ssh.h"

#include <unistd.h>

enum {
    SETTLE_S = 6, /* by then the cluster has noticed that a daemon stopped, also its leader's */
};

const struct node_info *impostor_claimed_node(const struct machine *m,
                                              const struct cluster_access *a)
{
    int64_t id = strtoll(m->facts.id, NULL, 10);
    for (size_t i = 0; i < a->members.nodes_n && str_equal(m->facts.cluster, a->cluster); i++)
        if (a->members.nodes[i].id == id)
            return &a->members.nodes[i];
    return NULL;
}

static bool has_address(const struct machine *m, const struct node_info *node)
{
    struct in6_addr wanted, ip;
    cleanup_free char *all = str_copy(m->facts.addresses);
    if (!hostport_parse(node->address, &wanted, NULL))
        return false;
    for (char *rest = all; rest;)
        if (hostport_parse(strsep(&rest, " ,"), &ip, NULL) && netip_equal(&ip, &wanted))
            return true;
    return false;
}

/* The cluster talks to one holder of an identity only, so a daemon that has a leader is the node.
 */
static enum impostor classify(const struct machine *m, const struct cluster_access *a)
{
    const struct node_info *node = impostor_claimed_node(m, a);
    bool stopped = !*m->facts.version && !*m->facts.pid;
    if (!*m->facts.cluster || (a->cluster && !str_equal(m->facts.cluster, a->cluster)))
        return IMPOSTOR_NONE;
    if (*m->facts.copy)
        return IMPOSTOR_COPY;
    if (!node)
        return a->members.nodes_n > 0 ? IMPOSTOR_REMOVED : IMPOSTOR_NONE;
    if (*m->facts.leader)
        return IMPOSTOR_NONE;
    if (str_equal(node->status, "up"))
        return stopped || !has_address(m, node) ? IMPOSTOR_COPY : IMPOSTOR_NONE;
    return has_address(m, node) ? IMPOSTOR_NONE : IMPOSTOR_UNSURE;
}

int impostor_check(struct machine *m, struct cluster_access *a, enum impostor *ret, struct err *err)
{
    if (classify(m, a) == IMPOSTOR_COPY && !*m->facts.copy) {
        /* The probe cannot see a daemon that runs from another directory. */
        const struct node_info *node = impostor_claimed_node(m, a);
        if (!*m->facts.kind && has_address(m, node))
            return err_set(err, ERR_UNSUPPORTED,
                           "this is node %s, but Wherry is not installed in /usr or /usr/local "
                           "there; manage it by hand, for example with 'wherry node leave' on it",
                           node->name);
        machine_say(m, "checking whether it is a copy");
        sleep(SETTLE_S);
        if (ssh_probe(m, err) < 0 || cluster_access_refresh(a, err) < 0)
            return err->code;
    }
    *ret = classify(m, a);
    return 0;
}
