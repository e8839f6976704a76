/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_image - the CRI's ImageService on top of Wherry's image store (runtime/image/image.h).
 *
 * An image's id is the digest of its manifest. An image that has lost all its names is kept only
 * for its containers, and is not reported. The kubelet decides when to remove unused images. Any
 * thread.
 */
#ifndef WHERRY_RUNTIME_CRI_IMAGE_CRI_IMAGE_H
#define WHERRY_RUNTIME_CRI_IMAGE_CRI_IMAGE_H

#include "runtime/cri/common/cri_call.h"

struct image;

/* Check and apply the options about registries, and load the archives of --import. An archive that
 * cannot be loaded causes only a log message, so that pods that do not need it can still run. */
int cri_images_open(struct cri *cri, struct err *err);

/* Look up the image @ref, and load its config. @ref is a name, NAME@DIGEST, or an id, which may be
 * shortened or lack "sha256:". Release the result with image_release(). Returns ERR_NOTFOUND if the
 * image does not exist, and ERR_CORRUPT if it is damaged. */
int cri_image_find(struct cri *cri, const char *ref, struct image *ret_image, struct err *err);

/* An image_progress_cb that returns true as long as the client is waiting for @call. Always returns
 * true if @call is NULL. */
bool cri_image_keep_going(void *call, const char *text);

/* Return "REPOSITORY@DIGEST" for @image, or the image's id if it has no name. The string is
 * allocated in @arena. */
char *cri_image_repo_digest(struct cri *cri, struct arena *arena, const struct image *image);

/* --- handlers (common/cri_call.h)
 * ----------------------------------------------------------------- */

/* ListImages: return one entry for each image, with all its names. */
int cri_list_images(struct cri_call *call, const CRI(ListImagesRequest) *request,
                    CRI(ListImagesResponse) *response, struct err *err);

/* ImageStatus: describe one image. If the image is missing or damaged, the call succeeds with an
 * empty response, so that the kubelet pulls the image. */
int cri_image_status(struct cri_call *call, const CRI(ImageStatusRequest) *request,
                     CRI(ImageStatusResponse) *response, struct err *err);

/* PullImage: pull an image. The registry is contacted every time, so that only a pod with the right
 * credentials succeeds. */
int cri_pull_image(struct cri_call *call, const CRI(PullImageRequest) *request,
                   CRI(PullImageResponse) *response, struct err *err);

/* RemoveImage: remove an image with all its names. If containers use it, its files go with the last
 * of them. A missing image is not an error. */
int cri_remove_image(struct cri_call *call, const CRI(RemoveImageRequest) *request,
                     CRI(RemoveImageResponse) *response, struct err *err);

/* ImageFsInfo: return the directory that holds the images, and the bytes and inodes that they use.
 */
int cri_image_fs_info(struct cri_call *call, const CRI(ImageFsInfoRequest) *request,
                      CRI(ImageFsInfoResponse) *response, struct err *err);

/* Load the image archive whose absolute path is @request->image, and return the images' names in
 * @response->repo_tags. This call is Wherry's own, not part of the CRI. It is a separate call
 * because any pod could trigger an import if a special image name did so. */
#define CRI_IMPORT_PATH "/wherry.cri.v1.Images/Import"
int cri_import_images(struct cri_call *call, const CRI(ImageSpec) *request, CRI(Image) *response,
                      struct err *err);

#endif
