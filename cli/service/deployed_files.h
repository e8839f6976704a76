/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deployed_files - give an edited project the images and mounted files that its stack already
 * has.
 *
 * An update from the web UI has the Compose files, but not the directory around them. So this
 * module is used instead of project_build() and local_mounts_prepare(). A build or mount that the
 * edit does not change stays as it is deployed. An edit that would need the directory is refused.
 * Pure.
 */
#ifndef WHERRY_CLI_SERVICE_DEPLOYED_FILES_H
#define WHERRY_CLI_SERVICE_DEPLOYED_FILES_H

#include "cli/compose/compose.h"
#include "cluster/api/api.h"

/* Make @edited ready to deploy, by giving it the images and mounts of the stack's @deployed
 * services. @before is the project without the edit. Returns ERR_UNSUPPORTED if a build or mount
 * needs the project's directory; the message says which. */
int deployed_files_reuse(struct compose_project *edited, const struct compose_project *before,
                         const struct service_list_reply *deployed, struct err *err);

#endif
