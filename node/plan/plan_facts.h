/* SPDX-License-Identifier: Apache-2.0 */
/*
 * plan_facts - the facts that a deploy's plan (its preview) needs but that are not in the
 * cluster's state, such as the images and the free disk space of each node.
 *
 * node/api/deploy/storage_survey.h collects the facts by sending a survey to the nodes. Pure
 * functions; any thread.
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
    struct shape_strength voters; /* how many voting nodes are up, and how many may fail */
    struct node_facts *nodes;     /* the nodes that answered the survey */
    size_t nodes_n;
    struct node_disk *disks; /* the free disk space of those nodes */
    size_t disks_n;
    struct survey_reply registries; /* only images, which no node has yet */
    char **empty_secrets;           /* versions, such as "app_db@3" */
    size_t empty_secrets_n;
};

/* Add the answer of node @node_id to @facts. Takes ownership of the contents of @survey. */
void plan_facts_add(struct plan_facts *facts, int64_t node_id, struct survey_reply *survey);

/* Return the answer of node @node_id, or NULL if the node did not answer. */
const struct survey_reply *plan_facts_of(const struct plan_facts *facts, int64_t node_id);

/* Return the name under which the survey asks for the image of @spec. Borrowed. */
const char *plan_facts_image_name(const struct spec *spec);

/* Return what node @node_id has reported about the image of @spec, or NULL if the node does not
 * have the image. If @node_id is 0, any node counts. */
const struct surveyed_image *plan_facts_image(const struct plan_facts *facts,
                                              const struct spec *spec, int64_t node_id);

/* Return what a node or a registry has said about the image of @spec, or NULL. @facts may be NULL.
 */
const struct surveyed_image *plan_facts_any_image(const struct plan_facts *facts,
                                                  const struct spec *spec);

/* Return true if @image, which may be NULL, has a VOLUME at the clean @path. */
bool plan_facts_declares(const struct surveyed_image *image, const char *path);

/* Return the data that @task has written outside its volumes, or NULL if it has none. If @facts is
 * NULL or lacks the task, this is what the state says. The result is borrowed. */
const struct written_files *plan_facts_written(const struct plan_facts *facts,
                                               const struct task *task);

/* Append to @out why nodes in @view cannot hold copies of replicated volumes, in the form "n1, n2:
 * drbdsetup is missing: ...". */
void plan_facts_explain_no_copies(const struct plan_facts *facts, const struct view *view,
                                  struct buf *out);

/* Free what @facts holds and zero it. */
void plan_facts_release(struct plan_facts *facts);

#endif
