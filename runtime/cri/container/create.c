/* SPDX-License-Identifier: Apache-2.0 */
/* The CRI calls CreateContainer and StartContainer (lifecycle.h). */
#include "base/base.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/container/cri_record.h"
#include "runtime/cri/container/image_volumes.h"
#include "runtime/cri/container/lifecycle.h"
#include "runtime/cri/container/status.h"
#include "runtime/cri/image/cri_image.h"
#include "runtime/cri/pod/record_file.h"
#include "runtime/cri/pod/sandbox_addresses.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/table.h"
#include "runtime/image/image.h"

#include <sys/stat.h>

enum {
    ONLY_RUN = 1,
};

static int check_ready(const struct sandbox_entry *sandbox, struct err *err)
{
    if (sandbox_phase(sandbox) != SANDBOX_READY)
        return err_set(err, ERR_CONFLICT, "sandbox %.12s is not ready", sandbox->sandbox.id);
    return 0;
}

/* The path at which @own mounts a directory that both containers can write to, or NULL. */
static const char *find_common_volume(const CRI(ContainerConfig) *own,
                                      const CRI(ContainerConfig) *other)
{
    struct stat st;
    for (size_t i = 0; i < own->n_mounts; i++)
        for (size_t k = 0; k < other->n_mounts; k++) {
            const CRI(Mount) *a = own->mounts[i], *b = other->mounts[k];
            if (!a->readonly && !b->readonly && str_equal(a->host_path, b->host_path) &&
                mount_probe(a->host_path, &(struct err){0}) == 0 && stat(a->host_path, &st) == 0 &&
                S_ISDIR(st.st_mode))
                return a->container_path;
        }
    return NULL;
}

/* gVisor keeps the file locks of each container apart, so two writers would corrupt a database. */
static int check_gvisor_writers(const struct container_entry *entry,
                                const struct cri_container *other, struct err *err)
{
    const struct oci_runtime *oci;
    if (!entry->sandbox->guest || cri_container_status(other).state != CRI_RUNNING)
        return 0;
    if (oci_find(entry->sandbox->pods->rt, entry->sandbox->runtime, &oci, err) < 0)
        return err->code;
    const char *path = oci->vm ? NULL : find_common_volume(entry->container.config, other->config);
    return path ? err_set(err, ERR_UNSUPPORTED,
                          "container %.40s writes to the volume at %.50s too, and gVisor's file "
                          "locks do not hold between containers; make one of the mounts readOnly",
                          other->config->metadata->name, path)
                : 0;
}

static int check_sibling(const struct container_entry *entry, const struct cri_container *other,
                         struct err *err)
{
    const CRI(ContainerMetadata) *own = entry->container.config->metadata;
    const CRI(ContainerMetadata) *name = other->config->metadata;
    if (str_equal(name->name, own->name) && name->attempt == own->attempt)
        return err_set(err, ERR_EXISTS, "attempt %u of container %.64s already exists, with ID %s",
                       own->attempt, own->name, other->id);
    /* Without a guest each has its own kernel, and two kernels cannot share the pod's address. */
    if (entry->sandbox->sandbox.isolated && !entry->sandbox->guest &&
        cri_container_status(other).state == CRI_RUNNING)
        return err_set(err, ERR_UNSUPPORTED,
                       "this pod runs one container at a time, because an earlier release started "
                       "it, and %.64s is running; recreate the pod",
                       name->name);
    return check_gvisor_writers(entry, other, err);
}

static int check_siblings(const struct container_entry *entry, struct err *err)
{
    struct cri_container **list = table_containers_of(entry->sandbox);
    int rv = 0;
    for (size_t i = 0; list[i] && rv == 0; i++)
        if (list[i] != &entry->container)
            rv = check_sibling(entry, list[i], err);
    cri_container_list_free(list);
    return rv;
}

static int find_image(struct cri *cri, struct container_entry *entry, struct image *image,
                      struct err *err)
{
    const CRI(ContainerConfig) *config = entry->container.config;
    if (cri_image_find(cri, config->image->image, image, err) < 0)
        return err->code;
    entry->container.image_id = arena_string(&entry->arena, image->digest);
    entry->image_ref = cri_image_repo_digest(cri, &entry->arena, image);
    if (config->n_command + config->n_args == 0 && !(image->entrypoint && *image->entrypoint) &&
        !(image->cmd && *image->cmd))
        return err_set(err, ERR_INVALID,
                       "the image has no ENTRYPOINT or CMD; give the container a command");
    return 0;
}

