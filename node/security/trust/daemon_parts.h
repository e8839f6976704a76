/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state for keys, certificates and registry passwords.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_DAEMON_PARTS_H
#define WHERRY_NODE_SECURITY_TRUST_DAEMON_PARTS_H

struct trust_parts {
    struct keys *keys;
    struct keychange *keychange; /* NULL: none is under way */
    struct certs *certs;
    struct issuing *issuing; /* of the certificates of sites; NULL on a witness */
    struct acme_zone *zone;  /* likewise */
    struct registries *registries;
};

#endif
