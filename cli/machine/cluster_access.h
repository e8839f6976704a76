/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_access - find and connect to the cluster that a 'wherry machine' command works on.
 *
 * It is the cluster that any other command would call. There is none yet when the user is not
 * logged in and this machine is not a node, or when --context names a new context. Where port 7401
 * cannot be reached, calls go through ssh. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_CLUSTER_ACCESS_H
#define WHERRY_CLI_MACHINE_CLUSTER_ACCESS_H

#include "cli/machine/parallel_fleet.h"

/* What this user remembers of a cluster, in ~/.config/wherry/machines/UUID. */
struct notebook {
    struct pair *hosts; /* by node name: its ssh host */
    size_t hosts_n;
    struct pair *applied; /* slow hashes of the last applied secrets, which no node returns */
    size_t applied_n;
} RECORD(notebook);

struct cluster_access {
    struct cli *cli;
    struct fleet_options options;
    char *context; /* NULL: the cluster is called without one */
    char *cluster; /* its uuid; NULL: there is none yet */
    struct node_list_reply members;
    struct notebook notebook;
    bool visiting; /* a new login is for this run alone */
    struct fleet tunnel;
    char *tunnel_end, *token;
};

/* Find the cluster and list its nodes. With @needed, it is an error if there is no cluster. Release
 * @a also when this fails. */
int cluster_access_open(struct cluster_access *a, struct cli *cli,
                        const struct fleet_options *options, bool needed, struct err *err);

/* Free it, and close the tunnel. */
void cluster_access_release(struct cluster_access *a);
#define cleanup_cluster_access __attribute__((cleanup(cluster_access_release)))

/* Have the node @m create an admin token, save it as the current context, and use it. */
int cluster_access_log_in(struct cluster_access *a, struct machine *m, struct err *err);

/* The cluster is gone: forget its context and its notebook. */
int cluster_access_forget(struct cluster_access *a, struct err *err);

/* List the nodes again. Pointers to them become invalid. */
int cluster_access_refresh(struct cluster_access *a, struct err *err);

/* Reconnect after the reboot of a node that the connection or its tunnel may have led to. Pointers
 * to the nodes become invalid. */
void cluster_access_reconnect(struct cluster_access *a);

/* Return the node called @name, or NULL. */
const struct node_info *cluster_access_member(const struct cluster_access *a, const char *name);

/* Where ssh reaches @member: as it was added, or else at its address. The caller frees it. */
char *cluster_access_host(const struct cluster_access *a, const struct node_info *member);

/* Add all nodes to @fleet. */
void cluster_access_add_members(const struct cluster_access *a, struct fleet *fleet);

/* A callback for fleet_each(), with the access as @arg. It fails unless ssh has reached the node
 * m->name. */
int cluster_access_check_member(struct machine *m, void *arg, struct err *err);

/* Record in the notebook that node @name is at @host. A NULL @host removes the entry. */
int cluster_access_note_host(struct cluster_access *a, const char *name, const char *host,
                             struct err *err);

/* Write into the notebook that the secret of @object has this @hash. */
int cluster_access_note_applied(struct cluster_access *a, const char *object, const char *hash,
                                struct err *err);

/* Set @key in a list of pairs; a NULL @value removes it. Both are copied. */
void pairs_set(struct pair **pairs, size_t *n, const char *key, const char *value);

#endif
