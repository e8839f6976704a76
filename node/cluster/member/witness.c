/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/witness.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "node/common/daemon.h"

#include <errno.h>
#include <unistd.h>

static char *path_of(const struct daemon *d, const char *name)
{
    return str_printf("%s/identity/%s", d->data_dir, name);
}

int witness_open(struct daemon *d, struct err *err)
{
    cleanup_free char *note = path_of(d, "witness");
    cleanup_free char *member = path_of(d, "member");
    cleanup_free char *lock = str_printf("%s/lock", d->data_dir);
    bool was = file_exists(note);
    d->witness = d->options.witness;
    if (file_exists(member)) {
        if (d->options.witness && !was)
            return err_set(
                err, ERR_INVALID,
                "this node joined its cluster as a full node and cannot become a witness: start it "
                "without --witness, run 'wherry node leave', and join again");
        if (!d->options.witness && was)
            log_info("node", "this node joined as a witness and remains one");
        d->witness = was;
    }
    return d->witness ? file_lock(lock, &d->lock_fd, err) : 0;
}

int witness_note(const struct daemon *d, struct err *err)
{
    cleanup_free char *note = path_of(d, "witness");
    if (d->witness)
        return file_write(note, "", 0, 0600, err);
    if (unlink(note) < 0 && errno != ENOENT)
        return err_errno(err, errno, "remove %s", note);
    return 0;
}
