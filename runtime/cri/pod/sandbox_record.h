/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_record - a sandbox on disk: DATA_DIR/sandboxes/ID.json.
 *
 * It is written before anything else of the sandbox exists, and removed last. It does not say
 * whether the sandbox is ready, because that ends with a reboot (sandbox_files.h). Blocking.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_RECORD_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_RECORD_H

struct err;
struct sandbox_entry;

#define SANDBOX_RECORD_SUFFIX ".json"

/* Write or remove the record of @entry, durably. */
int sandbox_record_save(const struct sandbox_entry *entry, struct err *err);
int sandbox_record_remove(const struct sandbox_entry *entry, struct err *err);

/* Fill in the new @entry from its record. ERR_CORRUPT if that is damaged. */
int sandbox_record_load(struct sandbox_entry *entry, struct err *err);

#endif