static int create(struct cri_call *call, struct container_entry *entry,
                  const CRI(ContainerConfig) *config, struct err *err)
{
    const struct cri_sandbox *sandbox = entry->container.sandbox;
    struct container_spec spec = {0};
    __attribute__((cleanup(image_release))) struct image image = {0};
    cleanup_free char *dir = container_data_dir(call->cri->rt, entry->container.core_id);
    struct spec_draft draft = {.arena = call->arena,
                               .config = config,
                               .isolated = sandbox->isolated,
                               .may_be_privileged =
                                   sandbox->config->linux_->security_context->privileged,
                               .apparmor_profile = call->cri->options.apparmor_profile,
                               .volumes_dir = arena_printf(call->arena, "%s/volumes", dir),
                               .sandbox = entry->sandbox,
                               .ids = sandbox_id_mapping(entry->sandbox),
                               .spec = &spec};
    if (check_ready(entry->sandbox, err) < 0 || check_siblings(entry, err) < 0 ||
        find_image(call->cri, entry, &image, err) < 0 ||
        oci_find(call->cri->rt, entry->sandbox->runtime, &draft.oci, err) < 0)
        return err->code;
    draft.image_volumes = image.volumes;
    if (container_config_translate(&draft, entry, err) < 0)
        return err->code;
    entry->container.log_path = arena_string(&entry->arena, spec.pod.log_path);
    cri_record_label(entry, call->arena, &spec);
    int rv = container_create(call->cri->rt, &spec, err);
    if (rv == 0)
        rv = container_config_create_volumes(&draft, err);
    if (rv == 0)
        rv = image_volumes_create(call->cri, entry, &spec, err);
    /* It may have failed after the container got its name. */
    if (rv < 0 && container_remove(call->cri->rt, spec.id, &(struct err){0}) == 0)
        image_volumes_release(entry);
    return rv;
}

int cri_create_container(struct cri_call *call, const CRI(CreateContainerRequest) *request,
                         CRI(CreateContainerResponse) *response, struct err *err)
{
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    CRI(ContainerConfig) *config = CRI_OR_EMPTY(call->arena, request->config);
    container_config_complete(call->arena, config);
    if (!*config->metadata->name)
        return err_set(err, ERR_INVALID, "missing container name (config.metadata.name)");
    if (!*config->image->image)
        return err_set(err, ERR_INVALID, "missing image (config.image.image)");
    if (cri_sandbox_find(call->cri->pods, request->pod_sandbox_id, &sandbox, err) < 0)
        return err->code;
    struct container_entry *entry = container_entry_new(sandbox_entry_of(sandbox), NULL);
    cleanup_container struct cri_container *container = &entry->container;
    CRI(ContainerConfig) kept = *config;
    kept.n_envs = 0; /* they hold secrets, and only the core needs them */
    container->config = CRI_CLONE(&entry->arena, &kept);
    container->created_ns = record_file_now_ns();
    entry->resources = container->config->linux_->resources;
    SCOPED_LOCK(&entry->sandbox->busy);
    if (create(call, entry, config, err) < 0)
        return err->code;
    table_add_container(entry);
    response->container_id = arena_string(call->arena, container->id);
    return 0;
}

int cri_start_container(struct cri_call *call, const CRI(StartContainerRequest) *request,
                        CRI(StartContainerResponse) *response, struct err *err)
{
    (void)response;
    cleanup_container struct cri_container *container = NULL;
    if (cri_container_find(call->cri->pods, request->container_id, &container, err) < 0)
        return err->code;
    struct container_entry *entry = container_entry_of(container);
    SCOPED_LOCK(&entry->sandbox->busy);
    SCOPED_LOCK(&entry->syncing);
    if (entry->removed)
        return err_set(err, ERR_NOTFOUND, "no such container: %s", container->id);
    if (!status_sync(entry) || entry->status.state != CRI_CREATED)
        return err_set(err, ERR_CONFLICT, "container %.12s %s", container->id,
                       entry->status.state == CRI_EXITED ? "has exited" : "is already started");
    if (check_ready(entry->sandbox, err) < 0 || check_siblings(entry, err) < 0)
        return err->code;
    int rv = sandbox_addresses_restore(entry->sandbox, err);
    if (rv == 0)
        rv = image_volumes_mount(entry, err);
    if (rv == 0)
        rv = container_start(call->cri->rt, container->core_id, ONLY_RUN, err);
    sandbox_files_unmount_images(entry->sandbox);
    if (rv == 0) {
        status_sync(entry);
        return 0;
    }
    status_fail_start(entry, err->msg + err->prefix_len);
    /* To a client, NotFound would say that the container is gone. */
    return err->code = rv == ERR_NOTFOUND ? ERR_FAILED : rv;
}
