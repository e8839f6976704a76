/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_keys - the daemon's state for keys, certificates and registry passwords.
 *
 * A "witness" is a node that votes in the cluster but runs no containers.
 */
#ifndef WHERRY_NODE_SECURITY_TRUST_DAEMON_STATE_FOR_KEYS_H
#define WHERRY_NODE_SECURITY_TRUST_DAEMON_STATE_FOR_KEYS_H

struct trust_parts {
    struct keys *keys;             /* this node's copy of the cluster key */
    struct keychange *keychange;   /* the change of keys that is under way, or NULL */
    struct certs *certs;           /* issues and renews the nodes' own certificates */
    struct issuing *issuing;       /* obtains HTTPS certificates; NULL on a witness */
    struct acme_zone *zone;        /* serves DNS records for ACME challenges; NULL on a witness */
    struct registries *registries; /* how this node reaches image registries */
};

#endif
