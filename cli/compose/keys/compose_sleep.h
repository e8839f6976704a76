/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_sleep - read x-wherry.sleep, which suspends a service's tasks after a time without
 * traffic. The key is set on a service, or at the top level as the default for the whole file.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_SLEEP_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_SLEEP_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.sleep of each service. A service that lacks the key and is able to sleep gets the
 * default from @root, the file's top level. Call this after all services are read. */
void compose_sleep_read(struct reader *r, const struct yaml *root);

#endif
