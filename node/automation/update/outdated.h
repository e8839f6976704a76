/* SPDX-License-Identifier: Apache-2.0 */
/*
 * outdated - implements the API method image.outdated, which lists the services that could run a
 * newer image.
 *
 * The registry is asked about each image only once, however many services run it and however many
 * callers wait. The answers stay in this node's memory for six hours, failures for five minutes.
 * Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_OUTDATED_H
#define WHERRY_NODE_AUTOMATION_UPDATE_OUTDATED_H

struct api_call;
struct daemon;
struct err;
struct image_ref;
struct outdated;
struct outdated_request;
struct spec;

/* Ask the registries about the images, and answer @c when all have replied. After 15 s, answer with
 * what is known by then. */
void outdated_serve(struct api_call *c, const struct outdated_request *request);

/* Free d->outdated, after the loop has ended. NULL is fine. */
void outdated_free(struct outdated *outdated);

/* Fill *@ret with the image name and tag of @spec, and with the digest of the running image if it
 * is known. Fails with ERR_UNSUPPORTED if there is no registry to ask: the cluster built the image,
 * it is never pulled, or it has no tag. Pure. */
int outdated_ref(const struct spec *spec, struct image_ref *ret, struct err *err);

#endif
