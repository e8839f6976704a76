/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_offsite.h"

#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_restores.h"
#include "node/monitor/status/offsite_report.h"
#include "node/security/auth/rights.h"
#include "store/offsite/offsite_drill.h"
#include "store/offsite/offsite_gaps.h"
#include "store/offsite/offsite_path.h"

enum {
    NAMES_MAX = 3,
    AFFECTED_MAX = 10,
    MINUTE_MS = 60 * 1000,
    HOUR_MS = 60 * MINUTE_MS,
    DAY_MS = 24 * HOUR_MS,
};

struct subject {
    const struct offsite_target_info *target;
    const struct offsite_target_info *rescue; /* its rescue target; NULL: it has none */
    const struct offsite_job_info **jobs; /* its own that no finding covers yet; others are NULL */
    size_t jobs_n;
    int64_t now_ms;
    struct health_reply *to;
};

/* The jobs of one finding. */
struct group {
    size_t n;
    struct buf names;
    int64_t oldest_ms; /* of their last good runs; 0: one has none */
};

static void group_release(struct group *g)
{
    buf_release(&g->names);
}
#define cleanup_group __attribute__((cleanup(group_release)))

static void group_add(struct group *g, const struct offsite_job_info *job)
{
    if (g->n < NAMES_MAX)
        buf_printf(&g->names, "%s%s", g->n > 0 ? ", " : "", job->name);
    if (g->n == 0 || job->at_ms < g->oldest_ms)
        g->oldest_ms = job->at_ms;
    g->n++;
}

static const char *group_names(struct group *g)
{
    if (g->n > NAMES_MAX)
        buf_printf(&g->names, " and %zu more", g->n - NAMES_MAX);
    return g->names.data;
}

char *diagnose_offsite_age(int64_t age_ms)
{
    if (age_ms >= 2 * (int64_t)DAY_MS)
        return str_printf("%" PRId64 "d", age_ms / DAY_MS);
    if (age_ms >= HOUR_MS)
        return str_printf("%" PRId64 "h", age_ms / HOUR_MS);
    if (age_ms >= MINUTE_MS)
        return str_printf("%" PRId64 "m", age_ms / MINUTE_MS);
    return str_printf("%" PRId64 "s", age_ms > 0 ? age_ms / 1000 : 0);
}

static char *last_good(const struct subject *s, int64_t at_ms)
{
    cleanup_free char *age = diagnose_offsite_age(s->now_ms - at_ms);
    return at_ms == 0 ? str_copy("last good run: never") : str_printf("last good run: %s ago", age);
}

/* Notifiers that are limited to stacks go by this. */
static void set_stack(const struct subject *s, const struct offsite_job_info *job)
{
    struct health_finding *last = &s->to->findings[s->to->findings_n - 1];
    if (!last->stack && str_equal(last->about, job->name)) /* else the list was full */
        last->stack = str_copy(job->stack);
}

/* --- failures --------------------------------------------------------------------------------- */

/* What to do about a failure that is not the item's own; NULL for any other. */
static const char *advice_for_target(const struct offsite_job_info *job)
{
    static const struct {
        int reason;
        const char *advice;
    } causes[] = {
        {REASON_TARGET_UNREACHABLE, "check the server and the network; the jobs are retried"},
        {REASON_TIMEOUT, "check the server and the network; the jobs are retried"},
        {REASON_TARGET_DENIED, "give it new credentials with 'wherry backup target set'"},
        {REASON_TARGET_FULL, "free space there, or lower its --keep options and run 'wherry "
                             "backup prune'"},
        {REASON_TARGET_LOCKED,
         "wait for the other restic; if it was killed, run 'restic unlock', or wait 30 minutes"},
        {REASON_NO_REPOSITORY, "bring the repository back, or start a new one with 'wherry backup "
                               "target set --replace'"},
        {REASON_WRONG_RECOVERY_KEY, "run 'wherry backup target set --key-file KEY'"},
        {REASON_RESTIC_MISSING, "install the package on that node"},
    };
    for (size_t i = 0; job && job->state == BACKUP_FAILED && i < ARRAY_SIZE(causes); i++)
        if (reason_parse(job->reason) == causes[i].reason)
            return causes[i].advice;
    return NULL;
}

