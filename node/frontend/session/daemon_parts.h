/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - who is connected to containers; nothing of it on a witness.
 */
#ifndef WHERRY_NODE_FRONTEND_SESSION_DAEMON_PARTS_H
#define WHERRY_NODE_FRONTEND_SESSION_DAEMON_PARTS_H

struct session_parts {
    struct sessions *sessions; /* commands in containers */
    struct tunnels *tunnels;   /* TCP connections into containers */
    struct waiters *asking;    /* callers who wait for containers */
};

#endif
