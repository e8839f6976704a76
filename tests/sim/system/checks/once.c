/* SPDX-License-Identifier: Apache-2.0 */
/* What should run once does not run again unasked, and neither does a revision that has failed. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/releases.h"
#include "tests/sim/system/shutdown.h"

#include <sys/param.h>

enum {
    START_PERIOD_MS = 15000, /* of the health checks in stacks.c */
    JOB_RESTARTS = 1,        /* that the restart policies there allow */
    SERVICE_RESTARTS = 2,
    ATTEMPTS_MAX = 512,
};

static struct run_history {
    int tasks[RELEASES_MAX]; /* that have started, of each release */
    bool completed[RELEASES_MAX];
    unsigned unfinished; /* the machines on which a run has begun without a known end */
    int64_t working_id;  /* of the service that has been seen to work */
    int failed_release;  /* whose rollout has been paused or rolled back; 0: none */
    int64_t last_task;   /* that the service had by then */
    int restarts_due;
    int interruptions; /* of runs, for which no second task has been listed */
} histories[STACKS][SERVICES];

static int64_t schemas[STACKS];

/* How the runs of each container have ended. */
static struct exits {
    char id[33];
    bool has_completed;
    int failures; /* of its own, since it last served */
} exits[BOXES];

/* The tasks of jobs that have started. */
static struct attempt {
    int64_t task_id;
    int64_t service_id, run, slot; /* 0 until a census has listed it */
    bool may_repeat;               /* an earlier attempt in its slot */
} attempts[ATTEMPTS_MAX];
static size_t attempts_n;

static struct exits *exits_of(const struct box *b)
{
    struct exits *e = &exits[b - world->boxes];
    if (!str_equal(e->id, b->id)) {
        *e = (struct exits){0};
        str_fill(e->id, sizeof(e->id), b->id);
    }
    return e;
}

int64_t guarantees_schema(int stack)
{
    return schemas[stack];
}

/* --- what people ask for ---------------------------------------------------------------------- */

static void permit_run(int stack, int role, const struct step *step)
{
    permit_grant(PERMIT_ASKED_RUN, OF_SERVICE(stack, role), step)->uses =
        releases_any(stack, role)->replicas;
}

/* The first run of a release needs no permit. */
static void on_run_deploy(const struct stack_file *file, const struct step *step)
{
    for (int role = 0; role < SERVICES; role++) {
        struct run_history *h = &histories[file->stack][role];
        const struct service_info *now = census_service(file->stack, role);
        const int release = file->services[role].release;
        const bool may_change = guarantees_may_change(file, role);
        const bool is_retried =
            role == MIGRATE && now && (now->withdrawn || !census_has_completed(file->stack, role));
        if ((role == MIGRATE || role == JOB) && (may_change || is_retried) &&
            (h->tasks[release] > 0 || release < file->release ||
             census_release(file->stack, role) == release))
            permit_run(file->stack, role, step);
        if (may_change || h->failed_release == release)
            permit_grant(PERMIT_ASKED_RETRY, OF_SERVICE(file->stack, role), step);
        if (role == MIGRATE && file->guess)
            permit_grant(PERMIT_ASKED_END, OF_SERVICE(file->stack, role), step);
    }
}

static void on_run_step(const struct step *step)
{
    const unsigned effects = step->action->effects;
    FOR_EACH_SERVICE (stack, role) {
        if (!step_concerns(step, stack, role))
            continue;
        /* A deploy that is under way may create a removed one again. */
        const unsigned renews = (guarantees_are_alone(stack) ? 0 : REMOVES) |
                                (step_names_service(step) ? ROLLS_BACK | RETRIES : 0);
        if ((role == MIGRATE && effects & (MIGRATES | renews)) ||
            (role == JOB && effects & (RUNS_JOB | renews)))
            permit_run(stack, role, step);
        if (step->action->group == DISASTERS && effects & UPDATES &&
            histories[stack][role].unfinished)
            permit_grant(PERMIT_LOST_RUN, OF_SERVICE(stack, role), step)->uses = REPLICAS_MAX;
        if (effects & (ROLLS_BACK | UPDATES) ||
            (effects & RETRIES &&
             histories[stack][role].failed_release <= census_release(stack, role)))
            permit_grant(PERMIT_ASKED_RETRY, OF_SERVICE(stack, role), step);
        if (role == MIGRATE && (effects & (STOPS | REMOVES) || step->action->needs_deploy_backup))
            permit_grant(PERMIT_ASKED_END, OF_SERVICE(stack, role), step);
    }
}

/* --- what the lists show ---------------------------------------------------------------------- */

