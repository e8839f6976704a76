/* SPDX-License-Identifier: Apache-2.0 */
/* reserved_address - addresses of a network that no container is given: Docker's --aux-address. */
#ifndef WHERRY_STORE_NETWORK_RESERVED_ADDRESS_H
#define WHERRY_STORE_NETWORK_RESERVED_ADDRESS_H

/* Begins the key of a network's label whose value is such an address. */
#define RESERVED_ADDRESS_LABEL "wherry.docker.aux."

enum {
    RESERVED_ADDRESS_LEVEL = 10,
};

#endif
