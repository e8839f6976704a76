/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random days of a whole cluster (cluster/sim.h), each from a seed, in a process of its own.
 *
 *     cluster_test                 the days of the test run
 *     cluster_test --seed N        one day again, exactly; --verbose shows what the members log
 *     cluster_test --days N [--from M]   N days from seed M on
 *     cluster_test --without P …         the same without a precaution, by its name below
 *     cluster_test --staged NAME [SEED]  a staged day: new-leader, strangers, only-voter, rest,
 *                                        minority, plans, weak, weak-lan, weak-apart, weak-votes,
 *                                        weak-return, slow-disks, standby
 *
 * SIM_CLUSTER_DAYS=n makes the test run of so many days.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/sim.h"
#include "cluster/slow_disks.h"
#include "cluster/weak.h"

#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"

#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef __SANITIZE_ADDRESS__
enum {
    DAYS = 2,
    FAULTS_WANTED = 100,
    PLAN_DAYS = 2,
    WEAK_DAYS = 1,
    SLOW_DISK_DAYS = 2,
};
#else
enum {
    DAYS = 124,
    FAULTS_WANTED = 10000,
    PLAN_DAYS = 20,
    WEAK_DAYS = 10,
    SLOW_DISK_DAYS = SLOW_DISKS_CASES,
};
#endif

enum {
    DAY_MS = 30000,
    FAULT_MS = 250,
    PLANS_A_DAY = 10,
    HAZARD_DAYS = 10, /* at most, until a missing precaution shows */
    CPU_SECONDS = 20, /* a day takes less than one; more is a loop without end */
};

/* libraft leaks 16 bytes when it is closed while it installs a snapshot. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
    return "leak:libraft.so\n";
}

static struct sim_options day_of(uint64_t seed)
{
    if (seed % 8 == 7)
        return (struct sim_options){
            .seed = seed, .ms = 3 * DAY_MS, .fault_ms = 10 * FAULT_MS, .lazy = true};
    if (seed % 16 == 3)
        return (struct sim_options){
            .seed = seed, .ms = 2 * DAY_MS, .fault_ms = 4 * FAULT_MS, .weak = true};
    return (struct sim_options){.seed = seed, .ms = DAY_MS, .fault_ms = FAULT_MS};
}

static struct sim_stats live(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 3 + (int)(options->seed % 5));
    if (options->weak)
        weak_spread(s);
    raft_time end = s->now + options->ms;
    while (s->now < end)
        sim_step(s);
    sim_heal(s);
    sim_wait_for_leader(s);
    clients_settle(s->clients);
    sim_converge(s);
    sim_rest(s);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

/* @day in a process of its own. Its exit status, or 128 and the signal that ended it. */
static int live_apart(struct sim_stats (*day)(const struct sim_options *options),
                      const struct sim_options *options, struct sim_stats *ret_stats)
{
    int ends[2], status;
    check(pipe(ends) == 0);
    fflush(NULL);
    pid_t pid = fork();
    check(pid >= 0);
    if (pid == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_SECONDS, CPU_SECONDS});
        signal(SIGSEGV, SIG_DFL);
        signal(SIGABRT, SIG_DFL);
        struct sim_stats stats = day(options);
        check(write(ends[1], &stats, sizeof(stats)) == sizeof(stats));
        exit(0);
    }
    close(ends[1]);
    bool whole = read(ends[0], ret_stats, sizeof(*ret_stats)) == sizeof(*ret_stats);
    close(ends[0]);
    check(waitpid(pid, &status, 0) == pid);
    sim_clean(pid);
    if (WIFSIGNALED(status))
        return 128 + WTERMSIG(status);
    return WEXITSTATUS(status) == 0 && !whole ? 1 : WEXITSTATUS(status);
}

static uint64_t faults_of(const struct sim_stats *stats)
{
    uint64_t n = 0;
    for (int i = 0; i < FAULT_MAX; i++)
        n += stats->faults[i];
    return n;
}

static void add(struct sim_stats *sum, const struct sim_stats *day)
{
    uint64_t *to = (uint64_t *)sum;
    const uint64_t *from = (const uint64_t *)day;
    for (size_t i = 0; i < sizeof(*sum) / sizeof(*to); i++)
        to[i] += from[i];
}

