/* SPDX-License-Identifier: Apache-2.0 */
/*
 * coordinator - the process that runs a simulated cluster (world.h), and judges it (guarantees.h).
 *
 *   play.c       carries a story out (story.h), with faults.c, disasters.c and advice.c
 *   machines.c   their disks and their power
 *   processes.c  daemons, commands and the clock, with children.c
 *   wires.c      the connections between nodes
 *   mirrors.c    those between the copies of a volume
 *   programs.c   what runs in the containers
 *   replay.c     the same run as a script for real machines
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_COORDINATOR_H
#define WHERRY_TESTS_SIM_SYSTEM_COORDINATOR_H

#include "story.h"
#include "world.h"

#include <stdio.h>

#define VOLUMES_AWAY "/.volumes"  /* a missing disk for volumes, or the directory that it covers */
#define NOTES        "rows-notes" /* a file of the project in a writable directory */
#define ROOTS        "/tmp"       /* of the machines; hidden by a file system of ours */

/* --- processes.c ------------------------------------------------------------------------------ */

struct user_command {
    struct sim_process *process; /* NULL once it has ended */
    int status;                  /* 128 + N after signal N */
    char *output;
    char line[300]; /* as a person would have typed it */
    int64_t dies_ms;
    const struct step *step; /* NULL for those of the coordinator */
    bool is_child;           /* of a daemon, or a census: no user has typed it */
    bool is_replayed;        /* on real machines */
    bool in_use;
};

/* Start the daemon of @machine, which has power, unless it runs. */
void daemon_start(int machine);

/* Send @signal to the daemon of @machine, if it runs. It does not start again by itself. */
void daemon_signal(int machine, int signal);

/* True while a daemon that was signalled has not exited. */
bool daemons_are_stopping(void);

/* End the daemon and the commands of @machine at once. */
void processes_on_power_cut(int machine);

/* True if another command can start now. */
bool user_command_has_room(void);

/* Run "wherry @arguments" on @machine, in @directory. Free it with user_command_free(). */
struct user_command *user_command_start(int machine, const char *directory, const char *arguments);

