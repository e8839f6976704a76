/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cni_result - parse the result or the error that a CNI plugin prints (section 5 of the CNI
 * specification 1.1, and the formats of older versions). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_CNI_CNI_RESULT_H
#define WHERRY_RUNTIME_CRI_CNI_CNI_RESULT_H

#include <jansson.h>
#include <netinet/in.h>

struct err;

#define CNI_INTERFACE "eth0"

enum {
    CNI_ADDRESSES_MAX = 8,
};

/* A pod's IP addresses, without prefix lengths. The first IPv4 address is listed first. The kubelet
 * reorders them by the address family that it prefers. */
struct cni_addresses {
    char text[CNI_ADDRESSES_MAX][INET6_ADDRSTRLEN];
    size_t n;
};

/* Fill @ret_addresses with the addresses that @result gives to CNI_INTERFACE in the pod. Returns
 * ERR_FAILED if there is no address, or if an address is malformed. */
int cni_result_addresses(const json_t *result, struct cni_addresses *ret_addresses,
                         struct err *err);

/* Set @err to ERR_FAILED for a plugin that exited with @status. The message is taken from the
 * plugin's stdout (@out), or else from its stderr (@errors). Returns ERR_FAILED. */
int cni_result_error(const char *out, const char *errors, int status, struct err *err);

#endif
