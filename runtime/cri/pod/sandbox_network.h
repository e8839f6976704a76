/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_network - what CNI plugins are told about a pod, by the conventions of Kubernetes'
 * runtimes (CONVENTIONS.md of the CNI). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_NETWORK_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_NETWORK_H

#include <jansson.h>
#include <stdint.h>

struct cri_sandbox;
struct err;

/* Return a new attachment object (cni.h), which describes how to connect @sandbox to the network
 * configuration @list. Returns NULL with ERR_INVALID if a bandwidth annotation is malformed. */
json_t *sandbox_network_attachment(const struct cri_sandbox *sandbox, json_t *list,
                                   struct err *err);

/* Read a Kubernetes quantity such as "10M", "1.5Gi" or "2e6" as bits per second. Returns false
 * unless the value is between 1k and 1P, the range that the kubelet accepts. */
bool sandbox_network_bandwidth(const char *text, int64_t *ret_bits);

#endif