static void note_failure(int stack, int role)
{
    struct run_history *h = &histories[stack][role];
    const struct service_info *s = census_service(stack, role);
    const int release = census_release(stack, role);
    const bool works = releases_service(stack, role, release)->defect == WORKS;
    const bool has_failed = s && s->id == h->working_id && !works && h->tasks[release] > 0 &&
                            str_equal(s->rollout, "paused");
    if (s && !str_ends(str_or_empty(s->rollout), "paused") && !census_is_changing(stack, role))
        h->working_id = works && count_serving(role_title(stack, role)) > 0 ? s->id : 0;
    for (const struct task_info *t = NULL; (t = census_task(stack, role, t));)
        if (!h->failed_release || permit_find(PERMIT(ASKED_RETRY), OF_SERVICE(stack, role)) ||
            h->failed_release != release)
            h->last_task = MAX(h->last_task, t->id);
    h->failed_release = has_failed ? release : 0;
    for (int later = release + 1; s && str_equal(s->rollout, "rolled back") && later < RELEASES_MAX;
         later++)
        if (h->tasks[later] > 0 && releases_service(stack, role, later)->defect != WORKS)
            h->failed_release = later;
    const struct service_file *file = releases_service(stack, role, release);
    if (has_failed && (file->storage || service_file_has(releases_any(stack, role), IMAGE_VOLUME)))
        permit_grant(PERMIT_KEPT_REVISION, OF_SERVICE(stack, role), NULL);
}

static void judge_schedule(const struct job_info *job)
{
    int64_t last_ms = 0;
    for (const struct run_info *run = job->runs; run && run < job->runs + job->runs_n; run++) {
        if (run->scheduled_ms && violates(CHECK_SCHEDULE_ONCE, run->scheduled_ms > last_ms, NULL))
            violation("reruns-schedule", "run %d of %s is for a time that has had its run",
                      (int)run->number, job->name);
        last_ms = MAX(last_ms, run->scheduled_ms);
    }
}

/* Only the lists tell which run of a scheduled job a task belongs to. */
static void judge_attempt(struct run_history *h, const struct service_info *job,
                          const struct task_info *t)
{
    struct attempt *a = attempts + attempts_n;
    while (a > attempts && a[-1].task_id != t->id)
        a--;
    if (a-- == attempts || a->service_id)
        return;
    bool is_first = true;
    for (const struct attempt *other = attempts; other < a; other++)
        is_first &=
            other->service_id != job->id || other->run != t->job_run || other->slot != t->slot;
    *a = (struct attempt){t->id, job->id, t->job_run, t->slot, a->may_repeat};
    if (!is_first && h->interruptions > 0)
        h->interruptions--;
    else if (!a->may_repeat && violates(CHECK_RUNS_ONCE, is_first, NULL))
        violation("reruns-job", "run %d of %s has started again in t%d", (int)t->job_run, job->name,
                  (int)t->id);
}

static void on_run_census(void)
{
    FOR_EACH_SERVICE (stack, role)
        note_failure(stack, role);
    for (int stack = 0; stack < STACKS; stack++)
        for (const struct task_info *t = NULL; (t = census_task(stack, JOB, t));)
            if (census_service(stack, JOB))
                judge_attempt(&histories[stack][JOB], census_service(stack, JOB), t);
    for (size_t i = 0; i < census.jobs.jobs_n; i++)
        judge_schedule(&census.jobs.jobs[i]);
}

/* --- starts and ends -------------------------------------------------------------------------- */

/* A start does not wait for a dependency that is failing. */
static bool is_failing(const struct box *b)
{
    return b->does.fails ||
           (b->does.never_ready && world->now_ms - b->started_ms >= START_PERIOD_MS);
}

static void judge_dependency(const struct box *b, int stack)
{
    const bool is_migrated = histories[stack][MIGRATE].completed[b->does.release];
    const bool may_go_back = !is_migrated && guarantees_have_spared(stack, APP, b->does.release) &&
                             b->does.release < releases_any(stack, APP)->release;
    if (str_ends(b->does.needs, ".migrate") &&
        violates(CHECK_MIGRATION_FIRST, is_migrated,
                 may_go_back ? permit_grant(PERMIT_UNJUDGED, OF_SERVICE(stack, APP), NULL) : NULL))
        violation("starts-without-migration",
                  "release %lld of %s starts, but its migration has not succeeded",
                  (long long)b->does.release, b->does.service);
    const struct box *needed = next_running(b->does.needs, NULL);
    if (b->lost_run + 1 == b->run && b->lost_run > 0 && needed && needed->machine == b->machine &&
        !needed->does.runs_once && !is_failing(needed) &&
        violates(CHECK_DEPENDENCY_FIRST, count_serving(b->does.needs) > 0, NULL))
        violation("starts-before-dependency", "after a reboot, %s starts before %s is healthy",
                  b->does.service, b->does.needs);
}

static struct permit *find_run_permit(struct permit_object who)
{
    struct permit *permit = NULL;
    for (who.machine = 0; who.machine < NODES && !permit; who.machine++)
        if (histories[who.stack][who.role].unfinished & 1U << who.machine)
            permit = permit_find(PERMIT(LOST_RUN), who);
    return permit ?: permit_find(PERMIT(ASKED_RUN), who);
}

