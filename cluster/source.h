/* SPDX-License-Identifier: Apache-2.0 */
/*
 * source - the machines that connections come from, before they have shown who they are.
 *
 * Handshakes cost us time, so each source has a bucket of them: SOURCE_BURST at once,
 * SOURCE_PER_SECOND in the long run. Those that were used last are remembered, SOURCES_MAX of them:
 * the memory is fixed whatever comes in. One thread.
 */
#ifndef WHERRY_CLUSTER_SOURCE_H
#define WHERRY_CLUSTER_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

enum {
    SOURCE_TEXT = 48, /* an address as text, with the terminating 0 */
    SOURCES_MAX = 256,
    SOURCE_BURST = 1000,
    SOURCE_PER_SECOND = 250,
};

struct source {
    char name[SOURCE_TEXT];
    int64_t left_milli; /* handshakes it may still begin, thousandths */
    int64_t at_ms;      /* as of when */
};

/* Zeroed: nobody is known. */
struct sources {
    struct source all[SOURCES_MAX];
    size_t n;
};

/* The source that a connection from @from to @local counts for, written to @out of SOURCE_TEXT
 * bytes. That is the address, but for IPv6 its /64, because one machine can use all addresses of
 * that. In our own /64, where the other nodes of a LAN are, each address is a source. */
void sources_name_of(const struct in6_addr *from, const struct in6_addr *local, char *out);

/* The same for @tcp; "?" when it is not known. */
void sources_name(const uv_tcp_t *tcp, char *out);

/* The address and port that @tcp comes from, for the log. */
void sources_remote(const uv_tcp_t *tcp, char *out, size_t size);

/* Take a handshake out of the bucket of @name. False: it is empty. */
bool sources_admit(struct sources *sources, const char *name, int64_t now_ms);

/* The same for a bucket that holds @burst, and gains @per_second. */
bool sources_take(struct sources *sources, const char *name, int burst, int per_second,
                  int64_t now_ms);

#endif
