/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_network_check - the measurement of the path between two nodes. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     network.check  network_check_request -> network_check
 */
#ifndef WHERRY_CLUSTER_API_API_NETWORK_CHECK_H
#define WHERRY_CLUSTER_API_API_NETWORK_CHECK_H

#include "base/record/record.h"

enum {
    NETWORK_CHECK_BYTES = 32 << 20, /* the amount of data for measuring the throughput */
};

struct network_check_request {
    char *node; /* the node that measures; "": the called node */
    char *to;
    bool quick; /* do not measure the throughput */
} RECORD(network_check_request);

struct network_check {
    char *from;
    char *to;
    char *path;     /* "plain", "tunnel", "encrypted" or "relayed" */
    char *relay;    /* the node in between, if relayed */
    char *result;   /* "ok", "weak" or "broken"; the command line adds "skipped" */
    int64_t rtt_us; /* the round-trip time, in microseconds */
    int64_t rtt_max_us;
    int64_t sent;            /* the number of pings sent */
    int64_t lost;            /* pings without an answer */
    int64_t bits_per_second; /* 0: not measured */
    int64_t mtu;             /* the largest packet on the container network that got a reply */
    int64_t mtu_expected;    /* the MTU that the path should have */
    char **advice;
    size_t advice_n;
} RECORD(network_check);

#endif
