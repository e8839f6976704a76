/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_sessions - the daemon's state for clients that are connected to containers. A
 * witness (a node that only votes and runs no containers) does not have this state.
 */
#ifndef WHERRY_NODE_FRONTEND_SESSION_DAEMON_STATE_FOR_SESSIONS_H
#define WHERRY_NODE_FRONTEND_SESSION_DAEMON_STATE_FOR_SESSIONS_H

struct session_parts {
    struct sessions *sessions; /* commands in containers */
    struct tunnels *tunnels;   /* TCP connections into containers */
    struct waiters *asking;    /* pending API calls that wait for a container */
};

#endif
