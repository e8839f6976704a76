/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cni_config - a network configuration of the Container Network Interface (SPEC.md 1.1, section 1).
 *
 * A configuration is always a list here: {"cniVersion", "name", "plugins": [...]}. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_CNI_CNI_CONFIG_H
#define WHERRY_RUNTIME_CRI_CNI_CNI_CONFIG_H

#include <jansson.h>

struct err;

enum {
    CNI_BYTES_MAX = 1 << 20, /* the largest configuration file, and the largest plugin output */
    CNI_PLUGINS_MAX = 32,
};

/* Parse a configuration list, or the configuration of a single plugin. UTF-16, a byte order mark
 * and CR LF line endings are accepted. Returns a new list, or NULL with ERR_INVALID. Pure. */
json_t *cni_config_parse(const char *text, size_t len, struct err *err);

/* Read the first of the *.conflist, *.conf and *.json files in @dir, by name, and check that its
 * plugins are in @bin_dirs. A broken file is an error and is not skipped, because the next file may
 * describe a network without the cluster's policies. Returns a new list, or NULL with
 * ERR_UNAVAILABLE. */
json_t *cni_config_load(const char *dir, char *const *bin_dirs, struct err *err);

/* Return the path of the plugin @type, searching the NULL-terminated @bin_dirs. The caller frees
 * the path. Returns NULL with ERR_UNAVAILABLE if the plugin is not found. */
char *cni_plugin_path(char *const *bin_dirs, const char *type, struct err *err);

/* Return, as a new object, the input for the stdin of plugin @index of @list. The input holds the
 * plugin's configuration, the entries of @capabilities that the plugin declares, and the @previous
 * result, which may be NULL. Pure. */
json_t *cni_plugin_input(const json_t *list, size_t index, const json_t *capabilities,
                         json_t *previous);

/* Return true if the CNI version of @list is 0.4.0 or later, where DEL must be given the result of
 * ADD. Pure. */
bool cni_config_caches_result(const json_t *list);

#endif
