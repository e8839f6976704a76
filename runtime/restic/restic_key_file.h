/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_key_file - make a new repository quick to open.
 *
 * restic stretches its password with scrypt for half a second at every start, and far longer on a
 * node that is slower than the one that created the repository. That protects a guessable password.
 * A recovery key that Wherry generated has 160 random bits, and gains nothing from it. Blocking;
 * any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_KEY_FILE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_KEY_FILE_H

struct restic;

/* If the recovery key is a generated one, replace the key file of the repository, which must be
 * new, by one with a low scrypt cost. After a failure the old one stays. */
void restic_key_file_speed_up(const struct restic *r);

#endif