static void print(const struct sim_stats *s)
{
    printf("%" PRIu64 " faults in %" PRIu64 " s:", faults_of(s), s->steps / 1000);
    for (int i = 0; i < FAULT_MAX; i++)
        printf(" %" PRIu64 " %s%s", s->faults[i], fault_names[i], i + 1 < FAULT_MAX ? "," : "\n");
    printf("%" PRIu64 " messages, %" PRIu64 " lost, %" PRIu64 " doubled; %" PRIu64
           " terms led, %" PRIu64 " members joined, %" PRIu64 " removed, %" PRIu64
           " snapshots loaded\n",
           s->messages, s->lost, s->doubled, s->terms, s->joined, s->removed, s->snapshots);
    printf("%" PRIu64 " entries, %" PRIu64 " digests compared; requests: %" PRIu64 " done, %" PRIu64
           " refused, %" PRIu64 " given up; %" PRIu64 " reads\n",
           s->entries, s->compared, s->acknowledged, s->refused, s->unknown, s->reads);
    fflush(stdout);
}

static const char *program;

/* --- without a precaution --------------------------------------------------------------------- */

static const struct {
    const char *name;
    struct consensus_hazards hazards;
} hazards[] = {
    {"barrier", {.no_barrier = true}},
    {"hold", {.no_hold = true}},
    {"proven-results", {.unproven_results = true}},
    {"rollback", {.library_rollback = true}},
    {"install", {.candidate_while_install = true}},
    {"writing", {.candidate_while_writing = true}},
    {"own-term", {.reused_term = true}},
    {"confirmed-reads", {.unconfirmed_reads = true}},
};

static struct consensus_hazards without(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(hazards); i++)
        if (strcmp(hazards[i].name, name) == 0)
            return hazards[i].hazards;
    fprintf(stderr, "no precaution is called %s\n", name);
    exit(2);
}

/* --- days --------------------------------------------------------------------------------------
 */

static int live_days(uint64_t first, uint64_t n, const struct consensus_hazards *taken_away,
                     struct sim_stats *sum)
{
    int failed = 0;
    for (uint64_t seed = first; seed < first + n; seed++) {
        struct sim_options options = day_of(seed);
        options.hazards = *taken_away;
        struct sim_stats stats = {0};
        int status = live_apart(live, &options, &stats);
        if (status != 0) {
            printf("seed %" PRIu64 " failed (status %d); again: %s --seed %" PRIu64 "\n", seed,
                   status, program, seed);
            fflush(stdout);
            failed++;
        }
        add(sum, &stats);
    }
    printf("%" PRIu64 " seeds from %" PRIu64 "\n", n, first);
    print(sum);
    return failed;
}

static void a_cluster_keeps_its_promises_through_random_days(void **state)
{
    (void)state;
    struct sim_stats sum = {0};
    const char *days = getenv("SIM_CLUSTER_DAYS");
    uint64_t n = days ? strtoull(days, NULL, 10) : DAYS;
    assert_int_equal(live_days(1, n, &(struct consensus_hazards){0}, &sum), 0);
    if (!days)
        assert_true(faults_of(&sum) >= FAULTS_WANTED);
}

/* --- staged ------------------------------------------------------------------------------------
 */

static bool votes(struct sim *s, int64_t id)
{
    struct consensus_member members[IDS_MAX];
    struct member *leader = sim_leader(s);
    size_t n = leader ? consensus_members(leader->d->consensus, members, IDS_MAX) : 0;
    for (size_t i = 0; i < n; i++)
        if (members[i].id == id)
            return members[i].role == ROLE_VOTER;
    return false;
}

