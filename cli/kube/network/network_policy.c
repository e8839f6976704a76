/* SPDX-License-Identifier: Apache-2.0 */
/*
 * NetworkPolicies as networks and egress rules.
 *
 * Pods that share a network reach all of each other's ports, in both directions. So two pods are
 * kept apart only if neither may use a Service of the other. What remains open against a policy is
 * named in one warning for it.
 */
#include "base/base.h"
#include "base/net/egress_rule.h"
#include "cli/kube/network/kube_egress.h"
#include "store/network/cluster_network.h"

enum {
    PODS_MAX = 64,         /* that can be kept apart: the bits of a mask */
    POD_NETWORKS_MAX = 15, /* beside the cluster's */
    LEAKS_SHOWN = 3,
};

enum direction {
    INGRESS,
    EGRESS,
    DIRECTIONS,
};

/* What the rules of one direction allow. */
struct reach {
    bool limited;
    uint64_t pods;
    bool everybody;  /* all pods, also those of other stacks */
    bool namespaces; /* pods that a namespaceSelector picks, perhaps an ingress controller */
    bool ports;      /* some of that only on certain ports, and */
    bool all_ports;  /* everybody on all of them */
};

struct member {
    struct kube_pod *pod;
    const struct yaml *namespace_labels;
    struct reach reach[DIRECTIONS];
    struct kube_words egress;
    bool has_service;
    uint64_t links;
};

struct policies {
    struct kube *k;
    struct member *members; /* the pods that are not in a node's network */
    size_t n;
    bool separates; /* the networks follow member.links */
};

static uint64_t bit(size_t i)
{
    return i < PODS_MAX ? UINT64_C(1) << i : 0;
}

/* --- reading --------------------------------------------------------------------------------- */

/* Of a namespace that is not in the input, only the labels that name it are known. */
static const struct yaml *namespace_labels(struct kube *k, const char *namespace)
{
    static struct yaml keys[] = {{.kind = YAML_SCALAR, .text = "kubernetes.io/metadata.name"},
                                 {.kind = YAML_SCALAR, .text = "name"}};
    const struct yaml *given = NULL;
    for (size_t i = 0; i < k->objects_n && !given; i++)
        if (str_equal(k->objects[i]->kind, "Namespace") &&
            str_equal(k->objects[i]->name, namespace))
            given = yaml_get(yaml_get(k->objects[i]->root, "metadata"), "labels");
    const size_t n = given && given->kind == YAML_MAP ? given->n : 0;
    struct yaml *name = kube_own(k, mem_alloc(1, sizeof(*name)));
    struct yaml *labels = kube_own(k, mem_alloc(1, sizeof(*labels)));
    *name = (struct yaml){.kind = YAML_SCALAR, .text = kube_own(k, str_copy(namespace))};
    *labels = (struct yaml){.kind = YAML_MAP, .n = n + ARRAY_SIZE(keys)};
    labels->pairs = kube_own(k, mem_alloc(labels->n, sizeof(*labels->pairs)));
    for (size_t i = 0; i < labels->n; i++)
        labels->pairs[i] = i < n ? given->pairs[i] : (struct yaml_pair){&keys[i - n], name};
    return labels;
}

static bool selects_all(struct kube *k, const struct yaml *selector)
{
    return kube_count(kube_map(k, selector, "matchLabels")) == 0 &&
           kube_count(kube_list(k, selector, "matchExpressions")) == 0;
}

static void read_peer(const struct policies *p, const struct kube_object *policy,
                      const struct yaml *peer, struct reach *reach)
{
    struct kube *k = p->k;
    const struct yaml *pods = kube_map(k, peer, "podSelector");
    const struct yaml *namespaces = kube_map(k, peer, "namespaceSelector");
    const struct yaml *block = kube_accept(k, peer, "ipBlock");
    reach->everybody |= (namespaces && selects_all(k, namespaces) && selects_all(k, pods)) ||
                        (str_equal(kube_text(k, block, "cidr"), "0.0.0.0/0") &&
                         kube_is_empty(kube_get(k, block, "except")));
    reach->namespaces |= namespaces != NULL;
    /* Once for no pod, so that all their fields count as read. */
    kube_selects(k, pods, NULL);
    kube_selects(k, namespaces, NULL);
    for (size_t i = 0; i < p->n && p->n <= PODS_MAX && (pods || namespaces); i++) {
        const struct kube_pod *pod = p->members[i].pod;
        if ((namespaces ? kube_selects(k, namespaces, p->members[i].namespace_labels)
                        : str_equal(pod->object->namespace, policy->namespace)) &&
            (!pods || kube_selects(k, pods, pod->labels)))
            reach->pods |= bit(i);
    }
}

