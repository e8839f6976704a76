/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster.health: how the cluster is, by the member that is asked and by what the others say of
 * themselves in time. It needs no leader. What is good and what is not is judged in
 * diagnose.h.
 */
#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/authority.h"
#include "cluster/pki/identity.h"
#include "cluster/raft/consensus.h"
#include "cluster/raft/syncs.h"
#include "node/api/api.h"
#include "node/api/cluster/docker_copies.h"
#include "node/api/cluster/restarts.h"
#include "node/api/cluster/shadowed_hosts.h"
#include "node/backup/state/backup_schedule.h"
#include "node/cluster/join/repair.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/member/clock_judge.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/space.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/cluster/peers/portcheck.h"
#include "node/common/daemon.h"
#include "node/image/builds/build_job.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/image/local/imagecare.h"
#include "node/monitor/notify/notify.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_copies.h"
#include "node/monitor/status/diagnose_disk_quotas.h"
#include "node/monitor/status/diagnose_encryption.h"
#include "node/monitor/status/diagnose_git.h"
#include "node/monitor/status/diagnose_kernel.h"
#include "node/monitor/status/diagnose_lost.h"
#include "node/monitor/status/diagnose_offsite.h"
#include "node/monitor/status/diagnose_owners.h"
#include "node/monitor/status/diagnose_quotas.h"
#include "node/monitor/status/diagnose_slow_disk.h"
#include "node/monitor/status/diagnose_tunnel.h"
#include "node/network/acme/sites.h"
#include "node/network/dns/dns.h"
#include "node/network/ingress/floating_ip.h"
#include "node/network/ingress/route_report.h"
#include "node/network/mesh/routing.h"
#include "node/network/probe/prober.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/storage/disk/copy.h"
#include "node/storage/swap/swap.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "node/task/standalone/standalone.h"
#include "node/task/storage/kept_files.h"
#include "node/task/storage/watch_mounts.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/net/network.h"
#include "store/storage/cluster_data.h"

enum {
    ANSWER_MS = 500,      /* after their own check of ports */
    SYNC_ENDED_MS = 900,  /* less than any call waits, so that sync was during the call */
    HUNG_MOUNT_MS = 5000, /* a NAS may just be spinning up its disks */
    HUNG_MOUNTS_MAX = 16,
};

/* Whoever may see some stacks only is told nothing that could name others. */
static bool is_scoped(const struct caller *caller)
{
    return !caller->trusted && caller->token.stacks_n > 0;
}

/* --- this member ------------------------------------------------------------------------------ */

/* True when the node called @name has been up for a while, and if @connected can be asked. */
static bool has_been_up(struct daemon *d, const char *name, bool connected)
{
    struct node node;
    if (store_find(d->store, TABLE_NODE, str_or_empty(name), &node) < 0)
        return false;
    int64_t since = node.status_ms ? node.status_ms : node.joined_ms;
    bool settled = node.status == NODE_UP &&
                   (!connected || node.id == d->id || bus_is_connected(d->bus, node.id)) &&
                   daemon_now_ms(d) - since > DIAGNOSE_SETTLED_MS;
    record_release(&node_type, &node);
    return settled;
}

static bool is_settled(struct daemon *d, const char *name)
{
    return has_been_up(d, name, true);
}

/* True when the leader would have marked the other end as down by now, if that were the reason. */
static bool is_cut_between(struct daemon *d, const struct network_way *way)
{
    return !way->up && way->since_ms > 0 && clock_wall_ms() - way->since_ms > HEARTBEAT_TTL_MS &&
           daemon_is_synced(d) && has_been_up(d, way->to, false);
}

/* Leaves out the ways to members that are down, or came a moment ago. */
static void describe_network(struct daemon *d, const struct caller *caller,
                             struct network_status_reply *net, struct health_reply *reply)
{
    size_t n = 0;
    if (!d->task->netsync)
        return;
    netsync_describe(d->task->netsync, net);
    if (is_scoped(caller))
        free(steal(&net->problem));
    else
        diagnose_encryption_node(d->name, net, reply);
    bool settled = is_settled(d, d->name);
    for (size_t i = 0; i < net->ways_n; i++)
        if (settled && (is_settled(d, net->ways[i].to) || is_cut_between(d, &net->ways[i])))
            net->ways[n++] = net->ways[i];
        else
            record_release(&network_way_type, &net->ways[i]);
    net->ways_n = n;
}

