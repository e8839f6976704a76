/* SPDX-License-Identifier: Apache-2.0 */
/*
 * full_disk - stop tasks on nodes whose disks are full, as the first step of "stop" and
 * "rm" (API method service.halt).
 */
#ifndef WHERRY_CLI_SERVICE_FULL_DISK_H
#define WHERRY_CLI_SERVICE_FULL_DISK_H

#include <stdint.h>

struct cli;

/* Stop the tasks of the @n stacks or services @words on nodes whose disks are full, and wait up to
 * @timeout_ms for them to stop. If @removing is true, @words are interpreted as arguments of "rm",
 * and otherwise as arguments of "stop". A failure only prints a warning, because the command itself
 * runs next and decides the exit status. */
void full_disk_stop(struct cli *cli, int n, char **words, bool removing, int64_t timeout_ms);

#endif
