/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose - what somebody should look after, said in words: the judgement behind `wherry status`.
 *
 * Facts in, findings out (cluster/api/api_health.h). Each member judges itself; the one that is
 * asked judges the cluster and the services too, from its copy of the state, and puts all together
 * (api_health.c).
 *
 *     diagnose_member(&self, &reply);
 *     diagnose_cluster(&cluster, &reply);
 *     diagnose_services(&view, &plan, &reply);
 *     diagnose_end(&reply);
 *
 * What is meant so (a drained member, a stopped service) or under way (a task that starts) is a
 * note: the cluster is well all the same. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_H

#include "cluster/api/api_health.h"
#include "node/cluster/member/shape.h"
#include "scheduler/scheduler.h"

struct data_entry;
struct network_way;

/* Levels of findings. */
#define FINDING_BROKEN  "broken"
#define FINDING_WARNING "warning"
#define FINDING_NOTE    "note"

enum {
    DIAGNOSE_SETTLED_MS =
        10000, /* that a member is up before what lies between it and others counts */
};

/* Add a finding with a @reason (base/reason.h): @text is a format. Return the finding, which is
 * valid until the next one is added, or NULL if there are too many. */
struct health_finding *diagnose_add(struct health_reply *to, int reason, const char *level,
                                    const char *kind, const char *about, const char *advice,
                                    const char *text, ...) __attribute__((format(printf, 7, 8)));

/* The fields of a struct finding_action that its kind needs. */
struct action_names {
    const char *name, *volume, *node, *commit;
};

/* Add an action of @kind, such as ACTION_RESTORE, to @finding, which may be NULL. Call it where the
 * advice for that action is written. */
void diagnose_offer(struct health_finding *finding, const char *kind, struct action_names names);

/* What a member knows of itself. Strings that are NULL or "" say that there is nothing. */
struct diagnose_self {
    const char *name;
    const char *data_dir;
    const char *outside;  /* why it takes no part in the cluster: its disk is a copy, it waits for
                             its log… */
    const char *key;      /* of the cluster, as in struct status_reply */
    bool disk_full;       /* it takes no changes until there is room */
    bool images_short;    /* the disk is short, and no image can be deleted for it */
    int64_t pushed_bytes; /* of unused pushed images, if they are why; else 0 */
    int64_t disk_free_bytes;
    int64_t disk_needed_bytes;
    const char *backup;             /* why it has no new backup of the state */
    const char *network;            /* what is wrong with its network */
    const struct network_way *ways; /* to members that are up */
    size_t ways_n;
    int64_t now_ms;
    int64_t cert_from_ms, cert_until_ms; /* of its certificate; 0: it has none */
};
void diagnose_member(const struct diagnose_self *self, struct health_reply *to);

/* We cannot connect to the port of member @name, though it may connect to ours. */
void diagnose_closed(const char *name, struct health_reply *to);

/* All members have said what opens their ports: that becomes the advice of diagnose_closed. */
void diagnose_ports(struct health_reply *to);

/* What the member that is asked knows of the cluster. */
struct diagnose_cluster {
    int64_t now_ms;
    const char *asked; /* its name */
    bool led;
    struct shape_strength strength;
    size_t voters_reached;         /* that answer it, itself among them: for when nobody leads */
    bool pair;                     /* two full members, of which one votes */
    const struct node *nodes;      /* the rows … */
    struct health_member *members; /* … and what is known of each, in the same order */
    size_t members_n;
    const struct data_entry *data; /* none when the caller may not see it */
    size_t data_n;
    int64_t ca_until_ms;
    bool ca_changing;
    const struct token *tokens; /* none when the caller may not see them */
    size_t tokens_n;
};
void diagnose_cluster(const struct diagnose_cluster *c, struct health_reply *to);

/* Add the findings about @service of @view, of which @plan was made, and count it in @to. This is
 * the one place that decides a service's condition: `wherry ls`, `status` and `why`, the web UI
 * and notifications all show these findings. */
void diagnose_service(const struct view *view, const struct plan *plan,
                      const struct service *service, struct health_reply *to);

/* Of the @findings about one service the one that sums it up; NULL if all are notes. */
const struct health_finding *diagnose_worst(const struct health_reply *findings);

/* diagnose_service() for each service whose stack @sees accepts. */
typedef bool (*diagnose_sees_cb)(const void *arg, const char *stack);
void diagnose_services(const struct view *view, const struct plan *plan, diagnose_sees_cb sees,
                       const void *arg, struct health_reply *to);

/* All was found: the worst comes first, what two members say of one thing is said once, and
 * @to->health says how it is. */
void diagnose_end(struct health_reply *to);

#endif
