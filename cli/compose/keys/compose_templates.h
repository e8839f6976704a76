/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_templates - Swarm's templates (store/spec/swarm_template.h) in a Compose file.
 *
 * Nodes expand those in variables and host names. The cluster must know a volume before its task
 * has a node, so a template in a volume's name becomes the kind of volume that it stands for.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_TEMPLATES_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_TEMPLATES_H

struct reader;

/* Mark the services that have templates, translate the volumes, and warn of templates that stay as
 * they are. Call this before compose_stateful_settle(). It leaves manifests alone. */
void compose_templates_settle(struct reader *r);

#endif
