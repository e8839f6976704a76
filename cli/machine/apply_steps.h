/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_steps - change a cluster to match its definition in cluster.yaml.
 *
 * The same code runs twice: first it only lists the differences, then it makes the changes. So the
 * list matches the actions, and a missing secret is noticed before anything changes.
 */
#ifndef WHERRY_CLI_MACHINE_APPLY_STEPS_H
#define WHERRY_CLI_MACHINE_APPLY_STEPS_H

#include "cli/machine/cluster_file.h"
#include "cli/machine/enroll.h"

struct apply_options {
    struct enroll_options enroll;
    /* @prune removes the machines, registries and notifiers that are not in the file. @yes removes
     * and drains machines without prompting. */
    bool prune, yes;
};

struct applying {
    struct cluster_access *access;
    const struct definition *definition;
    const struct apply_options *options;
    bool acting;            /* false in the first pass, true in the second */
    struct plan_reply plan; /* the differences that the first pass has listed */
};

/* Handle one difference between the file and the cluster. In the first pass, add a line to p->plan
 * and return false. In the second pass, return true, and the caller then makes the change. The line
 * consists of @action ("remove"), the @kind and @name of the object, and @detail. */
bool apply_steps_print(struct applying *p, const char *action, const char *kind, const char *name,
                       const char *detail);

/* Handle an object that the cluster has but the file does not: the first pass lists it as removed
 * or kept. Returns true if the caller must remove the object now, which is in the second pass with
 * --prune. */
bool apply_steps_surplus(struct applying *p, const char *kind, const char *name);

/* Run the current pass over the settings, registries and notifiers (cluster_file_apply_settings.c).
 */
int apply_steps_settings(struct applying *p, struct err *err);

/* Open the cluster to apply @d to. It is chosen by --context, else by the context name in @d, else
 * as for any other command. */
int apply_steps_open(struct cluster_access *a, struct cli *cli, const struct definition *d,
                     const struct enroll_options *o, struct err *err);

/* Print the differences between @d and the cluster, and make the changes unless this is a dry run.
 * A machine's failure is printed, and sets the exit status. */
int apply_steps_definition(struct cluster_access *a, const struct definition *d,
                           const struct apply_options *o, struct err *err);

extern const struct command machine_apply, machine_export;

#endif
