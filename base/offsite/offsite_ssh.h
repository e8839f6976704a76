/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_ssh - the SSH keys of an SFTP backup target: the server's host keys, and the key that
 * Wherry logs in with.
 */
#ifndef WHERRY_BASE_OFFSITE_OFFSITE_SSH_H
#define WHERRY_BASE_OFFSITE_OFFSITE_SSH_H

#include <stddef.h>

struct err;

enum {
    OFFSITE_SSH_SEED_SIZE = 32,
};

/* Ask the server of the SFTP @url for its host keys, as lines of a known_hosts file. The caller
 * frees *@ret_known_hosts. Blocking; any thread. */
int offsite_ssh_scan(const char *url, char **ret_known_hosts, struct err *err);

/* Return the fingerprint of the first key in @known_hosts as ssh shows it, "SHA256:...", or "" if
 * there is no key. The caller frees the result. Pure. */
char *offsite_ssh_fingerprint(const char *known_hosts);

/* Derive an Ed25519 key pair from @seed. *@ret_private gets the private key in OpenSSH's format,
 * and *@ret_public the public key as a line for authorized_keys. The caller frees both. Pure. */
void offsite_ssh_key(const unsigned char seed[OFFSITE_SSH_SEED_SIZE], const char *comment,
                     char **ret_private, char **ret_public);

#endif
