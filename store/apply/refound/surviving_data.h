/* SPDX-License-Identifier: Apache-2.0 */
/*
 * surviving_data - a restored cluster uses what its nodes still have (store/storage/disk_survey.h),
 * unless the backup is newer.
 *
 * Several nodes may have data of one name, for example after a move. The one that the old state
 * names counts as changed when that state was saved, and the one that was changed last is taken.
 * It is used if it was changed after its backup began. Data where the state expects it is also used
 * if other volumes show that its disk is not from an earlier time. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_SURVIVING_DATA_H
#define WHERRY_STORE_APPLY_REFOUND_SURVIVING_DATA_H

#include "store/apply/apply.h"

/* A user starts the restored cluster. Returns true if its nodes are asked first, and then the
 * restores are released with the last report. */
bool surviving_data_ask(struct apply *apply);

/* Decide and release the restores, if the nodes have been asked and none is still to report. */
void surviving_data_decide(struct apply *apply);

#endif
