/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_not_backed_up - list the storage that services mount but off-site backups do not cover.
 *
 * The code calls each piece of such storage a "gap". Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_STORAGE_NOT_BACKED_UP_H
#define WHERRY_STORE_OFFSITE_STORAGE_NOT_BACKED_UP_H

#include "base/record/record.h"

struct store;

struct offsite_gap {
    char *service; /* the first service that mounts the storage, "shop.web" */
    char *what;    /* "host path /srv/media", "network volume shop_files" */
    char *stack;
    bool is_written; /* a service without "backup: false" can write to the storage */
} RECORD(offsite_gap);

/* List the storage that is mounted but not backed up: host paths with data, and volumes on file
 * servers. Only the services of @stack are examined, or all services if @stack is NULL. Storage
 * that several stacks mount is listed once for each stack. Free the list with record_free_list().
 */
void offsite_gaps_list(struct store *store, const char *stack, struct offsite_gap **ret,
                       size_t *ret_n);

#endif
