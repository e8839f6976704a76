/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cni_result - what a CNI plugin prints (SPEC.md 1.1, section 5, and the forms of older versions).
 * Pure.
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

/* Without prefix lengths. The first IPv4 address comes first; the kubelet sorts by its own family.
 */
struct cni_addresses {
    char text[CNI_ADDRESSES_MAX][INET6_ADDRSTRLEN];
    size_t n;
};

/* The addresses that @result gives to CNI_INTERFACE in the pod. ERR_FAILED if there is none, or one
 * is malformed. */
int cni_result_addresses(const json_t *result, struct cni_addresses *ret_addresses,
                         struct err *err);

/* Set @err to ERR_FAILED with what a plugin that exited with @status printed on stdout, or else on
 * stderr. Returns the code. */
int cni_result_error(const char *out, const char *errors, int status, struct err *err);

#endif
