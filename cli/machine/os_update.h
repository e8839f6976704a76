/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_update - check an update of Wherry's OS image, and install it on a node.
 *
 * An update is the directory that 'wherry machine os build' writes. The node makes the final
 * decision on whether the update can be installed (deploy/os/slots/update.sh); the checks here only
 * avoid a useless upload.
 *
 * Call os_update_open() once, and then os_update_stage() and os_update_install() for each node. A
 * slot is one of a node's two A/B system partitions (os_slots.h). os_reboot.h boots the new
 * system.
 */
#ifndef WHERRY_CLI_MACHINE_OS_UPDATE_H
#define WHERRY_CLI_MACHINE_OS_UPDATE_H

#include "base/digest.h"
#include "cli/machine/binaries.h"

/* The description of an update. The struct owns no memory, so it does not have to be released. */
struct os_update {
    const char *directory; /* borrowed */
    struct offer offer;    /* the architecture and the version of the OS image */
    char wherry[64];       /* the version of Wherry in the image */
    int64_t built_ms;
    int64_t bytes;
    char digest[DIGEST_TEXT]; /* the digest of the update's manifest file */
};

/* Return true if @path is a directory with at least one of the main files of an update. @path may
 * be NULL. */
bool os_update_is_at(const char *path);

/* Fail with ERR_INVALID if @path names disk.img or root.erofs instead of the update's directory.
 * @path may be NULL. */
int os_update_refuse_file(const char *path, struct err *err);

/* Read the manifest in @directory, and check that the files are complete. */
int os_update_open(const char *directory, struct os_update *ret, struct err *err);

/* Upload the update to @m, and have the node check it. No slot is written. Sets m->staged, and also
 * m->current if the node already runs this update. An update that is older than the running system
 * is refused unless @downgrade is true. Any thread. */
int os_update_stage(const struct os_update *update, struct machine *m, bool downgrade,
                    struct err *err);

/* Write the uploaded update to the slot that @m is not running from. This does not change which
 * slot boots next. */
int os_update_install(struct machine *m, struct err *err);

#endif