/* Drops the ways whose failure a finding about their tunnel explains. */
static void judge_tunnels(struct daemon *d, const struct caller *caller,
                          struct network_status_reply *net, struct health_reply *reply)
{
    size_t n;
    cleanup_free struct routing_tunnel *tunnels = routing_tunnels(d->mesh, &n);
    for (size_t i = 0; i < n && has_been_up(d, d->name, false); i++) {
        size_t kept = 0;
        if (is_scoped(caller))
            tunnels[i].last_seen[0] = '\0';
        /* A node that cannot reach the leader for lack of a tunnel counts as down, but runs. */
        const bool stranded = tunnels[i].peer_unable && bus_is_connected(d->bus, tunnels[i].id);
        if (!(stranded || has_been_up(d, tunnels[i].name, !tunnels[i].hides_bus)) ||
            !diagnose_tunnel(d->name, &tunnels[i], reply))
            continue;
        for (size_t k = 0; k < net->ways_n; k++)
            if (str_equal(net->ways[k].to, tunnels[i].name))
                record_release(&network_way_type, &net->ways[k]);
            else
                net->ways[kept++] = net->ways[k];
        net->ways_n = kept;
    }
}

/* Why this machine takes no part, if it does not. */
static void explain_outside(const struct daemon *d, struct buf *out)
{
    if (d->is_copy)
        copy_explain(d, out);
    else if (d->removed)
        buf_printf(
            out,
            "this node was removed from the cluster: stop its daemon, delete %s and join again",
            d->data_dir);
    else if (repair_text(d))
        buf_puts(out, repair_text(d));
    else if (d->consensus && consensus_is_cut_off(d->consensus))
        buf_puts(out, "the cluster was recovered without this node: it must join again");
}

static void judge_mounts(const struct daemon *d, struct health_reply *reply)
{
    struct hung_mount hung[HUNG_MOUNTS_MAX];
    size_t n = mount_probe_list_hung(HUNG_MOUNT_MS, hung, ARRAY_SIZE(hung));
    for (size_t i = 0; i < n; i++)
        diagnose_add(reply, REASON_MOUNT_NOT_RESPONDING, FINDING_BROKEN, "member", d->name,
                     "bring its server back, or unmount it with 'umount -f -l' on that node",
                     "the file system at %s (%s) is not responding: tasks that use it hang or "
                     "wait",
                     hung[i].path, hung[i].source);
}

static void judge_standalone(const struct daemon *d, struct health_reply *reply)
{
    size_t n;
    cleanup_free struct standalone_crash_loop *loops =
        standalone_crash_loops(d->task->standalone, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *advice =
            str_printf("see 'wherry container logs --node %s %s'", d->name, loops[i].name);
        diagnose_add(reply, REASON_TASKS_FAILING, FINDING_BROKEN, "member", d->name, advice,
                     "its container %s is failing: %s (%" PRId64 " times recently)", loops[i].name,
                     loops[i].message, loops[i].crashes);
    }
}

static void judge_dns(const struct daemon *d, struct health_reply *reply)
{
    if (dns_listen_error(d->dns))
        diagnose_add(reply, REASON_DNS_UNAVAILABLE, FINDING_BROKEN, "member", d->name,
                     "free that port; 'wherry machine check' on that node names what holds it",
                     "its containers cannot resolve names: listen on " NETWORK_GATEWAY ":%d: %s",
                     NETWORK_DNS_PORT, dns_listen_error(d->dns));
}

