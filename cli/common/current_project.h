/* SPDX-License-Identifier: Apache-2.0 */
/*
 * current_project - the Compose project in the working directory, for commands that take a
 * service's short name as Docker Compose does.
 */
#ifndef WHERRY_CLI_COMMON_CURRENT_PROJECT_H
#define WHERRY_CLI_COMMON_CURRENT_PROJECT_H

/* Return the stack name of the Compose project in the working directory, if the project defines
 * @service in any profile. The caller frees the name. Returns NULL if the service is not defined,
 * or if there is no valid Compose file. Prints nothing. If @ret_image is not NULL, it gets the
 * service's image as a new string, or NULL. If @service is NULL, any project will do, and
 * @ret_image must be NULL too. */
char *current_project_stack(const char *service, char **ret_image);

#endif
