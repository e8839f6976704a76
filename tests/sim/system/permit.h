/* SPDX-License-Identifier: Apache-2.0 */
/*
 * permit - an exception to one guarantee, for one service or dataset, and for a limited time.
 *
 * A command's permits hold from its start, and are withdrawn if it
 * is refused. A permit expires at the first census after its time at which its service is no longer
 * changing. One about data also lasts until a program uses that data again.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_PERMIT_H
#define WHERRY_TESTS_SIM_SYSTEM_PERMIT_H

#include "story.h"

/* Each kind, with the start of its sentence in docs/reference/guarantees.md. */
#define PERMITS(X)                                                                                 \
    X(GIVEN_UP, "`volume abandon`, `renew` and `promote --accept-loss` go on")                     \
    X(DELETED, "`volume rm` and `volume prune --all` delete")                                      \
    X(RESTORED, "A restore goes back to its backup")                                               \
    X(LOST_DISK, "A lost disk takes a volume with it")                                             \
    X(FAILOVER, "A task with an [anonymous volume]")                                               \
    X(CUT_OFF, "A node that is cut off keeps running its tasks")                                   \
    X(NEW_CONTAINER, "[Files outside volumes]")                                                    \
    X(ASKED_RUN, "`job run` asks for one more run")                                                \
    X(LOST_RUN, "A job or migration whose node is down for more than a minute")                    \
    X(RESTART, "A failing task is restarted as its restart policy says")                           \
    X(ASKED_END, "A migration is stopped halfway only if")                                         \
    X(ASKED_RETRY, "A deploy, rollback, restart or `rollout resume` asks for its revision")        \
    X(KEPT_REVISION, "A task with writable storage [keeps its revision]")                          \
    X(MIXED, "A service that was removed by hand, was rolled back separately")                     \
    X(UNJUDGED, "A release counts as working if it had no task to run")                            \
    X(CRASHED, "It counts as failed if it keeps crashing")                                         \
    X(ASKED_STOP, "A command asks for the services that it changes to stop")                       \
    X(LOST_NODE, "A node that has counted as lost stops the tasks")                                \
    X(NO_LEASE, "A [single service]")                                                              \
    X(BACKUP_STOP, "A service is paused for a moment for its backup")                              \
    X(LATE_CUT, "A task that has got its stop signal still stops if")                              \
    X(NEW_QUOTA, "A stack keeps the tasks that it had when its quota was set")                     \
    X(OVERTAKEN, "The cluster may change in between")                                              \
    X(PLACED_LATER, "If a task first has to wait for a dependency")

enum permit_kind {
#define X(name, sentence) PERMIT_##name,
    PERMITS(X)
#undef X
    PERMIT_KINDS
};

/* A set of kinds is the union of these. */
#define PERMIT(name) (1U << PERMIT_##name)

/* The kinds that let a dataset go back to an earlier state. */
#define PERMITS_TO_LOSE (PERMIT(GIVEN_UP) | PERMIT(DELETED) | PERMIT(RESTORED) | PERMIT(LOST_DISK))

enum {
    ANY = -1,
};

/* A service, or the data of one. Only @slot and @machine may be ANY. */
struct permit_object {
    int stack, role, slot, machine;
};

#define OF_SERVICE(stack, role)          ((struct permit_object){stack, role, ANY, ANY})
#define ON_MACHINE(stack, role, machine) ((struct permit_object){stack, role, ANY, machine})

struct permit {
    enum permit_kind kind;
    struct permit_object object;
    const struct step *step; /* whose command or fault still goes on; NULL: none does */
    int64_t until_ms;
    int uses; /* how many runs it has left, if it is about runs */
};

/* Grant a permit, or renew the same one. It does not expire before permit_end() of @step, which may
 * be NULL. The result is valid until the next permit is removed. */
struct permit *permit_grant(enum permit_kind kind, struct permit_object object,
                            const struct step *step);

/* Return a permit for @object that has one of the @kinds, or NULL. */
struct permit *permit_find(unsigned kinds, struct permit_object object);

/* Remove the permits for @object that have one of the @kinds, unless their steps still go on. */
void permit_revoke(unsigned kinds, struct permit_object object);

/* Use up one of the runs of @permit. The last one removes it. */
void permit_use(struct permit *permit);

/* The command or fault of @step is over, and its permits may expire from @until_ms on. */
void permit_end(const struct step *step, int64_t until_ms);

/* The command of @step was refused, so remove its permits. */
void permit_withdraw(const struct step *step);

/* Remove the permits that have expired according to a census that began at @begun_ms. */
void permit_expire(int64_t begun_ms);

#endif
