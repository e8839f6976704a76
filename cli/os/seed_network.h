/* SPDX-License-Identifier: Apache-2.0 */
/*
 * seed_network - check a new machine's settings (seed_file.h) for addresses that are well formed,
 * but would leave the machine unreachable.
 *
 * A node has no login at its console, so fixing such a typo requires physical access to the
 * machine. Only 'wherry machine os seed' checks this: a node must keep accepting the settings that
 * it has booted with. Pure.
 */
#ifndef WHERRY_CLI_OS_SEED_NETWORK_H
#define WHERRY_CLI_OS_SEED_NETWORK_H

struct err;
struct seed_file;

/* Fail with ERR_INVALID if the ADDRESS, GATEWAY or JOIN setting of @seed cannot work. */
int seed_network_check(const struct seed_file *seed, struct err *err);

/* Return true if @address is one of the static addresses in @seed. @address may have a port, and
 * may be NULL. */
bool seed_network_has(const struct seed_file *seed, const char *address);

#endif