static void judge_target_failure(struct subject *s)
{
    cleanup_group struct group g = {0};
    const struct offsite_job_info *latest = NULL;
    for (size_t i = 0; i < s->jobs_n; i++) {
        const struct offsite_job_info *job = s->jobs[i];
        if (!job || !advice_for_target(job))
            continue;
        if (!latest || job->run_index > latest->run_index)
            latest = job;
        group_add(&g, job);
        s->jobs[i] = NULL;
    }
    if (!latest)
        return;
    cleanup_free char *good = last_good(s, s->target->summary.oldest_ms);
    diagnose_add(s->to, REASON_OFFSITE_BACKUP_FAILED, FINDING_WARNING, "backup", s->target->name,
                 advice_for_target(latest), "this backup target fails for %s (%s); on %s: %s",
                 group_names(&g), good, str_or_empty(latest->node), latest->error);
}

static void judge_failure(const struct subject *s, const struct offsite_job_info *job)
{
    const char *target = s->target->name;
    cleanup_free char *good = last_good(s, job->at_ms);
    if (job->kind == OFFSITE_DRILL || job->kind == OFFSITE_PRUNE) {
        bool is_drill = job->kind == OFFSITE_DRILL;
        diagnose_add(s->to, is_drill ? REASON_DRILL_FAILED : REASON_PRUNE_FAILED, FINDING_WARNING,
                     "backup", target,
                     is_drill ? "fix that, and run 'wherry backup verify'"
                              : "fix that, and run 'wherry backup prune'",
                     "the %s of this backup target failed (%s): %s",
                     is_drill ? "restore drill" : "prune", good, job->error);
        return;
    }
    if (reason_parse(job->reason) == REASON_RESTORING) {
        diagnose_add(s->to, REASON_RESTORING, FINDING_NOTE, "backup", job->name,
                     "it is retried automatically",
                     "its backup to %s was put off by a restore (%s)", target, good);
        set_stack(s, job);
        return;
    }
    bool is_dump = reason_parse(job->reason) == REASON_DUMP_FAILED;
    cleanup_free char *advice =
        str_printf("%s, and run 'wherry backup now %s'",
                   is_dump ? "fix the service or its x-wherry.backup.dump" : "fix that", job->name);
    struct health_finding *f = diagnose_add(
        s->to, is_dump ? REASON_DUMP_FAILED : REASON_OFFSITE_BACKUP_FAILED, FINDING_WARNING,
        "backup", job->name, advice, "its backup to %s failed (%s): %s", target, good, job->error);
    diagnose_offer(f, ACTION_BACK_UP, (struct action_names){.volume = job->name});
    set_stack(s, job);
}

/* --- delays ----------------------------------------------------------------------------------- */

static bool is_overdue_backup(const struct offsite_job_info *job)
{
    return job && job->state == BACKUP_OVERDUE && job->kind != OFFSITE_DRILL;
}

static const char *advice_for_delay(const struct offsite_job_info *job)
{
    if (*str_or_empty(job->blocked))
        return "bring that node back, or restore its volumes with 'wherry volume restore'";
    if (job->running)
        return "it is running, but slowly: check the connection and the target's --limit";
    return "run 'wherry backup now', and see that node's log if it does not start";
}

/* With @first, all later ones of the same node. */
static void judge_overdue(struct subject *s, size_t first)
{
    cleanup_group struct group g = {0};
    const struct offsite_job_info *job = s->jobs[first];
    for (size_t i = first; i < s->jobs_n; i++) {
        if (!is_overdue_backup(s->jobs[i]) || !str_equal(s->jobs[i]->node, job->node))
            continue;
        group_add(&g, s->jobs[i]);
        s->jobs[i] = NULL;
    }
    cleanup_free char *good = last_good(s, g.oldest_ms);
    diagnose_add(s->to, REASON_OFFSITE_BACKUP_OVERDUE, FINDING_WARNING, "backup", job->node,
                 advice_for_delay(job), "the backup of %s to %s is overdue (%s)%s%s",
                 group_names(&g), s->target->name, good, *str_or_empty(job->blocked) ? ": " : "",
                 str_or_empty(job->blocked));
}

