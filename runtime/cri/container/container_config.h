/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_config - translate a CRI ContainerConfig into a container_spec for Wherry's container
 * runtime.
 *
 * A spec that is built here owns no memory: it points into the config and into an arena. The
 * functions return ERR_UNSUPPORTED for a setting that cannot be honored, and ERR_INVALID for a
 * malformed setting.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_CONTAINER_CONFIG_H
#define WHERRY_RUNTIME_CRI_CONTAINER_CONTAINER_CONFIG_H

#include "runtime/cri/common/cri_message.h"

struct container_entry;
struct container_spec;
struct oci_runtime;
struct sandbox_entry;

/* The inputs of one translation, and the spec that it fills in. */
struct spec_draft {
    struct arena *arena;
    const CRI(ContainerConfig) *config; /* has been through container_config_complete() */
    const struct oci_runtime *oci;
    bool isolated;                /* the container runs in gVisor or a virtual machine */
    bool may_be_privileged;       /* the pod sandbox allows privileged containers */
    const char *apparmor_profile; /* the node's default; NULL: the built-in one */
    char *const *image_volumes;   /* the image's VOLUMEs, NULL-terminated; may be NULL */
    const char *volumes_dir;      /* holds the image's volumes; removed with the container */
    const struct sandbox_entry *sandbox;
    const CRI(IDMapping) *ids; /* the mapping of the pod's user namespace; NULL if it has none */
    struct container_spec *spec;
};

/* Add empty metadata, image, resources and security context messages to @config where they are
 * missing. */
void container_config_complete(struct arena *arena, CRI(ContainerConfig) *config);

/* Fill in the zeroed @draft->spec for the new container @entry. Only the label that stores the
 * container's CRI record is left for the caller to add. Blocking. */
int container_config_translate(const struct spec_draft *draft, const struct container_entry *entry,
                               struct err *err);

/* --- parts of the translation ----------------------------------------------------------------- */

/* Set the parts of @spec that are the same for all containers of the pod @entry, and for the holder
 * of its guest. */
void container_config_of_pod(struct arena *arena, const struct sandbox_entry *entry,
                             struct container_spec *spec);

/* Set the spec's user, groups, capabilities, security profiles, and masked and read-only paths. May
 * read a seccomp profile from disk. Defined in security.c. */
int container_config_security(const struct spec_draft *draft, struct err *err);

/* Set the spec's mounts and devices. @resolv_conf is mounted too, unless the config mounts its own
 * resolv.conf. A missing host path is created as a directory, because hostPath volumes without a
 * type rely on that. Defined in mounts.c. */
int container_config_mounts(const struct spec_draft *draft, const char *resolv_conf,
                            struct err *err);

/* Create the directories of the image's volumes. Call this once the container exists. Defined in
 * mounts.c. */
int container_config_create_volumes(const struct spec_draft *draft, struct err *err);

/* Set the limits of @spec from @resources. Pure. Defined in resources.c. */
void container_config_resources(struct arena *arena, const CRI(LinuxContainerResources) *resources,
                                struct container_spec *spec);

/* Copy the fields that are set in @change to @resources, which is allocated in @arena. Returns
 * which fields were set, as bits of enum container_update_field. Pure. Defined in resources.c. */
unsigned container_config_merge_resources(struct arena *arena,
                                          CRI(LinuxContainerResources) *resources,
                                          const CRI(LinuxContainerResources) *change);

#endif
