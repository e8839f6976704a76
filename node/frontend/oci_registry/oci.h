/* SPDX-License-Identifier: Apache-2.0 */
/*
 * oci - every node is a registry: the OCI distribution specification 1.1, below /v2/.
 *
 * The password is a token of the cluster, with any user name. Viewers pull what was pushed;
 * deployers also push and delete. All nodes answer alike, except that an upload stays with the node
 * where it began. Digests are sha256, and blobs are deleted only with their images. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_OCI_REGISTRY_OCI_H
#define WHERRY_NODE_FRONTEND_OCI_REGISTRY_OCI_H

struct daemon;
struct http_request;

/* True when @r is for the registry. */
bool oci_is_asked(const struct http_request *r);

/* For http_config.is_upload. */
bool oci_is_upload(void *unused, const struct http_request *r);

/* Answer @r, now or later. */
void oci_serve(struct daemon *d, struct http_request *r);

#endif
