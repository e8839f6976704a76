/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/inspect_defaults.h"

#include "node/frontend/docker/container/container.h"

enum {
    SHM_BYTES = 64 << 20,
};

static const char empty_values[] =
    "{\"ResolvConfPath\":\"\",\"HostnamePath\":\"\",\"HostsPath\":\"\",\"MountLabel\":\"\","
    "\"ProcessLabel\":\"\"}";

static const char empty_host_values[] =
    "{\"ContainerIDFile\":\"\",\"VolumeDriver\":\"\",\"VolumesFrom\":null,\"Links\":null,"
    "\"SecurityOpt\":null,\"Isolation\":\"\",\"Cgroup\":\"\",\"CgroupParent\":\"\","
    "\"CpuPeriod\":0,\"CpuQuota\":0,\"CpuRealtimePeriod\":0,\"CpuRealtimeRuntime\":0,"
    "\"CpusetMems\":\"\",\"DeviceRequests\":null,\"MemorySwappiness\":null,\"Ulimits\":null,"
    "\"BlkioWeightDevice\":null,\"BlkioDeviceReadBps\":null,\"BlkioDeviceWriteBps\":null,"
    "\"BlkioDeviceReadIOps\":null,\"BlkioDeviceWriteIOps\":null}";

static const char empty_network_values[] = "{\"SandboxID\":\"\",\"SandboxKey\":\"\"}";

static void add_missing(json_t *object, const char *text)
{
    json_auto_t *values = json_loads(text, 0, NULL);
    json_object_update_missing(object, values);
}

static void complete_host(json_t *host)
{
    add_missing(host, empty_host_values);
    if (docker_int(host, "ShmSize") == 0)
        json_object_set_new(host, "ShmSize", json_integer(SHM_BYTES));
    if (!*docker_string(host, "IpcMode"))
        json_object_set_new(host, "IpcMode", json_string("private"));
    if (str_equal(docker_string(host, "NetworkMode"), "default"))
        json_object_set_new(host, "NetworkMode", json_string(SOLO_NETWORK));
}

/* An empty entrypoint stays a list where it overrides the image's. */
static void complete_config(json_t *config, const struct image_record *image)
{
    if (image->entrypoint_n == 0 && json_array_size(docker_get(config, "Entrypoint")) == 0)
        json_object_set_new(config, "Entrypoint", json_null());
    for (size_t i = 0; i < image->volumes_n; i++)
        json_object_set_new(docker_get(config, "Volumes"), str_or_empty(image->volumes[i]),
                            json_object());
}

/* Those of --mount are listed, those of --tmpfs are not. */
static void add_tmpfs_mounts(json_t *json)
{
    const json_t *mount, *given = docker_get(json, "HostConfig.Mounts");
    JSON_EACH (mount, given)
        if (str_equal(docker_string(mount, "Type"), "tmpfs"))
            json_array_append_new(docker_get(json, "Mounts"),
                                  json_pack("{ss ss ss ss sb ss}", "Type", "tmpfs", "Source", "",
                                            "Destination", docker_string(mount, "Target"), "Mode",
                                            "", "RW", !docker_bool(mount, "ReadOnly"),
                                            "Propagation", ""));
}

void docker_inspect_add_defaults(json_t *json, const struct image_record *image)
{
    add_missing(json, empty_values);
    add_missing(docker_get(json, "NetworkSettings"), empty_network_values);
    complete_host(docker_get(json, "HostConfig"));
    if (image)
        complete_config(docker_get(json, "Config"), image);
    add_tmpfs_mounts(json);
}
