/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fleet - run steps in parallel on the machines that one command works on (the fleet), and
 * track the progress of each machine.
 *
 *     cleanup_fleet struct fleet fleet = {0};
 *     fleet_init(&fleet, cli, &options, err);
 *     fleet_add(&fleet, "root@192.0.2.1", NULL);
 *     ssh_connect(&fleet);
 *     fleet_each(&fleet, install, arg);        a thread for each machine
 *     fleet_report(&fleet);
 *
 * When a step fails on a machine, the error is stored in m->err and later steps skip that machine;
 * the other machines go on. A struct machine belongs to the thread that works on it. Only
 * machine_say() may be called from all threads.
 */
#ifndef WHERRY_CLI_MACHINE_FLEET_H
#define WHERRY_CLI_MACHINE_FLEET_H

#include "base/err.h"
#include "cli/common/cli.h"
#include "cli/machine/subprocess.h"
#include "cli/text/progress.h"

enum {
    FLEET_MAX = 256,
};

struct fleet_options {
    const char *user, *identity, *config; /* for ssh */
    int64_t timeout_ms;
};

/* Rows of an option table, for options of @type with a member `fleet`. */
#define FLEET_OPTIONS(type)                                                                        \
    ARG_OPTION(type, ARG_TEXT, fleet.user, 'u', "user", "USER",                                    \
               "ssh user for hosts that do not specify one"),                                      \
        ARG_OPTION(type, ARG_TEXT, fleet.identity, 'i', "identity", "FILE", "ssh private key"),    \
        ARG_OPTION(type, ARG_TEXT, fleet.config, 'F', "ssh-config", "FILE",                        \
                   "ssh configuration file (default ~/.ssh/config)"),                              \
        ARG_OPTION(type, ARG_DURATION, fleet.timeout_ms, 0, "timeout", "DURATION",                 \
                   "how long to wait for a daemon or a service (default 2m)")

/* The facts about a machine that ssh_probe() collects (step_probe in remote.sh). */
struct machine_facts {
    char *system; /* the output of 'uname -s' */
    char *architecture;
    char *name;      /* its node name, or the name that it would get as a node */
    char *options;   /* the command-line options of its daemon */
    char *kind;      /* how Wherry was installed: "package", "archive", "image"; "": it is not */
    char *version;   /* the daemon's version; "" if no daemon answers */
    char *cluster;   /* the UUID of its cluster; "" if it is in no cluster */
    char *id;        /* its node ID in that cluster */
    char *copy;      /* "yes" if the cluster refused it as a clone of that node's disk */
    char *leader;    /* the leader that its daemon follows; "" if there is none */
    char *addresses; /* its IP addresses and its advertised address, separated by spaces */
    char *lock;      /* "off", "on" (a restart needs the unlock key) or "locked" */
    char *minimal;   /* "yes": it was last added with --minimal */
    char *pid;       /* the daemon's process ID; "" if it is not running */
    char *apt;       /* "-deb12" on Debian 12, "other" on other systems with apt; "" without apt */
    char *free; /* "MIB MOUNT-POINT": the free space of the fullest file system that Wherry uses */
} RECORD(machine_facts);

/* The result that --json prints for one machine. */
struct machine_result {
    char *host;
    char *name;
    char *state; /* the last text of its progress line */
    char *error; /* why it failed; "" if it did not fail */
    char **notes;
    size_t notes_n;
} RECORD(machine_result);

struct machine {
    struct fleet *fleet;
    char *host;           /* [USER@]HOST[:PORT] */
    char *name;           /* NULL until it is known */
    char *control;        /* the control socket of its shared ssh connection */
    bool connected, sudo; /* @sudo: the ssh user is not root, so commands run through sudo */
    char *password;       /* for sudo, or NULL */
    char *unlock_key;     /* the key to unlock the node after a restart, or NULL */
    char *address;        /* the machine's address on the ssh connection */
    struct machine_facts facts;
    const struct machine_spec *spec; /* its settings from cluster.yaml or options, or NULL */
    char *options;                   /* the options that its daemon will be started with */
    const struct offer *staged;      /* the binaries that were uploaded to it */
    bool current;                    /* it already runs the @staged binaries */
    bool aside;                      /* fleet_each() skips this machine */
    char *state;                     /* the last text from machine_say() */
    struct buf notes;                /* lines for the user, which fleet_report() prints */
    struct err err;
};

struct fleet {
    struct cli *cli;
    struct fleet_options options;
    char seconds[24];       /* the timeout, for scripts */
    struct scratch scratch; /* a temporary directory, which has the ssh control sockets */
    struct machine *machines[FLEET_MAX];
    size_t n;
    bool silent; /* show no progress */
    struct progress progress;
};

/* Initialize @fleet with no machines. The caller releases @fleet, even after a failure. */
int fleet_init(struct fleet *fleet, struct cli *cli, const struct fleet_options *options,
               struct err *err);

/* Close the connections and free everything. */
void fleet_release(struct fleet *fleet);
#define cleanup_fleet __attribute__((cleanup(fleet_release)))

/* Add a machine to @fleet, which must have fewer than FLEET_MAX machines. @name may be NULL. @host
 * and @name are copied. */
struct machine *fleet_add(struct fleet *fleet, const char *host, const char *name);

/* Do @work for several machines at once, skipping those that have failed or have @aside set. */
typedef int (*machine_work_cb)(struct machine *m, void *arg, struct err *err);
void fleet_each(struct fleet *fleet, machine_work_cb work, void *arg);

/* Run @work for @m alone, unless @m has failed or has @aside set. Returns the machine's error code,
 * or 0 if it has not failed. */
int machine_do(struct machine *m, machine_work_cb work, void *arg);

/* Return true if @m is, or is about to become, a witness: a node that only votes and runs no
 * containers. */
bool machine_is_witness(const struct machine *m);

/* Set the text of the progress line of @m. */
void machine_say(struct machine *m, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Return the first machine that has failed, or NULL. */
const struct machine *fleet_failure(const struct fleet *fleet);

/* Stop the progress display, and print the machines' notes and errors. The first error sets the
 * exit status. */
void fleet_report(struct fleet *fleet);

/* If --json was given, print a machine_result for each machine. */
void fleet_print_json(const struct fleet *fleet);

#endif
