/* SPDX-License-Identifier: Apache-2.0 */
/*
 * enroll - connected machines become members: checked, installed, started, joined.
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
    const char *bundle_root;  /* an unpacked bundle, which has the programs */
    /* Creates the cluster instead of 'wherry init'. Since it may refuse, nothing is installed on
     * the other machines before it has succeeded. */
    machine_work_cb create;
    void *create_arg;
};

/* Their rows, for options that begin with a struct enroll_options. */
#define ENROLL_OPTIONS                                                                             \
    PROGRAMS_OPTIONS(struct enroll_options),                                                       \
        ARG_OPTION(struct enroll_options, ARG_FLAG, open_firewall, 0, "open-firewall", NULL,       \
                   "open Wherry's ports in ufw, firewalld or iptables"),                           \
        ARG_OPTION(struct enroll_options, ARG_FLAG, minimal, 0, "minimal", NULL, MINIMAL_HELP),    \
        FLEET_OPTIONS(struct enroll_options)

/* Give the machines their names, and fail those that cannot be members: of another cluster, or with
 * a name that is taken. If @a has no cluster and one of them is a member, log in through it. */
void enroll_admit(struct fleet *fleet, struct cluster_access *a);

/* Make members of the admitted machines, each of which has a spec. The first founds the cluster if
 * there is none. What fails on a machine is kept with it; the result is about the programs. */
int enroll(struct fleet *fleet, struct cluster_access *a, const struct enroll_options *o,
           struct err *err);

/* Install the OCI runtime that m->spec names, if distributions have it. */
int enroll_runtime(struct machine *m, struct err *err);

#endif
