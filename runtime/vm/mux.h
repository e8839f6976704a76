/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mux - many streams over the one serial line between host and guest; both ends run the same code.
 *
 * vsock would do this, but needs a module on the host and addresses that are unique on it. Each
 * stream has a window, so one that nobody reads holds up no other, and memory is bounded whatever
 * the other end sends. Only the host opens streams.
 */
#ifndef WHERRY_RUNTIME_VM_MUX_H
#define WHERRY_RUNTIME_VM_MUX_H

#include <stdbool.h>
#include <stdint.h>

enum mux_kind {
    MUX_OPEN = 1,
    MUX_DATA,   /* len bytes follow */
    MUX_CREDIT, /* len bytes were passed on, so as many more may come */
    MUX_END,    /* no more data from the sender */
    MUX_CLOSE,  /* nor does it take any */
};

struct mux_head {
    uint32_t kind, stream, len;
};

enum {
    MUX_STREAMS_MAX = 256,
    MUX_DATA_MAX = 32 << 10,
    MUX_WINDOW = 128 << 10,
};

/* Carry streams over @line until it ends (true) or the other end breaks the protocol (false). The
 * host opens a stream for each connection to @listener. The guest gives -1 for that, and its
 * @on_open returns a socket for each new stream, or -1. */
bool vm_mux(int line, int listener, int (*on_open)(void));

#endif