/* Run a command to its end on @machine, and return it. */
struct user_command *user_command_run(int machine, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Free @command, which has ended. */
void user_command_free(struct user_command *command);

/* True if a user's command is running. */
bool commands_are_running(void);

/* Run the world until @until_ms, or until @command (may be NULL) has ended. */
void world_run(int64_t until_ms, const struct user_command *command);

/* Start and end the daemons' children (children.c). */
void children_step(void);

/* --- play.c ----------------------------------------------------------------------------------- */

/* Play @story in this process, which is of no further use, and fill *outcome. With @script, print
 * the steps there as Compose files and commands. @verbose adds the logs and all output. */
[[noreturn]] void play(const struct story *story, FILE *script, bool verbose);

/* Carry a copy of @drawn out, if that finds an object. */
void play_step(const struct step *drawn);

/* Write the file of the earlier step @deploy again, and return its plan. The caller frees it. */
struct user_command *play_plan_again(const struct step *deploy);

/* Print a line of that script. */
void tell(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Push a commit with @text (git.c) to main, or to @branch, which replaces any other branch. A NULL
 * @text deletes that branch. Returns the commit's ID, which the caller frees. */
char *git_push(const char *repository, const char *branch, const char *text);

/* Run a command of the script to its end on @machine, and return it. */
struct user_command *play_command(int machine, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Return the first line of the output of @command, and free that. If it has failed, the run ends
 * with a violation. */
char *must_succeed(struct user_command *command);

/* Let @machine join the cluster through @via. */
void admit_node(int machine, int via);

/* Give the tenant and the user of the web UI new tokens. */
void create_tokens(void);

/* Return true while any fault goes on. */
bool faults_are_on(void);

/* Let @ms pass, while faults end that are due. */
void pass_time(int64_t ms);

/* End all faults, wait until the cluster is calm, and judge it. */
void settle(const struct step *step);

/* --- replay.c --------------------------------------------------------------------------------- */

/* Where replay() writes, or NULL. */
extern FILE *replay_script;

/* Write what happens now as a call of a function of tests/e2e/lib/stories/machines.sh. */
void replay(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* --- machines.c ------------------------------------------------------------------------------- */

/* Returns whether this process may create the namespaces of machines_create(). If not, it prints
 * the line that reports a skip. */
bool machines_possible(void);

/* Leave this machine's mounts and network for private ones, and create @n machines. */
void machines_create(int n);

/* The coordinator's path of @path on @machine. The caller frees it. */
char *machine_path(int machine, const char *path);

/* Power @machine on if it is off, and start its daemon if that does not run. */
void machine_start(int machine);

/* End its daemon, commands and containers at once. It may lose what is not synced (disk.h). */
void machine_cut_power(int machine);

/* Give @machine, which is off, an empty disk. */
void machine_wipe(int machine);

/* Delete the identity and the Raft log of @machine, which is off. Its volumes stay. */
void machine_lose_state(int machine);

/* Take the disk for volumes away from @machine, which is off. Calls may be nested. */
void machine_remove_volumes_disk(int machine);

/* Undo that. The disk hides what was written in its place meanwhile. */
void machine_return_volumes_disk(int machine);

/* Take a snapshot of the disk of @machine, which may be running. */
void machine_save_disk(int machine);

/* Put that snapshot in place of the disk of @machine, which is off. */
void machine_roll_back_disk(int machine);

/* --- wires.c ---------------------------------------------------------------------------------- */

/* Connect and disconnect what is due. Returns when there is more to do. */
int64_t wires_step(void);

/* Make the way from @from to @to lose everything, or work again. */
void wire_cut(int from, int to, bool cut);

/* Do that to all ways from and to @machine. */
void wires_cut_off(int machine, bool cut);

/* The daemon of @machine is gone. Its peers hear of that at once, unless it went @silently. */
void wires_on_down(int machine, bool silently);

/* --- mirrors.c -------------------------------------------------------------------------------- */

/* Connect, disconnect and resynchronize copies. Returns when there is more to do. */
int64_t mirrors_step(void);

/* The copy that @box, which has a mount, writes to. NULL if that is an ordinary directory. */
struct copy *mirror_below(const struct box *box);

/* True if a write to @copy would be acknowledged now. */
bool mirror_takes_writes(const struct copy *copy);

/* Send the rows of @copy to its peer. Returns true if that has them now. */
bool mirror_send(struct copy *copy);

/* Destroy the file systems of the second copies on @machine. DRBD does not notice that. */
void mirrors_damage(int machine);

/* Make @copy, whose machine is off, what it was as @saved. DRBD does not notice that. */
void mirror_roll_back(struct copy *copy, const struct copy *saved);

/* The devices of @machine are gone. */
void mirrors_on_power_cut(int machine);

/* --- programs.c ------------------------------------------------------------------------------- */

/* If set, programs also keep a directory "tree", in which they rename and overwrite files. */
extern bool programs_have_trees;

/* If set, this is called when the program of @box starts. It may change box->does. */
extern void (*programs_on_start)(struct box *box);

/* If set, this is called whenever a program has started, become ready or ended, and at other times.
 * It must not run commands or let time pass. */
extern void (*programs_on_change)(void);

/* Let the programs do what is due. Returns when there is more to do. */
int64_t programs_step(void);

/* Let the program of @box write a file at @path, which is in none of its mounts. */
void program_write(const struct box *box, const char *path);

/* The same, with @text in place of the container's ID. */
void program_write_text(const struct box *box, const char *path, const char *text);

/* Let the program of @box add @line to a file of the project in its mount. Returns false if it has
 * none. */
bool program_edit_notes(const struct box *box, const char *line);

/* Let the programs notice now if somebody else has changed their rows. */
void programs_read(void);

/* Send a request to the program of @box. */
void program_visit(struct box *box);

/* Send a request to each sleeping program, which must wake it. Returns how many sleep. */
int programs_visit(void);

/* Keep all programs of @service busy, or no longer. */
void programs_load(int stack, int service, bool busy);

/* While @crashes is set, the programs of this service exit with an error, also after each start. */
void programs_break(int stack, int service, bool crashes);

/* The programs on @machine end without a word. */
void programs_on_power_cut(int machine);

#endif
