/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_file_apply - change a cluster to match its definition in cluster.yaml.
 *
 * The same code runs twice: first it only lists what differs, then it acts. So the list matches the
 * actions, and a missing secret is noticed before anything changes.
 */
#ifndef WHERRY_CLI_MACHINE_CLUSTER_FILE_APPLY_H
#define WHERRY_CLI_MACHINE_CLUSTER_FILE_APPLY_H

#include "cli/machine/cluster_file.h"
#include "cli/machine/enroll.h"

struct apply_options {
    struct enroll_options enroll;
    bool prune, yes;
};

struct applying {
    struct cluster_access *access;
    const struct definition *definition;
    const struct apply_options *options;
    bool acting;            /* false in the first pass, true in the second */
    struct plan_reply plan; /* the differences that the first pass has listed */
};

/* Call this for each difference. The first pass lists it and returns false. The second returns
 * true, and the caller then makes the change. @action ("remove"), the @kind and @name of the
 * object, and @detail make up its line in p->plan. */
bool apply_step(struct applying *p, const char *action, const char *kind, const char *name,
                const char *detail);

/* Call this for something that the cluster has but the file does not. Returns true if it is to be
 * removed now. */
bool apply_surplus(struct applying *p, const char *kind, const char *name);

/* One pass over settings, registries and notifiers (cluster_file_apply_settings.c). */
int apply_settings(struct applying *p, struct err *err);

/* Open the cluster that @d means: that of --context, else that of its name, else the usual one. */
int apply_open(struct cluster_access *a, struct cli *cli, const struct definition *d,
               const struct enroll_options *o, struct err *err);

/* Print what differs and, unless it is a dry run, change it. Failures of machines are printed, and
 * set the exit status. */
int apply_definition(struct cluster_access *a, const struct definition *d,
                     const struct apply_options *o, struct err *err);

extern const struct command machine_apply, machine_export;

#endif
