/* SPDX-License-Identifier: Apache-2.0 */
/*
 * images - the CRI's ImageService on the runtime core's images (runtime/image/image.h).
 *
 * An image's id is the digest of its manifest. It is in use while the core has a container of it,
 * running or not. The kubelet decides when unused images go. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_IMAGE_IMAGES_H
#define WHERRY_RUNTIME_CRI_IMAGE_IMAGES_H

#include "runtime/cri/common/call.h"

struct image;

/* Check and apply the options about registries, and load the archives of --import. An archive that
 * cannot be loaded is only logged: the node's other pods do not need it. */
int cri_images_open(struct cri *cri, struct err *err);

/* Find @ref with its config: a name, NAME@DIGEST, or an id, which may be shortened or lack
 * "sha256:". image_release() the result. ERR_NOTFOUND; ERR_CORRUPT if it is damaged. */
int cri_image_find(struct cri *cri, const char *ref, struct image *ret_image, struct err *err);

/* An image_progress_cb that is true while somebody waits for @call, and always if that is NULL. */
bool cri_image_keep_going(void *call, const char *text);

/* "REPOSITORY@DIGEST" for @image, in @arena; its id if it has no name. */
char *cri_image_repo_digest(struct cri *cri, struct arena *arena, const struct image *image);

/* --- handlers (common/call.h) ----------------------------------------------------------------- */

/* One entry for each image, with all its names. */
int cri_list_images(struct cri_call *call, const CRI(ListImagesRequest) *request,
                    CRI(ListImagesResponse) *response, struct err *err);

/* An image that is missing or damaged is no error, but an empty response: the kubelet pulls it. */
int cri_image_status(struct cri_call *call, const CRI(ImageStatusRequest) *request,
                     CRI(ImageStatusResponse) *response, struct err *err);

/* The registry is asked every time, so that only a pod with the right credentials succeeds. */
int cri_pull_image(struct cri_call *call, const CRI(PullImageRequest) *request,
                   CRI(PullImageResponse) *response, struct err *err);

/* Removes it with all its names. A missing one is fine. ERR_BUSY while it is in use. */
int cri_remove_image(struct cri_call *call, const CRI(RemoveImageRequest) *request,
                     CRI(RemoveImageResponse) *response, struct err *err);

/* The directory of the images, and what they take. */
int cri_image_fs_info(struct cri_call *call, const CRI(ImageFsInfoRequest) *request,
                      CRI(ImageFsInfoResponse) *response, struct err *err);

/* Not part of the CRI: load the archive whose absolute path is @request->image, and answer with the
 * names in @response->repo_tags. As a special image name, any pod could ask for it. */
#define CRI_IMPORT_PATH "/wherry.cri.v1.Images/Import"
int cri_import_images(struct cri_call *call, const CRI(ImageSpec) *request, CRI(Image) *response,
                      struct err *err);

#endif
