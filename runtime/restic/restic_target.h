/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_target - give restic's sandbox access to the repository. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_TARGET_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_TARGET_H

#include <stdbool.h>
#include <stdint.h>

struct err;
struct offsite_url;
struct restic;
struct sandbox;

/* What ssh calls the server in the sandbox. */
#define RESTIC_SSH_HOST "target"
#define RESTIC_CA_FILE  "/secrets/ca.pem"

/* Add the location and the credentials of @r, whose parsed URL is @url, to @box. A directory is
 * mounted read-only unless restic @writes, and only if it has a repository or restic @creates one.
 * The capabilities that restic needs for it are added to *@capabilities.
 */
int restic_target_attach(const struct restic *r, const struct offsite_url *url, bool writes,
                         bool creates, struct sandbox *box, uint64_t *capabilities,
                         struct err *err);

#endif
