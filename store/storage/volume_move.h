/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_move - find the services that have to move with a volume to another node.
 *
 * A move is a restore (offsite.h) from ORIGIN_MOVE, which the volume's new node (its new home)
 * carries out. In each phase, a move waits at 100 percent until all moves of its group (the volumes
 * that move together) have reached 100 percent:
 *
 *     FETCHING   the volume is copied while its tasks run
 *     EXCHANGING the tasks are kept stopped, and the last changes are copied
 *     DONE       the volume has its new home, and its tasks are replaced
 *
 * A user's own directory (volume.folder) arrives as an ordinary volume.
 *
 * The old copy is never changed, so after a failure the tasks only have to start again. A move is
 * given up as soon as one of its two nodes is down. If the volumes go with a live move, that
 * decides when they enter the next phase (store/task/live_move.h). Pure functions; the store's
 * thread.
 */
#ifndef WHERRY_STORE_STORAGE_VOLUME_MOVE_H
#define WHERRY_STORE_STORAGE_VOLUME_MOVE_H

#include "store/offsite/offsite.h"

enum {
    VOLUME_MOVE_MAX = 64, /* volumes that move together */
};

struct moving_services {
    struct service *list;
    size_t list_n;
} RECORD(moving_services);

/*
 * Fill @ret with the services that have to run where @volume is: those that mount it, and those
 * that share a network, PID or IPC namespace with one of them (spec_beside()). Global services stay
 * where they are. Free @ret with record_release().
 */
void volume_move_services(struct store *store, const char *volume, struct moving_services *ret);

/* Return true if all moves of @group are at 100 percent of @phase. Otherwise one that is not, if
 * any, is copied to @ret_behind, which may be NULL. */
bool volume_move_has_reached(struct store *store, int64_t group, enum offsite_restore_phase phase,
                             struct data_operation *ret_behind);

/* Return true if a move would interrupt @service, because it has a running task that is not being
 * stopped. */
bool volume_move_interrupts(struct store *store, const struct service *service);

/* Return the name of a service that a move or conversion of @volume has to wait for, because it is
 * running a job, a migration or other work that must not be repeated (run_once.h). Returns NULL if
 * there is none. The caller frees the name. */
char *volume_move_awaited_work(struct store *store, const char *volume);

#endif
