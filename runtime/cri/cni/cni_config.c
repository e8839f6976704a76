/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/cni/cni_config.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/text_decode.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

/* Oldest first. */
static const char *const versions[] = {"0.1.0", "0.2.0", "0.3.0", "0.3.1",
                                       "0.4.0", "1.0.0", "1.1.0"};

static int version_rank(const char *version)
{
    for (size_t i = 0; i < ARRAY_SIZE(versions); i++)
        if (str_equal(versions[i], version))
            return (int)i;
    return -1;
}

static const char *text_of(const json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

bool cni_config_caches_result(const json_t *list)
{
    return version_rank(text_of(list, "cniVersion")) >= version_rank("0.4.0");
}

/* The newest that the file offers and we know, or NULL. */
static const char *choose_version(const json_t *file)
{
    const json_t *offered = json_object_get(file, "cniVersions");
    const char *single = text_of(file, "cniVersion");
    int best = !*single && json_array_size(offered) == 0 ? 0 : version_rank(single);
    for (size_t i = 0; i < json_array_size(offered); i++) {
        int rank = version_rank(json_string_value(json_array_get(offered, i)));
        best = rank > best ? rank : best;
    }
    return best < 0 ? NULL : versions[best];
}

/* Both a network's name and a plugin's type become file names. */
static bool is_name(const char *name)
{
    for (const char *c = name; *c; c++)
        if (!isalnum((unsigned char)*c) && (c == name || !strchr("_.-", *c)))
            return false;
    return *name != '\0';
}

static int check_plugins(const json_t *plugins, struct err *err)
{
    size_t n = json_array_size(plugins);
    if (n == 0 || n > CNI_PLUGINS_MAX)
        return err_set(err, ERR_INVALID, "\"plugins\" must be a list of 1 to %d plugins",
                       CNI_PLUGINS_MAX);
    for (size_t i = 0; i < n; i++)
        if (!is_name(text_of(json_array_get(plugins, i), "type")))
            return err_set(err, ERR_INVALID, "plugin %zu: \"type\" must be the name of a program",
                           i + 1);
    return 0;
}

json_t *cni_config_parse(const char *text, size_t len, struct err *err)
{
    cleanup_buf struct buf plain = BUF_INIT;
    json_error_t why;
    text_decode(text, len, &plain);
    json_auto_t *file = json_loadb(str_or_empty(plain.data), plain.len, 0, &why);
    if (!file) {
        err_set(err, ERR_INVALID, "line %d: %s", why.line, why.text);
        return NULL;
    }
    json_t *listed = json_object_get(file, "plugins");
    json_auto_t *plugins = listed ? json_incref(listed) : json_pack("[O]", file);
    const char *version = choose_version(file);
    if (!is_name(text_of(file, "name")))
        err_set(err, ERR_INVALID, "\"name\" must consist of letters, digits, '_', '.' and '-'");
    else if (!version)
        err_set(err, ERR_INVALID, "unsupported cniVersion '%.20s': expected %s to %s",
                text_of(file, "cniVersion"), versions[0], versions[ARRAY_SIZE(versions) - 1]);
    else if (check_plugins(plugins, err) == 0)
        return json_pack("{s:s, s:s, s:O}", "cniVersion", version, "name", text_of(file, "name"),
                         "plugins", plugins);
    return NULL;
}

char *cni_plugin_path(char *const *bin_dirs, const char *type, struct err *err)
{
    cleanup_buf struct buf tried = BUF_INIT;
    for (char *const *dir = bin_dirs; *dir; dir++) {
        cleanup_free char *path = str_printf("%s/%s", *dir, type);
        struct stat st;
        if (stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0)
            return steal(&path);
        buf_printf(&tried, "%s%s", tried.len > 0 ? " or " : "", *dir);
    }
    err_set(err, ERR_UNAVAILABLE, "CNI plugin %.40s is not in %s; install it or set --cni-bin-dir",
            type, str_or_empty(tried.data));
    return NULL;
}

static char *first_file(const char *dir, struct err *err)
{
    DIR *entries = opendir(dir);
    if (!entries && errno != ENOENT) {
        err_set(err, ERR_UNAVAILABLE, "read %s: %s", dir, strerror(errno));
        return NULL;
    }
    cleanup_free char *first = NULL;
    for (struct dirent *e; entries && (e = readdir(entries));) {
        const char *name = e->d_name;
        if (e->d_type == DT_DIR || name[0] == '.' || (first && strcmp(name, first) > 0) ||
            !(str_ends(name, ".conflist") || str_ends(name, ".conf") || str_ends(name, ".json")))
            continue;
        free(first);
        first = str_copy(name);
    }
    if (entries)
        closedir(entries);
    if (!first)
        err_set(err, ERR_UNAVAILABLE,
                "no CNI network configuration in %s; install a network add-on or add a .conflist "
                "file",
                dir);
    return first ? str_printf("%s/%s", dir, first) : NULL;
}

static int check_installed(const json_t *list, char *const *bin_dirs, struct err *err)
{
    const json_t *plugins = json_object_get(list, "plugins");
    for (size_t i = 0; i < json_array_size(plugins); i++) {
        cleanup_free char *path =
            cni_plugin_path(bin_dirs, text_of(json_array_get(plugins, i), "type"), err);
        if (!path)
            return ERR_UNAVAILABLE;
    }
    return 0;
}

json_t *cni_config_load(const char *dir, char *const *bin_dirs, struct err *err)
{
    cleanup_free char *path = first_file(dir, err);
    cleanup_buf struct buf text = BUF_INIT;
    struct err why;
    if (!path)
        return NULL;
    if (file_read(path, CNI_BYTES_MAX, &text, &why) < 0) {
        err_set(err, ERR_UNAVAILABLE, "%s", why.msg);
        return NULL;
    }
    json_auto_t *list = cni_config_parse(text.data, text.len, &why);
    if (list && check_installed(list, bin_dirs, &why) == 0)
        return steal(&list);
    err_set(err, ERR_UNAVAILABLE, "%s: %s", path, why.msg);
    return NULL;
}

json_t *cni_plugin_input(const json_t *list, size_t index, const json_t *capabilities,
                         json_t *previous)
{
    json_t *input = json_deep_copy(json_array_get(json_object_get(list, "plugins"), index));
    json_auto_t *granted = json_object();
    const char *name;
    json_t *wanted;
    json_object_foreach (json_object_get(input, "capabilities"), name, wanted)
        if (json_is_true(wanted) && json_object_get(capabilities, name))
            json_object_set(granted, name, json_object_get(capabilities, name));
    /* "capabilities" stays, as with libcni: Multus reads it. */
    if (json_object_size(granted) > 0)
        json_object_set(input, "runtimeConfig", granted);
    json_object_set(input, "cniVersion", json_object_get(list, "cniVersion"));
    json_object_set(input, "name", json_object_get(list, "name"));
    json_object_del(input, "prevResult");
    if (previous)
        json_object_set(input, "prevResult", previous);
    return input;
}
