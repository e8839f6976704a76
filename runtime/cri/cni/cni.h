/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cni - attach a pod to a network and detach it, by running CNI plugins (SPEC.md 1.1, section 3).
 *
 * An attachment is a JSON object with all that DEL needs. The caller stores it durably before ADD,
 * and again with the result:
 *
 *     "config"        the list (cni_config.h)
 *     "args"          CNI_ARGS
 *     "capabilities"  what plugins may ask for: "portMappings", "bandwidth", ...
 *     "result"        of the last plugin; only after a complete ADD
 *
 * Blocking; any thread. Calls for one pod are the caller's to serialize.
 */
#ifndef WHERRY_RUNTIME_CRI_CNI_CNI_H
#define WHERRY_RUNTIME_CRI_CNI_CNI_H

#include <jansson.h>

struct err;

enum {
    CNI_TIMEOUT_MS = 60000, /* for each plugin */
};

struct cni_target {
    char *const *bin_dirs; /* NULL-terminated */
    const char *id;        /* CNI_CONTAINERID */
    const char *netns;     /* "": it is gone */
    /* A file that plugins keep locked. One that outlives this process is waited for by the next
     * call, so that it cannot allocate an address after DEL. */
    const char *lock_path;
};

/* Run ADD for each plugin in order, and set "result" of @attachment. After a failure the caller
 * must still call cni_delete(). */
int cni_add(const struct cni_target *target, json_t *attachment, struct err *err);

/* Run DEL for each plugin in reverse. It stops at the first failure, unless ADD never completed:
 * then a plugin that rejects its configuration must not keep the others from cleaning up. */
int cni_delete(const struct cni_target *target, const json_t *attachment, struct err *err);

#endif
