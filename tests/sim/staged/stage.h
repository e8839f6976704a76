/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stage - runs of the simulated cluster (system/world.h) that a person has written, for rules about
 * order and timing.
 *
 *     STAGED_RUN(a_lost_task_is_replaced)
 *     {
 *         form_cluster_of(3);
 *         compose("app", "services: {web: {image: web, environment: {SERVICE: web}}}");
 *         succeeds(N1, "deploy -f app/compose.yaml");
 *         machine_cut_power(next_running("web", NULL)->machine);
 *         within(20, serving("web") == 1);
 *     }
 *
 * Each is played with several seeds, which vary how long things take. It ends at its first failure.
 * Of the guarantees, only two are checked: a service such as shop.db loses no rows, and has one
 * writer. A container's environment says what its program does: see struct behaviour. For faults,
 * see system/coordinator.h. Nothing that these functions return needs to be freed.
 */
#ifndef WHERRY_TESTS_SIM_STAGED_STAGE_H
#define WHERRY_TESTS_SIM_STAGED_STAGE_H

#include "tests/sim/system/data.h"

#define PRINTF_LIKE(n) __attribute__((format(printf, n, (n) + 1)))

/* The machines. That of N1 has the name n1 and the address 10.0.0.1. */
enum {
    N1,
    N2,
    N3,
    N4,
    N5
};

#define STAGED_RUN(name)                                                                           \
    static void name(void);                                                                        \
    __attribute__((constructor)) static void add_##name(void)                                      \
    {                                                                                              \
        stage_add(#name, name);                                                                    \
    }                                                                                              \
    static void name(void)

/* Add a run to those of the test program (staged_test.c). */
void stage_add(const char *name, void (*run)(void));

/* Play @run in this process, and exit with 0 if it passes. Its commands, their output and the
 * logs of the nodes are appended to the file @fd. */
[[noreturn]] void stage_play(void (*run)(void), uint64_t seed, int fd);

/* --- checks ----------------------------------------------------------------------------------- */

#define expect(condition)                                                                          \
    ((condition) ? (void)0 : stage_fail("%s:%d: %s", __FILE__, __LINE__, #condition))

/* Time passes until @condition holds, but at most @seconds. */
#define within(seconds, condition)                                                                 \
    for (const int64_t end_ms = world->now_ms + INT64_C(1000) * (seconds); !(condition);)          \
    stage_wait(end_ms, __FILE__, __LINE__, #condition)

/* Fail the run with this message. */
[[noreturn]] void stage_fail(const char *fmt, ...) PRINTF_LIKE(1);

/* Let a moment pass for within(), or fail the run if it is @end_ms already. */
void stage_wait(int64_t end_ms, const char *file, int line, const char *condition);

/* How many lines of @text match the extended regular expression that @fmt makes. */
int lines(const char *text, const char *fmt, ...) PRINTF_LIKE(2);

/* The transcript so far. A daemon's log lines have the form "TIME n3 info AREA: TEXT". */
const char *transcript(void);

/* Wait for the daemon of @machine to exit with @status. Any other such exit fails the run. */
void await_daemon_failure(int machine, int status);

/* --- the cluster ------------------------------------------------------------------------------ */

/* Start the first @n machines, and form a cluster of them in which all have the role they keep. */
void form_cluster_of(int n);

/* Start @machine, and let it join through @via. */
void start_and_join(int machine, int via);

/* The machine whose node leads, as that of @asked sees it. This waits out an election. */
int leading_machine(int asked);

/* --- commands --------------------------------------------------------------------------------- */

/* Write /root/@directory/compose.yaml on all machines. */
void compose(const char *directory, const char *fmt, ...) PRINTF_LIKE(2);

/* Start wherry in /root on @machine. Spaces separate its arguments, but not in single quotes. */
struct user_command *wherry_start(int machine, const char *fmt, ...) PRINTF_LIKE(2);

/* Wait until @command has ended, and return it. */
const struct user_command *wherry_await(struct user_command *command);

/* Run a command to its end, and return it. */
const struct user_command *wherry(int machine, const char *fmt, ...) PRINTF_LIKE(2);

/* Run a command that must exit with @status, and return its output and errors. */
const char *exits(int status, int machine, const char *fmt, ...) PRINTF_LIKE(3);

#define succeeds(...) exits(0, __VA_ARGS__)

/* --- programs --------------------------------------------------------------------------------- */

/* How many programs with SERVICE=@service run, and how many of those are ready. */
int running(const char *service);
int serving(const char *service);

#endif
