/* SPDX-License-Identifier: Apache-2.0 */
/* token - what the commands for users share with those for tokens. */
#ifndef WHERRY_CLI_CLUSTER_TOKEN_H
#define WHERRY_CLI_CLUSTER_TOKEN_H

/* Return the domain that @text means, which the caller frees: "*.Example.com." is "example.com". */
char *token_plain_domain(const char *text);

#endif