/* If others know the time, the cluster's findings say how far off it is. */
static void judge_own_clock(const struct daemon *d, struct health_reply *reply)
{
    const struct clocks *clocks = d->waiters ? d->member->clocks : NULL;
    char now[40];
    if (!clocks_is_unset(clocks) || clocks_offset_ms(clocks, d->id) != 0)
        return;
    clock_format(clock_wall_ms(), now, sizeof(now));
    diagnose_add(reply, REASON_CLOCK_NOT_SET, FINDING_WARNING, "member", d->name,
                 "set its clock, preferably with NTP",
                 "its clock is not set (it shows %.10s), so it issues no certificates", now);
}

/* This comes last, because an election may measure the disk while the other checks run. */
static void judge_syncs(const struct daemon *d, struct health_reply *reply)
{
    if (d->waiters && !d->stopping)
        diagnose_slow_disk(d->name, syncs_slow_ms(d->consensus), reply);
}

static void judge_kept_files(const struct daemon *d, struct health_reply *reply)
{
    const struct layer_data_sum kept = kept_files_sum(d);
    if (kept.bytes > KEPT_FILES_BUDGET_BYTES)
        diagnose_add(reply, REASON_FILES_KEPT, FINDING_WARNING, "member", d->name,
                     "nothing deletes them for you: see 'wherry volume old ls'",
                     "it keeps %" PRId64 " MiB of files that replaced tasks wrote outside their "
                     "volumes, which is over the budget of %" PRId64 " MiB",
                     kept.bytes >> 20, KEPT_FILES_BUDGET_BYTES >> 20);
    else if (kept.directories > 0)
        diagnose_add(reply, REASON_FILES_KEPT, FINDING_NOTE, "member", d->name,
                     "restore or delete them: see 'wherry volume old ls'",
                     "it keeps files that replaced tasks wrote outside their volumes");
    if (kept.set_aside > 0)
        diagnose_add(
            reply, REASON_FILES_KEPT, FINDING_WARNING, "member", d->name,
            "copy what you need, and delete those directories",
            "files of replaced tasks could not become old data, and are in %s/" LAYER_DATA_ASIDE
            "*",
            d->data_dir);
}

struct build_notes {
    const struct daemon *daemon;
    const struct caller *caller;
    struct health_reply *reply;
};

static void note_build(void *arg, const struct build_job_view *build)
{
    const struct build_notes *notes = arg;
    struct health_reply *to = notes->reply;
    if (!caller_sees(notes->caller, build->stack))
        return;
    cleanup_free char *advice = str_printf("to end it, run 'wherry cancel %s'", build->stack);
    if (build->obstacle)
        diagnose_add(to, REASON_BUILD_QUEUED, FINDING_NOTE, "build", build->stack, advice,
                     "the build of %.100s waits on %s for %s", build->image, notes->daemon->name,
                     build->obstacle);
    else
        diagnose_add(to, REASON_BUILD_RUNNING, FINDING_NOTE, "build", build->stack, advice,
                     "the build of %.100s has been running on %s for %" PRId64 " min", build->image,
                     notes->daemon->name, build->age_ms / 60000);
    to->findings[to->findings_n - 1].stack = str_copy(build->stack);
}