static void judge_overdue_drill(const struct subject *s, const struct offsite_job_info *job)
{
    cleanup_free char *good = last_good(s, job->at_ms);
    diagnose_add(s->to, REASON_DRILL_FAILED, FINDING_WARNING, "backup", s->target->name,
                 "run 'wherry backup verify'",
                 "the weekly restore drill of this backup target is overdue (%s)", good);
}

/* --- a target --------------------------------------------------------------------------------- */

static void judge_live_database(const struct subject *s, const struct offsite_job_info *job)
{
    cleanup_free char *again = str_printf("run 'wherry backup now %s'", job->name);
    diagnose_add(s->to, REASON_BACKUP_INCONSISTENT, FINDING_WARNING, "backup", job->name,
                 *str_or_empty(job->live_advice) ? job->live_advice : again,
                 "its %s database was backed up from live files, which may not restore",
                 job->live_database);
    set_stack(s, job);
}

static void judge_inconsistency(const struct subject *s, const struct offsite_job_info *job)
{
    cleanup_free char *advice = str_printf(
        "fix that and run 'wherry backup now %s', or set 'dump' or 'stop: true' in its service's "
        "x-wherry.backup",
        job->name);
    diagnose_add(s->to, REASON_BACKUP_INCONSISTENT, FINDING_WARNING, "backup", job->name, advice,
                 "its last backup is not of one moment, and may not restore: %s",
                 job->inconsistency);
    set_stack(s, job);
}

static void judge_database_drill(const struct subject *s, const struct offsite_job_info *job)
{
    const char *volume = offsite_drill_volume(job->kind, job->name);
    cleanup_free char *advice =
        str_printf("fix that, and run 'wherry backup now %s' and 'wherry backup verify'", volume);
    if (job->state == BACKUP_FAILED)
        diagnose_add(s->to, REASON_DRILL_FAILED, FINDING_WARNING, "backup", job->name, advice,
                     "the backup of %s at %s did not restore in its drill: %s", volume,
                     s->target->name, job->error);
    else if (*str_or_empty(job->untested))
        diagnose_add(s->to, REASON_DRILL_FAILED, FINDING_NOTE, "backup", job->name,
                     "try it yourself with 'wherry backup restore STACK --as NAME'",
                     "the backup of %s at %s is not verified: %s", volume, s->target->name,
                     job->untested);
    else
        return;
    set_stack(s, job);
}

static void judge_job(struct subject *s, size_t at)
{
    const struct offsite_job_info *job = s->jobs[at];
    bool is_damage = s->target->damaged && reason_parse(job->reason) == REASON_BACKUP_DAMAGED;
    if (offsite_drill_volume(job->kind, job->name) && !is_damage)
        judge_database_drill(s, job);
    else if (job->state == BACKUP_FAILED && !is_damage)
        judge_failure(s, job);
    else if (is_overdue_backup(job))
        judge_overdue(s, at);
    else if (job->state == BACKUP_OVERDUE)
        judge_overdue_drill(s, job);
}

static void judge_damage(const struct subject *s)
{
    const struct offsite_damage *damage = &s->target->damage;
    cleanup_free char *names = offsite_damage_names(damage, AFFECTED_MAX);
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "this backup target is damaged, so nothing is pruned; affected backups: %s",
               names);
    if (s->rescue)
        buf_printf(&text, "; everything is also backed up to target %s", s->rescue->name);
    if (*str_or_empty(damage->error))
        buf_printf(&text, "; %s", damage->error);
    diagnose_add(s->to, REASON_BACKUP_DAMAGED, FINDING_WARNING, "backup", s->target->name,
                 "check its disks, and run 'wherry backup verify'; if that still fails, follow "
                 "\"Repair a damaged target\" in the manual's page on backups",
                 "%s", text.data);
}