static void add_reach(struct reach *to, const struct reach *more)
{
    to->limited |= more->limited;
    to->pods |= more->pods;
    to->everybody |= more->everybody;
    to->namespaces |= more->namespaces;
    to->ports |= more->ports;
    to->all_ports |= more->all_ports;
}

static bool has_direction(struct kube *k, const struct yaml *spec, enum direction direction)
{
    static const char *const names[] = {"Ingress", "Egress", NULL};
    const struct yaml *types = kube_list(k, spec, "policyTypes");
    bool listed = kube_count(types) == 0 &&
                  (direction == INGRESS || kube_count(kube_list(k, spec, "egress")) > 0);
    for (size_t i = 0; i < kube_count(types); i++)
        listed |= kube_choice(k, types->items[i], "", names, -1) == (int)direction;
    return listed;
}

static struct reach read_rules(const struct policies *p, const struct kube_object *policy,
                               enum direction direction, struct kube_words *egress)
{
    struct kube *k = p->k;
    const struct yaml *spec = kube_map(k, policy->root, "spec");
    const struct yaml *rules = kube_list(k, spec, direction == INGRESS ? "ingress" : "egress");
    struct reach all = {.limited = has_direction(k, spec, direction)};
    if (!all.limited)
        kube_accept(k, rules, "");
    for (size_t i = 0; i < kube_count(rules) && all.limited; i++) {
        const struct yaml *rule = rules->items[i];
        const struct yaml *peers = kube_list(k, rule, direction == INGRESS ? "from" : "to");
        const bool has_ports = kube_count(kube_accept(k, kube_list(k, rule, "ports"), "")) > 0;
        struct reach reach = {.everybody = kube_count(peers) == 0};
        for (size_t n = 0; n < kube_count(peers); n++)
            read_peer(p, policy, peers->items[n], &reach);
        reach.ports = has_ports && (reach.everybody || reach.pods);
        reach.all_ports = !has_ports && reach.everybody;
        if (direction == EGRESS && kube_egress_is_dns_rule(k, rule))
            reach = (struct reach){0};
        add_reach(&all, &reach);
        if (direction == EGRESS)
            kube_egress_entries(k, rule, egress);
    }
    return all;
}

/* A missing podSelector is an empty one. */
static bool applies(struct kube *k, const struct kube_object *policy, const struct kube_pod *pod)
{
    const struct yaml *selector = kube_map(k, policy->root, "spec.podSelector");
    return (!selector || kube_selects(k, selector, pod->labels)) &&
           str_equal(pod->object->namespace, policy->namespace);
}

static void read_policy(struct policies *p, const struct kube_object *policy)
{
    struct kube_words egress = {0};
    const struct reach reach[] = {read_rules(p, policy, INGRESS, NULL),
                                  read_rules(p, policy, EGRESS, &egress)};
    kube_selects(p->k, kube_map(p->k, policy->root, "spec.podSelector"), NULL);
    for (struct member *m = p->members; m < p->members + p->n; m++) {
        if (!applies(p->k, policy, m->pod))
            continue;
        for (int d = 0; d < DIRECTIONS; d++)
            add_reach(&m->reach[d], &reach[d]);
        for (size_t i = 0; i < egress.n; i++)
            kube_egress_add(p->k, &m->egress, egress.items[i]);
    }
}

/* --- networks -------------------------------------------------------------------------------- */

static bool is_open(const struct reach *reach)
{
    return !reach->limited || reach->everybody;
}

static bool is_in_cluster_network(const struct member *m)
{
    return is_open(&m->reach[INGRESS]) && is_open(&m->reach[EGRESS]);
}

