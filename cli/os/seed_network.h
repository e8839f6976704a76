/* SPDX-License-Identifier: Apache-2.0 */
/*
 * seed_network - find addresses that are well formed, but would leave a machine unreachable.
 *
 * A node has no login at its console, so such a typo takes a visit to the machine to fix. Only
 * 'wherry machine os seed' checks this: a node must keep accepting the settings that it has booted
 * with. Pure.
 */
#ifndef WHERRY_CLI_OS_SEED_NETWORK_H
#define WHERRY_CLI_OS_SEED_NETWORK_H

#include <stdbool.h>

struct err;
struct seed_file;

/* ERR_INVALID if ADDRESS, GATEWAY or JOIN cannot work. */
int seed_network_check(const struct seed_file *seed, struct err *err);

/* True if @address, which may have a port or be NULL, is one of the static addresses. */
bool seed_network_has(const struct seed_file *seed, const char *address);

#endif
