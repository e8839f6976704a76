/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_mux - many streams over the one serial line between host and guest; both ends run the same
 * code.
 *
 * vsock would do this, but needs a module on the host and addresses that are unique on the host.
 * Each stream has a flow-control window, so a stream that nobody reads does not block the others,
 * and memory is bounded whatever the other end sends. Only the host opens streams.
 */
#ifndef WHERRY_RUNTIME_VM_VM_MUX_H
#define WHERRY_RUNTIME_VM_VM_MUX_H

#include <stdint.h>

enum mux_kind {
    MUX_OPEN = 1,
    MUX_DATA,   /* len bytes follow */
    MUX_CREDIT, /* the receiver has consumed len bytes, so len more may be sent */
    MUX_END,    /* the sender will send no more data */
    MUX_CLOSE,  /* the sender will neither send nor accept more data */
};

/* The header of each message on the line. @kind is an enum mux_kind. */
struct mux_head {
    uint32_t kind, stream, len;
};

enum {
    MUX_STREAMS_MAX = 256,
    MUX_DATA_MAX = 32 << 10,
    MUX_WINDOW = 128 << 10,
};

/* Carry streams over @line until it ends (true) or the other end breaks the protocol (false). The
 * host opens a stream for each connection to @listener. The guest passes -1 as @listener, and its
 * @on_open returns a socket for each new stream, or -1. */
bool vm_mux(int line, int listener, int (*on_open)(void));

#endif