static bool allows(const struct policies *p, size_t i, enum direction direction, size_t other)
{
    const struct reach *reach = &p->members[i].reach[direction];
    return is_open(reach) || (reach->pods & bit(other));
}

static bool may_connect(const struct policies *p, size_t from, size_t to)
{
    return allows(p, from, EGRESS, to) && allows(p, to, INGRESS, from);
}

/* Nobody finds a pod that has no Service, unless its policy names the client. */
static bool needs(const struct policies *p, size_t from, size_t to)
{
    const struct member *m = &p->members[to];
    return may_connect(p, from, to) &&
           (m->has_service || (m->reach[INGRESS].pods & bit(from)) || may_connect(p, to, from));
}

/* Cover the links with groups in which all are linked, each as a mask. Returns how many, or 0 if a
 * pod would be in too many. */
static size_t find_groups(const struct policies *p, uint64_t groups[PODS_MAX * POD_NETWORKS_MAX])
{
    uint64_t covered[PODS_MAX] = {0};
    size_t counts[PODS_MAX] = {0}, n = 0;
    for (size_t i = 0; i < p->n; i++)
        while (p->members[i].links & ~covered[i]) {
            const uint64_t open = p->members[i].links & ~covered[i];
            uint64_t group = bit(i);
            for (size_t k = 0; k < 2 * p->n; k++)
                if ((k >= p->n || (open & bit(k))) && (p->members[k % p->n].links & group) == group)
                    group |= bit(k % p->n);
            for (size_t k = 0; k < p->n; k++) {
                covered[k] |= group & bit(k) ? group : 0;
                if ((group & bit(k)) && ++counts[k] > POD_NETWORKS_MAX)
                    return 0;
            }
            groups[n++] = group;
        }
    return n;
}

static void join(struct kube *k, const struct member *m, const char *network)
{
    kube_put_key_map(k, kube_put_map(k, k->compose, "networks", m->pod->service), network, NULL);
    kube_add_text(k, kube_put_list(k, m->pod->service, "networks", NULL), NULL, network);
}

/* The cluster's network comes first, so that other stacks reach the address that a pod calls its
 * own. */
static void put_networks(struct policies *p)
{
    struct kube *k = p->k;
    uint64_t groups[PODS_MAX * POD_NETWORKS_MAX];
    for (size_t i = 0; i < p->n && p->n <= PODS_MAX; i++)
        for (size_t other = 0; other < p->n; other++)
            if (other == i || needs(p, i, other) || needs(p, other, i))
                p->members[i].links |= bit(other);
    const size_t n = p->n <= PODS_MAX ? find_groups(p, groups) : 0;
    p->separates = n > 1;
    for (size_t i = 0; i < p->n; i++) {
        const struct member *m = &p->members[i];
        if (is_in_cluster_network(m)) {
            join(k, m, "cluster");
            kube_put_text(k, k->compose, "networks.cluster.name", NULL, CLUSTER_NETWORK);
            kube_put_bool(k, k->compose, "networks.cluster.external", NULL, true);
        }
        if (!p->separates)
            join(k, m, "default");
        for (size_t g = 0; g < n && p->separates; g++)
            if (groups[g] & bit(i))
                join(k, m, g ? kube_printf(k, "policy-%zu", g) : "default");
    }
}

static bool has_entry(const struct member *m, const char *patterns)
{
    for (size_t i = 0; i < m->egress.n; i++)
        if (kube_matches(m->egress.items[i], patterns))
            return true;
    return false;
}

static void put_egress(struct kube *k, const struct member *m)
{
    if (!m->reach[EGRESS].limited || has_entry(m, "any") || m->egress.n > EGRESS_ENTRIES_MAX)
        return;
    if (m->egress.n == 0)
        kube_put_text(k, m->pod->service, "x-wherry.egress", NULL, EGRESS_NONE);
    for (size_t i = 0; i < m->egress.n; i++)
        kube_add_text(k, kube_put_list(k, m->pod->service, "x-wherry.egress", NULL), NULL,
                      m->egress.items[i]);
}

/* --- what is not enforced -------------------------------------------------------------------- */

struct gaps {
    struct buf text;
    size_t leaks;
    bool ports, published, too_long, off_cluster, no_lookups, selects;
};

