/* SPDX-License-Identifier: Apache-2.0 */
/* docker_mac - reads and shows the MAC addresses of a container's endpoints. Loop thread. */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_MAC_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_MAC_H

#include "base/net/mac_address.h"
#include "node/frontend/docker/common/docker_container.h"

struct docker_mac {
    char text[MAC_ADDRESS_TEXT];
};

/* Copy the "MacAddress" of @json, Docker's settings of an endpoint or a container, to @attachment,
 * the container's entry for one network. If @attachment has an address already, that address is
 * kept. If the address is invalid, set @err to ERR_INVALID. */
void docker_mac_read(struct daemon *d, const json_t *json, struct attachment *attachment,
                     struct err *err);

/* Append a warning to @warnings if the MAC address in @json will have no effect, or if another
 * address is requested for the same interface. @spec has the container's networks. */
void docker_mac_warn(struct daemon *d, const json_t *json, const struct spec *spec,
                     json_t *warnings);

/* Return the MAC address of @c in the network at index @i of its spec. The text is empty if @c is
 * stopped and has not asked for an address. */
struct docker_mac docker_mac_show(struct daemon *d, const struct docker_container *c, size_t i);

#endif
