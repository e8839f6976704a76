/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_usage - the API methods that return what nodes, services and sites have used over time.
 * Included by api.h.
 *
 *     usage.history  usage_history_request -> usage_history_reply    all nodes, any time
 *     usage.list     usage_request -> usage_reply                    one node, until now
 */
#ifndef WHERRY_CLUSTER_API_API_USAGE_H
#define WHERRY_CLUSTER_API_API_USAGE_H

#include "base/record/record.h"

/* One step of time, which begins at @at_ms. A field that does not apply is 0. */
struct usage_point {
    int64_t at_ms;
    /* These are averages. */
    int64_t cpu_micro; /* millionths of a core */
    int64_t memory_bytes;
    int64_t rx_bytes; /* bytes per second that tasks received; @tx_bytes is what they sent */
    int64_t tx_bytes;
    int64_t disk_bytes; /* for a node: the space used on the disk of its data directory */
    int64_t load_milli; /* for a node: thousandths of the kernel's load average */
    int64_t latency_us; /* for a site: from the start of a request to the end of its response */
    /* These are totals. */
    int64_t restarts; /* of a service's containers */
    int64_t requests; /* to a site */
    int64_t errors;   /* the requests that got a status of 500 or above */
} RECORD(usage_point);

enum usage_kind {
    USAGE_NODE,
    USAGE_SERVICE,
    USAGE_SITE,
} WORDS(usage_kind);

struct usage_line {
    enum usage_kind kind;
    char *name; /* "n1", "shop.web" or "shop.example.com/api" */
    /* The service itself, or the one behind the site; "" for a node. */
    char *service FIELD(.scope = SCOPE_STACK_OR_NONE);
    struct usage_point *points; /* the oldest first; a step without a sample is left out */
    size_t points_n;
} RECORD(usage_line);

enum mark_kind {
    MARK_DEPLOY,
    MARK_FAILOVER,
    MARK_BACKUP,
    MARK_OUT_OF_MEMORY,
} WORDS(mark_kind);

/* Something that happened, and may explain a change in a graph. */
struct usage_mark {
    int64_t at_ms;
    enum mark_kind kind;
    char *name FIELD(.scope = SCOPE_STACK); /* a stack, or a task such as "shop.web.1" */
    char *text;                             /* "deploy 7 by user ann" */
} RECORD(usage_mark);

struct usage_history_request {
    /* A stack or service. "" selects the nodes, and the services and sites of all stacks. */
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE);
    char *node;       /* only what this node has recorded; "": all nodes */
    int64_t since_ms; /* 0: an hour before @until_ms */
    int64_t until_ms; /* 0: now */
    int64_t steps;    /* divide that time into at most about so many; 0: 120; at most 360 */
    int64_t step_ms;  /* only between nodes, and then instead of @steps */
} RECORD(usage_history_request);

struct usage_history_reply {
    int64_t since_ms; /* the start of the first step */
    int64_t until_ms; /* the end of the last */
    int64_t step_ms;
    struct usage_line *lines; /* by kind, and then by name */
    size_t lines_n;
    int64_t lines_omitted;    /* of many services and sites, only the busiest are listed */
    struct usage_mark *marks; /* the oldest first */
    size_t marks_n;
    char **warnings; /* about what is missing */
    size_t warnings_n;
    struct bytes block; /* only between nodes, and then instead of @lines and @marks */
} RECORD(usage_history_reply);

struct usage_request {
    char *node; /* "": the called node */
    /* A stack or service, whose tasks on @node are added up. "" selects the whole machine. */
    char *name;
    bool day;         /* the last day instead of the last hour */
    int64_t since_ms; /* return no points before this time; -1: return no points at all */
} RECORD(usage_request);

struct usage_service {
    char *name FIELD(.scope = SCOPE_STACK);
    struct usage_point now;
} RECORD(usage_service);

struct usage_reply {
    int64_t step_ms;
    struct usage_point *points; /* the oldest first; a step without a sample is left out */
    size_t points_n;
    struct usage_point now; /* the machine's current usage; at_ms is 0 before the first sample */
    int64_t disk_total_bytes;
    /* The services that match the request's name. Only a reply with points has them. */
    struct usage_service *services;
    size_t services_n;
} RECORD(usage_reply);

#endif