static void judge_run(const struct box *b, struct permit_object who)
{
    struct run_history *h = &histories[who.stack][who.role];
    const struct service_file *file = releases_service(who.stack, who.role, b->does.release);
    /* A schedule asks by itself. */
    const bool is_due = b->starts == 1 && (h->tasks[b->does.release] < file->replicas ||
                                           service_file_has(file, "schedule:"));
    const bool is_restart =
        b->starts > 1 ? !exits_of(b)->has_completed : !is_due && h->restarts_due > 0;
    if (who.role == JOB && b->starts == 1 && attempts_n < ATTEMPTS_MAX)
        attempts[attempts_n++] = (struct attempt){
            .task_id = strtoll(b->id + 1, NULL, 10),
            .may_repeat = permit_find(PERMIT(LOST_RUN), OF_SERVICE(who.stack, JOB))};
    if (h->restarts_due > 0 && (b->starts > 1 || h->tasks[b->does.release] >= file->replicas))
        h->restarts_due--;
    struct permit *permit = is_restart                ? permit_grant(PERMIT_RESTART, who, NULL)
                            : is_due || b->starts > 1 ? NULL
                                                      : find_run_permit(who);
    if (violates(CHECK_RUNS_ONCE, is_due, permit))
        violation(who.role == JOB ? "reruns-job" : "reruns-migration",
                  "release %lld of %s runs again in %s", (long long)b->does.release,
                  b->does.service, b->id);
    if (permit)
        permit_use(permit);
    h->unfinished |= 1U << b->machine;
}

static void judge_restart(const struct box *b, struct permit_object who)
{
    const int failures = exits_of(b)->failures;
    const int allowed = who.role == JOB ? JOB_RESTARTS : who.role == MIGRATE ? 0 : SERVICE_RESTARTS;
    if (failures > 0 &&
        (b->does.runs_once || releases_all_have(who.stack, who.role, "restart_policy:")) &&
        violates(CHECK_RESTART_ALLOWED, failures <= allowed, NULL))
        violation("restarts-too-often", "%s of %s starts again after %d failures", b->id,
                  b->does.service, failures);
}

static void on_run_start(const struct box *b, struct permit_object who)
{
    struct run_history *h = &histories[who.stack][who.role];
    judge_restart(b, who);
    if (b->does.runs_once)
        judge_run(b, who);
    else if (h->failed_release && b->run == 1 && strtoll(b->id + 1, NULL, 10) > h->last_task &&
             b->does.release <= h->failed_release &&
             violates(CHECK_FAILED_REVISION, b->does.release != h->failed_release,
                      permit_find(PERMIT(ASKED_RETRY) | PERMIT(KEPT_REVISION), who)))
        violation("failed-release-starts-again", "%s gets the new task %s of release %d",
                  b->does.service, b->id, h->failed_release);
    h->tasks[b->does.release] += b->starts == 1 || !b->does.runs_once;
    if (*b->does.needs)
        judge_dependency(b, who.stack);
}

static void on_run_exit(const struct box *b, struct permit_object who, int exit_code)
{
    struct run_history *h = &histories[who.stack][who.role];
    if (b->does.runs_once && exit_code == 0) {
        h->completed[b->does.release] = true;
        exits_of(b)->has_completed = true;
    }
    /* A program that has served may have done so for long enough to start a new count. */
    if (!b->signal && exit_code != 0)
        exits_of(b)->failures = b->does.fails || b->does.runs_once ? exits_of(b)->failures + 1 : 0;
    /* The restart of a job comes on another node if its own leaves. */
    if (who.role == JOB && exit_code != 0 && b->starts == 1 &&
        (!b->signal || machine_is_in_shutdown(b->machine))) {
        h->restarts_due++;
        h->interruptions++;
    }
    if (b->does.migrates && exit_code == 0)
        schemas[who.stack] = MAX(schemas[who.stack], b->does.release);
    if (b->does.migrates && machine_is_in_shutdown(b->machine))
        permit_grant(PERMIT_ASKED_END, who, NULL);
    if (b->does.migrates && violates(CHECK_MIGRATION_WHOLE, !b->signal,
                                     permit_find(PERMIT(LOST_RUN) | PERMIT(ASKED_END), who)))
        violation("cuts-off-migration", "release %lld of %s is stopped halfway",
                  (long long)b->does.release, b->does.service);
}

static void note_finished_runs(void)
{
    FOR_EACH_SERVICE (stack, role) {
        const struct service_info *s = census_service(stack, role);
        if (s && (census_has_completed(stack, role) || str_equal(s->state, "failed")))
            histories[stack][role].unfinished = 0;
    }
}

const struct watcher once_watcher = {.on_step = on_run_step,
                                     .on_deploy = on_run_deploy,
                                     .on_census = on_run_census,
                                     .on_start = on_run_start,
                                     .on_exit = on_run_exit,
                                     .at_rest = note_finished_runs};