static void add_gap(struct gaps *gaps, bool holds, const char *text)
{
    if (holds)
        buf_printf(&gaps->text, "%s%s", gaps->text.len ? "; " : "", text);
}

static void find_gaps(const struct policies *p, size_t i, enum direction direction,
                      struct gaps *gaps)
{
    const struct member *m = &p->members[i];
    const struct reach *reach = &m->reach[direction];
    gaps->ports |= reach->ports && !reach->all_ports;
    gaps->off_cluster |= !is_open(reach);
    if (direction == INGRESS) {
        gaps->published |= !is_open(reach) &&
                           (kube_peek(m->pod->service, "ports") ||
                            (kube_peek(m->pod->service, "x-wherry.ingress") && !reach->namespaces));
    } else {
        gaps->too_long |= m->egress.n > EGRESS_ENTRIES_MAX;
        gaps->no_lookups |= m->egress.n > 0 && !has_entry(m, "any* internet* */0 */0[]:]*");
    }
    for (size_t other = 0; other < p->n && !is_open(reach) && gaps->leaks <= LEAKS_SHOWN; other++) {
        const char *name = other == i ? "itself" : p->members[other].pod->name;
        if ((other == i && m->pod->replicas == 1) || allows(p, i, direction, other) ||
            (p->separates && !(m->links & bit(other))))
            continue;
        if (gaps->leaks++ >= LEAKS_SHOWN)
            continue;
        add_gap(gaps, true,
                other == i ? kube_printf(p->k, "the tasks of %s reach each other", m->pod->name)
                           : kube_printf(p->k, "%s can connect to %s",
                                         direction == INGRESS ? name : m->pod->name,
                                         direction == INGRESS ? m->pod->name : name));
    }
}

static void report(const struct policies *p, const struct kube_object *policy)
{
    struct kube *k = p->k;
    const struct yaml *spec = kube_map(k, policy->root, "spec");
    struct gaps gaps = {.text = BUF_INIT};
    for (size_t i = 0; i < p->n; i++) {
        if (!applies(k, policy, p->members[i].pod))
            continue;
        gaps.selects = true;
        for (enum direction d = INGRESS; d < DIRECTIONS; d++)
            if (has_direction(k, spec, d))
                find_gaps(p, i, d, &gaps);
    }
    add_gap(&gaps, gaps.leaks > LEAKS_SHOWN, "more such connections are open");
    add_gap(&gaps, gaps.ports, "ports are not limited between pods");
    add_gap(&gaps, gaps.published, "published ports and sites accept all clients");
    add_gap(&gaps, gaps.too_long, "egress is not limited, because the rule would be too long");
    if (!gaps.selects)
        kube_warn(k, policy->root,
                  "is not enforced: it selects no pod of this input that has a "
                  "network of its own");
    if (gaps.text.len)
        kube_warn(k, policy->root, "is not enforced in full: %s", gaps.text.data);
    if (gaps.off_cluster || gaps.no_lookups)
        kube_warn(
            k, policy->root, "the pods that this policy selects are cut off from other stacks%s",
            gaps.no_lookups ? ", and reach the allowed ranges only by address, not by name" : "");
    buf_release(&gaps.text);
}

void kube_read_policies(struct kube *k, const struct kube_services *services)
{
    struct policies p = {.k = k,
                         .members = kube_own(k, mem_alloc(k->pods_n + 1, sizeof(*p.members)))};
    for (size_t i = 0; i < k->pods_n; i++) {
        struct member *m = &p.members[p.n];
        if (k->pods[i]->host_network)
            continue;
        m->pod = k->pods[i];
        m->namespace_labels =
            p.n < PODS_MAX ? namespace_labels(k, m->pod->object->namespace) : NULL;
        for (size_t s = 0; s < services->n; s++)
            for (size_t n = 0; n < services->items[s].pods_n; n++)
                m->has_service |= services->items[s].pods[n] == m->pod;
        p.n++;
    }
    KUBE_EACH (k, "NetworkPolicy", policy)
        read_policy(&p, policy);
    put_networks(&p);
    for (size_t i = 0; i < p.n; i++)
        put_egress(k, &p.members[i]);
    KUBE_EACH (k, "NetworkPolicy", policy)
        report(&p, policy);
}
