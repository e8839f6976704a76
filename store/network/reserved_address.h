/* SPDX-License-Identifier: Apache-2.0 */
/* reserved_address - addresses of a network that no container is given: Docker's --aux-address. */
#ifndef WHERRY_STORE_NETWORK_RESERVED_ADDRESS_H
#define WHERRY_STORE_NETWORK_RESERVED_ADDRESS_H

/*
 * A network reserves an address with a label whose key is this prefix followed by a name, and whose
 * value is the address.
 */
#define RESERVED_ADDRESS_LABEL "wherry.docker.aux."

enum {
    RESERVED_ADDRESS_LEVEL = 10, /* the cluster feature level that such labels require */
};

#endif
