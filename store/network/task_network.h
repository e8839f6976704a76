/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_network - what the tasks of a service see of their networks, and how their peers see them.
 *
 * A container from a Compose file expects Docker's network, and a pod expects that of Kubernetes.
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_NETWORK_TASK_NETWORK_H
#define WHERRY_STORE_NETWORK_TASK_NETWORK_H

struct spec;

enum {
    TASK_NETWORK_LEVEL = 12, /* the feature level from which tasks have Docker's interfaces */
};

/* Return true if the node's kernel handles the packets of the tasks of @spec, unlike in a virtual
 * machine or gVisor. @runtime begins with the name of the node's default OCI runtime. */
bool task_network_is_native(const struct spec *spec, const char *runtime);

/* Return true if the tasks of @spec get Docker's name server, and an interface for each network.
 * Other tasks have one interface with all their addresses. */
bool task_network_is_like_docker(const struct spec *spec, const char *runtime);

/* Return true if peers see the one task of @spec at the service's address, both when they look up
 * its host name and when it connects to them. */
bool task_network_is_one_host(const struct spec *spec);

/* Return true if a command, variable or sysctl of @spec mentions "lan0", as releases up to 0.11.0
 * called a macvlan interface. */
bool task_network_mentions_lan0(const struct spec *spec);

/* Return true if a container's interface can be called @name, which may be NULL. */
bool task_network_is_interface_name(const char *name);

/* Remove the interface names from @spec, for a cluster below TASK_NETWORK_LEVEL. Returns a warning
 * about @service that the caller frees, or NULL if there were none. */
char *task_network_drop_names(const char *service, struct spec *spec);

#endif
