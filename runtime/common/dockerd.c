/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/dockerd.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/json_path.h"

#include <ctype.h>
#include <dirent.h>

#define COMPOSE_LABEL "Config/Labels/com.docker.compose."

enum {
    DOCKERD_FILE_MAX = 4 << 20,
};

/* Append the file @directory/@name to @out, and return its text, which is "" after an error. */
static const char *read_below(const char *directory, const char *name, struct buf *out)
{
    cleanup_free char *path = str_printf("%s/%s", directory, name);
    struct err ignored;
    return file_read(path, DOCKERD_FILE_MAX, out, &ignored) < 0 ? "" : str_or_empty(out->data);
}

static json_t *load_below(const char *directory, const char *name)
{
    cleanup_buf struct buf text = BUF_INIT;
    return json_loads(read_below(directory, name, &text), JSON_ALLOW_NUL, NULL);
}

static json_t *value_at(const json_t *json, const char *path)
{
    return json_path_get(json, path, JSON_PATH_SLASHES, NULL);
}

static const char *string_at(const json_t *json, const char *path)
{
    return str_or_empty(json_string_value(value_at(json, path)));
}

/* --- the data directory ----------------------------------------------------------------------- */

/* The value of @option among the NUL-terminated @words, or @fallback. */
static const char *option_value(const struct buf *words, const char *option, const char *fallback)
{
    const size_t len = strlen(option);
    for (size_t at = 0; at + len < words->len; at += strlen(words->data + at) + 1) {
        const char *word = words->data + at;
        if (str_starts(word, option) && (word[len] == '=' || word[len] == '\0'))
            return word + len + 1;
    }
    return fallback;
}

static char *find_data_root(const char *root)
{
    cleanup_buf struct buf pid = BUF_INIT;
    cleanup_buf struct buf words = BUF_INIT;
    cleanup_free char *command =
        str_printf("proc/%ld/cmdline", strtol(read_below(root, "run/docker.pid", &pid), NULL, 10));
    if (!str_ends(read_below(root, command, &words), "dockerd"))
        buf_reset(&words);
    json_t *config =
        load_below(root, option_value(&words, "--config-file", "etc/docker/daemon.json"));
    const char *path = option_value(&words, "--data-root", string_at(config, "data-root"));
    char *found = str_printf("%s%s", root, *path == '/' ? path : "/var/lib/docker");
    json_decref(config);
    return found;
}

/* --- containers ------------------------------------------------------------------------------- */

static bool fill_name(char *out, size_t size, const char *name)
{
    for (const char *c = name; *c; c++)
        if (!isalnum((unsigned char)*c) && !strchr("_.-", *c))
            return false;
    return *name && *name != '-' && str_fill(out, size, name);
}

/* After a power cut, the file says "running" until Docker starts again. */
static bool has_live_process(const char *root, const json_t *config)
{
    cleanup_buf struct buf groups = BUF_INIT;
    cleanup_free char *path =
        str_printf("proc/%lld/cgroup", json_integer_value(value_at(config, "State/Pid")));
    const char *id = string_at(config, "ID");
    return *id && strstr(read_below(root, path, &groups), id);
}

/* Only "unless-stopped" respects an earlier `docker stop`. */
static bool starts_with_docker(const char *directory, const json_t *config)
{
    json_t *host = load_below(directory, "hostconfig.json");
    const char *policy = string_at(host, "RestartPolicy/Name");
    const json_int_t retries =
        json_integer_value(value_at(host, "RestartPolicy/MaximumRetryCount"));
    bool starts = str_equal(policy, "always");
    if (str_equal(policy, "unless-stopped"))
        starts = value_at(config, "HasBeenManuallyStopped") != json_true();
    else if (str_equal(policy, "on-failure"))
        starts = (value_at(config, "State/Running") == json_true() ||
                  json_integer_value(value_at(config, "State/ExitCode")) != 0) &&
                 (retries == 0 || json_integer_value(value_at(config, "RestartCount")) < retries);
    json_decref(host);
    return starts && value_at(config, "HasBeenStartedBefore") != json_false();
}

static void add_if_active(struct dockerd *dockerd, const char *root, const char *directory)
{
    json_t *config = load_below(directory, "config.v2.json");
    const char *name = string_at(config, "Name");
    struct dockerd_container c = {0};
    if (str_equal(string_at(config, COMPOSE_LABEL "oneoff"), "False") &&
        fill_name(c.name, sizeof(c.name), name + (*name == '/')) &&
        fill_name(c.project, sizeof(c.project), string_at(config, COMPOSE_LABEL "project")) &&
        fill_name(c.service, sizeof(c.service), string_at(config, COMPOSE_LABEL "service"))) {
        c.running = has_live_process(root, config);
        if (c.running || starts_with_docker(directory, config))
            LIST_ADD(dockerd->containers) = c;
    }
    json_decref(config);
}

static void read_data_root(struct dockerd *dockerd, const char *root, const char *data_root)
{
    cleanup_free char *path = str_printf("%s/containers", data_root);
    DIR *dir = opendir(path);
    if (!dir)
        return;
    for (const struct dirent *entry = readdir(dir); entry; entry = readdir(dir)) {
        cleanup_free char *directory = str_printf("%s/%s", path, entry->d_name);
        if (entry->d_name[0] != '.')
            add_if_active(dockerd, root, directory);
    }
    closedir(dir);
}

static int compare_container_names(const void *a, const void *b)
{
    const struct dockerd_container *x = a, *y = b;
    return strcmp(x->name, y->name);
}

void dockerd_init(struct dockerd *dockerd, const char *root)
{
    cleanup_free char *data_root = find_data_root(root);
    cleanup_free char *snap = str_printf("%s/var/snap/docker/common/var-lib-docker", root);
    *dockerd = (struct dockerd){0};
    read_data_root(dockerd, root, data_root);
    if (!str_equal(snap, data_root))
        read_data_root(dockerd, root, snap);
    if (dockerd->containers_n > 0)
        qsort(dockerd->containers, dockerd->containers_n, sizeof(*dockerd->containers),
              compare_container_names);
}

void dockerd_release(struct dockerd *dockerd)
{
    free(dockerd->containers);
    *dockerd = (struct dockerd){0};
}
