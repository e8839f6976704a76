/* SPDX-License-Identifier: Apache-2.0 */
/*
 * own_site - the nodes at the same site as this one, for services with "prefer: site".
 *
 * A site is a location, such as a data center, that the node label "site" names. A node without
 * that label prefers no nodes. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_OWN_SITE_H
#define WHERRY_NODE_TASK_NETWORK_OWN_SITE_H

#include <stddef.h>
#include <stdint.h>

struct store;
struct task;

struct own_site {
    int64_t *nodes; /* the IDs of the nodes at the site, including this node */
    size_t nodes_n;
};

/* Fill @site with the nodes that are at the same site as node @self, according to @store. */
void own_site_init(struct own_site *site, struct store *store, int64_t self);

/* Free what @site owns. */
void own_site_release(struct own_site *site);

/* True when node @id is at @site. */
bool own_site_has(const struct own_site *site, int64_t id);

/* Of the @n @tasks, move those at @site to the front and return their number. If there are none,
 * leave the array as it is and return @n. */
size_t own_site_prefer(const struct own_site *site, const struct task **tasks, size_t n);

#endif
