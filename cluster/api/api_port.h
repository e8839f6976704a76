/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_port - TCP connections into containers, carried by calls: a tunnel with any number of them.
 *
 *     port.connect tunnel, connection, port   → it stands, or why not
 *     port.read    places                     → what came on any of them, or which ended
 *     port.write   inputs                     → how much of each was taken; never waits
 *     port.end     tunnel
 *
 * The caller draws the tunnel's name and numbers its connections. A connection is two runs of
 * bytes, each with places that count them: what is read from a place is kept until a later place is
 * read from, and input before the place that was taken is not taken twice. So a call whose reply
 * was lost is made again. One call reads at a time; a further one, or a port.write with `wake`, has
 * the one before answered. port.read names all connections that the caller knows of; one that is
 * not named is new, and read from. With `pause` a slow reader holds up the container's program, and
 * nobody else. Of a tunnel that nobody asks about for 60 s all connections are cut, and so they are
 * when the daemon ends.
 */
#ifndef WHERRY_CLUSTER_API_API_PORT_H
#define WHERRY_CLUSTER_API_API_PORT_H

#include "store/model.h"

enum {
    PORT_NAME_LEN = 32,
    PORT_OUTPUT_MAX = 256 << 10, /* of one connection in one reply */
    PORT_REPLY_MAX = 1 << 20,    /* of all of them, about */
};

struct port_connect_request {
    int64_t task_id FIELD(.scope = SCOPE_TASK_ID); /* 0: @container */
    char *container; /* by name or id, on @node; for those who may do everything */
    char *node;      /* a member's name; "": the called one */
    char *tunnel;    /* 32 lower-case hexadecimal digits */
    int64_t connection;
    int64_t port; /* 0: connect nothing, only see whether it could be done */
} RECORD(port_connect_request);

struct port_connect_reply {
    int64_t node_id;
} RECORD(port_connect_reply);

struct port_place {
    int64_t connection;
    int64_t place; /* how much output the caller has */
    bool pause;    /* nothing of it now */
    bool full;     /* the caller has input for it that was not taken */
} RECORD(port_place);

struct port_read_request {
    int64_t node_id;
    char *tunnel;
    struct port_place *connections;
    size_t connections_n;
    int64_t wait_ms; /* for there to be something, at most 30000 */
} RECORD(port_read_request);

struct port_output {
    int64_t connection;
    int64_t place; /* of the first byte */
    struct bytes output;
    bool ended;    /* nothing more will come behind this */
    bool reset;    /* … in either direction: it broke */
    bool room;     /* more input would be taken … */
    int64_t taken; /* … from this place on */
} RECORD(port_output);

struct port_read_reply {
    struct port_output *connections;
    size_t connections_n;
} RECORD(port_read_reply);

struct port_input {
    int64_t connection;
    int64_t place; /* how much input was taken before */
    struct bytes input;
    bool close; /* after this nothing more comes */
    bool end;   /* forget the connection: cut it, if it has not ended both ways */
} RECORD(port_input);

struct port_write_request {
    int64_t node_id;
    char *tunnel;
    struct port_input *connections;
    size_t connections_n;
    bool wake; /* answer the call that reads */
} RECORD(port_write_request);

struct port_taken {
    int64_t connection;
    int64_t taken; /* up to this place; what is behind is to be sent again when there is room */
    bool closed;   /* … and the end was told */
    bool refused;  /* nobody takes it any more; what came from there can still be read */
} RECORD(port_taken);

struct port_write_reply {
    struct port_taken *connections; /* one for each of the request, but those that ended */
    size_t connections_n;
} RECORD(port_write_reply);

struct port_request {
    int64_t node_id;
    char *tunnel;
} RECORD(port_request);

#endif
