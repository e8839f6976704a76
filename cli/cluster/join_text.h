/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join_text - print the join commands that 'cluster init' and 'token' show for another
 * machine.
 */
#ifndef WHERRY_CLI_CLUSTER_JOIN_TEXT_H
#define WHERRY_CLI_CLUSTER_JOIN_TEXT_H

/* Return @address, "HOST:PORT", as one word for any shell. Shells treat brackets as a pattern, so
 * an IPv6 address loses its brackets and port if the port is @default_port, and is quoted
 * otherwise. The caller frees it. */
char *join_text_address(const char *address, int default_port);

/* Print the join command, and its variants. @address6 may be NULL or "". */
void join_text_print(const char *address, const char *address6, const char *token);

#endif
