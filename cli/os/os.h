/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os - the subcommands of 'wherry machine os'.
 */
#ifndef WHERRY_CLI_OS_OS_H
#define WHERRY_CLI_OS_OS_H

#include "cli/common/cli.h"

/* What 'os build --json' prints. */
struct os_build_result {
    char *version; /* names the build */
    char *wherry;  /* the version of the binaries in it */
    char *architecture;
    int64_t built_ms; /* when its packages were downloaded */
    int64_t root_bytes;
    char *disk; /* the path of disk.img */
} RECORD(os_build_result);

/* What 'os seed --json' prints. */
struct os_seed_result {
    char *name;
    char *file;
    char *address; /* "": DHCP */
    char *join;    /* the first address that it tries; "": none */
    bool init;
    int64_t token_id; /* 0: it has no token */
    int64_t token_expires_ms;
} RECORD(os_seed_result);

extern const struct command os_build, os_base, os_seed, os_status, os_rollback;

/* Hidden: the image's own scripts run these. */
extern const struct command os_configure, os_release;

#endif