#define STAGED_UNTIL(s, condition)                                                                 \
    for (raft_time end_ = (s)->now + 60000; !(condition); sim_step(s))                             \
    SIM_CHECK(s, (s)->now < end_, "waited a minute in vain for %s", #condition)

/* True once member @id leads; whoever else does is told to hand over, once a second. */
static bool hands_over_to(struct sim *s, int64_t id)
{
    struct member *leader = sim_leader(s);
    if (leader && leader->id != id && s->now % 1000 == 0) {
        clock_enter(s, leader);
        consensus_transfer_to(leader->d->consensus, id);
        clock_enter(s, NULL);
        member_wake(leader);
    }
    return leader && leader->id == id;
}

/* Member 3 is away while 4 joins, votes in its place and comes to lead. */
static struct sim_stats come_back_to_a_new_leader(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 3);
    s->calm = true;
    STAGED_UNTIL(s, sim_leader(s) && sim_leader(s)->id != 3);
    member_crash(&s->members[3], FAULT_KILL);
    clients_join(s->clients);
    STAGED_UNTIL(s, votes(s, 4));
    STAGED_UNTIL(s, hands_over_to(s, 4));
    member_start(&s->members[3], false);
    sim_converge(s);
    check(sim_leader(s)->id == 4);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

static void who_comes_back_finds_a_leader_that_joined_meanwhile(void **state)
{
    (void)state;
    struct sim_options options = day_of(1);
    struct sim_stats stats = {0};
    assert_int_equal(live_apart(come_back_to_a_new_leader, &options, &stats), 0);
}

static bool is_gone(struct sim *s, int64_t id)
{
    struct consensus_member members[IDS_MAX];
    struct member *leader = sim_leader(s);
    size_t n = leader ? consensus_members(leader->d->consensus, members, IDS_MAX) : 0;
    for (size_t i = 0; i < n; i++)
        if (members[i].id == id)
            return false;
    return n > 0 && s->members[id].gone;
}

/* Member 3 is away while all that it knows are replaced. */
static struct sim_stats come_back_to_strangers(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 3);
    s->calm = true;
    STAGED_UNTIL(s, sim_leader(s) && sim_leader(s)->id != 3);
    member_crash(&s->members[3], FAULT_KILL);
    clients_join(s->clients);
    STAGED_UNTIL(s, votes(s, 4));
    clients_join(s->clients);
    STAGED_UNTIL(s, votes(s, 5));
    for (int64_t id = 1; id <= 2; id++) {
        clients_expel(s->clients, id);
        STAGED_UNTIL(s, is_gone(s, id));
    }
    member_start(&s->members[3], false);
    sim_converge(s);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

static void who_comes_back_to_strangers_only_is_a_member_still(void **state)
{
    (void)state;
    struct sim_options options = day_of(1);
    struct sim_stats stats = {0};
    assert_int_equal(live_apart(come_back_to_strangers, &options, &stats), 0);
}

static bool was_removed(const struct member *m, int64_t id)
{
    struct node node;
    if (store_get(m->d->store, TABLE_NODE, id, &node) < 0)
        return true;
    record_release(&node_type, &node);
    return false;
}

static void on_ignored(void *arg, const struct change_result *result)
{
    (void)arg, (void)result;
}

/* The only voter of two members is removed, and both daemons restart the moment that is done. */
static struct sim_stats remove_the_only_voter(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 2);
    struct member *heir = &s->members[2];
    s->calm = true;
    clock_enter(s, heir);
    propose_change(heir->d->member->propose, CHANGE_NODE_REMOVE,
                   &(struct change_node_remove){.node_id = 1, .force = true}, NULL,
                   PROPOSE_TIMEOUT_MS, on_ignored, NULL);
    clock_enter(s, NULL);
    member_wake(heir);
    STAGED_UNTIL(s, was_removed(heir, 1));
    member_crash(&s->members[1], FAULT_KILL);
    member_crash(heir, FAULT_KILL);
    sim_heal(s);
    sim_converge(s);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

static void a_removal_never_takes_a_vote_that_the_majority_needs(void **state)
{
    (void)state;
    struct sim_options options = day_of(1);
    struct sim_stats stats = {0};
    assert_int_equal(live_apart(remove_the_only_voter, &options, &stats), 0);
}

static void run_for(struct sim *s, raft_time ms)
{
    for (raft_time end = s->now + ms; s->now < end;)
        sim_step(s);
}

static void label_node(struct sim *s, struct member *m, char *value)
{
    struct pair label = {"cut", value};
    clock_enter(s, m);
    propose_change(
        m->d->member->propose, CHANGE_NODE_UPDATE,
        &(struct change_node_update){.node_id = 1, .add_labels = &label, .add_labels_n = 1}, NULL,
        PROPOSE_TIMEOUT_MS, on_ignored, NULL);
    clock_enter(s, NULL);
    member_wake(m);
}

/* The standby has written an entry that the only voter then loses with its power. */
static struct sim_stats cut_the_only_voter(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 2);
    struct member *voter = &s->members[1], *standby = &s->members[2];
    s->calm = true;
    run_for(s, 3000);
    sim_converge(s);
    const uint64_t written = standby->d->consensus->raft.last_stored;
    voter->disk.least_delay_ms = 2000;
    voter->disk_until = s->now + 3000;
    label_node(s, voter, "lost");
    STAGED_UNTIL(s, standby->d->consensus->raft.last_stored > written);
    check(voter->d->consensus->raft.last_stored == written);
    member_crash(voter, FAULT_POWER);
    sim_heal(s);
    run_for(s, 5000);
    sim_converge(s);
    cleanup_of(node) struct node own = {0};
    cleanup_of(node) struct node copy = {0};
    check(store_get(voter->d->store, TABLE_NODE, 1, &own) == 0 &&
          store_get(standby->d->store, TABLE_NODE, 1, &copy) == 0);
    SIM_CHECK(s, record_equal(&node_type, &own, &copy), "the standby has applied a lost entry");
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

static void a_standby_drops_what_the_only_voter_has_lost(void **state)
{
    (void)state;
    int found = 0; /* the cut may spare the write */
    for (uint64_t seed = 1; seed <= HAZARD_DAYS; seed++) {
        struct sim_options options = day_of(seed);
        struct sim_stats stats = {0};
        assert_int_equal(live_apart(cut_the_only_voter, &options, &stats), 0);
        options.hazards.reused_term = true;
        found += found == 0 && live_apart(cut_the_only_voter, &options, &stats) == SIM_VIOLATION;
    }
    assert_int_equal(found, 1);
}

static bool all_rest(struct sim *s)
{
    for (int id = 1; id <= s->n; id++)
        if (s->members[id].running && !consensus_is_quiesced(s->members[id].d->consensus))
            return false;
    return true;
}

static struct member *a_follower(struct sim *s)
{
    return &s->members[sim_leader(s)->id % s->n + 1];
}

/* All others fall silent. */
static void lose_the_majority(struct sim *s)
{
    struct member *leader = sim_leader(s);
    for (int id = 1; id <= s->n; id++)
        if (id != leader->id)
            s->members[id].paused_until = s->now + 5000;
    run_for(s, 2000);
    SIM_CHECK(s, !leader->ready, "a leader without a majority rests on");
    sim_heal(s);
}

static void lose_the_leader(struct sim *s, bool silently)
{
    struct member *old = sim_leader(s);
    raft_time lost_at = s->now;
    if (silently)
        old->paused_until = s->now + 5000;
    else
        member_crash(old, FAULT_KILL);
    STAGED_UNTIL(s, sim_leader(s) && sim_leader(s) != old);
    s->stats.leaderless_ms[silently] = s->now - lost_at;
    sim_heal(s);
}

static void come_to_rest(struct sim *s)
{
    run_for(s, 100);
    sim_converge(s);
    STAGED_UNTIL(s, all_rest(s));
    run_for(s, 1000 + sim_below(s, 1000));
}

/* An idle cluster of three, and what disturbs it. */
static struct sim_stats rest_for_a_day(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 3);
    s->calm = true;
    come_to_rest(s);
    struct sim_stats before = s->stats;
    for (raft_time end = s->now + 10000; s->now < end; sim_step(s))
        SIM_CHECK(s, all_rest(s), "a member woke without a cause");
    uint64_t messages = s->stats.messages - before.messages;
    SIM_CHECK(s, messages < 100, "%" PRIu64 " messages in ten seconds of rest", messages);

    sim_leader(s)->paused_until = s->now + 200;
    run_for(s, 1000);
    a_follower(s)->paused_until = s->now + 1500;
    come_to_rest(s);
    member_crash(a_follower(s), FAULT_POWER);
    run_for(s, 5000);
    STAGED_UNTIL(s, all_rest(s));
    sim_heal(s);
    come_to_rest(s);
    SIM_CHECK(s, s->stats.terms == before.terms, "a short stall or a lost follower cost a term");

    lose_the_leader(s, false);
    come_to_rest(s);
    /* The wait for the next beat would dominate the mean, so the seeds spread it evenly. */
    run_for(s, CONSENSUS_REST_MS - s->now % CONSENSUS_REST_MS);
    run_for(s, options->seed % PLAN_DAYS * CONSENSUS_REST_MS / PLAN_DAYS);
    lose_the_leader(s, true);
    come_to_rest(s);
    lose_the_majority(s);
    come_to_rest(s);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

enum trouble {
    MISSES_LEADER,
    MISSED_BY_LEADER,
    CUT_FROM_LEADER,
    MISSES_ANOTHER,
    RESET,
    PAUSED,
    CRASHED,
};

/* Some seconds of trouble for @m alone. Cut off from the leader, it asks for votes all the time and
 * wakes those who rest. */
static void trouble(struct sim *s, struct member *m)
{
    static const enum trouble weighted[] = {
        MISSES_LEADER,    MISSES_LEADER,  CUT_FROM_LEADER, CUT_FROM_LEADER, CUT_FROM_LEADER,
        MISSED_BY_LEADER, MISSES_ANOTHER, RESET,           PAUSED,          CRASHED};
    raft_time end = s->now + 2000 + sim_below(s, 8000);
    int64_t leader = sim_leader(s)->id, other = 1 + sim_below(s, (unsigned)s->n);
    enum trouble what = weighted[sim_below(s, ARRAY_SIZE(weighted))];
    if (what == MISSES_LEADER || what == CUT_FROM_LEADER)
        faults_cut(s, leader, m->id, LINK_SILENT, end);
    if (what == MISSED_BY_LEADER || what == CUT_FROM_LEADER)
        faults_cut(s, m->id, leader, LINK_SILENT, end);
    if (what == MISSES_ANOTHER)
        faults_cut(s, other, m->id, LINK_SILENT, end);
    if (what == RESET && other != m->id && s->members[other].running)
        bus_reset(s, m->id, other);
    if (what == PAUSED)
        m->paused_until = end;
    if (what == CRASHED)
        member_crash(m, sim_chance(s, 50) ? FAULT_KILL : FAULT_POWER);
}

/* Three or five members at rest. Those who hear the leader must keep it, whatever happens to a
 * minority. */
static struct sim_stats trouble_a_minority(const struct sim_options *options)
{
    struct sim *s = sim_new(options, options->seed % 4 ? 3 : 5);
    s->calm = true;
    come_to_rest(s);
    uint64_t terms = s->stats.terms;
    int64_t leader = sim_leader(s)->id;
    for (int round = 0; round < 4; round++) {
        uint64_t troubled = 0;
        for (int i = 0; i < s->n / 2; i++) {
            int64_t id = 1 + sim_below(s, (unsigned)s->n);
            while (id == leader || (troubled >> id & 1))
                id = id % s->n + 1;
            troubled |= UINT64_C(1) << id;
            trouble(s, &s->members[id]);
        }
        for (raft_time end = s->now + 10000; s->now < end; sim_step(s))
            for (int id = 1; id <= s->n; id++)
                SIM_CHECK(s,
                          (troubled >> id & 1) ||
                              consensus_leader(s->members[id].d->consensus) == leader,
                          "n%d hears the leader and gave it up", id);
        sim_heal(s);
        come_to_rest(s);
    }
    SIM_CHECK(s, s->stats.terms == terms, "a minority's trouble cost a term");
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

static void a_minority_never_unseats_a_resting_leader(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= PLAN_DAYS; seed++) {
        struct sim_options options = day_of(seed);
        struct sim_stats stats;
        assert_int_equal(live_apart(trouble_a_minority, &options, &stats), 0);
    }
}

/* In virtual time, so the same on every machine. */
static void an_idle_cluster_rests_and_fails_over_as_quickly(void **state)
{
    (void)state;
    struct sim_stats sum = {0};
    for (uint64_t seed = 1; seed <= PLAN_DAYS; seed++) {
        struct sim_options options = day_of(seed);
        struct sim_stats stats = {0};
        assert_int_equal(live_apart(rest_for_a_day, &options, &stats), 0);
        add(&sum, &stats);
    }
    uint64_t killed_ms = sum.leaderless_ms[0] / PLAN_DAYS;
    uint64_t silent_ms = sum.leaderless_ms[1] / PLAN_DAYS;
    printf("without a leader: %" PRIu64 " ms when it is killed, %" PRIu64 " ms when it is silent\n",
           killed_ms, silent_ms);
    if (PLAN_DAYS < 10) /* too few for a mean */
        return;
    assert_in_range(killed_ms, 1, 500);
    assert_in_range(silent_ms, 1, 620);
}

/* The means of @days runs. SIM_WEAK_DAYS=n multiplies their number. */
static struct sim_stats live_weak(struct sim_stats (*day)(const struct sim_options *options),
                                  uint64_t days)
{
    struct sim_stats sum = {0};
    const char *factor = getenv("SIM_WEAK_DAYS");
    int failed = 0;
    days *= factor ? strtoull(factor, NULL, 10) : 1;
    for (uint64_t seed = 1; seed <= days; seed++) {
        struct sim_options options = day_of(seed);
        struct sim_stats stats = {0};
        failed += live_apart(day, &options, &stats) != 0;
        add(&sum, &stats);
    }
    assert_int_equal(failed, 0);
    for (size_t i = 0; i < ARRAY_SIZE(sum.leaderless_ms) && days > 0; i++)
        sum.leaderless_ms[i] /= days;
    if (sum.leaderless_ms[0])
        printf("without a leader: %" PRIu64 " ms when it is killed, %" PRIu64
               " ms when it is silent\n",
               sum.leaderless_ms[0], sum.leaderless_ms[1]);
    return sum;
}

static void a_weak_link_causes_no_election_and_no_failover(void **state)
{
    (void)state;
    live_weak(weak_stays_calm, 3);
}

static void a_weak_link_does_not_slow_down_a_failover_on_the_lan(void **state)
{
    (void)state;
    struct sim_stats mean = live_weak(weak_fails_over_on_the_lan, WEAK_DAYS);
    if (WEAK_DAYS < 10)
        return;
    assert_in_range(mean.leaderless_ms[0], 1, 500);
    assert_in_range(mean.leaderless_ms[1], 1, 700);
}

static void nodes_on_weak_links_elect_a_leader(void **state)
{
    (void)state;
    live_weak(weak_fails_over_apart, (WEAK_DAYS + 1) / 2);
}

static void votes_move_from_behind_weak_links(void **state)
{
    (void)state;
    live_weak(weak_moves_votes, 1);
}

static void a_site_behind_a_weak_link_returns_without_a_flood(void **state)
{
    (void)state;
    live_weak(weak_returns, (WEAK_DAYS + 2) / 3);
}

static void slow_disks_elect_a_leader_and_leave_no_delay_behind(void **state)
{
    (void)state;
    struct sim_stats mean = live_weak(slow_disks_fail_over, SLOW_DISK_DAYS);
    if (SLOW_DISK_DAYS >= 10)
        assert_in_range(mean.leaderless_ms[0], 1, 500);
}

static void a_seed_means_the_same_every_time(void **state)
{
    (void)state;
    struct sim_options options = day_of(1);
    struct sim_stats stats[2] = {0};
    options.ms = 5000;
    for (int i = 0; i < 2; i++)
        assert_int_equal(live_apart(live, &options, &stats[i]), 0);
    assert_memory_equal(&stats[0], &stats[1], sizeof(stats[0]));
    options.seed = 6;
    assert_int_equal(live_apart(live, &options, &stats[1]), 0);
    assert_true(stats[0].trace != stats[1].trace);
}

/* A day on which nothing goes wrong, and only deploys happen. */
static struct sim_stats deploy_for_a_day(const struct sim_options *options)
{
    struct sim *s = sim_new(options, 2 + (int)(options->seed % 4));
    s->calm = true;
    clients_stop_balance(s->clients);
    clients_settle(s->clients);
    sim_converge(s);
    size_t slots = 0;
    for (int i = 0; i < PLANS_A_DAY; i++)
        slots += sim_deploy_as_foretold(s);
    check(slots > PLANS_A_DAY);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

static void a_plan_is_what_the_deploy_does(void **state)
{
    (void)state;
    int failed = 0;
    for (uint64_t seed = 1; seed <= PLAN_DAYS; seed++) {
        struct sim_options options = day_of(seed);
        struct sim_stats stats = {0};
        failed += live_apart(deploy_for_a_day, &options, &stats) != 0;
    }
    assert_int_equal(failed, 0);
}

struct arguments {
    uint64_t seed, days, first;
    bool verbose;
    struct consensus_hazards hazards;
};

static struct arguments parse(int argc, char **argv)
{
    struct arguments a = {.first = 1};
    for (int i = 1; i < argc; i++) {
        const char *value = i + 1 < argc ? argv[i + 1] : "";
        if (strcmp(argv[i], "--verbose") == 0) {
            a.verbose = true;
            continue;
        }
        if (strcmp(argv[i], "--seed") == 0)
            a.seed = strtoull(value, NULL, 10);
        else if (strcmp(argv[i], "--days") == 0)
            a.days = strtoull(value, NULL, 10);
        else if (strcmp(argv[i], "--from") == 0)
            a.first = strtoull(value, NULL, 10);
        else if (strcmp(argv[i], "--without") == 0)
            a.hazards = without(value);
        else {
            fprintf(stderr,
                    "usage: %s [--seed N [--verbose] | --days N [--from N]] [--without "
                    "PRECAUTION]\n",
                    argv[0]);
            exit(2);
        }
        i++;
    }
    return a;
}

/* For one who looks at it: in this process. */
static bool live_staged(const char *name, const struct sim_options *options)
{
    if (strcmp(name, "new-leader") == 0)
        come_back_to_a_new_leader(options);
    else if (strcmp(name, "strangers") == 0)
        come_back_to_strangers(options);
    else if (strcmp(name, "only-voter") == 0)
        remove_the_only_voter(options);
    else if (strcmp(name, "standby") == 0)
        cut_the_only_voter(options);
    else if (strcmp(name, "rest") == 0)
        rest_for_a_day(options);
    else if (strcmp(name, "minority") == 0)
        trouble_a_minority(options);
    else if (strcmp(name, "plans") == 0)
        deploy_for_a_day(options);
    else if (strcmp(name, "weak") == 0)
        weak_stays_calm(options);
    else if (strcmp(name, "weak-lan") == 0)
        weak_fails_over_on_the_lan(options);
    else if (strcmp(name, "weak-apart") == 0)
        weak_fails_over_apart(options);
    else if (strcmp(name, "weak-votes") == 0)
        weak_moves_votes(options);
    else if (strcmp(name, "weak-return") == 0)
        weak_returns(options);
    else if (strcmp(name, "slow-disks") == 0)
        slow_disks_fail_over(options);
    else
        return false;
    return true;
}

/* The seed of the first of @max days in which it shows that a precaution is missing; 0: none. */
static uint64_t seed_that_fails(struct consensus_hazards taken_away, uint64_t max)
{
    for (uint64_t seed = 1; seed <= max; seed++) {
        struct sim_options options = day_of(seed);
        struct sim_stats stats;
        options.hazards = taken_away;
        if (live_apart(live, &options, &stats) == SIM_VIOLATION)
            return seed;
    }
    return 0;
}

static void a_leader_without_its_barrier_is_found_out(void **state)
{
    (void)state;
    uint64_t seed = seed_that_fails((struct consensus_hazards){.no_barrier = true}, HAZARD_DAYS);
    assert_in_range(seed, 1, HAZARD_DAYS);
}

int main(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "--staged") == 0) {
        struct sim_options options = day_of(argc > 3 ? strtoull(argv[3], NULL, 10) : 1);
        options.verbose = true;
        return live_staged(argv[2], &options) ? 0 : 2;
    }
    struct arguments a = parse(argc, argv);
    struct sim_stats sum = {0};
    program = argv[0];
    if (a.days)
        return live_days(a.first, a.days, &a.hazards, &sum) > 0;
    if (a.seed) {
        struct sim_options options = day_of(a.seed);
        options.verbose = a.verbose;
        options.hazards = a.hazards;
        sum = live(&options);
        print(&sum);
        printf("trace %016" PRIx64 "\n", sum.trace);
        return 0;
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_seed_means_the_same_every_time),
        cmocka_unit_test(a_leader_without_its_barrier_is_found_out),
        cmocka_unit_test(who_comes_back_finds_a_leader_that_joined_meanwhile),
        cmocka_unit_test(who_comes_back_to_strangers_only_is_a_member_still),
        cmocka_unit_test(a_removal_never_takes_a_vote_that_the_majority_needs),
        cmocka_unit_test(a_standby_drops_what_the_only_voter_has_lost),
        cmocka_unit_test(an_idle_cluster_rests_and_fails_over_as_quickly),
        cmocka_unit_test(a_minority_never_unseats_a_resting_leader),
        cmocka_unit_test(a_weak_link_causes_no_election_and_no_failover),
        cmocka_unit_test(a_weak_link_does_not_slow_down_a_failover_on_the_lan),
        cmocka_unit_test(nodes_on_weak_links_elect_a_leader),
        cmocka_unit_test(votes_move_from_behind_weak_links),
        cmocka_unit_test(a_site_behind_a_weak_link_returns_without_a_flood),
        cmocka_unit_test(slow_disks_elect_a_leader_and_leave_no_delay_behind),
        cmocka_unit_test(a_plan_is_what_the_deploy_does),
        cmocka_unit_test(a_cluster_keeps_its_promises_through_random_days),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
