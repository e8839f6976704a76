/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_target - give restic's sandbox access to the repository. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_TARGET_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_TARGET_H

#include <stdint.h>

struct err;
struct offsite_url;
struct restic;
struct sandbox;

/* The host alias of the SFTP server in the sandbox's ssh configuration. */
#define RESTIC_SSH_HOST "target"
#define RESTIC_CA_FILE  "/secrets/ca.pem"

/* Add the location and the credentials of @r, whose parsed URL is @url, to @box. If the target is a
 * local directory, it is mounted into the sandbox, read-only unless @writes is set. The directory
 * must contain a repository unless @creates is set. The capabilities that restic needs to access
 * the target are added to *@capabilities.
 */
int restic_target_attach(const struct restic *r, const struct offsite_url *url, bool writes,
                         bool creates, struct sandbox *box, uint64_t *capabilities,
                         struct err *err);

#endif
