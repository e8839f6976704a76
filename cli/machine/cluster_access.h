/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_access - find and connect to the cluster that a 'wherry machine' command works on.
 *
 * The cluster is chosen in the same way as for any other command. There is no cluster yet if the
 * user is not logged in and this machine is not a node, or if --context names a new context. If the
 * nodes' API port (7401) is unreachable, calls go through an ssh tunnel. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_CLUSTER_ACCESS_H
#define WHERRY_CLI_MACHINE_CLUSTER_ACCESS_H

#include "cli/machine/fleet.h"

/* The notebook is a local file with facts about one cluster: ~/.config/wherry/machines/UUID. */
struct notebook {
    struct pair *hosts; /* maps each node's name to its ssh host */
    size_t hosts_n;
    /* Password hashes of the secrets that 'machine apply' last set. They reveal a changed secret,
     * since nodes never return secrets. */
    struct pair *applied;
    size_t applied_n;
} RECORD(notebook);

struct cluster_access {
    struct cli *cli;
    struct fleet_options options;
    char *context; /* the context's name; NULL if no context is used */
    char *cluster; /* the cluster's UUID; NULL if there is no cluster yet */
    struct node_list_reply members;
    struct notebook notebook;
    bool visiting;            /* a new login is temporary and is not saved as a context */
    struct fleet tunnel;      /* the ssh connections that carry the tunnel */
    char *tunnel_end, *token; /* the tunnel's local address, and the API token */
};

/* Find the cluster and list its nodes. If @needed is true, it is an error if there is no cluster.
 * The caller releases @a, even after a failure. */
int cluster_access_open(struct cluster_access *a, struct cli *cli,
                        const struct fleet_options *options, bool needed, struct err *err);

/* Free the contents of @a, and close the tunnel. */
void cluster_access_release(struct cluster_access *a);
#define cleanup_cluster_access __attribute__((cleanup(cluster_access_release)))

/* Create an admin token on the node @m, save it in a context that becomes the current context, and
 * use it for later calls. */
int cluster_access_log_in(struct cluster_access *a, struct machine *m, struct err *err);

/* Delete the context and the notebook of a cluster that no longer exists. */
int cluster_access_forget(struct cluster_access *a, struct err *err);

/* Reload a->members. Pointers into the old list become invalid. */
int cluster_access_refresh(struct cluster_access *a, struct err *err);

/* Reconnect to the cluster after a node has rebooted, since the connection or its tunnel may have
 * gone to that node. Pointers into a->members become invalid. */
void cluster_access_reconnect(struct cluster_access *a);

/* Return the node called @name, or NULL. */
const struct node_info *cluster_access_member(const struct cluster_access *a, const char *name);

/* Return the ssh host of @member from the notebook, or else the node's address. The caller frees
 * it. */
char *cluster_access_host(const struct cluster_access *a, const struct node_info *member);

/* Add all nodes to @fleet. */
void cluster_access_add_members(const struct cluster_access *a, struct fleet *fleet);

/* Fail unless the machine that ssh has reached really is the node m->name. This is a callback for
 * fleet_each(), with the struct cluster_access as @arg. */
int cluster_access_check_member(struct machine *m, void *arg, struct err *err);

/* Record in the notebook that node @name is at @host. A NULL @host removes the entry. */
int cluster_access_note_host(struct cluster_access *a, const char *name, const char *host,
                             struct err *err);

/* Record in the notebook that the secret of @object ("registry ghcr.io") has this @hash. */
int cluster_access_note_applied(struct cluster_access *a, const char *object, const char *hash,
                                struct err *err);

/* Set @key to @value in a list of pairs, or remove @key if @value is NULL. Both strings are copied.
 */
void pairs_set(struct pair **pairs, size_t *n, const char *key, const char *value);

#endif
