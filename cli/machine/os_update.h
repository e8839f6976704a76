/* SPDX-License-Identifier: Apache-2.0 */
/*
 * os_update - check an update of the OS image, and install it on a node.
 *
 * An update is the directory that 'wherry machine os build' writes. The node has the last word on
 * whether it can be installed (deploy/os/slots/update.sh); the checks here only spare an upload.
 *
 * Call os_update_open() once, and then os_update_stage() and os_update_install() for each node. A
 * slot is one of the two places for a system on its disk (os_slots.h); os_reboot.h boots the new
 * one.
 */
#ifndef WHERRY_CLI_MACHINE_OS_UPDATE_H
#define WHERRY_CLI_MACHINE_OS_UPDATE_H

#include "base/digest.h"
#include "cli/machine/binaries.h"

/* It owns no memory, so it does not have to be released. */
struct os_update {
    const char *directory; /* borrowed */
    struct offer offer;    /* its architecture and the version of the image */
    char wherry[64];       /* the version of its Wherry */
    int64_t built_ms;
    int64_t bytes;
    char digest[DIGEST_TEXT]; /* of its manifest */
};

/* True when @path, which may be NULL, is meant as an update, even if that is incomplete. */
bool os_update_is_at(const char *path);

/* ERR_INVALID if @path, which may be NULL, is a file of an update instead of its directory. */
int os_update_refuse_file(const char *path, struct err *err);

/* Read the manifest in @directory, and check that the files are complete. */
int os_update_open(const char *directory, struct os_update *ret, struct err *err);

/* Send @m the update and have it checked there; no slot is written. Sets m->staged, and m->current
 * if the node runs that update. An older one is refused unless @downgrade. Any thread. */
int os_update_stage(const struct os_update *update, struct machine *m, bool downgrade,
                    struct err *err);

/* Write the staged update to the other slot of @m. The next boot is not affected yet. */
int os_update_install(struct machine *m, struct err *err);

#endif
