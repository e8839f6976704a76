/* SPDX-License-Identifier: Apache-2.0 */
/*
 * guarantees - those of docs/reference/guarantees.md, judged only by what users and their programs
 * see: containers, files, exit codes and the API's lists (census.h).
 *
 * Each file in checks/ is a watcher of one or two guarantees. It grants the permits (permit.h) that
 * a step calls for, and makes its checks when something happens.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_GUARANTEES_H
#define WHERRY_TESTS_SIM_SYSTEM_GUARANTEES_H

#include "coordinator.h"
#include "permit.h"

/* Each check, with its floors: how often the seeds of CI must judge it without a permit, and which
 * percentage of its cases that must be. */
#define CHECKS(X)                                                                                  \
    X(ROWS_FOUND, 200, 70, "a program finds its rows")                                             \
    X(ROWS_RESTORED, 8, 100, "a restore has the rows that were saved")                             \
    X(TREE_FOUND, 50, 100, "a program finds its directory as it has left it")                      \
    X(LOSS_REPORTED, 2, 100, "status reports a start without data")                                \
    X(ONE_WRITER, 3000, 60, "a write has no second writer")                                        \
    X(COPY_KEPT, 100, 80, "unused data is still on a disk")                                        \
    X(LAYER_KEPT, 5, 10, "files outside volumes are kept")                                         \
    X(RUNS_ONCE, 40, 70, "a job or migration runs once")                                           \
    X(SCHEDULE_ONCE, 20, 100, "a scheduled time has one run")                                      \
    X(RESTART_ALLOWED, 3, 100, "a task is restarted no more often than its policy says")           \
    X(MIGRATION_FIRST, 30, 90, "a release starts after its migration")                             \
    X(MIGRATION_WHOLE, 10, 70, "a migration is not stopped")                                       \
    X(DEPENDENCY_FIRST, 1, 100, "a reboot starts dependencies first")                              \
    X(FAILED_REVISION, 1, 5, "a new task has no failed revision")                                  \
    X(ROLLBACK_WHOLE, 12, 50, "a rollback ends at one deploy")                                     \
    X(ROLLBACK_TARGET, 40, 90, "a rollback ends at the right deploy")                              \
    X(ROLLBACK_SPEC, 40, 100, "a rollback restores the whole definition")                          \
    X(ROLLBACK_PLAN, 3, 100, "after a rollback, the old files plan no change")                     \
    X(SIDECAR_KEPT, 3, 100, "an old task keeps its sidecar")                                       \
    X(UNASKED_STOP, 15, 50, "a stop that nobody asked for leaves a task")                          \
    X(NOT_PAUSED, 500, 100, "no task stays paused")                                                \
    X(OWN_STACK, 30, 100, "a tenant reaches only its own stack")                                   \
    X(WITHIN_QUOTA, 40, 30, "a stack stays within its quota")                                      \
    X(QUOTA_ENFORCED, 5, 100, "a task runs in the cgroup of its quota")                            \
    X(PREVIEW_APART, 20, 100, "a preview has its own data and variables")                          \
    X(AS_PLANNED, 300, 50, "a deploy does what its plan said")                                     \
    X(NO_CHANGE, 1, 100, "a plan without changes changes nothing")                                 \
    X(DEPLOY_TRUTHFUL, 500, 100, "a deploy reports its result")                                    \
    X(RECOVERED, 500, 100, "a service runs, or status says why not")

enum check_kind {
#define X(name, floor, percent, text) CHECK_##name,
    CHECKS(X)
#undef X
    CHECK_KINDS
};

enum {
    FINDINGS_MAX = 16,
};

/* A broken guarantee. */
struct finding {
    char kind[48];
    char text[300];
    int64_t at_ms;
};

/* What runs have done. It has only numbers of this type, so that it can be added up as an array. */
struct counts {
    int64_t operations, commands, simulated_ms;
    int64_t faults, long_faults; /* the latter lasted for over a minute */
    int64_t crash_points;        /* faults that struck at one */
    int64_t lossy_cuts;          /* power cuts that dropped what was not synced */
    int64_t judged[CHECK_KINDS], excused[CHECK_KINDS];
    int64_t permits_needed[PERMIT_KINDS];
    int64_t tried[COMMANDS_MAX], succeeded[COMMANDS_MAX]; /* for each row of commands[] */
};

struct outcome {
    struct finding findings[FINDINGS_MAX]; /* the first of each kind */
    size_t findings_n;
    uint64_t trace;
    struct counts counts;
};

/* Where the run leaves its result. */
extern struct outcome *outcome;

/* How the command of a step has ended. */
enum result {
    SUCCEEDED,
    REFUSED,   /* it has changed nothing */
    UNCERTAIN, /* it has failed, timed out or was killed, and may still take effect */
};

