/* SPDX-License-Identifier: Apache-2.0 */
/* What an import would do, and what it would leave behind. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/import/container_data.h"
#include "cli/import/firewall_notes.h"
#include "cli/import/import.h"
#include "cli/import/import_command.h"
#include "cli/import/imported_network.h"
#include "cli/import/project_ties.h"
#include "cli/resource/volume_copy.h"
#include "store/spec/docker_access.h"

#include <errno.h>
#include <ftw.h>

/* For the estimate: cautious figures for a small machine. */
enum {
    COPY_BYTES_PER_MS = 50000,
    COPY_FILES_PER_MS = 5,
    STOP_MS = 10000, /* Docker's grace, unless the file gives one */
    START_MS = 3000,
};

void import_remark(struct import *import, bool loss, const char *fmt, ...)
{
    cleanup_buf struct buf line = BUF_INIT;
    char ***list = loss ? &import->plan.losses : &import->plan.notes;
    size_t *n = loss ? &import->plan.losses_n : &import->plan.notes_n;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&line, fmt, args);
    va_end(args);
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*list)[i], line.data))
            return;
    ARRAY_ADD(*list, *n) = buf_take(&line);
}

struct import_item *import_find_item(const struct import_plan *plan, enum import_kind kind,
                                     const char *name)
{
    for (size_t i = 0; i < plan->items_n; i++)
        if (plan->items[i].kind == kind && str_equal(plan->items[i].name, name))
            return &plan->items[i];
    return NULL;
}

struct import_item *import_add_item(struct import_plan *plan, enum import_kind kind,
                                    const char *name)
{
    struct import_item *item = import_find_item(plan, kind, name);
    if (!item) {
        item = &LIST_ADD(plan->items);
        *item = (struct import_item){.kind = kind, .name = str_copy(name)};
    }
    return item;
}

const struct import_project *import_project_of(const struct import *import, const json_t *container)
{
    const struct import_project *p;
    IMPORT_EACH (p, import)
        if (str_equal(docker_project_of(container), p->name))
            return p;
    return NULL;
}

const struct compose_service *import_service_of(const struct import *import,
                                                const json_t *container)
{
    const struct import_project *p = import_project_of(import, container);
    for (size_t i = 0; p && i < p->compose.services_n; i++) {
        const struct compose_service *service = &p->compose.services[i];
        if (str_equal(service->written ?: service->name, docker_service_of(container)))
            return service;
    }
    return NULL;
}

/* --- volumes ---------------------------------------------------------------------------------- */

static struct {
    int64_t bytes, files;
} counted; /* nftw(3) passes no argument */

static int on_file(const char *path, const struct stat *st, int type, struct FTW *place)
{
    (void)path;
    counted.files += place->level > 0;
    counted.bytes += type == FTW_F ? st->st_size : 0;
    return type == FTW_DNR ? -1 : 0;
}

static int count(const json_t *volume, struct err *err)
{
    const char *folder = inspected_text(volume, "Mountpoint");
    counted.bytes = counted.files = 0;
    if (nftw(folder, on_file, 16, FTW_PHYS) == 0)
        return 0;
    return err_errno(err, errno, "import must run as root on the Docker host: read %s", folder);
}

static int check_destination(struct import *im, struct import_item *item, struct err *err)
{
    cleanup_of(volume_info) struct volume_info home = {0};
    cleanup_of(volume_list_reply) struct volume_list_reply here = {0};
    char *name = item->name;
    struct err none;
    int rv =
        cli_call(im->cli, "volume.inspect", &(struct volume_request){.volume = name}, &here, err);
    if (rv < 0 && rv != ERR_NOTFOUND)
        return rv;
    item->replaces = here.volumes_n > 0;
    if (!(item->replaces && here.volumes[0].home) &&
        volume_find_home(im->cli, name, &home, &none) == 0)
        return err_set_reason(err, ERR_EXISTS, REASON_VOLUME_EXISTS, name,
                              "volume %s already exists in the cluster, on %s: remove it, or set a "
                              "different 'name:' for this one in the Compose file",
                              name, home.node);
    return 0;
}

