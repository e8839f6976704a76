/* SPDX-License-Identifier: Apache-2.0 */
/*
 * surviving_data - decide whether a restored cluster uses the data that is still on its nodes
 * (store/storage/surviving_data_report.h) or the backup.
 *
 * Several nodes may have a copy of the same volume, for example after a move. The most recently
 * changed copy is chosen; the copy that the old state names counts as changed when that state was
 * saved. The chosen copy is used if it was changed after its backup began. A volume on the node
 * where the old state expects it is also used if any volume on that node was changed after that
 * backup began.
 *
 * Times of files do not show a disk that was set back and then used. So each copy records which
 * backups it descends from. One that has missed the backup is never used in its place. If it has
 * changed since, the two have "diverged", and its tasks wait until a user chooses.
 *
 * A project directory that is still on its node stays in use even if the backup wins, which is then
 * restored into it. As a volume, it would leave a stale original for the next deploy to send. A
 * restore to a chosen time makes a survey only to find such directories. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_SURVIVING_DATA_H
#define WHERRY_STORE_APPLY_REFOUND_SURVIVING_DATA_H

#include "store/apply/apply.h"

struct disk_survey;

/* Return true if a cluster of the feature level @level has to make @survey. */
bool surviving_data_is_sought(const struct disk_survey *survey, int64_t level);

/* Ask the nodes to report the data that they still have. Call this when a user starts the restored
 * cluster. Returns false if no reports are wanted. Otherwise the restores begin after the last node
 * has reported. */
bool surviving_data_ask(struct apply *apply);

/* Choose the data and start the restores, once all nodes that were asked have reported. */
void surviving_data_decide(struct apply *apply);

#endif
