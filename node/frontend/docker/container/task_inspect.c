/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/task_inspect.h"

static void put(json_t *object, const char *key, json_t *value)
{
    json_object_set_new(object, key, value);
}

/* An image cannot claim to be placed or named by Wherry. */
static void show_image(const struct image_record *image, json_t *config)
{
    json_t *labels = json_object_get(config, "Labels");
    for (size_t i = 0; i < image->labels_n; i++) {
        const char *text = str_or_empty(image->labels[i]);
        size_t len = strcspn(text, "=");
        if (text[len] && !json_object_getn(labels, text, len) && !str_starts(text, "wherry.") &&
            !str_starts(text, "com.docker.compose."))
            json_object_setn_new(labels, text, len, docker_json_text(text + len + 1));
    }
    for (size_t i = 0; i < image->volumes_n; i++)
        put(json_object_get(config, "Volumes"), str_or_empty(image->volumes[i]), json_object());
    if (*str_or_empty(image->stop_signal) && !*docker_json_string(config, "StopSignal"))
        put(config, "StopSignal", docker_json_text(image->stop_signal));
}

void task_inspect_show(struct daemon *d, const struct docker_container *c,
                       const struct image_record *image, json_t *container)
{
    char id[DOCKER_ID_TEXT];
    if (spec_is_standalone(&c->spec))
        return;
    if (image)
        show_image(image, docker_json_get(container, "Config"));
    if (task_beside(&c->task) == 0)
        return;
    json_t *host = docker_json_get(container, "HostConfig");
    docker_container_id(d, "container", task_beside(&c->task), id);
    if (c->task.network_task != 0)
        put(host, "NetworkMode", json_sprintf("container:%s", id));
    if (*str_or_empty(c->spec.pid_of))
        put(host, "PidMode", json_sprintf("container:%s", id));
    if (*str_or_empty(c->spec.ipc_of))
        put(host, "IpcMode", json_sprintf("container:%s", id));
}
