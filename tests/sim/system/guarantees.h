/* SPDX-License-Identifier: Apache-2.0 */
/*
 * guarantees - those of docs/reference/guarantees.md, judged only by what users and their programs
 * see. A round is the time from one settled cluster to the next.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_GUARANTEES_H
#define WHERRY_TESTS_SIM_SYSTEM_GUARANTEES_H

#include "coordinator.h"

enum {
    FINDINGS_MAX = 16,
};

/* A broken guarantee. */
struct finding {
    char kind[48];
    unsigned circumstances; /* what had happened in its round: a set of enum effect */
    char text[300];
    int64_t at_ms;
};

struct outcome {
    struct finding findings[FINDINGS_MAX]; /* the first of each kind and circumstances */
    size_t findings_n;
    uint64_t trace;
    int64_t operations, commands, simulated_ms;
};

/* Where the run leaves its result. */
extern struct outcome *outcome;

/* --- guarantees.c ----------------------------------------------------------------------------- */

/* Record a finding of @kind. The run goes on. */
void violation(const char *kind, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The effects of this round's steps, and those that last from earlier ones. */
unsigned guarantees_effects(void);

/* The next running container of @service after @after, or NULL. */
const struct box *next_running(const char *service, const struct box *after);

/* A step is about to be carried out. */
void guarantees_on_step(const struct step *step);

/* Just before the deploy of @step, its @plan has ended. */
void guarantees_on_plan(const struct step *step, const struct user_command *plan);

/* The command of a step has ended. */
void guarantees_on_command(const struct user_command *command);

/* The user has waited for the command of @step. This may run other commands. */
void guarantees_after_command(const struct step *step);

/* The program of @box has started. */
void guarantees_on_start(const struct box *box);

/* The program of @box is about to end with @exit_code. */
void guarantees_on_exit(const struct box *box, int exit_code);

/* True once a cluster without faults is as it should be. If it is the @last time of asking, what is
 * still wrong is a violation. */
bool guarantees_hold_at_rest(bool last);

/* From now on, only the kinds that begin with "daemon-" are recorded. */
void guarantees_end(void);

/* Record lost rows and second writers even after guarantees_end(), as staged runs do. */
void guarantees_check_rows(void);

/* The highest release whose migration has completed in @stack. */
int64_t guarantees_schema(int stack);

/* --- data.c ----------------------------------------------------------------------------------- */

/* At its start, the program of @box finds @rows. */
void data_on_start(const struct box *box, const char *rows);

/* The row that the program of @box writes next. */
const char *data_next_row(const struct box *box);

/* That row is acknowledged from now on. @mirrored: it is on a second machine too. */
void data_on_write(const struct box *box, bool mirrored);

/* A person has begun a step with @effects, or its command has ended with @status. */
void data_on_step(const struct step *step);
void data_on_command(const struct step *step, int status);

/* A backup of everything begins, or has succeeded. */
void data_on_backup_begun(void);
void data_on_backup_done(void);

/* What was only on the disk of @machine is lost. */
void data_on_lost_disk(int machine);

/* From now on, any dataset may lack its rows. */
void data_give_up_all(void);

/* All disks are lost, but the file server is not. */
void data_on_lost_cluster(void);

/* A dump is to be loaded into a service of @stack. Its clients are kept out meanwhile, but a
 * modelled program writes without any. */
void data_on_dump_restore(int stack);

/* Check that nothing has been deleted that nobody gave up. */
void data_at_rest(void);

/* All that was asked of @stack has happened, so it has to keep whatever data it uses now. */
void data_on_calm(int stack);

#endif
