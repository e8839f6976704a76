/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_probe - open an off-site backup repository from a node, and measure what that node
 * would back up.
 *
 * The callback comes exactly once, perhaps before the function returns. Loop thread.
 */
#ifndef WHERRY_NODE_API_BACKUP_OFFSITE_PROBE_H
#define WHERRY_NODE_API_BACKUP_OFFSITE_PROBE_H

#include "cluster/api/api_offsite.h"

struct daemon;

/* The result of a probe. It is valid only during the callback, and only if err->code is 0. */
struct offsite_probed {
    struct offsite_probe_reply reply;
    bool created; /* the probe has created the repository */
    /* the credentials cannot delete backups; set only by a local probe */
    bool append_only;
    char *known_hosts; /* the host keys that an SFTP server presented, if @access had none */
};

typedef void (*offsite_probe_cb)(void *arg, const struct err *err,
                                 const struct offsite_probed *probed);

/* Probe from this node. With @create, a missing repository is created. @access is copied. */
void offsite_probe_here(struct daemon *d, const struct offsite_access *access, bool create,
                        offsite_probe_cb cb, void *arg);

/* Probe from the node @node_id. A missing repository is not created. */
void offsite_probe_there(struct daemon *d, int64_t node_id, const struct offsite_access *access,
                         offsite_probe_cb cb, void *arg);

#endif
