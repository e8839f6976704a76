/* SPDX-License-Identifier: Apache-2.0 */
/*
 * refound - the state of one cluster becomes the first state of another: what a restore does.
 *
 * Stacks, services, networks, volumes and settings stay, with the addresses of networks and the
 * published ports. Registries stay without their passwords, which a key sealed that is no more.
 * Members, tasks, tokens and remembered requests go: they belong to machines and to a CA that are
 * no more. Tasks of jobs that are complete stay, so that no job runs twice.
 *
 * A state from an off-site backup keeps its cluster key, and so all that the key sealed. Its data
 * gets restores, which are held (restored_cluster.h).
 *
 * The index goes on from the old one, so that a row's modified_index never goes back. Nothing of
 * the state is half done when it fails: the caller throws the store away.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_REFOUND_H
#define WHERRY_STORE_APPLY_REFOUND_REFOUND_H

#include "store/store.h"

struct err;

/* The snapshot to restore one item from. */
struct refound_backup {
    char *path;                     /* offsite_path() */
    char *version;                  /* of a changed file: the digest that it was deployed with */
    bool has_newer;                 /* the user chose an earlier time than that of the newest */
    struct data_operation snapshot; /* only the fields that describe it */
};

struct refound_offsite {
    /* The target that is restored from, with the URL and sealed access that it has now. If the
     * state has none of this name, it is added. */
    struct offsite_target target;
    struct refound_backup *backups; /* one of them is the state's */
    size_t backups_n;
    char **nodes; /* the names of all new nodes but witnesses; none: they are not known yet */
    size_t nodes_n;
    bool goes_back;   /* the user chose a time, so newer data on the nodes is not wanted */
    bool keep_tokens; /* of clients; the new cluster must then have the old one's CA */
};

struct refound {
    struct cluster cluster; /* uuid, ca, keys, vxlan_id, level of the new one; the pool stays */
    struct node founder;    /* as in CHANGE_CLUSTER_INIT; it becomes node 1 */
    bool forget_homes; /* volumes have no home; else those of members that are not there wait */
    struct sealed site_key; /* the backup's, by the new cluster key; empty: it is lost */
    /* The keys of a backup file's secrets, by the new cluster key; NULL: the secrets are lost. */
    const struct content_key *secret_keys;
    size_t secret_keys_n;
    int64_t now_ms;
    const struct refound_offsite *offsite; /* NULL: the state is from a backup file */
};

/* How many there were of what does not simply stay. */
struct refound_result {
    int64_t tasks;
    int64_t tokens;
    int64_t homes_here;   /* volumes whose home had the founder's name */
    int64_t homes_away;   /* volumes that wait for a member of their home's name */
    int64_t homes_forgot; /* volumes that will start empty wherever their first task is placed */
    char **logins;        /* registries that need a login again; NULL-terminated */
    int64_t secrets;      /* versions of secrets whose content is lost with the old key */
    int64_t certificates; /* of sites: they stay only with the site key */
    int64_t git_sources;  /* which are paused */
};

/* Free what @result owns. */
void refound_result_release(struct refound_result *result);

/* Found a new cluster from @store's state, as the entry store_index() + 1 of its log. ERR_NOTFOUND:
 * it has no cluster; otherwise what CHANGE_CLUSTER_INIT refuses. */
int store_refound(struct store *store, const struct refound *refound,
                  struct refound_result *ret_result, struct err *err);

#endif
