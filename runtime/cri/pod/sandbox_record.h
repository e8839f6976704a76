/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_record - store a pod sandbox's record in DATA_DIR/sandboxes/ID.json.
 *
 * The record is written before any other part of the sandbox exists, and is removed last. It does
 * not say whether the sandbox is ready, because no sandbox is ready after a reboot
 * (sandbox_files.h). Blocking.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_RECORD_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_RECORD_H

struct err;
struct sandbox_entry;

#define SANDBOX_RECORD_SUFFIX ".json"

/* Write or remove the record of @entry, durably. */
int sandbox_record_save(const struct sandbox_entry *entry, struct err *err);
int sandbox_record_remove(const struct sandbox_entry *entry, struct err *err);

/* Fill in the new @entry from its record. Returns ERR_CORRUPT if the record is damaged. */
int sandbox_record_load(struct sandbox_entry *entry, struct err *err);

#endif
