/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_key_file - set the scrypt cost of a new repository's key.
 *
 * restic stretches its password with scrypt at every start, at a cost that took half a second when
 * the repository was created. A recovery key that Wherry generated has 160 random bits, and gains
 * nothing from that. A guessable password needs it, but on a busy node restic, which runs at the
 * lowest priority, would settle for a fraction of the cost. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_KEY_FILE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_KEY_FILE_H

struct restic;

/* Replace the key file of the repository, which must be new, by one with a fixed scrypt cost: low
 * for a generated recovery key, high for any other. After a failure, at an append-only target, or
 * if there are several, the old one stays. */
void restic_key_file_set_cost(const struct restic *r);

#endif
