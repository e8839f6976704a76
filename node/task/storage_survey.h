/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_survey - keep this node's records of storage (runtime/volume/identity.h) up to date.
 *
 * A power cut may follow the first write to a volume at once, so empty storage is watched with
 * inotify instead of being polled. The directory of the records is watched too: whoever writes one
 * has it watched and copied to the cluster's state without saying so. Storage from before there
 * were records is adopted when the daemon starts. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SURVEY_H
#define WHERRY_NODE_TASK_STORAGE_SURVEY_H

#include <stdint.h>

struct daemon;
struct storage_survey;

/* Start. @d must have a runtime and the state. */
struct storage_survey *storage_survey_new(struct daemon *d);

/* The inotify descriptor for storage_identity_survey(), or -1. The survey owns it. */
int storage_survey_fd(const struct storage_survey *survey);

#endif