static void judge_self(struct daemon *d, const struct caller *caller, struct health_reply *reply)
{
    struct network_status_reply net = {0};
    struct authority_chain chain = {0};
    cleanup_buf struct buf outside = BUF_INIT;
    explain_outside(d, &outside);
    struct diagnose_self self = {.name = d->name,
                                 .data_dir = d->data_dir,
                                 .outside = outside.data,
                                 .now_ms = daemon_now_ms(d)};
    if (identity_chain(d->identity, &chain)) {
        self.cert_from_ms = chain.from_s * 1000;
        self.cert_until_ms = chain.until_s * 1000;
    }
    if (d->waiters) {
        describe_network(d, caller, &net, reply);
        judge_tunnels(d, caller, &net, reply);
        self.key = keys_state(d->trust->keys);
        self.disk_full = space_is_short(d);
        self.images_short = imagecare_is_short(d->images->imagecare);
        self.pushed_bytes = imagecare_pushed_bytes(d->images->imagecare);
        self.disk_free_bytes = space_free_bytes(d);
        self.disk_needed_bytes = space_needed_bytes(d);
        self.backup = backup_schedule_error(d);
        self.network = net.problem;
        self.ways = net.ways;
        self.ways_n = net.ways_n;
        route_report_health(d, caller, reply);
    }
    if (!is_scoped(caller)) {
        swap_diagnose(d, reply);
        diagnose_kernel("", d->name, reply);
        judge_mounts(d, reply);
        judge_kept_files(d, reply);
        judge_standalone(d, reply);
        restarts_diagnose(d, reply);
    }
    build_jobs_each(note_build, &(struct build_notes){d, caller, reply});
    judge_dns(d, reply);
    judge_own_clock(d, reply);
    floating_ip_diagnose(d->floating, reply);
    if (sites_zone_problem(d))
        diagnose_add(reply, REASON_DNS_ZONE_FAILED, FINDING_WARNING, "member", d->name,
                     "free that port", "%s", sites_zone_problem(d));
    diagnose_member(&self, reply);
    record_release(&network_status_reply_type, &net);
    reply->members = mem_alloc(1, sizeof(*reply->members));
    reply->members_n = 1;
    reply->members[0] = (struct health_member){.name = str_copy(d->name),
                                               .disk_free_bytes = self.disk_free_bytes,
                                               .disk_needed_bytes = self.disk_needed_bytes};
    if (d->task->netsync && !is_scoped(caller))
        reply->members[0].firewall = str_copy(netsync_port_advice(d->task->netsync));
}

/* --- asking the others ------------------------------------------------------------------------ */

struct answer {
    struct asking *asking;
    int64_t id;
    char *name;
    bool asked_again;
    char *silence;   /* why none came */
    bool leaderless; /* it runs, but cannot check the caller's token without a leader */
    struct health_reply reply;
};

struct asking {
    struct api_call *call;
    struct answer *answers; /* of all members, by id; the first is this one's own */
    size_t n;
    size_t waiting;
    int64_t wait_ms;  /* for each answer */
    int64_t until_ms; /* the boot time after which no node is asked again for its probes */
};

static const struct answer *answer_of(const struct asking *a, int64_t id)
{
    for (size_t i = 0; i < a->n; i++)
        if (a->answers[i].id == id)
            return &a->answers[i];
    return NULL;
}

static bool was_blocked(const struct daemon *d, int64_t id)
{
    return d->waiters && !d->stopping && syncs_block_node(d->consensus, id, SYNC_ENDED_MS);
}

static bool was_any_blocked(const struct asking *a)
{
    for (size_t i = 0; i < a->n; i++)
        if (was_blocked(a->call->daemon, a->answers[i].id))
            return true;
    return false;
}

static void asking_free(struct asking *a)
{
    for (size_t i = 0; i < a->n; i++) {
        free(a->answers[i].name);
        free(a->answers[i].silence);
        record_release(&health_reply_type, &a->answers[i].reply);
    }
    free(a->answers);
    free(a);
}

/* --- putting together ------------------------------------------------------------------------- */

/* The row, and what the member itself says. */
static void describe_member(struct daemon *d, const struct node *node, const struct answer *answer,
                            struct health_member *ret)
{
    struct node copy;
    struct node_info info;
    record_copy(&node_type, node, &copy);
    api_node_describe(d, &copy, &info);
    *ret = (struct health_member){.name = steal(&info.name),
                                  .status = steal(&info.status),
                                  .availability = steal(&info.availability),
                                  .role = steal(&info.role),
                                  .leader = info.leader,
                                  .since_ms = info.status_ms ? info.status_ms : info.joined_ms,
                                  .version = steal(&info.version),
                                  .tasks = info.tasks,
                                  .clock_offset_ms = info.clock_offset_ms,
                                  .disk_free_bytes = info.disk_free_bytes};
    record_release(&node_info_type, &info);
    record_release(&node_type, &copy);
    ret->silence = answer ? str_copy(answer->silence) : NULL;
    if (!answer || answer->reply.members_n != 1)
        return;
    ret->disk_free_bytes = answer->reply.members[0].disk_free_bytes;
    ret->disk_needed_bytes = answer->reply.members[0].disk_needed_bytes;
    ret->firewall = str_copy(str_or_empty(answer->reply.members[0].firewall));
}

