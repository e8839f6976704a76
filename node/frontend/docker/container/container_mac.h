/* SPDX-License-Identifier: Apache-2.0 */
/* container_mac - the MAC addresses of a container's endpoints. Loop thread. */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_MAC_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_MAC_H

#include "base/net/mac_address.h"
#include "node/frontend/docker/common/find_container.h"

struct docker_mac {
    char text[MAC_ADDRESS_TEXT];
};

/* Give @attachment the "MacAddress" of @json, an endpoint or a container's configuration, unless it
 * has one. An invalid address sets @err. */
void docker_mac_read(struct daemon *d, const json_t *json, struct attachment *attachment,
                     struct err *err);

/* Append a warning if the MAC address in @json will have no effect, or if another address is
 * requested for the same interface. @spec has the container's networks. */
void docker_mac_warn(struct daemon *d, const json_t *json, const struct spec *spec,
                     json_t *warnings);

/* The MAC address that @c has in its network number @i. Empty if it is stopped and asks for none.
 */
struct docker_mac docker_mac_show(struct daemon *d, const struct docker_container *c, size_t i);

#endif
