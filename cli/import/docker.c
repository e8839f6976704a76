/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/docker.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "base/text/base64.h"
#include "base/text/json_path.h"
#include "cli/compose/ingress/traefik.h"
#include "cli/import/import_command.h"
#include "store/model.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <net/if.h>
#include <sys/stat.h>
#include <unistd.h>

static int inspect_all(const char *kind, json_t **ret, struct err *err)
{
    cleanup_buf struct buf ids = BUF_INIT;
    cleanup_buf struct buf text = BUF_INIT;
    struct step inspect = {0};
    int rv = import_command_run(
        STEP("docker", kind, "ls", str_equal(kind, "container") ? "-qa" : "-q"), &ids, err);
    if (rv < 0 || ids.len == 0)
        return rv;
    import_command_add(&inspect, STEP("docker", kind, "inspect", "--"));
    for (char *rest = ids.data, *id; (id = strsep(&rest, "\n")) && *id;)
        import_command_add(&inspect, STEP(id));
    rv = import_command_run(inspect.words, &text, err);
    free(inspect.words);
    /* It fails if one has gone since the list was made, but still prints the others. */
    *ret = json_loadb(str_or_empty(text.data), text.len, 0, NULL);
    if (json_array_size(*ret) > 0)
        return 0;
    return rv < 0
               ? rv
               : err_set(err, ERR_CORRUPT, "'docker %s inspect' did not print a JSON array", kind);
}

int docker_read(struct docker *docker, struct err *err)
{
    cleanup_buf struct buf manager = BUF_INIT;
    if (inspect_all("container", &docker->containers, err) < 0 ||
        inspect_all("image", &docker->images, err) < 0 ||
        inspect_all("volume", &docker->volumes, err) < 0 ||
        inspect_all("network", &docker->networks, err) < 0 ||
        import_command_run(STEP("docker", "info", "-f", "{{.Swarm.ControlAvailable}}"), &manager,
                           err) < 0)
        return err_wrap(err, "query Docker");
    if (!str_equal(manager.data, "true\n"))
        return 0;
    if (inspect_all("service", &docker->services, err) < 0 ||
        inspect_all("config", &docker->configs, err) < 0)
        return err_wrap(err, "query the Swarm");
    return 0;
}

void docker_release(struct docker *docker)
{
    json_decref(docker->containers);
    json_decref(docker->images);
    json_decref(docker->volumes);
    json_decref(docker->networks);
    json_decref(docker->services);
    json_decref(docker->configs);
    *docker = (struct docker){0};
}

json_t *inspected_get(const json_t *object, const char *path)
{
    return json_path_get(object, path, JSON_PATH_SLASHES, NULL);
}

const char *inspected_text(const json_t *object, const char *path)
{
    return str_or_empty(json_string_value(inspected_get(object, path)));
}

json_t *inspected_find(const json_t *array, const char *path, const char *text)
{
    json_t *object;
    JSON_EACH (object, array)
        if (str_equal(inspected_text(object, path), text))
            return object;
    return NULL;
}

bool docker_runs(const json_t *container)
{
    return inspected_get(container, "State/Running") == json_true();
}

const char *docker_name_of(const json_t *container)
{
    const char *name = inspected_text(container, "Name");
    return name + (*name == '/');
}

json_t *docker_endpoint(const json_t *container, const json_t *network)
{
    return json_object_get(inspected_get(container, "NetworkSettings/Networks"),
                           inspected_text(network, "Name"));
}

json_t *docker_subnet(const json_t *network, bool six)
{
    json_t *config;
    JSON_EACH (config, inspected_get(network, "IPAM/Config"))
        if (strchr(inspected_text(config, "Subnet"), six ? ':' : '.'))
            return config;
    return NULL;
}

char *docker_bridge_of(const json_t *network)
{
    const char *name = inspected_text(network, "Options/com.docker.network.bridge.name");
    if (!str_equal(inspected_text(network, "Driver"), "bridge"))
        return NULL;
    return *name ? str_copy(name) : str_printf("br-%.12s", inspected_text(network, "Id"));
}

bool docker_bridge_is_here(const json_t *network)
{
    cleanup_free char *bridge = docker_bridge_of(network);
    return bridge && if_nametoindex(bridge) != 0;
}

bool docker_runs_traefik(const json_t *container)
{
    return docker_runs(container) && traefik_is_image(inspected_text(container, "Config/Image"));
}

const char *docker_project_of(const json_t *container)
{
    /* A container inherits labels from an image that Compose built, but never "oneoff". */
    if (str_equal(inspected_text(container, "Config/Labels/com.docker.compose.oneoff"), "False"))
        return inspected_text(container, "Config/Labels/" LABEL_PROJECT);
    return inspected_text(container, "Config/Labels/" LABEL_STACK);
}

const char *docker_service_of(const json_t *container)
{
    const char *name = inspected_text(container, "Config/Labels/com.docker.swarm.service.name");
    return *name ? docker_short_name(docker_project_of(container), name)
                 : inspected_text(container, "Config/Labels/com.docker.compose.service");
}

const char *docker_short_name(const char *stack, const char *name)
{
    size_t len = strlen(stack);
    return str_starts(name, stack) && name[len] == '_' ? name + len + 1 : name;
}

bool docker_config(const struct docker *docker, const char *name, struct buf *out)
{
    const char *text =
        inspected_text(inspected_find(docker->configs, "Spec/Name", name), "Spec/Data");
    return *text && base64_decode(text, out);
}

/* The container's files are a stranger's: links stay inside, and only a plain file is opened. */
static bool read_inside(const json_t *container, const char *path, struct buf *out)
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    struct stat st;
    struct err err;
    /* With a Docker on another machine the number would be some other process's. */
    if (!docker_runs(container) || !file_exists(inspected_text(container, "HostnamePath")))
        return false;
    cleanup_free char *root =
        str_printf("/proc/%lld/root", json_integer_value(inspected_get(container, "State/Pid")));
    cleanup_close int root_fd = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int fd = open_resolved(root_fd, path, &how);
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return false;
    cleanup_free char *opened = str_printf("/proc/self/fd/%d", fd);
    return file_read(opened, CONTENT_BYTES_MAX, out, &err) == 0;
}

bool docker_secret(const struct docker *docker, const char *name, struct buf *out)
{
    json_t *container;
    JSON_EACH (container, docker->containers) {
        const char *id = inspected_text(container, "Config/Labels/com.docker.swarm.service.id");
        json_t *service = inspected_find(docker->services, "ID", id);
        json_t *secrets = inspected_get(service, "Spec/TaskTemplate/ContainerSpec/Secrets");
        const char *file = inspected_text(inspected_find(secrets, "SecretName", name), "File/Name");
        cleanup_free char *path = str_printf("%s%s", *file == '/' ? "" : "/run/secrets/", file);
        if (*file && read_inside(container, path, out))
            return true;
    }
    return false;
}