/* How the voters stand, and how many of them we reach. */
static void count_voters(struct daemon *d, const struct asking *a, struct diagnose_cluster *c)
{
    struct standings s;
    size_t full = 0, voters_full = 0;
    standings_read(d, &s);
    c->strength = shape_strength(s.all, s.n, d->id);
    for (size_t i = 0; i < s.n; i++) {
        const struct standing *m = &s.all[i];
        const struct answer *answer = answer_of(a, m->id);
        bool votes = m->in_raft && m->role == ROLE_VOTER;
        full += m->in_store && !m->witness;
        voters_full += votes && !m->witness;
        c->voters_reached += votes && answer && (!answer->silence || answer->leaderless);
    }
    c->pair = full == 2 && voters_full == 1;
    standings_release(&s);
}

/* The state's time never goes back: it stands still until the day that it once was. */
static void describe_time(struct daemon *d, struct health_reply *reply)
{
    int64_t ahead_ms = store_time_ms(d->store) - daemon_now_ms(d);
    cleanup_buf struct buf text = BUF_INIT;
    if (ahead_ms <= CLOCK_FAR_MS || clocks_is_unset(d->member->clocks))
        return;
    clocks_put_offset(ahead_ms, &text);
    diagnose_add(reply, REASON_STATE_FROM_FUTURE, FINDING_NOTE, "cluster", "",
                 "keep the clocks synchronized with NTP",
                 "the cluster state has a timestamp in the future (%s) because a clock was wrong; "
                 "events carry that timestamp until the real time catches up",
                 text.data);
}

static void describe_authority(struct daemon *d, struct diagnose_cluster *c)
{
    struct cluster cluster;
    struct err ignored;
    int64_t until_s;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    if (authority_until(str_or_empty(cluster.ca), &until_s, &ignored) == 0)
        c->ca_until_ms = until_s * 1000;
    c->ca_changing = *str_or_empty(cluster.ca_old);
    record_release(&cluster_type, &cluster);
}

static bool sees_service(const void *arg, const struct service *service)
{
    return caller_sees(arg, service->stack);
}

static void judge_cluster(struct asking *a, const struct view *view, struct health_reply *reply)
{
    struct api_call *call = a->call;
    struct daemon *d = call->daemon;
    struct token *tokens = NULL;
    cleanup_cluster_data struct cluster_data data =
        is_scoped(&call->caller) ? (struct cluster_data){0} : cluster_data_read(d->store);
    struct diagnose_cluster c = {.now_ms = view->now_ms,
                                 .asked = d->name,
                                 .led = consensus_leader(d->consensus) != 0,
                                 .nodes = view->nodes,
                                 .members = mem_alloc(view->nodes_n, sizeof(*c.members)),
                                 .members_n = view->nodes_n,
                                 .data = data.entries,
                                 .data_n = data.entries_n};
    for (size_t i = 0; i < view->nodes_n; i++) {
        const struct answer *answer = answer_of(a, view->nodes[i].id);
        describe_member(d, &view->nodes[i], answer, &c.members[i]);
    }
    count_voters(d, a, &c);
    describe_authority(d, &c);
    if (call->caller.trusted || call->caller.token.role == TOKEN_ADMIN)
        store_list(d->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &c.tokens_n);
    c.tokens = tokens;
    diagnose_cluster(&c, reply);
    describe_time(d, reply);
    if (!is_scoped(&call->caller))
        notify_diagnose(d, reply);
    diagnose_copies(view, is_scoped(&call->caller) ? sees_service : NULL, &call->caller, reply);
    diagnose_offsite(d->store, &call->caller, view->now_ms, reply);
    diagnose_git(d->store, &call->caller, view->now_ms, reply);
    if (!is_scoped(&call->caller))
        diagnose_owners(d->store, tokens, c.tokens_n, reply);
    diagnose_quotas(d->store, &call->caller, NULL, reply);
    record_free_list(&token_type, tokens, c.tokens_n);
    reply->members = c.members;
    reply->members_n = c.members_n;
}

