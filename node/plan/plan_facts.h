/* SPDX-License-Identifier: Apache-2.0 */
/*
 * plan_facts - what a plan needs to know that is not in the state.
 *
 * node/api/deploy/storage_survey.h collects it. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_PLAN_PLAN_FACTS_H
#define WHERRY_NODE_PLAN_PLAN_FACTS_H

#include "cluster/api/api_storage.h"
#include "node/cluster/member/shape.h"
#include "scheduler/scheduler.h"

struct node_facts {
    int64_t node_id;
    struct survey_reply survey;
};

struct plan_facts {
    struct shape_strength voters;
    struct node_facts *nodes; /* that answered */
    size_t nodes_n;
    struct node_disk *disks; /* of the same nodes */
    size_t disks_n;
};

/* Add the answer of @node_id, and take over what is in @survey. */
void plan_facts_add(struct plan_facts *facts, int64_t node_id, struct survey_reply *survey);

/* The answer of @node_id; NULL if it gave none. */
const struct survey_reply *plan_facts_of(const struct plan_facts *facts, int64_t node_id);

/* The name by which nodes are asked for the image of @spec. Borrowed. */
const char *plan_facts_image_name(const struct spec *spec);

/* The image of @spec on @node_id, or with 0 on any node; NULL if it is not there. */
const struct surveyed_image *plan_facts_image(const struct plan_facts *facts,
                                              const struct spec *spec, int64_t node_id);

/* Append what the nodes of @view lack to hold copies, as "n1, n2: drbdsetup is missing: ...". */
void plan_facts_explain_no_copies(const struct plan_facts *facts, const struct view *view,
                                  struct buf *out);

/* Free what @facts holds and zero it. */
void plan_facts_release(struct plan_facts *facts);

#endif
