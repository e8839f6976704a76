/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cni - attach a pod to a network and detach it, by running CNI plugins (SPEC.md 1.1, section 3).
 *
 * CNI is the Container Network Interface. Its plugins are programs that connect a pod when they are
 * run with the command ADD, and disconnect it with DEL.
 *
 * An "attachment" describes the connection of one pod. It is a JSON object with all that DEL needs.
 * The caller stores it durably before ADD, and again with the result:
 *
 *     "config"        the network configuration list (cni_config.h)
 *     "args"          the value of the variable CNI_ARGS
 *     "capabilities"  what plugins may ask for: "portMappings", "bandwidth", ...
 *     "result"        the output of the last plugin; present only after a complete ADD
 *
 * Blocking; any thread. The caller must serialize the calls for one pod.
 */
#ifndef WHERRY_RUNTIME_CRI_CNI_CNI_H
#define WHERRY_RUNTIME_CRI_CNI_CNI_H

#include <jansson.h>

struct err;

enum {
    CNI_TIMEOUT_MS = 60000, /* for each plugin */
};

/* The pod to connect or disconnect, and where the plugins are. */
struct cni_target {
    char *const *bin_dirs; /* the directories that hold the plugins; NULL-terminated */
    const char *id;        /* CNI_CONTAINERID */
    const char *netns;     /* the path of the pod's network namespace; "" if it no longer exists */
    /* A file that stays locked while a plugin runs. If a plugin outlives this process, the next
     * call waits for the lock, so that the old plugin cannot allocate an address after DEL. */
    const char *lock_path;
};

/* Run ADD for each plugin in order, and set "result" of @attachment. After a failure the caller
 * must still call cni_delete(). */
int cni_add(const struct cni_target *target, json_t *attachment, struct err *err);

/* Run DEL for each plugin in reverse order, and stop at the first failure. If ADD never completed,
 * continue after a failure, so that a plugin that rejects its configuration does not keep the
 * others from cleaning up. */
int cni_delete(const struct cni_target *target, const json_t *attachment, struct err *err);

#endif
