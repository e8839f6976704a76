/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cni_config - a network configuration of the Container Network Interface (SPEC.md 1.1, section 1).
 *
 * A configuration is always a list here: {"cniVersion", "name", "plugins": [...]}. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_CNI_CNI_CONFIG_H
#define WHERRY_RUNTIME_CRI_CNI_CNI_CONFIG_H

#include <jansson.h>
#include <stdbool.h>

struct err;

enum {
    CNI_BYTES_MAX = 1 << 20, /* of a file, and of a plugin's output */
    CNI_PLUGINS_MAX = 32,
};

/* Read a list or a single plugin's configuration, as an editor may have saved it. Returns a new
 * list, or NULL with ERR_INVALID. Pure. */
json_t *cni_config_parse(const char *text, size_t len, struct err *err);

/* Read the first of the *.conflist, *.conf and *.json files in @dir, by name, and check that its
 * plugins are in @bin_dirs. A broken file is an error, not skipped: the next one may be a network
 * without the cluster's policies. Returns a new list, or NULL with ERR_UNAVAILABLE. */
json_t *cni_config_load(const char *dir, char *const *bin_dirs, struct err *err);

/* The path of plugin @type in the NULL-terminated @bin_dirs, for the caller to free; or NULL with
 * ERR_UNAVAILABLE. */
char *cni_plugin_path(char *const *bin_dirs, const char *type, struct err *err);

/* What plugin @index of @list reads on stdin: its configuration, those of @capabilities that it
 * declares, and the @previous result, which may be NULL. Returns a new object. Pure. */
json_t *cni_plugin_input(const json_t *list, size_t index, const json_t *capabilities,
                         json_t *previous);

/* True if the version of @list gives DEL the result of ADD: 0.4.0 and later. Pure. */
bool cni_config_caches_result(const json_t *list);

#endif
