/* SPDX-License-Identifier: Apache-2.0 */
/* After a rollback, the plan of the files that it has returned to shows no change. */
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/outage.h"

enum {
    NUMBERS_MAX = 4 * STEPS_MAX,
};

/* The step whose files describe each deploy in a stack's history, or NULL. */
static const struct step *deploys[STACKS][NUMBERS_MAX];
static bool began_alone;

/* A rollback keeps a count that was set by hand, a new secret and a removal. */
static void note_manual_changes(const struct step *step)
{
    began_alone = guarantees_are_alone(step->about.stack);
    if (!(step->action->effects & (UPDATES | REMOVES)) && !strstr(step->action->text, "scale"))
        return;
    for (int stack = 0; stack < STACKS; stack++)
        if (step_concerns(step, stack, step->about.service))
            memset(deploys[stack], 0, sizeof(deploys[stack]));
}

/* Returns this @field of the last record in the history, or 0. */
static long read_history(const struct step *step, const char *field)
{
    struct user_command *c = user_command_run(step->machine, "history --format :{%s} %s", field,
                                              stack_names[step->about.stack]);
    const char *last = strrchr(c->output, ':');
    const long number = c->status == 0 && last ? strtol(last + 1, NULL, 10) : 0;
    user_command_free(c);
    return number > 0 && number < NUMBERS_MAX ? number : 0;
}

static void judge_old_files(const struct step *deploy)
{
    struct user_command *plan = play_plan_again(deploy);
    const char *change = str_or_empty(guarantees_find_change(plan->output, true));
    if (plan->status == 0 && violates(CHECK_ROLLBACK_PLAN, !*change, NULL))
        violation("rollback-differs-from-files", "the plan of the old files says '%.*s'",
                  (int)strcspn(change, "\n"), change);
    user_command_free(plan);
}

static void after_deploy_or_rollback(const struct user_command *c)
{
    const struct step *step = c->step;
    const int stack = step->about.stack;
    if (c->status != 0 || step->trespasses || !began_alone || !guarantees_are_alone(stack) ||
        faults_are_on() || outage_is_on(ANY) || step_names_service(step))
        return;
    if (str_starts(step->action->text, "deploy --adopt") && !step->file.guess) {
        deploys[stack][read_history(step, "number")] = step;
        deploys[stack][0] = NULL;
    } else if (step->action->effects & ROLLS_BACK) {
        const struct step *deploy = deploys[stack][read_history(step, "restores")];
        if (deploy)
            judge_old_files(deploy);
    }
}

const struct watcher old_files_watcher = {.on_step = note_manual_changes,
                                          .after_command = after_deploy_or_rollback};