/* Plan that Docker's @volume becomes the cluster's volume @name. */
static int add_volume(struct import *im, const json_t *volume, char *name, struct err *err)
{
    const char *source = inspected_text(volume, "Name"),
               *folder = inspected_text(volume, "Mountpoint");
    json_t *other;
    if (inspected_get(volume, "Options/type")) /* NFS and its like are mounted here too */
        return 0;
    if (!str_equal(inspected_text(volume, "Driver"), "local")) {
        import_remark(im, true, "volume %s uses a volume plugin and is not copied", source);
        return 0;
    }
    struct import_item *item = import_add_item(&im->plan, IMPORT_VOLUME, name);
    if (item->source) {
        if (!str_equal(item->source, folder))
            import_remark(im, true,
                          "volume %s is not copied: another volume is already imported as %s",
                          source, name);
        return 0;
    }
    if (count(volume, err) < 0)
        return err->code;
    item->source = str_copy(folder);
    item->size_bytes = counted.bytes;
    item->away_ms = counted.bytes / COPY_BYTES_PER_MS + counted.files / COPY_FILES_PER_MS;
    if (check_destination(im, item, err) < 0)
        return err->code;
    JSON_EACH (other, im->docker.containers)
        if (docker_runs(other) && !import_project_of(im, other) &&
            inspected_find(inspected_get(other, "Mounts"), "Name", source))
            import_remark(im, true,
                          "container %s keeps using volume %s in Docker: its later writes will not "
                          "be in the copy",
                          inspected_text(other, "Name"), source);
    return 0;
}

static bool is_named(const struct mount_spec *mount)
{
    return mount->kind == MOUNT_VOLUME && *str_or_empty(mount->source);
}

/* Volumes are matched by where they are mounted, so an anonymous one can be given a name. */
static int add_mounted(struct import *im, const char *title, const struct compose_service *service,
                       const json_t *mount, struct err *err)
{
    const char *target = inspected_text(mount, "Destination");
    json_t *volume = inspected_find(im->docker.volumes, "Name", inspected_text(mount, "Name"));
    if (!volume)
        return 0;
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *ours = &service->spec.mounts[i];
        if (is_named(ours) && str_equal(ours->target, target))
            return add_volume(im, volume, ours->source, err);
    }
    if (count(volume, err) < 0)
        return err->code;
    if (counted.files > 0)
        import_remark(im, true,
                      "%s: the data in %s is not copied; to copy it, mount a named volume there in "
                      "the Compose file",
                      title, target);
    return 0;
}

/* The file has got a volume where @container had none, so that is filled from the container. */
static int add_directory(struct import *im, const json_t *container, const struct mount_spec *mount,
                         int64_t bytes, struct err *err)
{
    struct import_item *item = import_add_item(&im->plan, IMPORT_VOLUME, mount->source);
    if (item->source) {
        import_remark(im, true, "%s of container %s is not copied: volume %s gets other data",
                      mount->target, docker_name_of(container), item->name);
        return 0;
    }
    item->container = str_copy(docker_name_of(container));
    item->source = str_copy(mount->target);
    item->size_bytes = bytes;
    item->away_ms = bytes / COPY_BYTES_PER_MS;
    return check_destination(im, item, err);
}

static int add_written(struct import *im, const struct import_project *p,
                       const struct compose_service *service, const json_t *container,
                       struct err *err)
{
    const struct spec *spec = &service->spec;
    cleanup_of(written_files) struct written_files lost = {0};
    cleanup_free int64_t *bytes = mem_alloc(spec->mounts_n, sizeof(*bytes));
    cleanup_buf struct buf where = BUF_INIT, advice = BUF_INIT;
    if (container_data_find(container, spec, bytes, &lost, err) < 0)
        return err->code;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (bytes[i] == 0)
            continue;
        /* A Swarm removes the containers that it stops. */
        if (!is_named(m) || *str_or_empty(m->subpath) || p->swarm)
            import_remark(im, true,
                          "%s.%s: the files in %s are not copied to its new mount; copy "
                          "them with 'docker cp %s:%s/. DIRECTORY', and then import with --force",
                          p->name, service->name, m->target, docker_name_of(container), m->target);
        else if (add_directory(im, container, m, bytes[i], err) < 0)
            return err->code;
    }
    if (lost.directories_n == 0)
        return 0;
    written_files_describe(&lost, &where);
    const bool can_copy = !p->swarm && written_files_advise(&lost, service->name, &advice);
    import_remark(
        im, true,
        "%s.%s has written files outside its volumes, in %s (see 'docker diff %s'); %s'%s'%s",
        p->name, service->name, where.data, docker_name_of(container),
        can_copy ? "to have them copied, add " : "save them with ",
        can_copy ? advice.data : "docker cp",
        can_copy ? " to the Compose file, and do not run 'docker compose up'" : "");
    return 0;
}

