/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_survey - asks registries for the VOLUMEs of a deploy's images that no node has yet.
 *
 * Registries limit how many manifests may be read. So one is asked only if a service's data depends
 * on the answer: its present image has a VOLUME, or its tasks have written files outside volumes.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_IMAGE_SURVEY_H
#define WHERRY_NODE_API_DEPLOY_IMAGE_SURVEY_H

struct daemon;
struct deploy_request;
struct plan_facts;

/* Add the answers for @deploy to facts->registries, and call @cb once, perhaps before this returns.
 * @facts must have the nodes' answers (storage_survey.h), and stay until then. An image whose
 * registry fails is left out. */
void image_survey_run(struct daemon *d, const struct deploy_request *deploy,
                      struct plan_facts *facts, void (*cb)(void *arg), void *arg);

#endif