/* The findings of @from become those of @to. */
static void take_findings(struct health_reply *from, struct health_reply *to)
{
    size_t n = to->findings_n + from->findings_n;
    to->findings = mem_resize(to->findings, n + 1, sizeof(*to->findings));
    for (size_t i = 0; i < from->findings_n; i++) {
        struct health_finding *f = &from->findings[i];
        if (!f->reason)
            f->reason = str_copy(reason_name(legacy_reason_of_finding(NULL, f->kind, f->text)));
        to->findings[to->findings_n++] = *f;
    }
    free(from->findings);
    from->findings = NULL;
    from->findings_n = 0;
}

static bool sees(const void *arg, const char *stack)
{
    return caller_sees(arg, stack);
}

/* All have answered, or had time to. */
static void conclude(struct asking *a)
{
    struct daemon *d = a->call->daemon;
    struct health_reply reply = {0};
    struct view view;
    struct plan plan = {0};
    if (d->stopping) {
        api_fail_with(a->call, ERR_UNAVAILABLE, "this node is shutting down");
        asking_free(a);
        return;
    }
    view_read(d->store, daemon_now_ms(d), &view);
    scheduler_plan(&view, &plan);
    judge_cluster(a, &view, &reply);
    sites_diagnose(d, &a->call->caller, &reply);
    diagnose_services(&view, &plan, sees, &a->call->caller, &reply);
    diagnose_lost(d->store, view.now_ms, &reply);
    diagnose_disk_quotas(d->store, sees, &a->call->caller, &reply);
    for (size_t i = 0; i < a->n; i++)
        take_findings(&a->answers[i].reply, &reply);
    diagnose_ports(&reply);
    judge_syncs(d, &reply);
    diagnose_slow_disk_election(was_any_blocked(a), &reply);
    diagnose_encryption_merge(&reply);
    diagnose_end(&reply);
    plan_release(&plan);
    view_release(&view);
    api_reply(a->call, &reply);
    record_release(&health_reply_type, &reply);
    asking_free(a);
}

static void ask_for_health(struct answer *answer);

static void on_answer(void *arg, const struct err *failed, const struct reply *reply)
{
    struct answer *answer = arg;
    struct daemon *d = answer->asking->call->daemon;
    struct err err = *failed;
    /* Our own sync may have used up the time. */
    if (err.code == ERR_TIMEOUT && !answer->asked_again && was_blocked(d, d->id)) {
        answer->asked_again = true;
        ask_for_health(answer);
        return;
    }
    if (err.code == 0 && reply_get_err(reply, &err) == 0)
        record_decode(&health_reply_type, reply->body.data, reply->body.len, false, &answer->reply,
                      &err);
    if (err.code == 0 && prober_is_undecided(&answer->reply) && !d->stopping &&
        clock_boot_ms() < answer->asking->until_ms) {
        record_release(&health_reply_type, &answer->reply);
        answer->reply = (struct health_reply){0};
        ask_for_health(answer);
        return;
    }
    /* A node with a full disk falls behind, and then refuses the caller's token. */
    if (err.code != 0 && err.reason == REASON_DISK_FULL)
        diagnose_add(&answer->reply, REASON_DISK_FULL, FINDING_WARNING, "member", err.object,
                     "free disk space on that node",
                     "its disk is full; it accepts no changes and no tokens until space is freed");
    else if (failed->code != 0 && was_blocked(d, answer->id))
        diagnose_slow_disk_blocks(answer->name, &answer->reply);
    else if (err.code != 0)
        answer->silence = str_copy(err.reason == REASON_NO_LEADER ? "it has no leader"
                                   : err.code == ERR_UNAVAILABLE  ? "it is unreachable"
                                   : err.code == ERR_TIMEOUT      ? "it is not responding"
                                                                  : err.msg);
    answer->leaderless = err.code != 0 && err.reason == REASON_NO_LEADER;
    if (--answer->asking->waiting == 0)
        conclude(answer->asking);
}

