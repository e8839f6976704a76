/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_uncovered - list the storage that services mount but off-site backups do not cover.
 *
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_UNCOVERED_H
#define WHERRY_STORE_OFFSITE_OFFSITE_UNCOVERED_H

#include "base/record/record.h"

struct store;

struct offsite_gap {
    char *service; /* the first that mounts it, "shop.web" */
    char *what;    /* "host path /srv/media", "network volume shop_files" */
    char *stack;
    bool is_written; /* by a service that does not have "backup: false" */
} RECORD(offsite_gap);

/* The host paths with data and the volumes on file servers that the services of @stack mount, or
 * with NULL those of all stacks. Each is listed once for each stack. Free the list with
 * record_free_list(). */
void offsite_gaps_list(struct store *store, const char *stack, struct offsite_gap **ret,
                       size_t *ret_n);

#endif
