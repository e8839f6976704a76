/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_fit - whether a node is the kind of machine that a service asks for.
 *
 * These are the rules of placement that need only the node's row, so the store can apply them too.
 * The scheduler adds those about room, ports and data (scheduler/placement/filter.h). Pure
 * functions; any thread.
 */
#ifndef WHERRY_STORE_NODE_NODE_FIT_H
#define WHERRY_STORE_NODE_NODE_FIT_H

#include "store/model.h"

/* What nodes say of themselves as labels, each a list such as "crun,runc". */
#define NODE_LABEL_RUNTIMES "wherry.runtimes" /* the OCI runtimes that work there */
#define NODE_LABEL_RUNS_TOO "wherry.runs-too" /* architectures besides its own, "386" */

/* True when @node is of @platform, "linux/arm64", or runs that too; "" and NULL are any. Of
 * "linux/arm/v7" the last part is not looked at: nodes do not say it. */
bool node_fit_platform(const char *platform, const struct node *node);

/* True when @node is of the platform of @spec, or if that names none, of one that its image has. */
bool node_fit_image(const struct spec *spec, const struct node *node);

/* True when @node has the OCI runtime @runtime, or does not say which it has. */
bool node_fit_runtime(const char *runtime, const struct node *node);

/* True when @node meets all constraints of @spec. */
bool node_fit_constraints(const struct spec *spec, const struct node *node);

/* Return "does not meet constraint node.hostname == n2" for the first constraint of @spec that
 * @node does not meet, or NULL. The caller frees it. */
char *node_fit_unmet_constraint(const struct spec *spec, const struct node *node);

/* Return why @node takes no new replica of @spec, however much room it has, as a phrase such as "is
 * paused". Returns NULL if there is no such reason. The caller frees it. */
char *node_fit_obstacle(const struct spec *spec, const struct node *node);

#endif
