/* SPDX-License-Identifier: Apache-2.0 */
/*
 * enroll - turn machines that ssh has connected to into nodes: check, install, start and
 * join them. The names below call this "enrolling". Call enroll_admit(), and then enroll().
 *
 * Each step first checks the machine's state, so an interrupted command can simply be run again.
 */
#ifndef WHERRY_CLI_MACHINE_ENROLL_H
#define WHERRY_CLI_MACHINE_ENROLL_H

#include "cli/machine/binaries.h"
#include "cli/machine/cluster_access.h"
#include "cli/machine/requirements.h"

struct enroll_options {
    struct fleet_options fleet;
    struct programs_options programs;
    bool open_firewall, minimal, dry_run; /* @minimal skips the optional distribution packages */
    const char *address_pool;             /* the container address range, if a cluster is created */
    const char *bundle_root;              /* an unpacked offline bundle to install from, or NULL */
    /* If set, this callback creates the cluster instead of 'wherry cluster init'. Since it may
     * fail, nothing is installed on the other machines until it has succeeded. */
    machine_work_cb create;
    void *create_arg;
};

/* Rows of an option table, for options that begin with a struct enroll_options. */
#define ENROLL_OPTIONS                                                                             \
    PROGRAMS_OPTIONS(struct enroll_options),                                                       \
        ARG_OPTION(struct enroll_options, ARG_FLAG, open_firewall, 0, "open-firewall", NULL,       \
                   "open Wherry's ports in ufw, firewalld or iptables"),                           \
        ARG_OPTION(struct enroll_options, ARG_FLAG, minimal, 0, "minimal", NULL, MINIMAL_HELP),    \
        FLEET_OPTIONS(struct enroll_options)

/* Give each machine its node name. Mark a machine as failed if it belongs to another cluster or its
 * name is taken. If @a has no cluster and one of the machines is already a node, log in through
 * that node. */
void enroll_admit(struct fleet *fleet, struct cluster_access *a);

/* Turn the machines that passed enroll_admit() into nodes. Each must have m->spec set. If there is
 * no cluster, the first machine creates it. A machine's failure is stored in m->err; the return
 * value reports other errors, such as a failure to get the binaries. */
int enroll(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
           struct err *err);

/* Install the OCI runtime that m->spec names, if it is crun or runc. Does nothing for other
 * runtimes. */
int enroll_runtime(struct machine *m, struct err *err);

#endif
