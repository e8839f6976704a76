/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_network - what CNI plugins are told about a pod, by the conventions of Kubernetes'
 * runtimes (CONVENTIONS.md of the CNI). Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_NETWORK_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_NETWORK_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct cri_sandbox;
struct err;

/* A new attachment (cni.h) of @sandbox to the network @list. NULL with ERR_INVALID for a malformed
 * bandwidth annotation. */
json_t *sandbox_network_attachment(const struct cri_sandbox *sandbox, json_t *list,
                                   struct err *err);

/* Read a Kubernetes quantity such as "10M", "1.5Gi" or "2e6" as bits per second. False unless it is
 * from 1k to 1P, the kubelet's range. */
bool sandbox_network_bandwidth(const char *text, int64_t *ret_bits);

#endif
