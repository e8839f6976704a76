/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/api/api.h"
#include "node/cluster/member/clocks.h"
#include "node/monitor/status/diagnose_encryption.h"
#include "node/monitor/status/diagnose_os_image.h"
#include "store/network/families.h"
#include "store/replication/replication.h"
#include "store/storage/cluster_data.h"

#include <stdarg.h>

enum {
    MIB = 1 << 20,
    LOST_PERCENT = 10, /* of pings: connections get slow from there on */
    LOSS_MS = 60000,   /* after it came back its share of lost ones is of before, too */
    NAMED_MAX = 3,     /* volumes of one member: of the rest only the number */
    FINDINGS_MAX = 1000,
    DATE_TEXT = 40,
};

static const int64_t day_ms = 86400000;

struct health_finding *diagnose_add(struct health_reply *to, int reason, const char *level,
                                    const char *kind, const char *about, const char *advice,
                                    const char *text, ...)
{
    struct buf said = BUF_INIT;
    va_list args;
    if (to->findings_n == FINDINGS_MAX)
        return NULL;
    va_start(args, text);
    buf_vprintf(&said, text, args);
    va_end(args);
    LIST_ADD(to->findings) = (struct health_finding){.level = str_copy(level),
                                                     .kind = str_copy(kind),
                                                     .about = str_copy(about),
                                                     .text = buf_take(&said),
                                                     .advice = str_copy(advice),
                                                     .reason = str_copy(reason_name(reason))};
    return &to->findings[to->findings_n - 1];
}

void diagnose_offer(struct health_finding *finding, const char *kind, struct action_names names)
{
    if (!finding)
        return;
    size_t at = finding->actions_n;
    LIST_ADD(finding->actions) = (struct finding_action){0};
    /* Removing a node gives its data up, so it comes after the steps that get data back. */
    for (; at > 0 && str_equal(finding->actions[at - 1].kind, ACTION_REMOVE_NODE); at--)
        finding->actions[at] = finding->actions[at - 1];
    finding->actions[at] = (struct finding_action){.kind = str_copy(kind),
                                                   .name = str_copy(names.name),
                                                   .volume = str_copy(names.volume),
                                                   .node = str_copy(names.node),
                                                   .commit = str_copy(names.commit)};
}

static const char *date(int64_t ms, char out[DATE_TEXT])
{
    clock_format(ms, out, DATE_TEXT);
    out[strcspn(out, "T")] = '\0';
    return out;
}

/* --- a member, by itself ---------------------------------------------------------------------- */

static void judge_disk(const struct diagnose_self *s, struct health_reply *to)
{
    const bool is_pushed = s->pushed_bytes > 0;
    cleanup_free char *pushed =
        str_printf("unused images that were pushed to the registry take %" PRId64 " MiB",
                   s->pushed_bytes / MIB);
    cleanup_free char *advice =
        is_pushed ? str_printf("run 'wherry image prune --pushed --node %s', with --all if they "
                               "have tags; they may exist nowhere else",
                               s->name)
                  : str_copy("free disk space on that node");
    if (s->disk_full)
        diagnose_add(to, REASON_DISK_FULL, FINDING_WARNING, "member", s->name, advice,
                     "its disk is full: %" PRId64 " MiB free in %s, %" PRId64
                     " MiB needed; it accepts no changes until space is freed%s%s",
                     s->disk_free_bytes / MIB, s->data_dir, s->disk_needed_bytes / MIB,
                     is_pushed ? "; " : "", is_pushed ? pushed : "");
    else if (s->images_short)
        diagnose_add(to, REASON_DISK_LOW, FINDING_WARNING, "member", s->name, advice,
                     "its disk is nearly full: %" PRId64 " MiB free in %s, and %s",
                     s->disk_free_bytes / MIB, s->data_dir,
                     is_pushed ? pushed : "no unused images are left to remove");
}

static void judge_backup(const struct diagnose_self *s, struct health_reply *to)
{
    if (*str_or_empty(s->backup))
        diagnose_add(
            to, REASON_BACKUP_FAILED, FINDING_WARNING, "member", s->name,
            "it will be retried; see 'wherry cluster backup schedule' for the time and location",
            "it failed to back up the cluster state: %s", s->backup);
}

