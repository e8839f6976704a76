/* SPDX-License-Identifier: Apache-2.0 */
/*
 * enroll - turn machines that ssh has connected to into nodes: check, install, start and join them.
 *
 * Each step looks at what is there, so a run that was cut off is finished by the next.
 */
#ifndef WHERRY_CLI_MACHINE_ENROLL_H
#define WHERRY_CLI_MACHINE_ENROLL_H

#include "cli/machine/binaries.h"
#include "cli/machine/cluster_access.h"
#include "cli/machine/requirements.h"

struct enroll_options {
    struct fleet_options fleet;
    struct programs_options programs;
    bool open_firewall, minimal, dry_run;
    const char *address_pool; /* of a new cluster */
    const char *bundle_root;  /* an unpacked bundle, which has the binaries */
    /* Creates the cluster instead of 'wherry cluster init'. Since it may refuse, nothing is
     * installed on the other machines before it has succeeded. */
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

/* Give the machines their names, and fail those that belong to another cluster or whose name is
 * taken. If @a has no cluster and one of the machines is a node, log in through it. */
void enroll_admit(struct fleet *fleet, struct cluster_access *a);

/* Turn the admitted machines, each of which has a spec, into nodes. The first creates the cluster
 * if there is none. A machine's failure is stored in that machine; the return value reports other
 * errors, such as a failure to get the binaries. */
int enroll(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
           struct err *err);

/* Install the OCI runtime that m->spec names, if distributions have it. */
int enroll_runtime(struct machine *m, struct err *err);

#endif
