/* SPDX-License-Identifier: Apache-2.0 */
/*
 * parallel_fleet - run steps in parallel on the machines of one command, and track the progress of
 * each.
 *
 *     cleanup_fleet struct fleet fleet = {0};
 *     fleet_init(&fleet, cli, &options, err);
 *     fleet_add(&fleet, "root@192.0.2.1", NULL);
 *     ssh_connect(&fleet);
 *     fleet_each(&fleet, install, arg);        a thread for each machine
 *     fleet_report(&fleet);
 *
 * A machine that failed keeps its reason and is left out from then on; the others go on. A machine
 * belongs to the thread that works on it. Only machine_say() may be called from all of them.
 */
#ifndef WHERRY_CLI_MACHINE_PARALLEL_FLEET_H
#define WHERRY_CLI_MACHINE_PARALLEL_FLEET_H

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

/* What step_probe of remote.sh found. */
struct machine_facts {
    char *system;
    char *architecture;
    char *name;      /* that it has as a node, or would have */
    char *options;   /* of its daemon */
    char *kind;      /* installed from: "package", "archive", "image", "" */
    char *version;   /* of the daemon; "": none answers */
    char *cluster;   /* "": it is in none */
    char *id;        /* of the node that it is there */
    char *copy;      /* "yes": the cluster refused it as a copy of that node */
    char *leader;    /* that its daemon follows; "": none */
    char *addresses; /* its IPv4 addresses and the one it advertises, separated by spaces */
    char *lock;      /* as in struct status_reply */
    char *minimal;   /* "yes": it was last added with --minimal */
    char *pid;
    char *apt;  /* "-deb12" on Debian 12, "other"; "": it has no apt */
    char *free; /* "MIB MOUNT-POINT" of the fullest file system that we write to */
} RECORD(machine_facts);

/* What --json prints of a machine. */
struct machine_result {
    char *host;
    char *name;
    char *state;
    char *error;
    char **notes;
    size_t notes_n;
} RECORD(machine_result);

struct machine {
    struct fleet *fleet;
    char *host;    /* [USER@]HOST[:PORT] */
    char *name;    /* NULL until it is known */
    char *control; /* the socket of its ssh connection */
    bool connected, sudo;
    char *password;   /* for sudo, or NULL */
    char *unlock_key; /* of a locked cluster, kept over a restart */
    char *address;    /* its own end of that connection */
    struct machine_facts facts;
    const struct machine_spec *spec; /* what a definition says of it, or NULL */
    char *options;                   /* that its daemon is to have */
    const struct offer *staged;      /* the binaries that were sent to it */
    bool current;                    /* it runs those already */
    bool aside;                      /* fleet_each() leaves it out */
    char *state;
    struct buf notes;
    struct err err;
};

struct fleet {
    struct cli *cli;
    struct fleet_options options;
    char seconds[24]; /* the timeout, for scripts */
    struct scratch scratch;
    struct machine *machines[FLEET_MAX];
    size_t n;
    bool silent; /* show no progress */
    struct progress progress;
};

/* Begin without machines. Release @fleet also when this fails. */
int fleet_init(struct fleet *fleet, struct cli *cli, const struct fleet_options *options,
               struct err *err);

/* Close the connections and free everything. */
void fleet_release(struct fleet *fleet);
#define cleanup_fleet __attribute__((cleanup(fleet_release)))

/* Add a machine; there must be fewer than FLEET_MAX. @name may be NULL. Both are copied. */
struct machine *fleet_add(struct fleet *fleet, const char *host, const char *name);

/* Do @work for several machines at once, skipping those that have failed or have @aside set. */
typedef int (*machine_work_cb)(struct machine *m, void *arg, struct err *err);
void fleet_each(struct fleet *fleet, machine_work_cb work, void *arg);

/* Do it for one such machine. Returns the code that the machine has failed with, or 0. */
int machine_do(struct machine *m, machine_work_cb work, void *arg);

/* Return true if @m is a witness, or is about to become one. */
bool machine_is_witness(const struct machine *m);

/* Show what is going on with @m. */
void machine_say(struct machine *m, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The first machine that failed, or NULL. */
const struct machine *fleet_failure(const struct fleet *fleet);

/* End the progress, and print the notes and a line for each failure, which sets the exit status. */
void fleet_report(struct fleet *fleet);

/* With --json print a machine_result for each. */
void fleet_print_json(const struct fleet *fleet);

#endif
