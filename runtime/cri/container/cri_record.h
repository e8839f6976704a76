/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_record - store a pod's container on disk.
 *
 * The fields that never change are a label in the container's spec, so one durable write creates
 * both. The fields that change are in a file among the container's files in the runtime core
 * (runtime/container). Blocking.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_CRI_RECORD_H
#define WHERRY_RUNTIME_CRI_CONTAINER_CRI_RECORD_H

struct arena;
struct container_entry;
struct container_spec;
struct cri_container;
struct cri_pods;
struct err;

/* Give @spec the label that describes @entry. It is allocated in @arena. */
void cri_record_label(const struct container_entry *entry, struct arena *arena,
                      struct container_spec *spec);

/* Read the container @core_id into a new entry. ERR_CORRUPT if its record is damaged, ERR_NOTFOUND
 * if its sandbox is not in the table. */
int cri_record_load(struct cri_pods *pods, const char *core_id,
                    struct cri_container **ret_container, struct err *err);

/* Write the status and resources of @entry; without @durable a power cut may lose them. The caller
 * holds its lock for syncing. */
int cri_record_save_status(const struct container_entry *entry, bool durable, struct err *err);

#endif
