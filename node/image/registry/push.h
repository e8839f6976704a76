/* SPDX-License-Identifier: Apache-2.0 */
/*
 * push - the handlers of cluster/api/api_builtin_registry.h. The registry's protocol
 * (node/frontend/oci_registry/oci.h) and `wherry image upload` both end here. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_REGISTRY_PUSH_H
#define WHERRY_NODE_IMAGE_REGISTRY_PUSH_H

struct api_call;
struct daemon;

/* Each answers the API method of its name. */
void push_login(struct api_call *c, const void *request);
void push_offer(struct api_call *c, const void *request);
void push_similar(struct api_call *c, const void *request);
void push_blob(struct api_call *c, const void *request);
void push_manifest(struct api_call *c, const void *request);
void push_list(struct api_call *c, const void *request);
void push_remove(struct api_call *c, const void *request);
void push_keep(struct api_call *c, const void *request);
void push_rename(struct api_call *c, const void *request);

/* False, and @c is answered, when this node cannot serve as a registry now. */
bool push_admit(struct api_call *c);

/* An image_progress_cb for jobs of @daemon: false once it stops. Any thread. */
bool push_goes_on(void *daemon, const char *text);

/* Have all nodes in reach bring their own @name in line with the state. Blocks. */
void push_rename_everywhere(struct daemon *d, char *name);

#endif
