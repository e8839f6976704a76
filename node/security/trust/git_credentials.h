/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_credentials - encrypts and decrypts the token, deploy key and webhook secret of a git source
 * (a repository that stacks are deployed from) with the cluster key. Loop thread.
 *
 * To "seal" is to encrypt for storage in the cluster's state, and to "open" is to decrypt.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_GIT_CREDENTIALS_H
#define WHERRY_NODE_SECURITY_TRUST_GIT_CREDENTIALS_H

#include "cluster/api/git_job.h"

struct daemon;
struct seal_key;

/* Encrypt @credentials into @source, and set its has_token, has_key and has_webhook. Fails while
 * this node lacks the cluster key. */
int git_credentials_seal(struct daemon *d, const struct git_credentials *credentials,
                         struct git_source *source, struct err *err);

/* Decrypt the credentials of @source into the zeroed *@ret. If there are none, *@ret stays empty.
 */
int git_credentials_open(struct daemon *d, const struct git_source *source,
                         struct git_credentials *ret, struct err *err);

#endif
