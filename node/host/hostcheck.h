/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hostcheck - checks whether this machine has what a node needs. It is used before a daemon is
 * started, or when one does not start. It inspects the machine and runs a trial (host_trial.h),
 * which leaves nothing behind except loaded modules and the AppArmor profile.
 */
#ifndef WHERRY_NODE_HOST_HOSTCHECK_H
#define WHERRY_NODE_HOST_HOSTCHECK_H

#include "cluster/api/api_host.h"

struct err;

/* Look at everything; @data_dir is where the daemon's data is to be (NULL: /var/lib/wherry).
 * Release with record_release(). Blocks for a few seconds. */
void hostcheck(const char *data_dir, struct host_checks *ret);

/* --- for the checks --------------------------------------------------------------------------- */

#define HOSTCHECK_OK      "ok"
#define HOSTCHECK_WARNING "warning"
#define HOSTCHECK_FAILED  "failed"

/* Add the @result of checking @what to @checks. */
void hostcheck_say(struct host_checks *checks, const char *what, const char *result, int reason,
                   const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Return true if @checks has a result for @what. */
bool hostcheck_has(const struct host_checks *checks, const char *what);

/* Return the absolute path of @path, or of its nearest parent that exists. The caller frees it. */
char *hostcheck_existing_part(const char *path);

#endif
