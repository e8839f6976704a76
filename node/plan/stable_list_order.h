/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stable_list_order - keeps the unordered parts of a Compose file in the order that they had in the
 * previous deploy.
 *
 * networks, extra_hosts, ulimits, depends_on and options of logging are mappings in a Compose file,
 * but lists in a service's spec, and a deploy compares those lists item by item. If a deploy has
 * the same items as the existing service, they are put in the existing order, so that reordering
 * lines replaces no task. Pure, except that it reads the store.
 */
#ifndef WHERRY_NODE_PLAN_STABLE_LIST_ORDER_H
#define WHERRY_NODE_PLAN_STABLE_LIST_ORDER_H

struct deploy_request;
struct spec;
struct store;

/* Reorder the lists in every spec of @deploy to match the deployed services in @store. This also
 * applies stable_order_image_check(), and drops the fields that the cluster's feature level (the
 * version of the stored state that all nodes understand) does not support yet. */
void stable_order(struct store *store, struct deploy_request *deploy);

/* Reorder the lists in @spec to match @stored. Entries of extra_hosts for the same host name keep
 * their order among themselves. */
void stable_order_spec(struct spec *spec, const struct spec *stored);

/* Decide whether @spec uses the HEALTHCHECK of its image if the Compose file does not say. By
 * default the check runs, and an unhealthy task keeps running, as in Docker. But a service that was
 * deployed before feature level 9 (store/level.h) runs without the check until its file names
 * another image. @stored is the deployed spec, or NULL for a new service. @level is the cluster's
 * feature level. */
void stable_order_image_check(struct spec *spec, const struct spec *stored, int level);

#endif
