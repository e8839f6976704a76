/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_key_scrypt_cost - set the scrypt cost of a new repository's key.
 *
 * restic stretches its password with scrypt at every start, at a cost that took half a second when
 * the repository was created. A recovery key that Wherry generated has 160 random bits, and gains
 * nothing from that. A guessable password needs a high cost. But restic runs at the lowest
 * priority, so on a busy node its own calibration would choose too low a cost. Blocking; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_KEY_SCRYPT_COST_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_KEY_SCRYPT_COST_H

struct restic;

/* Replace the key file of the repository, which must be new, by one with a fixed scrypt cost: low
 * for a generated recovery key, high for any other. The old key file stays after a failure, on an
 * append-only target, or if the repository has several key files. */
void restic_key_file_set_cost(const struct restic *r);

#endif
