/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_volumes - mount other images read-only into a container: Kubernetes' volumes of the type
 * "image".
 *
 * The images are chosen when the container is created, and are kept until it is removed. They are
 * mounted in the sandbox's directory only during the start, after which the container has its own
 * copies of the mounts. Blocking; the caller holds the sandbox's lock.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_IMAGE_VOLUMES_H
#define WHERRY_RUNTIME_CRI_CONTAINER_IMAGE_VOLUMES_H

#include "runtime/cri/common/cri_message.h"

struct container_entry;
struct container_spec;
struct cri;
struct sandbox_entry;

/* Return true if @mount is an image volume. */
bool mount_is_image(const CRI(Mount) *mount);

/* Return where the image of mount number @i of @config is mounted during a start, in @arena. */
char *image_volumes_mount_point(struct arena *arena, const struct sandbox_entry *sandbox,
                                const CRI(ContainerConfig) *config, size_t i);

/* Look up the images of the container @entry, which was just created from @spec, and keep them.
 * Fails if an image or its subpath does not exist. */
int image_volumes_create(struct cri *cri, const struct container_entry *entry,
                         const struct container_spec *spec, struct err *err);

/* Mount the images of @entry. Call sandbox_files_unmount_images() afterwards, even if this fails.
 */
int image_volumes_mount(const struct container_entry *entry, struct err *err);

/* Stop keeping the images of @entry, whose container has been removed. */
void image_volumes_release(const struct container_entry *entry);

#endif
