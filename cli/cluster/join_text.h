/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join_text - the commands that 'init' and 'token' print for another machine.
 */
#ifndef WHERRY_CLI_CLUSTER_JOIN_TEXT_H
#define WHERRY_CLI_CLUSTER_JOIN_TEXT_H

/* @address, "HOST:PORT", as a word for any shell. Brackets are a pattern there, so an IPv6 address
 * is bare if it has @default_port, and quoted otherwise. The caller frees it. */
char *join_text_address(const char *address, int default_port);

/* Print the join command, and its variants. @address6 may be NULL or "". */
void join_text_print(const char *address, const char *address6, const char *token);

#endif