static void judge_spare_rescue(const struct subject *s)
{
    cleanup_free char *advice =
        str_printf("once you need none of its backups, run 'wherry backup target rm %s', and "
                   "delete its files",
                   s->rescue->name);
    diagnose_add(s->to, REASON_BACKUP_DAMAGED, FINDING_NOTE, "backup", s->rescue->name, advice,
                 "this rescue target still gets backups, although target %s is intact again",
                 s->target->name);
}

static void judge_target(struct subject *s)
{
    const char *name = s->target->name;
    if (!s->target->has_credentials) {
        cleanup_free char *advice = str_printf(
            "run 'wherry backup target set --name %s --key-file KEY URL' with its credentials",
            name);
        diagnose_add(s->to, REASON_OFFSITE_BACKUP_FAILED, FINDING_WARNING, "backup", name, advice,
                     "this backup target lost its credentials in a restore, so it gets no backups");
        return;
    }
    if (s->target->damaged)
        judge_damage(s);
    else if (s->rescue)
        judge_spare_rescue(s);
    for (size_t i = 0; i < s->jobs_n; i++)
        if (s->jobs[i] && s->jobs[i]->state != BACKUP_OFF &&
            *str_or_empty(s->jobs[i]->inconsistency))
            judge_inconsistency(s, s->jobs[i]);
        else if (s->jobs[i] && *str_or_empty(s->jobs[i]->live_database))
            judge_live_database(s, s->jobs[i]);
    judge_target_failure(s);
    for (size_t i = 0; i < s->jobs_n; i++)
        if (s->jobs[i])
            judge_job(s, i);
}

static void judge_report(const struct offsite_list_reply *report, int64_t now_ms,
                         struct health_reply *to)
{
    for (size_t t = 0; t < report->targets_n; t++) {
        const struct offsite_target_info *target = &report->targets[t];
        cleanup_free const struct offsite_job_info **jobs =
            mem_alloc(report->jobs_n, sizeof(const struct offsite_job_info *));
        for (size_t i = 0; i < report->jobs_n; i++)
            if (str_equal(report->jobs[i].target, target->name))
                jobs[i] = &report->jobs[i];
        struct subject s = {
            .target = target, .jobs = jobs, .jobs_n = report->jobs_n, .now_ms = now_ms, .to = to};
        for (size_t i = 0; i < report->targets_n; i++)
            if (str_equal(report->targets[i].rescue_of, target->name))
                s.rescue = &report->targets[i];
        judge_target(&s);
        record_copy(&offsite_summary_type, &target->summary, &LIST_ADD(to->backups));
    }
}

static void judge_gaps(struct store *store, const struct caller *caller, struct health_reply *to)
{
    cleanup_group struct group g = {0};
    cleanup_group struct group local = {0};
    struct offsite_gap *gaps;
    size_t n;
    offsite_gaps_list(store, NULL, &gaps, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *name = str_printf("%s of %s", gaps[i].what, gaps[i].user);
        if (gaps[i].is_written && caller_sees(caller, gaps[i].stack))
            group_add(gaps[i].is_local ? &local : &g, &(struct offsite_job_info){.name = name});
    }
    record_free_list(&offsite_gap_type, gaps, n);
    if (g.n > 0)
        diagnose_add(
            to, REASON_BACKUP_LEFT_OUT, FINDING_NOTE, "backup", "backups",
            offsite_path_any_wanted(store)
                ? "back that up with another tool, or set 'backup: false' in its service"
                : "'wherry backup target set --host-paths on' includes the paths that have a home",
            "not backed up: %s", group_names(&g));
    if (local.n > 0)
        diagnose_add(to, REASON_BACKUP_LEFT_OUT, FINDING_NOTE, "backup", "backups",
                     "to include one with the data that it has, run 'wherry volume create --node "
                     "NODE VOLUME'",
                     "not backed up: %s", group_names(&local));
}

void diagnose_offsite(struct store *store, const struct caller *caller, int64_t now_ms,
                      struct health_reply *to)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply report = {0};
    offsite_report(store, caller, now_ms, &report);
    judge_report(&report, now_ms, to);
    if (report.targets_n > 0)
        judge_gaps(store, caller, to);
    diagnose_restores(store, caller, now_ms, to);
}
