/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reuse_deployed_files - give an edited project the images and mounted files that its stack already
 * has.
 *
 * An update from the web UI has the Compose files, but not the directory around them. So it takes
 * the place of project_build() and local_mounts_prepare(): a build or mount that the edit leaves
 * alone stays as it is deployed, and one that would need the directory is refused. Pure.
 */
#ifndef WHERRY_CLI_SERVICE_REUSE_DEPLOYED_FILES_H
#define WHERRY_CLI_SERVICE_REUSE_DEPLOYED_FILES_H

#include "cli/compose/compose.h"
#include "cluster/api/api.h"

/* Make @edited ready to deploy. @before is the project without the edit, and @deployed has the
 * stack's services. ERR_UNSUPPORTED names what needs the project's directory. */
int keep_deployed(struct compose_project *edited, const struct compose_project *before,
                  const struct service_list_reply *deployed, struct err *err);

#endif
