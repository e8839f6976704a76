/* SPDX-License-Identifier: Apache-2.0 */
/* data - the rows that programs write, and which of them must still be there (checks/data.c). */
#ifndef WHERRY_TESTS_SIM_SYSTEM_DATA_H
#define WHERRY_TESTS_SIM_SYSTEM_DATA_H

#include "guarantees.h"

/* The program of @box finds @rows, either @at_start or because its file has changed under it. */
void data_on_read(const struct box *box, const char *rows, bool at_start);

/* The program of @box, which has just read its rows, finds the tree that it wrote with the row
 * @number. With -1, that is missing or not whole. */
void data_on_read_tree(const struct box *box, int64_t number);

/* Return the row that the program of @box writes next. */
const char *data_next_row(const struct box *box);

/* That row is acknowledged from now on. If it is @mirrored, it is on a second machine too. */
void data_on_write(const struct box *box, bool mirrored);

/* A backup of everything begins, or has succeeded. */
void data_on_backup_begun(void);
void data_on_backup_done(void);

/* What was only on the disk of @machine is lost. */
void data_on_lost_disk(int machine);

/* The cluster is restored onto its old disks, which may load dumps but must lose no row. */
void data_on_lost_state(void);

/* All disks are lost, but the file server is not. */
void data_on_lost_cluster(void);

/* For staged runs: from now on, any dataset may lack its rows. */
void data_give_up_all(void);

/* For staged runs: from now on, any node may count as lost. */
void data_permit_failovers(void);

/* Return true if a program serves from the dataset @object, or none has ever had it. */
bool data_is_in_use(struct permit_object object);

/* Return true if a task of this service runs without data that it had before a failover. */
bool data_has_failed_over(int stack, int role);

/* Return true if a file called "rows" in any volume, directory or container has the line @row. */
bool data_is_on_a_disk(const char *row);

#endif
