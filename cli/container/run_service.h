/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_service - `wherry run SERVICE`, which works like `docker compose run`. It runs a one-off job
 * in the stack of the working directory's Compose file, with the service's image, environment,
 * mounts and networks.
 */
#ifndef WHERRY_CLI_CONTAINER_RUN_SERVICE_H
#define WHERRY_CLI_CONTAINER_RUN_SERVICE_H

struct cli;
struct compose_project;
struct err;
struct spec;

/* Return true if @word names a service of the Compose file, and no image of that name can be found.
 * An image takes precedence, as in release 0.9.0, so that `wherry run postgres` does not start a
 * second server on the data of a service called postgres. */
bool run_service_is_meant(struct cli *cli, const char *word);

/* Fill *@ret with a project that contains only @service, turned into a one-off job called @name.
 * Builds the service's image and uploads its files. @given is the spec that the command line
 * describes, and its supported settings (-e, -v and so on) are moved into the job. Returns
 * ERR_INVALID if @given has any other setting. Release *@ret with compose_project_release().
 */
int run_service_load(struct cli *cli, const char *service, const char *name, struct spec *given,
                     struct compose_project *ret, struct err *err);

#endif
