/* SPDX-License-Identifier: Apache-2.0 */
/*
 * legacy_defaults - keeps the old behaviour for a deployed service when a default changes.
 *
 * A service that was deployed under the old defaults still restarts after it exits with status 0.
 * If it has data in the VOLUMEs of its image, it keeps those volumes. If it has any data of its
 * own, it keeps its host names, because some programs find their data by them. --renew-anon-volumes
 * gives up the volumes and the host names. Pure, except that it reads the store.
 */
#ifndef WHERRY_NODE_PLAN_LEGACY_DEFAULTS_H
#define WHERRY_NODE_PLAN_LEGACY_DEFAULTS_H

struct deploy_reply;
struct deploy_request;
struct spec;
struct store;

/* Change the specs in @deploy so that existing services keep the behaviour described above. Add a
 * warning to @reply for each volume that is kept. */
void legacy_defaults_apply(struct store *store, struct deploy_request *deploy,
                           struct deploy_reply *reply);

/* Decide whether @spec uses the HEALTHCHECK of its image if the Compose file does not say. By
 * default the check runs, and an unhealthy task keeps running, as in Docker. But a service that was
 * deployed before feature level 9 (store/level.h) runs without the check until its file names
 * another image. @stored is the deployed spec, or NULL for a new service. @level is the cluster's
 * feature level. */
void legacy_defaults_image_check(struct spec *spec, const struct spec *stored, int level);

/* Apply legacy_defaults_image_check() to each spec of @deploy, and drop the fields that the
 * cluster's feature level does not support yet. */
void legacy_defaults_fit_level(struct store *store, struct deploy_request *deploy);

#endif