/* Each function is optional. Only after_command() and at_rest() may run commands. */
struct watcher {
    /* A step is about to be carried out. */
    void (*on_step)(const struct step *step);
    /* A deploy of @file may take effect from now on. @step is NULL if git may do that. */
    void (*on_deploy)(const struct stack_file *file, const struct step *step);
    /* The command of a step has ended. */
    void (*on_command)(const struct user_command *command, enum result result);
    /* The user has waited for that, and there is a new census. */
    void (*after_command)(const struct user_command *command);
    /* There is a new census, and the permits that it has shown to be over have expired. */
    void (*on_census)(void);
    /* The program of @box, which belongs to @who, has started or is about to end. */
    void (*on_start)(const struct box *box, struct permit_object who);
    void (*on_exit)(const struct box *box, struct permit_object who, int exit_code);
    /* All faults have ended, and the cluster has settled. */
    void (*at_rest)(void);
};

#define WATCHERS(X)                                                                                \
    X(plan_watcher)                                                                                \
    X(rollback_watcher)                                                                            \
    X(old_files_watcher)                                                                           \
    X(once_watcher)                                                                                \
    X(data_watcher)                                                                                \
    X(pod_watcher)                                                                                 \
    X(layer_watcher)                                                                               \
    X(tenant_watcher)                                                                              \
    X(recovery_watcher)                                                                            \
    X(availability_watcher) /* last, so that the others see only the stops asked for earlier */

#define X(name) extern const struct watcher name;
WATCHERS(X)
#undef X

/* Loops over all services, with the variables @stack and @role. */
#define FOR_EACH_SERVICE(stack, role)                                                              \
    for (int stack = 0; (stack) < STACKS; (stack)++)                                               \
        for (int role = 0; (role) < SERVICES; (role)++)

/* --- for checks ------------------------------------------------------------------------------- */

/* Count a case of the check @kind, which is excused unless @permit is NULL. Returns true if it is
 * not excused and does not hold. */
bool violates(enum check_kind kind, bool holds, const struct permit *permit);

/* Record a finding of @kind. The run goes on. */
void violation(const char *kind, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The next running container of @service after @after, or NULL. */
const struct box *next_running(const char *service, const struct box *after);

/* How many containers of @service serve, or sleep until a request starts them. */
int count_serving(const char *service);

/* Return true if no step has been played since the last census, and nothing that was asked of this
 * service before is still under way. */
bool guarantees_know_service(int stack, int role);

/* Return true if the last census is new, and neither a command nor git is about to change @stack.
 */
bool guarantees_are_alone(int stack);

/* Return true if a deploy of @file changes the number of copies of the volume of @role. */
bool guarantees_may_convert(const struct stack_file *file, int role);

/* Return true if a deploy of @file may give @role a new revision, other replicas or its end. */
bool guarantees_may_change(const struct stack_file *file, int role);

/* --- what happens ----------------------------------------------------------------------------- */

/* Take a census, and let the watchers see it. Returns false if the cluster does not answer. */
bool guarantees_look(bool with_health);

/* Each of these calls the watchers' function of that name. */
void guarantees_on_step(const struct step *step);
void guarantees_on_command(const struct user_command *command);
void guarantees_after_command(const struct step *step);
void guarantees_on_start(const struct box *box);
void guarantees_on_exit(const struct box *box, int exit_code);

/* @file is now @commit, the head of its stack's repository. It stays valid until the run ends. */
void guarantees_on_push(const struct stack_file *file, const char *commit);

/* True once a cluster without faults is as it should be. If it is the @last time of asking, what is
 * still wrong is a violation. */
bool guarantees_hold_at_rest(bool last);

/* From now on, only the kinds that begin with "daemon-" are recorded. */
void guarantees_end(void);

/* Record lost rows and second writers even after guarantees_end(), as staged runs do. */
void guarantees_check_rows(void);

/* --- what single watchers offer --------------------------------------------------------------- */

/* The highest release whose migration has completed in @stack (checks/once.c). */
int64_t guarantees_schema(int stack);

/* Return true if an earlier release of this service has been seen to work, and it has not been
 * rolled back since (checks/rollback.c). */
bool guarantees_have_updated(int stack, int role);

/* Return true if this release counts as working because it had no task to run (checks/rollback.c).
 */
bool guarantees_have_spared(int stack, int role, int64_t release);

/* The arguments of the plan that comes just before a deploy, and its result (checks/plan.c). */
#define PLAN_ARGUMENTS "plan --adopt --format :{action}:{object}:{node}:{settings_only}:{detail}"
void guarantees_on_plan(const struct step *step, const struct user_command *plan);

/* Return the first line of the @output of such a plan that changes something, or NULL. With
 * @skips_work, changes of the migration and the job do not count. */
const char *guarantees_find_change(const char *output, bool skips_work);

/* Judge the start of @box, which may be of any stack (checks/tenant.c). */
void guarantees_on_any_start(const struct box *box);

/* Return true if the last census shows that the cluster has settled (checks/recovery.c). */
bool guarantees_have_settled(void);

#endif
