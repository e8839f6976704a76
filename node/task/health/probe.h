/* SPDX-License-Identifier: Apache-2.0 */
/*
 * probe - ask a task over the network whether it is well, with no tool in its image.
 *
 * The socket is made inside the task's own network namespace and connects to the task's own
 * address, so that networks, host network and none are all the same, and no other machine is
 * reached. What answers is hostile until checked: time, bytes and frames are bounded, and a
 * redirect is never followed to another address.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_PROBE_H
#define WHERRY_NODE_TASK_HEALTH_PROBE_H

#include "store/model.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct err;

struct probe {
    enum probe_kind kind; /* not PROBE_COMMAND */
    char *netns;          /* path of the namespace; NULL: the one we are in */
    char *guest;          /* the folder of its virtual machine (vm_guest.h), or NULL */
    char *address;        /* numeric, of IPv4 */
    int64_t port;
    char *path;    /* HTTP; "": "/" */
    char *host;    /* HTTP; "": the address */
    char *service; /* gRPC; "": the server as a whole */
    bool https;    /* HTTP: over TLS, whatever its certificate is */
    struct pair
        *headers; /* HTTP: valid ones (store/spec/health_checks.h); each replaces a default */
    size_t headers_n;
    /* HTTP: as a kubelet does, follow redirects to the same address, and judge the last answer. */
    bool follows_redirects;
};

/* Probe within @timeout_ms. 0: it is well; else ERR_FAILED, ERR_TIMEOUT or ERR_UNAVAILABLE, and
 * @err says what it answered. Blocks; from any thread. With @https, SIGPIPE must be ignored. */
int probe_run(const struct probe *probe, int64_t timeout_ms, struct err *err);

/* Free what @probe holds and zero it. */
void probe_release(struct probe *probe);

/* The status of the head of an HTTP/1 answer, @len bytes that begin it. Returns 0 while the first
 * line is not whole, -1 when it is none of HTTP. */
int probe_http_status(const char *head, size_t len);

/* --- probe_redirect.c ------------------------------------------------------------------------ */

/* Return a copy of the Location header in @head, the @len bytes that begin an HTTP/1 answer.
 * Returns NULL if they do not have all of that header. */
char *probe_http_location(const char *head, size_t len);

/* Make @probe, which owns its path, ask for the URL reference @location (RFC 3986, section 5).
 * Returns false and changes nothing if that is not an http or https URL of the probe's address. */
bool probe_follow(struct probe *probe, const char *location);

/* --- probe_grpc.c ---------------------------------------------------------------------------- */

/* What a server's frames of HTTP/2 (RFC 9113) said so far of one call of
 * grpc.health.v1.Health/Check. */
struct grpc_answer {
    unsigned char buffered[16384 + 9]; /* of a frame that is not whole yet */
    size_t buffered_n;
    unsigned char message[512]; /* of the response, as far as it is there */
    size_t message_n;
    unsigned frames; /* so far */
    bool ack_settings;
    bool ack_ping;
    unsigned char ping[8];
    bool over; /* the stream ended */
};

/* Append the bytes that ask for the health of @service: preface, settings, one call. @host is the
 * authority. */
void grpc_request(const char *host, const char *service, struct buf *out);

/* Take in @len bytes from the server. Returns 1 when it says that it serves, 0: there is more to
 * come, else a negative error: @err says why it is not well. What is to be acknowledged is noted.
 */
int grpc_take(struct grpc_answer *answer, const void *data, size_t len, struct err *err);

#endif