/* --- services --------------------------------------------------------------------------------- */

/* The file may have changed since, or the shell that started it had other variables. */
static void compare_environment(struct import *im, const char *title,
                                const struct compose_service *service, const json_t *container)
{
    for (size_t i = 0; i < service->spec.environment_n; i++) {
        const char *ours = service->spec.environment[i];
        json_t *theirs;
        JSON_EACH (theirs, inspected_get(container, "Config/Env"))
            if (str_equal(json_string_value(theirs), ours))
                break;
        if (!theirs)
            import_remark(im, true,
                          "%s: %.*s has a different value in Docker; set the variables that it was "
                          "started with",
                          title, (int)strcspn(ours, "="), ours);
    }
}

/* Users of a proxy often connect containers to its network by hand. */
static void compare_networks(struct import *im, const struct import_project *p,
                             const struct compose_service *service, const json_t *container)
{
    const struct spec *spec = &service->spec;
    json_t *joined = inspected_get(container, "NetworkSettings/Networks"), *endpoint;
    const char *name;
    if (p->swarm || spec->networks_n == 0 || json_object_size(joined) <= spec->networks_n)
        return;
    json_object_foreach (joined, name, endpoint) {
        bool is_listed = str_equal(name, "bridge");
        for (size_t i = 0; i < spec->networks_n; i++) {
            cleanup_free char *listed = attachment_network(p->name, &spec->networks[i]);
            is_listed |= str_equal(listed, name);
        }
        if (!is_listed)
            import_remark(
                im, true,
                "%s.%s is connected to network %s in Docker; add that to the service's 'networks'",
                p->name, service->name, name);
    }
}

static int add_container(struct import *im, const struct import_project *p, const json_t *container,
                         struct err *err)
{
    cleanup_free char *name = str_printf("%s.%s", p->name, docker_service_of(container));
    const struct compose_service *service = import_service_of(im, container);
    json_t *mount;
    if (!service) {
        if (docker_runs(container))
            import_remark(
                im, true,
                "%s is running in Docker but is not in the Compose file: it may need --profile",
                name);
        return 0;
    }
    compare_environment(im, name, service, container);
    compare_networks(im, p, service, container);
    /* `docker save` changes digests, so an image that is named by one is pulled. */
    struct import_item *image = import_add_item(&im->plan, IMPORT_IMAGE, service->spec.image);
    if (!image->source && !strchr(image->name, '@')) {
        image->source = str_copy(inspected_text(container, "Image"));
        image->size_bytes = json_integer_value(
            inspected_get(inspected_find(im->docker.images, "Id", image->source), "Size"));
    }
    if (image->source && docker_runs(container) &&
        !str_equal(image->source, inspected_text(container, "Image")))
        import_remark(im, true,
                      "%s would get the version of %s that another container has; "
                      "give each version a tag of its own",
                      name, image->name);
    JSON_EACH (mount, inspected_get(container, "Mounts")) {
        if (add_mounted(im, name, service, mount, err) < 0)
            return err->code;
    }
    return add_written(im, p, service, container, err);
}

