/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_file - write a Swarm's stack as a Compose file. Swarm keeps the services, not the file.
 *
 * Standalone configs, secrets and networks are `external` in it, so the file holds no secret's
 * content. Pure.
 */
#ifndef WHERRY_CLI_IMPORT_SWARM_FILE_H
#define WHERRY_CLI_IMPORT_SWARM_FILE_H

struct buf;
struct docker;

/* Append the file of @stack to @out, and to @lost a line for each setting that it cannot keep. */
void swarm_file_write(const struct docker *docker, const char *stack, struct buf *out,
                      struct buf *lost);

#endif
