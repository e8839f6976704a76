/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config - turn a ContainerConfig into the core's container_spec.
 *
 * A spec that is built here owns nothing: it points into the config and into an arena. What cannot
 * be honored is refused with ERR_UNSUPPORTED, what is malformed with ERR_INVALID.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_CONFIG_H
#define WHERRY_RUNTIME_CRI_CONTAINER_CONFIG_H

#include "runtime/cri/common/message.h"

struct container_entry;
struct container_spec;
struct oci_runtime;

/* One translation. */
struct spec_draft {
    struct arena *arena;
    const CRI(ContainerConfig) *config; /* complete */
    const struct oci_runtime *oci;
    bool isolated;
    bool may_be_privileged;       /* its sandbox says so */
    const char *apparmor_profile; /* the node's default; NULL: the built-in one */
    char *const *image_volumes;   /* the image's VOLUMEs, NULL-terminated; may be NULL */
    const char *volumes_dir;      /* where they are kept; it is removed with the container */
    struct container_spec *spec;
};

/* Give @config its metadata, image, resources and security context, where they are missing. */
void container_config_complete(struct arena *arena, CRI(ContainerConfig) *config);

/* Fill in all of the zeroed @draft->spec for the new @entry, except its label. Blocking. */
int container_config_translate(const struct spec_draft *draft, const struct container_entry *entry,
                               struct err *err);

/* --- its parts -------------------------------------------------------------------------------- */

/* security.c: user, groups, capabilities, profiles and protected paths. Reads a seccomp profile. */
int container_config_security(const struct spec_draft *draft, struct err *err);

/* mounts.c: mounts, with @resolv_conf unless they have one, and devices. A missing host path is
 * created as a directory, which hostPath volumes without a type rely on. */
int container_config_mounts(const struct spec_draft *draft, const char *resolv_conf,
                            struct err *err);

/* mounts.c: create the directories of the image's volumes, once the container exists. */
int container_config_create_volumes(const struct spec_draft *draft, struct err *err);

/* resources.c: set the limits of @spec. Pure. */
void container_config_resources(struct arena *arena, const CRI(LinuxContainerResources) *resources,
                                struct container_spec *spec);

/* resources.c: change @resources, which is in @arena, by the fields of @change that are set.
 * Returns those as bits of enum container_update_field. Pure. */
unsigned container_config_merge_resources(struct arena *arena,
                                          CRI(LinuxContainerResources) *resources,
                                          const CRI(LinuxContainerResources) *change);

#endif