static int add_contents(struct import *im, const struct import_project *p, enum content_kind kind,
                        const struct content_ref *refs, size_t n, struct err *err)
{
    bool secret = kind == CONTENT_SECRET;
    const char *noun = secret ? "secret" : "config";
    for (size_t i = 0; i < n; i++) {
        cleanup_of(content_list_reply) struct content_list_reply there = {0};
        cleanup_buf struct buf data = BUF_INIT;
        struct content_request request = {.kind = kind, .name = refs[i].source};
        struct err none;
        bool in_file = false;
        for (size_t k = 0; k < p->compose.contents_n; k++)
            in_file |= p->compose.contents[k].kind == kind &&
                       str_equal(p->compose.contents[k].base, request.name);
        if (in_file)
            continue;
        if (cli_call(im->cli, "content.list", &request, &there, &none) == 0 && there.contents_n > 0)
            import_remark(im, false, "%s %s already exists in the cluster and will be used", noun,
                          request.name);
        else if ((secret ? docker_secret : docker_config)(&im->docker, request.name, &data))
            import_add_item(&im->plan, secret ? IMPORT_SECRET : IMPORT_CONFIG, request.name)
                ->size_bytes = (int64_t)data.len;
        else
            return err_set(err, ERR_NOTFOUND,
                           "cannot read %s %s from Docker, because no container on this machine "
                           "uses it: run 'wherry %s create %s FILE' first",
                           noun, request.name, noun, request.name);
    }
    return 0;
}

/* In a Swarm each node has a volume of its own by the same name. Only this node's is at hand. */
static int check_other_nodes(struct import *im, const char *stack, const char *service,
                             char *volume, struct err *err)
{
    cleanup_free char *name = str_printf("%s_%s", stack, service);
    cleanup_of(volume_info) struct volume_info home = {0};
    cleanup_buf struct buf tasks = BUF_INIT;
    struct err none;
    if (!inspected_find(im->docker.services, "Spec/Name", name) ||
        volume_find_home(im->cli, volume, &home, &none) == 0)
        return 0;
    if (import_command_run(STEP("docker", "service", "ps", "-q", "--no-trunc", "-f",
                                "desired-state=running", name),
                           &tasks, err) < 0)
        return err->code;
    for (char *rest = tasks.data, *id; (id = strsep(&rest, "\n")) && *id;)
        if (!inspected_find(im->docker.containers, "Config/Labels/com.docker.swarm.task.id", id))
            import_remark(im, true,
                          "%s has a task on another node, whose volume %s is not copied: copy it "
                          "first with 'wherry volume import'",
                          service, volume);
    return 0;
}

__attribute__((nonnull)) static bool is_unhealthy(const struct import *im,
                                                  const struct compose_service *service)
{
    json_t *container;
    JSON_EACH (container, im->docker.containers)
        if (docker_runs(container) && import_service_of(im, container) == service &&
            (str_equal(inspected_text(container, "State/Health/Status"), "unhealthy") ||
             inspected_get(container, "State/Restarting") == json_true()))
            return true;
    return false;
}

static int check_not_awaited(const struct import_project *p, const char *unhealthy, struct err *err)
{
    for (size_t i = 0; i < p->compose.services_n; i++) {
        const struct compose_service *other = &p->compose.services[i];
        for (size_t k = 0; k < other->spec.depends_on_n; k++) {
            const struct depends_spec *on = &other->spec.depends_on[k];
            if (on->condition == DEPENDS_HEALTHY && !on->optional &&
                str_equal(on->service, unhealthy))
                return err_set(err, ERR_CONFLICT,
                               "%s.%s would not start, because it waits for %s, which is unhealthy "
                               "in Docker: fix that service or its health check",
                               p->name, other->name, unhealthy);
        }
    }
    return 0;
}

/* Like 'docker compose up', the import runs what the file says, and not what was done by hand. */
static void compare_replicas(struct import *im, const struct import_project *p,
                             const struct compose_service *service)
{
    int64_t running = 0;
    json_t *container;
    JSON_EACH (container, im->docker.containers)
        running += docker_runs(container) && import_service_of(im, container) == service;
    if (p->swarm || service->spec.mode != MODE_REPLICATED || running == service->spec.replicas)
        return;
    if (running == 0)
        import_remark(im, false,
                      "%s.%s is not running in Docker, but the import starts it; to prevent that, "
                      "add 'scale: 0' to it",
                      p->name, service->name);
    else
        import_remark(im, false,
                      "%s.%s is scaled to %" PRId64 " in Docker, but to %" PRId64
                      " in its file; to keep that, add 'scale: %" PRId64 "' to it",
                      p->name, service->name, running, service->spec.replicas, running);
}

