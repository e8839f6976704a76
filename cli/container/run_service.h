/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_service - `wherry run SERVICE`, as `docker compose run`: a one-off job in the stack of the
 * working directory's Compose file, with the service's image, environment, mounts and networks.
 */
#ifndef WHERRY_CLI_CONTAINER_RUN_SERVICE_H
#define WHERRY_CLI_CONTAINER_RUN_SERVICE_H

#include <stdbool.h>

struct cli;
struct compose_project;
struct err;
struct spec;

/* True when @word is a service of that file, and no image of that name can be found. An image wins,
 * as in release 0.9.0: 'postgres' must not start a second server on the service's data. */
bool run_service_is_meant(struct cli *cli, const char *word);

/* Fill *@ret with a project whose only service is @service as the one-off job @name. Builds its
 * image and sends its files. Takes what it uses from @given, the spec that the command line
 * describes; ERR_INVALID if that sets anything else. Release *@ret with compose_project_release().
 */
int run_service_load(struct cli *cli, const char *service, const char *name, struct spec *given,
                     struct compose_project *ret, struct err *err);

#endif
