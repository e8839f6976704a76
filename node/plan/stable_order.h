/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stable_order - keeps the unordered parts of a Compose file in the order that they had in the
 * previous deploy.
 *
 * networks, extra_hosts, ulimits, depends_on and options of logging are mappings there, and lists
 * in a spec, which apply compares item by item. If a deploy has the same items as the existing
 * service, they are put in the existing order, so that reordering lines replaces no task. Pure,
 * except that it reads the store.
 */
#ifndef WHERRY_NODE_PLAN_STABLE_ORDER_H
#define WHERRY_NODE_PLAN_STABLE_ORDER_H

struct deploy_request;
struct spec;
struct store;

/* Arrange all specs of @deploy as its stack has them in @store. */
void stable_order(struct store *store, struct deploy_request *deploy);

/* Put the items of @spec in the order of @stored. Lines of extra_hosts that are about one name keep
 * their own order. */
void stable_order_spec(struct spec *spec, const struct spec *stored);

/* Decide whether @spec runs the check of its image, where its file does not say. It does, and stays
 * up when unhealthy, as in Docker. But a service from before level 9 (@stored; NULL: a new one)
 * stays as it is until its file names another image. @level is the cluster's. */
void stable_order_image_check(struct spec *spec, const struct spec *stored, int level);

#endif
