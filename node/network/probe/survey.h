/* SPDX-License-Identifier: Apache-2.0 */
/*
 * survey - the paths that this node should probe, according to the cluster's state.
 *
 * A path is left out if its failure would have a known reason, such as a node that does not answer
 * pings, or would be the task's own choice, as with a VPN container that has a firewall. A survey
 * is made on the loop, and owns all that it points to, so a job may use it.
 */
#ifndef WHERRY_NODE_NETWORK_PROBE_SURVEY_H
#define WHERRY_NODE_NETWORK_PROBE_SURVEY_H

#include "runtime/net/probe/path_probe.h"

struct daemon;

enum {
    SURVEY_LEVEL = 12, /* the feature level from which no node takes a probe for a request */
    SURVEY_SERVICES = 50,
};

/* What is known of a path, from all probes so far. The times are boot times. */
struct path_history {
    struct path_result last;
    int64_t probed_ms; /* when the last probe began; 0: never */
    int64_t since_ms;  /* when the first probe with that verdict ended */
    int64_t cause_ms;  /* when the cause was last looked for */
    bool is_confirmed; /* the verdict has lasted, so it is not due to a change that was under way */
};

struct survey_path {
    struct path_probe probe;
    char *title;      /* such as "the ingress cannot connect to shop.web.1 on n2" */
    char *netns;      /* owns probe.netns */
    char *host;       /* if set, check its certificate and ignore @probe */
    bool is_optional; /* sites work without it, so it counts only once it has been open */
    bool is_link;     /* it leads to another node, and only the size of packets is of interest */
    struct path_history history;
};

struct survey {
    struct path_node node;
    struct survey_path *paths; /* those whose failure explains most come first */
    size_t paths_n;
    int64_t next_service; /* where the next survey should begin; 0: at the first service */
};

/* Fill @survey with the paths of up to SURVEY_SERVICES services, from the ID @first_service on. */
void survey_init(struct survey *survey, struct daemon *d, int64_t first_service);

/* Free what @survey owns, and zero it. */
void survey_release(struct survey *survey);

/* Return the path of @survey that is the same as @path of another survey, or NULL. */
struct survey_path *survey_find(const struct survey *survey, const struct survey_path *path);

#endif
