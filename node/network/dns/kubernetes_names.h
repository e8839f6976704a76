/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kubernetes_names - the names that Kubernetes' DNS has besides those of Services. Only for use
 * inside node/network/dns.
 *
 *     kube-dns.kube-system.svc.cluster.local   the node's name server
 *     10-1-2-3.NAMESPACE.pod.cluster.local     the pod with that address
 *
 * A service counts as a pod of NAMESPACE if the first of its search domains (spec.domains) is
 * NAMESPACE.svc.cluster.local. The names are those of Kubernetes' "DNS-Based Service Discovery"
 * specification, except that an address is answered only if such a pod has it.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_KUBERNETES_NAMES_H
#define WHERRY_NODE_NETWORK_DNS_KUBERNETES_NAMES_H

#include "node/network/dns/names_index.h"

/* Return true if the service with these @extras is a pod. */
bool kubernetes_is_pod(const struct service_extras *extras);

/* Return the task of a pod whose address is written in the @len bytes at @label, as in "10-1-2-3".
 * Returns NULL if there is none, or if @asker is not in the network of that address. Otherwise it
 * sets *@ret_address. */
const struct named_task *kubernetes_pod_at(const struct names *names,
                                           const struct named_task *asker, const char *label,
                                           size_t len, struct in_addr *ret_address);

/* If @name is one of the names above, fill @ret_item and return true. Only pods, and the nodes of a
 * cluster that has pods, know them: other tasks may ask a real Kubernetes for its names. */
bool kubernetes_names_find(const struct names *names, const struct named_task *asker,
                           const char *name, struct name_item *ret_item);

#endif
