/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_file - reconstruct the Compose file of a Swarm stack. This is needed because Swarm
 * stores only the services, not the file that they were deployed from.
 *
 * Standalone configs, secrets and networks are declared `external`, so the file holds no secret's
 * content. Pure.
 */
#ifndef WHERRY_CLI_IMPORT_SWARM_FILE_H
#define WHERRY_CLI_IMPORT_SWARM_FILE_H

struct buf;
struct docker;

/* Append the Compose file for @stack to @out. For each setting that the file cannot express, append
 * a line to @lost. */
void swarm_file_write(const struct docker *docker, const char *stack, struct buf *out,
                      struct buf *lost);

#endif
