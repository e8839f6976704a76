/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_credentials - the token, deploy key and webhook secret of a git source, sealed by the cluster
 * key. Loop thread.
 *
 * To "seal" is to encrypt for storage in the cluster's state, and to "open" is to decrypt.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_GIT_CREDENTIALS_H
#define WHERRY_NODE_SECURITY_TRUST_GIT_CREDENTIALS_H

#include "cluster/api/git_job.h"

struct daemon;
struct seal_key;

/* Seal @credentials into @source, and set its has_ fields. Fails while this node lacks the key. */
int git_credentials_seal(struct daemon *d, const struct git_credentials *credentials,
                         struct git_source *source, struct err *err);

/* Open those of @source, which may have none, into the zeroed *@ret. */
int git_credentials_open(struct daemon *d, const struct git_source *source,
                         struct git_credentials *ret, struct err *err);

#endif