static int add_service(struct import *im, const struct import_project *p,
                       const struct compose_service *service, struct err *err)
{
    const struct spec *spec = &service->spec;
    const bool unhealthy = is_unhealthy(im, service);
    import_add_item(&im->plan, IMPORT_IMAGE, spec->image);
    LIST_ADD(im->plan.items) =
        (struct import_item){.kind = IMPORT_SERVICE,
                             .name = str_copy(service->name),
                             .stack = str_copy(p->compose.name),
                             .away_ms = START_MS * (spec->depends_on_n ? 2L : 1L),
                             .unhealthy = unhealthy};
    if (unhealthy && check_not_awaited(p, service->name, err) < 0)
        return err->code;
    if (unhealthy)
        import_remark(
            im, false,
            "%s.%s is unhealthy in Docker, so the import does not wait for it to be healthy",
            p->name, service->name);
    compare_replicas(im, p, service);
    if (docker_access_mount(spec))
        import_remark(
            im, false,
            "%s.%s gets Wherry's socket in place of Docker's, and sees the cluster's containers%s",
            p->name, service->name,
            docker_access_is_viewer(spec)
                ? ""
                : "; if it only reads, set 'x-wherry: {docker: viewer}' so that it is no admin");
    for (size_t i = 0; i < spec->mounts_n; i++) {
        char *source = spec->mounts[i].source;
        if (spec->mounts[i].kind == MOUNT_BIND && !mount_is_docker_socket(&spec->mounts[i]))
            import_remark(im, false, "%s.%s mounts host path %s from whichever node it runs on",
                          p->name, service->name, source);
        if (!is_named(&spec->mounts[i]))
            continue;
        json_t *volume = inspected_find(im->docker.volumes, "Name", source);
        if ((volume && add_volume(im, volume, source, err) < 0) ||
            check_other_nodes(im, p->name, service->name, source, err) < 0)
            return err->code;
    }
    if (add_contents(im, p, CONTENT_CONFIG, spec->configs, spec->configs_n, err) < 0)
        return err->code;
    return add_contents(im, p, CONTENT_SECRET, spec->secrets, spec->secrets_n, err);
}

/* All services stop together, and start when the last volume is there. */
static void estimate(struct import *im)
{
    int64_t shared_ms = 0;
    const struct import_project *p;
    IMPORT_EACH (p, im)
        for (size_t i = 0; i < p->compose.services_n; i++) {
            int64_t grace_ms = p->compose.services[i].spec.stop_grace_ms ?: STOP_MS;
            shared_ms = grace_ms > shared_ms ? grace_ms : shared_ms;
        }
    for (size_t i = 0; i < im->plan.items_n; i++)
        if (im->plan.items[i].kind == IMPORT_VOLUME)
            shared_ms += im->plan.items[i].away_ms;
    for (size_t i = 0; i < im->plan.items_n; i++)
        if (im->plan.items[i].kind == IMPORT_SERVICE)
            im->plan.items[i].away_ms += shared_ms;
}

int import_check_absent(struct import *im, const char *stack, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply there = {0};
    if (cli_brief(im->cli, "service.list", &(struct filter_request){0}, &there, err) < 0)
        return err->code;
    for (size_t i = 0; i < there.services_n; i++)
        if (str_equal(there.services[i].stack, stack))
            return err_set_reason(
                err, ERR_EXISTS, REASON_STACK_EXISTS, stack,
                "stack %s already exists in the cluster: run 'wherry rm %s' to remove it", stack,
                stack);
    return 0;
}

int import_plan(struct import *im, struct err *err)
{
    const struct import_project *p;
    json_t *container;
    IMPORT_EACH (p, im)
        if (import_check_absent(im, p->compose.name, err) < 0)
            return err->code;
    if (project_ties_sort(im, err) < 0)
        return err->code;
    /* A Swarm keeps the stopped containers of earlier versions. */
    JSON_EACH (container, im->docker.containers)
        if ((p = import_project_of(im, container)) && (!p->swarm || docker_runs(container)) &&
            add_container(im, p, container, err) < 0)
            return err->code;
    IMPORT_EACH (p, im)
        for (size_t i = 0; i < p->compose.services_n; i++)
            if (add_service(im, p, &p->compose.services[i], err) < 0)
                return err->code;
    if (imported_network_plan_all(im, err) < 0)
        return err->code;
    project_ties_remark(im);
    firewall_notes_add(im);
    estimate(im);
    return 0;
}