static void judge_keys(const struct diagnose_self *s, struct health_reply *to)
{
    char text[DATE_TEXT];
    int64_t lasts = s->cert_until_ms - s->cert_from_ms;
    if (str_equal(s->key, "locked"))
        diagnose_add(to, REASON_NODE_LOCKED, FINDING_WARNING, "member", s->name,
                     "run 'wherry node unlock' on that node",
                     "locked since it started: it cannot decrypt secrets");
    else if (str_equal(s->key, "missing"))
        diagnose_add(
            to, REASON_CLUSTER_KEY_MISSING, FINDING_WARNING, "member", s->name,
            "it gets the key from other nodes: make sure one that has it is up and unlocked",
            "it does not have the cluster key yet");
    /* It is renewed when two thirds of its time are over. */
    if (s->cert_until_ms > 0 && s->now_ms > s->cert_until_ms - lasts / 6)
        diagnose_add(
            to, REASON_NODE_CERTIFICATE_EXPIRING, FINDING_WARNING, "member", s->name,
            "check its log for the reason; run 'wherry cluster ca inspect' to see the certificates",
            "its certificate was not renewed and expires on %s", date(s->cert_until_ms, text));
}

/* What containers send takes plain routes where there are some, else the tunnel; what comes by a
 * published port of another member always takes that. */
static void judge_way(const struct network_way *way, int64_t now_ms, struct health_reply *to)
{
    bool first = strcmp(str_or_empty(way->from), str_or_empty(way->to)) < 0;
    cleanup_free char *pair = str_printf("%s, %s", first ? way->from : way->to,
                                         first ? way->to : way->from); /* as the other says it */
    cleanup_free char *how =
        str_printf("make sure %s/udp is open, and that both nodes answer pings on wherry0; see "
                   "'wherry network status' for all paths",
                   way->encrypted ? "7400" : "4789");
    diagnose_encryption_way(way, pair, to);
    bool tried = way->since_ms > 0 || way->lost_percent == 100;
    int64_t lost = way->plain ? way->plain_lost_percent : way->lost_percent;
    if (!way->up && !way->plain && tried)
        diagnose_add(to, REASON_CONTAINERS_UNREACHABLE, FINDING_BROKEN, "network", pair, how,
                     "containers on one node cannot reach containers on the other");
    else if (!way->up && tried)
        diagnose_add(to, REASON_PUBLISHED_PORTS_UNREACHABLE, FINDING_BROKEN, "network", pair,
                     "open 4789/udp in both directions; run 'wherry machine check' on both nodes "
                     "to check their firewalls",
                     "published ports on one node do not reach containers on the other");
    else if ((way->up || way->plain) && lost >= LOST_PERCENT && now_ms - way->since_ms > LOSS_MS)
        diagnose_add(to, REASON_PACKET_LOSS, FINDING_WARNING, "network", pair, how,
                     "%" PRId64 "%% packet loss between them", lost);
    if (way->up && way->blocks_ipv6)
        diagnose_add(to, REASON_CONTAINERS_UNREACHABLE, FINDING_BROKEN, "network", pair,
                     "set the MTU of both nodes' interfaces to that of the path, or remove "
                     "enable_ipv6; see 'wherry network check'",
                     "IPv6 connections between their containers hang: the path drops packets of "
                     "1280 bytes, which IPv6 requires");
}

void diagnose_member(const struct diagnose_self *self, struct health_reply *to)
{
    if (*str_or_empty(self->outside))
        diagnose_add(to, REASON_NODE_OUTSIDE_CLUSTER, FINDING_BROKEN, "member", self->name, "",
                     "%s", self->outside);
    judge_disk(self, to);
    judge_backup(self, to);
    judge_keys(self, to);
    if (*str_or_empty(self->network))
        diagnose_add(to, REASON_NETWORK_ERROR, FINDING_WARNING, "network", self->name, "", "%s",
                     self->network);
    for (size_t i = 0; i < self->ways_n; i++)
        judge_way(&self->ways[i], self->now_ms, to);
}

void diagnose_closed(const char *name, struct health_reply *to)
{
    diagnose_add(to, REASON_NODE_PORT_CLOSED, FINDING_WARNING, "member", name,
                 "open 7400/tcp between nodes, in both directions",
                 "other nodes cannot connect to it, so it may be cut off when they restart");
}

void diagnose_ports(struct health_reply *to)
{
    for (size_t i = 0; i < to->findings_n; i++)
        for (size_t k = 0; k < to->members_n; k++) {
            struct health_finding *f = &to->findings[i];
            const struct health_member *m = &to->members[k];
            if (reason_parse(f->reason) != REASON_NODE_PORT_CLOSED ||
                !str_equal(f->about, m->name) || !*str_or_empty(m->firewall))
                continue;
            free(f->advice);
            f->advice = str_printf("run on that node: %s", m->firewall);
        }
}

