/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os - the subcommands of 'wherry machine os', which build and manage Wherry's OS image for nodes.
 */
#ifndef WHERRY_CLI_OS_OS_H
#define WHERRY_CLI_OS_OS_H

#include "cli/common/cli.h"

/* What 'os build --json' prints. */
struct os_build_result {
    char *version; /* the version of this OS image */
    char *wherry;  /* the version of Wherry in the image */
    char *architecture;
    int64_t built_ms;   /* when its packages were downloaded */
    int64_t root_bytes; /* the size of the root file system */
    char *disk;         /* the path of disk.img */
} RECORD(os_build_result);

/* What 'os seed --json' prints. That command writes the first-boot settings of one machine. */
struct os_seed_result {
    char *name;       /* the node's name */
    char *file;       /* the file that was written */
    char *address;    /* the node's static address; "" for DHCP */
    char *join;       /* the first address at which the node tries to join a cluster, or "" */
    bool init;        /* the node creates a new cluster */
    int64_t token_id; /* the ID of its join token; 0 if it has no token */
    int64_t token_expires_ms;
} RECORD(os_seed_result);

extern const struct command os_build, os_base, os_seed, os_status, os_rollback;

/* Hidden commands, which the OS image's own scripts run. */
extern const struct command os_configure, os_release;

#endif
