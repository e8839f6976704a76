/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/dns_egress.h"

#include "base/base.h"
#include "node/common/job_pools.h"
#include "node/network/dns/dns_refusals.h"
#include "node/task/agent/agent_view.h"
#include "node/task/agent/shared_network.h"
#include "node/task/agent/task_container.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "runtime/net/egress/egress_filter.h"
#include "store/network/egress.h"

#include <arpa/inet.h>
#include <ctype.h>

enum {
    HELD_EACH_MAX = 128,                     /* answers that wait, of one service */
    ADDRESSES_MAX = EGRESS_NAME_ANSWERS_MAX, /* of one answer */
};

/* An answer whose addresses the firewall is still to learn. */
struct dns_held {
    struct dns_held *next;
    struct dns_asker asker;
    ldns_pkt *answer; /* NULL: it was sent, and only names its addresses for `why` */
    char *name;
    struct in6_addr addresses[ADDRESSES_MAX];
    size_t addresses_n;
    bool learned;
};

/* One job, for all answers that came while the last one ran. */
struct learning {
    struct dns *dns;
    struct egress_filter *filter;
    struct dns_held *held;
    struct err err;
};

/* In lower case and without the final dot. Bytes that a host name does not have are escaped. */
static char *name_of(const ldns_rdf *owner)
{
    cleanup_free char *text = ldns_rdf2str(owner);
    char *name = str_copy(str_or_empty(text));
    if (str_ends(name, "."))
        name[strlen(name) - 1] = '\0';
    for (char *c = name; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    /* A dot inside a label must not pass for the end of one: "evil\.example" is in "com". */
    for (char *c = name; (c = strstr(c, "\\."));)
        c[1] = '_';
    return name;
}

static char *question_of(const ldns_pkt *packet)
{
    return name_of(ldns_rr_owner(ldns_rr_list_rr(ldns_pkt_question(packet), 0)));
}

static const struct agent_view *find_agent(const struct dns_asker *asker)
{
    const struct reconcile *reconcile = asker->dns->daemon->task->reconcile;
    char address[INET_ADDRSTRLEN];
    inet_ntop(AF_INET, &asker->from.sin_addr, address, sizeof(address));
    const struct agent_view *agents = reconcile ? reconcile_agents(reconcile) : NULL;
    for (const struct agent_view *a = agents; a; a = a->next)
        for (size_t i = 0; i < a->task.addresses_n; i++)
            if (str_equal(a->task.addresses[i].address, address) && shared_network_is_up(agents, a))
                return a;
    return NULL;
}

/* Set the egress members of @asker for a lookup of @name. Returns the layer that forbids it, or
 * EGRESS_LAYERS. */
static enum egress_layer judge(struct dns_asker *asker, const char *name)
{
    cleanup_egress_rules struct egress_rules rules = {0};
    const struct agent_view *a = find_agent(asker);
    if (a)
        egress_rules_init_task(&rules, asker->dns->daemon->store, &a->task, &a->spec);
    if (!a || !egress_rules_restrict(&rules))
        return EGRESS_LAYERS;
    asker->egress_service = a->task.service_id;
    asker->is_listed = egress_rule_lists(&rules.admin, name) || egress_rule_lists(&rules.own, name);
    /* A server that the deployer chose could be on the LAN, or give any address for a name. */
    asker->node_resolvers = rules.admin.restricts || a->spec.options.dns_n == 0;
    return !egress_rule_resolves(&rules.admin, name) ? EGRESS_ADMIN
           : !egress_rule_resolves(&rules.own, name) ? EGRESS_OWN
                                                     : EGRESS_LAYERS;
}

static void send_code(const struct dns_asker *asker, const ldns_pkt *query, ldns_pkt_rcode code)
{
    ldns_pkt *answer = dns_answer_new(query, code);
    dns_send_packet(asker, answer);
    ldns_pkt_free(answer);
}

bool dns_egress_admit(struct dns_asker *asker, const ldns_pkt *query, const ldns_rr_list *aliases)
{
    /* A deployer can point any name anywhere, so such an alias counts as its target. */
    asker->by_target = dns_is_service_alias(asker, aliases);
    const size_t n = ldns_rr_list_rr_count(aliases);
    cleanup_free char *name = asker->by_target
                                  ? name_of(ldns_rr_rdf(ldns_rr_list_rr(aliases, n - 1), 0))
                                  : question_of(query);
    if (judge(asker, name) == EGRESS_LAYERS || dns_is_search(query, aliases))
        return true;
    /* No entry could allow a single label. */
    if (strchr(name, '.') && !str_ends(name, ".arpa"))
        dns_refusals_add(asker->dns, asker->egress_service, name, clock_boot_ms());
    send_code(asker, query, LDNS_RCODE_NXDOMAIN);
    return false;
}

bool dns_egress_admit_searched(struct dns_asker *asker, const ldns_rdf *name)
{
    if (!asker->egress_service)
        return true;
    cleanup_free char *text = name_of(name);
    /* A copy, because the servers were chosen already. */
    struct dns_asker judged = {.dns = asker->dns, .from = asker->from};
    /* A refusal is not recorded: most are for a service that is not deployed yet. */
    const bool admitted = judge(&judged, text) == EGRESS_LAYERS;
    asker->is_listed = judged.is_listed;
    return admitted;
}

/* --- answers ---------------------------------------------------------------------------------- */

static void work_learn(void *arg)
{
    struct learning *job = arg;
    for (struct dns_held *h = job->held; h; h = h->next) {
        struct egress_answer answer = {
            .name = h->name, .seen_ms = clock_boot_ms(), .trusted = h->asker.node_resolvers};
        h->learned = true;
        for (size_t i = 0; i < h->addresses_n && h->learned; i++) {
            answer.address = h->addresses[i];
            h->learned = egress_filter_learn(job->filter, h->asker.egress_service, &answer);
        }
    }
    egress_filter_commit(job->filter, &job->err);
}

static void free_held(struct dns_held *h)
{
    ldns_pkt_free(h->answer);
    free(h->name);
    free(h);
}

/* Answer, and free, the list @held. */
static void release_all(struct dns_held *held, bool committed)
{
    for (struct dns_held *next; held; held = next) {
        next = held->next;
        if (held->answer && committed && held->learned)
            dns_send_packet(&held->asker, held->answer);
        else if (held->answer)
            send_code(&held->asker, held->answer, LDNS_RCODE_SERVFAIL);
        dns_release(&held->asker);
        free_held(held);
    }
}

static void start_learning(struct dns *dns);

static void done_learn(void *arg)
{
    cleanup_free struct learning *job = arg;
    struct dns *dns = job->dns;
    if (job->err.code != 0 && !dns->daemon->stopping)
        netsync_request(dns->daemon->task->netsync); /* which reports it, and tries again */
    release_all(job->held, job->err.code == 0);
    if (dns->freeing || dns->daemon->stopping)
        release_all(steal(&dns->held), false);
    dns->learning = false;
    if (dns->held)
        start_learning(dns);
    else
        dns_free_if_done(dns);
}

static void start_learning(struct dns *dns)
{
    struct daemon *d = dns->daemon;
    struct learning *job = mem_alloc(1, sizeof(*job));
    *job = (struct learning){
        .dns = dns, .filter = netsync_egress(d->task->netsync), .held = steal(&dns->held)};
    dns->learning = true;
    daemon_job(d, POOL_NETWORK, work_learn, done_learn, job);
}

static bool read_address(const ldns_rr *rr, struct in6_addr *ret)
{
    const ldns_rdf *data = ldns_rr_rdf(rr, 0);
    struct in_addr four;
    if (data && ldns_rr_get_type(rr) == LDNS_RR_TYPE_A && ldns_rdf_size(data) == sizeof(four)) {
        memcpy(&four, ldns_rdf_data(data), sizeof(four));
        *ret = netip_from4(four);
        return true;
    }
    if (!data || ldns_rr_get_type(rr) != LDNS_RR_TYPE_AAAA || ldns_rdf_size(data) != sizeof(*ret))
        return false;
    memcpy(ret, ldns_rdf_data(data), sizeof(*ret));
    return true;
}

static size_t count_held(const struct dns *dns, int64_t service_id)
{
    size_t n = 0;
    for (const struct dns_held *h = dns->held; h; h = h->next)
        n += h->asker.egress_service == service_id;
    return n;
}

static void send_named(const struct dns_asker *asker, const char *name, ldns_pkt *answer)
{
    struct dns *dns = asker->dns;
    const ldns_rr_list *records = ldns_pkt_answer(answer);
    if (!asker->egress_service || dns->freeing || dns->daemon->stopping) {
        dns_send_packet(asker, answer);
        return;
    }
    struct dns_held *h = mem_alloc(1, sizeof(*h));
    for (size_t i = 0; i < ldns_rr_list_rr_count(records) && h->addresses_n < ADDRESSES_MAX; i++) {
        struct in6_addr *address = &h->addresses[h->addresses_n];
        h->addresses_n += read_address(ldns_rr_list_rr(records, i), address) &&
                          (asker->is_listed || egress_is_private(address));
    }
    if (asker->is_listed && h->addresses_n > 0)
        h->answer = ldns_pkt_clone(answer);
    else
        dns_send_packet(asker, answer);
    if (h->addresses_n == 0 || count_held(dns, asker->egress_service) >= HELD_EACH_MAX) {
        free_held(h); /* over the limit the asker hears nothing, and asks again */
        return;
    }
    h->asker = *asker;
    h->name = str_copy(name);
    h->next = dns->held;
    dns->held = h;
    dns_hold(asker);
    if (!dns->learning)
        start_learning(dns);
}

void dns_egress_send(const struct dns_asker *asker, const ldns_rdf *name, ldns_pkt *answer)
{
    cleanup_free char *text = name_of(name);
    send_named(asker, text, answer);
}

/* True if an address in @answer is that of a service. A deployer can give those any name, with
 * aliases and links, so only nodes and an admin's DNS records open anything. */
static bool has_service_name(const struct dns_asker *asker, const ldns_pkt *answer)
{
    const ldns_rr_list *records = ldns_pkt_answer(answer);
    cleanup_free struct name_answer *found = mem_alloc(1, sizeof(*found));
    for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
        cleanup_free char *name = name_of(ldns_rr_owner(ldns_rr_list_rr(records, i)));
        if (str_ends(name, "." CONTAINER_DOMAIN))
            name[strlen(name) - strlen("." CONTAINER_DOMAIN)] = '\0';
        if (names_lookup(asker->dns->names, asker->from.sin_addr, name, found) && !found->is_node)
            return true;
    }
    return false;
}

void dns_egress_send_own(const struct dns_asker *asker, ldns_pkt *answer)
{
    cleanup_free char *name = question_of(answer);
    struct dns_asker judged = *asker;
    const struct dns_record *records;
    size_t n;
    const bool is_node = names_has_node(asker->dns->names, name);
    if (is_node && !strchr(name, '.')) {
        cleanup_free char *label = steal(&name);
        name = str_printf("%s.node", label); /* as an entry has to spell it */
    }
    if (is_node || names_records(asker->dns->names, name, &records, &n))
        judge(&judged, name);
    judged.node_resolvers = true;
    if (judged.egress_service && !has_service_name(asker, answer))
        send_named(&judged, name, answer);
    else
        dns_send_packet(asker, answer);
}
