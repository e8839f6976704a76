/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stable_order - keeps the unordered parts of a Compose file in the order that they had in the
 * previous deploy.
 *
 * networks, extra_hosts, ulimits, depends_on and options of logging are mappings in a Compose file,
 * but lists in a service's spec, and a deploy compares those lists item by item. If a deploy has
 * the same items as the existing service, they are put in the existing order, so that reordering
 * lines replaces no task. Pure, except that it reads the store.
 */
#ifndef WHERRY_NODE_PLAN_STABLE_ORDER_H
#define WHERRY_NODE_PLAN_STABLE_ORDER_H

struct deploy_request;
struct spec;
struct store;

/* Reorder the lists in every spec of @deploy to match the deployed services in @store. */
void stable_order(struct store *store, struct deploy_request *deploy);

/* Reorder the lists in @spec to match @stored. Entries of extra_hosts for the same host name keep
 * their order among themselves. */
void stable_order_spec(struct spec *spec, const struct spec *stored);

#endif