/* --- the cluster ------------------------------------------------------------------------------ */

static void judge_quorum(const struct diagnose_cluster *c, struct health_reply *to)
{
    const struct shape_strength *s = &c->strength;
    if (!c->led && c->voters_reached >= s->quorum)
        diagnose_add(
            to, REASON_ELECTING_LEADER, FINDING_BROKEN, "cluster", "",
            "a new leader should be elected in about a second",
            "no leader right now, so no changes are possible; running containers are not affected");
    else if (!c->led && s->voters == 0)
        diagnose_add(to, REASON_WAITING_FOR_STATE, FINDING_WARNING, "cluster", "",
                     "if this persists, open 7400/tcp between nodes, in both directions",
                     "%s has joined and is waiting for the cluster state", c->asked);
    else if (!c->led)
        diagnose_add(to, REASON_NO_LEADER, FINDING_BROKEN, "cluster", "",
                     "bring the other nodes back; see 'wherry help node connect' if addresses "
                     "changed, or 'wherry help cluster recover' if voters are permanently lost",
                     "no leader, so no changes are possible; running containers are not affected. "
                     "%s can reach %zu of %zu voters, and a quorum is %zu",
                     c->asked, c->voters_reached, s->voters, s->quorum);
    else if (s->losable == 0 && c->pair)
        diagnose_add(to, REASON_SINGLE_VOTER, FINDING_NOTE, "cluster", "",
                     "add a third node or a witness ('wherry node run --witness') to survive the "
                     "loss of any one node",
                     "only one of the two nodes is a voter, the other keeps a copy of the state: "
                     "if the voter is lost, no changes are possible");
    else if (s->losable == 0 && s->voters > 1 && s->up == s->voters)
        diagnose_add(to, REASON_ADDING_VOTER, FINDING_NOTE, "cluster", "", "",
                     "%zu voters: the cluster will choose an odd number shortly", s->voters);
    else if (s->losable == 0 && s->voters > 1)
        diagnose_add(to, REASON_QUORUM_AT_RISK, FINDING_WARNING, "cluster", "", "",
                     "%zu of %zu voters are up: one more failure would block all changes", s->up,
                     s->voters);
}

static void put_duration(int64_t ms, struct buf *out)
{
    int64_t minutes = ms / 60000;
    if (minutes < 2)
        buf_printf(out, "%" PRId64 " s", ms / 1000);
    else if (minutes < 120)
        buf_printf(out, "%" PRId64 " minutes", minutes);
    else if (minutes < 48 * 60)
        buf_printf(out, "%" PRId64 " hours", minutes / 60);
    else
        buf_printf(out, "%" PRId64 " days", minutes / (24 * 60));
}

static bool is_volume_on(const struct data_entry *data, int64_t node_id)
{
    const struct node *node = dataset_copy_node(&data->place);
    return data->kind == DATASET_VOLUME && !data->place.is_unwritten && node && node->id == node_id;
}

/* "; it holds volumes shop_data, blog_db and 4 more". */
static void put_volumes(const struct diagnose_cluster *c, int64_t node_id, struct buf *out)
{
    size_t n = 0, said = 0;
    for (size_t i = 0; i < c->data_n; i++)
        n += is_volume_on(&c->data[i], node_id);
    for (size_t i = 0; i < c->data_n && said < NAMED_MAX; i++)
        if (is_volume_on(&c->data[i], node_id))
            buf_printf(out, "%s%s",
                       said++ > 0 ? ", "
                       : n == 1   ? "; it holds volume "
                                  : "; it holds volumes ",
                       c->data[i].name);
    if (n > said)
        buf_printf(out, " and %zu more", n - said);
}

static void judge_clock(const struct health_member *m, struct health_reply *to)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (m->clock_offset_ms == 0)
        return;
    clocks_put_offset(m->clock_offset_ms, &text);
    diagnose_add(to, REASON_CLOCK_SKEW, FINDING_WARNING, "member", m->name,
                 "correct its clock, preferably with NTP",
                 "the clock of %s is %s; until it is corrected, %s cannot be the leader", m->name,
                 text.data, m->name);
}

