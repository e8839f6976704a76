/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_gaps - list the data (store/storage/cluster_data.h) that backups do not cover.
 *
 * The code calls each piece of such storage a "gap". Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_GAPS_H
#define WHERRY_STORE_OFFSITE_OFFSITE_GAPS_H

#include "base/record/record.h"

struct store;

struct offsite_gap {
    char *user; /* the first service that mounts the storage, "shop.web", or else "node n1" */
    char *what; /* "host path /srv/media", "network volume shop_files", "local volume cache" */
    char *stack;
    bool is_written; /* a service without "backup: false" can write to it, or it is local */
    bool is_local;   /* as in struct data_entry */
} RECORD(offsite_gap);

/* List the storage that is not backed up: mounted host paths with data, mounted volumes on file
 * servers, and local volumes. Unless @stack is NULL, only what its services mount is listed.
 * Storage that several stacks mount is listed once for each stack. Free the list with
 * record_free_list().
 */
void offsite_gaps_list(struct store *store, const char *stack, struct offsite_gap **ret,
                       size_t *ret_n);

#endif