static void ask_for_health(struct answer *answer)
{
    const struct api_call *c = answer->asking->call;
    struct call call = {.verb = (char *)(uintptr_t)c->verb->name, .token = c->caller.secret};
    forward_call(c->daemon->reach->forward, answer->id, &call, answer->asking->wait_ms, on_answer,
                 answer);
}

static void ask_others(struct asking *a, const struct node *nodes, size_t n)
{
    a->wait_ms = portcheck_time_ms(a->call->daemon, nodes, n) + ANSWER_MS;
    a->until_ms = clock_boot_ms() + PROBER_VERDICT_MS;
    struct api_call *c = a->call;
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != c->daemon->id)
            a->answers[a->n++] =
                (struct answer){.asking = a, .id = nodes[i].id, .name = str_copy(nodes[i].name)};
    a->waiting += a->n - 1;
    for (size_t i = 1; i < a->n; i++)
        ask_for_health(&a->answers[i]);
}

/* One of this node's own checks has ended. */
static void on_checked(void *arg)
{
    struct asking *a = arg;
    struct health_reply *own = &a->answers[0].reply;
    if (--a->waiting > 0)
        return;
    if (a->call->from == 0 && a->call->daemon->waiters) {
        conclude(a);
        return;
    }
    judge_syncs(a->call->daemon, own);
    diagnose_end(own);
    api_reply(a->call, own);
    asking_free(a);
}

static void on_probed(void *arg)
{
    struct asking *a = arg;
    prober_diagnose(a->call->daemon, !is_scoped(&a->call->caller), &a->answers[0].reply);
    on_checked(a);
}

/* We have tried to connect to the others. */
static void on_ports(void *arg, const char *const *closed, size_t n)
{
    struct asking *a = arg;
    const struct daemon *d = a->call->daemon;
    for (size_t i = 0; i < n && !d->stopping && !was_blocked(d, d->id); i++)
        diagnose_closed(closed[i], &a->answers[0].reply);
    on_checked(a);
}

/* Those among @nodes that we have a connection with, whoever made it, come first, unless they are
 * behind NAT. Returns how many they are. */
static size_t sort_settled(struct daemon *d, struct node *nodes, size_t n)
{
    size_t settled = 0;
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != d->id && is_settled(d, nodes[i].name) &&
            !routing_is_hidden(d->mesh, nodes[i].id)) {
            struct node node = nodes[i];
            nodes[i] = nodes[settled];
            nodes[settled++] = node;
        }
    return settled;
}

void api_health(struct api_call *c, const void *request)
{
    struct daemon *d = c->daemon;
    struct asking *a = mem_alloc(1, sizeof(*a));
    struct node *nodes = NULL;
    size_t n = 0;
    (void)request;
    if (d->waiters)
        store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    *a = (struct asking){
        .call = c, .answers = mem_alloc(n + 1, sizeof(*a->answers)), .n = 1, .waiting = 1};
    a->answers[0] = (struct answer){.asking = a, .id = d->id};
    judge_self(d, &c->caller, &a->answers[0].reply);
    if (c->from == 0 && d->waiters)
        ask_others(a, nodes, n);
    bool looks = d->task->netsync && !is_scoped(&c->caller);
    size_t settled = looks ? sort_settled(d, nodes, n) : 0;
    a->waiting++;
    watch_mounts_refresh(d, on_checked, a);
    if (!is_scoped(&c->caller)) {
        a->waiting++;
        docker_copies_diagnose(d, &a->answers[0].reply, on_checked, a);
        a->waiting++;
        shadowed_hosts_diagnose(d, &a->answers[0].reply, on_checked, a);
    }
    a->waiting++;
    prober_refresh(d, c->from == 0 ? PROBER_VERDICT_MS : PROBER_ANSWER_MS, on_probed, a);
    portcheck_run(d, nodes, settled, on_ports, a);
    record_free_list(&node_type, nodes, n);
}