static void judge_down(const struct diagnose_cluster *c, size_t i, struct health_reply *to)
{
    const struct health_member *m = &c->members[i];
    cleanup_buf struct buf text = BUF_INIT;
    const char *only = families_stranded(c->nodes, c->members_n, &c->nodes[i]);
    cleanup_free char *advice =
        only ? str_printf("it has only %s, which no running node has: start or add a node with "
                          "both IPv4 and IPv6",
                          only)
             : str_printf("start its daemon, or run 'wherry node rm %s' if it is permanently lost",
                          m->name);
    buf_puts(&text, "down for ");
    put_duration(c->now_ms > m->since_ms ? c->now_ms - m->since_ms : 0, &text);
    put_volumes(c, c->nodes[i].id, &text);
    struct health_finding *f = diagnose_add(to, REASON_NODE_DOWN, FINDING_WARNING, "member",
                                            m->name, advice, "%s", text.data);
    if (!only)
        diagnose_offer(f, ACTION_REMOVE_NODE, (struct action_names){.node = m->name});
}

static void judge_member(const struct diagnose_cluster *c, size_t i, struct health_reply *to)
{
    const struct health_member *m = &c->members[i];
    bool down = !str_equal(m->status, "up");
    cleanup_free char *activate = str_printf("run 'wherry node activate %s'", m->name);
    judge_clock(m, to);
    if (str_equal(m->role, "cut off"))
        diagnose_add(to, REASON_NODE_CUT_OFF, FINDING_WARNING, "member", m->name,
                     "join it to the cluster again", "the cluster was recovered without it");
    else if (down && c->led)
        judge_down(c, i, to);
    else if (*str_or_empty(m->silence) && c->now_ms - m->since_ms > DIAGNOSE_SETTLED_MS)
        diagnose_add(to, REASON_NODE_UNREACHABLE, FINDING_WARNING, "member", m->name,
                     "check its daemon, and that 7400/tcp is open between the nodes",
                     "it does not respond to %s: %s", c->asked, m->silence);
    else if (str_equal(m->role, "joining"))
        diagnose_add(to, REASON_NODE_JOINING, FINDING_NOTE, "member", m->name, "", "it is joining");
    struct health_finding *inactive = NULL;
    if (str_equal(m->availability, "drain"))
        inactive = diagnose_add(to, REASON_NODE_DRAINED, FINDING_NOTE, "member", m->name, activate,
                                "drained: its tasks are moved to other nodes");
    else if (str_equal(m->availability, "pause"))
        inactive = diagnose_add(to, REASON_NODE_PAUSED, FINDING_NOTE, "member", m->name, activate,
                                "paused: it gets no new tasks");
    diagnose_offer(inactive, ACTION_ACTIVATE_NODE, (struct action_names){.node = m->name});
}

static void judge_releases(const struct diagnose_cluster *c, struct health_reply *to)
{
    for (size_t i = 1; i < c->members_n; i++)
        if (!str_equal(c->members[i].version, c->members[0].version)) {
            diagnose_add(
                to, REASON_VERSION_MISMATCH, FINDING_NOTE, "cluster", "",
                "upgrade the other nodes: new features are enabled once all nodes are upgraded",
                "%s has version %s, %s has %s", c->members[0].name,
                str_or_empty(c->members[0].version), c->members[i].name,
                str_or_empty(c->members[i].version));
            return;
        }
}

/* Data whose node was removed, or has not joined since a restore. Other data than this makes its
 * service wait, which diagnose_service() reports. */
static void judge_departed(const struct data_entry *data, struct health_reply *to)
{
    const struct volume *v = data->volume;
    const char *node = data->place.node_name;
    cleanup_free char *advice = NULL;
    if (data_entry_is_left_behind(data)) {
        const struct service *user = data->users->service;
        advice = str_printf("join that node again, or run 'wherry volume abandon --node %s %s'",
                            node, data->name);
        diagnose_add(to, REASON_VOLUME_UNAVAILABLE, FINDING_NOTE, "volume", data->name, advice,
                     "%s.%s had data in it on %s, which was removed or has not joined since a "
                     "restore",
                     user->stack, user->name, node);
    } else if (v && !data->is_per_node && data_entry_has_left(data) &&
               !replication_has_data(&v->replication) &&
               v->replication.phase != REPLICATION_UNDECIDED) {
        /* The state does not tell whether the machine was wiped. */
        advice = str_printf("join that node again; if the data is gone and no service needs it, "
                            "run 'wherry volume rm %s'",
                            v->name);
        struct health_finding *f = diagnose_add(
            to, REASON_VOLUME_UNAVAILABLE, FINDING_WARNING, "volume", v->name, advice,
            "its data was on %s, which was removed or has not joined since a restore", node);
        if (data->users_n == 0)
            diagnose_offer(f, ACTION_FORGET_VOLUME, (struct action_names){.volume = v->name});
    }
}

