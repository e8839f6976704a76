/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/cluster/shadowed_hosts.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/cluster/member/pool_watch.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "runtime/net/host_survey.h"
#include "store/network/outside_use.h"
#include "store/store.h"

enum {
    SURVEY_WAIT_MS = 400, /* less than another node waits for our answer */
    SHADOWS_MAX = 5,
};

struct shadow_request {
    struct daemon *daemon;
    struct health_reply *reply;
    void (*done)(void *arg);
    void *arg;
};

static bool is_shadowed(struct store *store, const struct network *network,
                        const struct address_use *use)
{
    if (!use->is_blocked || (use->kind == USE_BRIDGE && network->own_range)) /* an import */
        return false;
    /* The node also connects to tasks, and may use one as its name server. */
    return (!use_kind_is_connection(use->kind) && use->kind != USE_NAME_SERVER) ||
           !store_address_was_leased(store, network, &use->range.address);
}

/* Returns true if it has added a finding. */
static bool judge_shadow(const struct shadow_request *r, const struct cluster *cluster,
                         const struct network *network, const struct host_survey *survey)
{
    const struct address_use *use = survey->uses, *end = use + survey->uses_n;
    while ((use = outside_uses_find_cut(cluster, network, use, (size_t)(end - use))) &&
           !is_shadowed(r->daemon->store, network, use))
        use++;
    if (!use)
        return false;
    cleanup_free char *text = address_use_text(use);
    const bool four = netprefix_is4(&use->range);
    diagnose_add(
        r->reply, REASON_CLAIM_CONFLICT, FINDING_WARNING, "member", r->daemon->name,
        network->own_range || !four
            ? "remove the network or its stack, and create it again with another subnet"
            : "remove the network or its stack, and create it again: it gets another subnet",
        "network %s (%s) overlaps this node's %s", network->name,
        four ? network->prefix : network->prefix6, text);
    return true;
}

static void on_surveyed(void *arg)
{
    cleanup_free struct shadow_request *r = arg;
    const struct host_survey *survey = r->daemon->stopping ? NULL : pool_watch_survey(r->daemon);
    cleanup_of(cluster) struct cluster cluster = {0};
    if (survey && survey->uses_n > 0 &&
        store_get(r->daemon->store, TABLE_CLUSTER, 1, &cluster) == 0) {
        struct network *networks;
        size_t n, found = 0;
        store_list(r->daemon->store, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
        for (size_t i = 0; i < n && found < SHADOWS_MAX; i++)
            found += judge_shadow(r, &cluster, &networks[i], survey);
        record_free_list(&network_type, networks, n);
    }
    r->done(r->arg);
}

void shadowed_hosts_diagnose(struct daemon *d, struct health_reply *reply, void (*done)(void *arg),
                             void *arg)
{
    const struct shadow_request request = {d, reply, done, arg};
    pool_watch_refresh(d, SURVEY_WAIT_MS, on_surveyed, mem_copy(&request, sizeof(request)));
}