static void judge_authority(const struct diagnose_cluster *c, struct health_reply *to)
{
    char text[DATE_TEXT];
    if (c->ca_until_ms > 0 && c->now_ms > c->ca_until_ms - 90 * day_ms)
        diagnose_add(to, REASON_CA_EXPIRING, FINDING_WARNING, "cluster", "",
                     "run 'wherry cluster ca rotate' to create a new one",
                     "the cluster's CA certificate expires on %s", date(c->ca_until_ms, text));
    if (c->ca_changing)
        diagnose_add(to, REASON_CA_ROTATING, FINDING_NOTE, "cluster", "",
                     "run 'wherry cluster ca rotate --finish' once no tokens from before the "
                     "rotation are in use",
                     "CA rotation in progress: the previous CA is still trusted");
}

/* Those that were made for long. */
static void judge_tokens(const struct diagnose_cluster *c, struct health_reply *to)
{
    char text[DATE_TEXT];
    for (size_t i = 0; i < c->tokens_n; i++) {
        const struct token *t = &c->tokens[i];
        int64_t left = t->expires_ms - c->now_ms;
        cleanup_free char *name =
            *str_or_empty(t->name) ? str_copy(t->name) : str_printf("%" PRId64, t->id);
        if (t->kind == TOKEN_CALL && !token_is_of_user(t) && t->expires_ms > 0 && left > 0 &&
            left < 7 * day_ms && t->expires_ms - t->created_ms >= 14 * day_ms)
            diagnose_add(to, REASON_TOKEN_EXPIRING, FINDING_NOTE, "token", name,
                         "run 'wherry token create' to create a new one", "it expires on %s",
                         date(t->expires_ms, text));
    }
}

void diagnose_cluster(const struct diagnose_cluster *c, struct health_reply *to)
{
    judge_quorum(c, to);
    for (size_t i = 0; i < c->members_n; i++) {
        judge_member(c, i, to);
        diagnose_os_image(&c->nodes[i], c->now_ms, to);
    }
    judge_releases(c, to);
    for (size_t i = 0; i < c->data_n; i++)
        judge_departed(&c->data[i], to);
    judge_authority(c, to);
    judge_tokens(c, to);
}

/* --- all together ----------------------------------------------------------------------------- */

static int rank_of(const struct health_finding *f)
{
    static const char *const kinds[] = {"cluster", "member", "network", "volume",
                                        "service", "token",  NULL};
    int level = str_equal(f->level, FINDING_BROKEN)    ? 0
                : str_equal(f->level, FINDING_WARNING) ? 1
                                                       : 2;
    int kind = 0;
    while (kinds[kind] && !str_equal(kinds[kind], f->kind))
        kind++;
    return level * 16 + kind;
}

static int compare_findings(const void *a, const void *b)
{
    const struct health_finding *x = a, *y = b;
    int order = rank_of(x) - rank_of(y);
    if (order == 0)
        order = strcmp(str_or_empty(x->about), str_or_empty(y->about));
    return order ? order : strcmp(str_or_empty(x->text), str_or_empty(y->text));
}

/* Two nodes may report the same network problem with other numbers, or a closed port in the words
 * of different releases. A problem also makes notes about its pair unnecessary. */
static bool is_same(const struct health_finding *a, const struct health_finding *b)
{
    const bool other_note = str_equal(a->level, FINDING_NOTE) && !str_equal(a->reason, b->reason);
    return str_equal(a->kind, b->kind) && str_equal(a->about, b->about) &&
           (str_equal(a->text, b->text) || (str_equal(a->kind, "network") && !other_note) ||
            (reason_parse(a->reason) == REASON_NODE_PORT_CLOSED &&
             str_equal(a->reason, b->reason)));
}

void diagnose_end(struct health_reply *to)
{
    size_t n = 0;
    if (to->findings_n > 0)
        qsort(to->findings, to->findings_n, sizeof(*to->findings), compare_findings);
    for (size_t i = 0; i < to->findings_n; i++) {
        bool said = false;
        for (size_t k = 0; k < n && !said; k++)
            said = is_same(&to->findings[k], &to->findings[i]);
        if (said)
            record_release(&health_finding_type, &to->findings[i]);
        else
            to->findings[n++] = to->findings[i];
    }
    to->findings_n = n;
    free(to->health);
    to->health = str_copy(
        n == 0 || str_equal(to->findings[0].level, FINDING_NOTE) ? "well" : to->findings[0].level);
}
