/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_frame - the wire format of a stream to the agent in a virtual machine (runtime/vm/vm.h).
 *
 * A frame is its kind, a number, a length (32 bits each, in the machine's order) and that many
 * bytes. The guest is hostile: the host bounds the length and the wait, and checks the content.
 * Machines outlive upgrades of the daemon, so the numbers of kinds never change. Blocking.
 */
#ifndef WHERRY_RUNTIME_COMMON_VM_FRAME_H
#define WHERRY_RUNTIME_COMMON_VM_FRAME_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

/* A folder in the data folder (the kernel), and one in a bundle (the files below). */
#define VM_DIR    "vm"
#define VM_SOCKET "socket" /* each connection is a new stream */
#define VM_USAGE  "usage"  /* lines of "NAME NUMBER", written by the host from VM_USED */
#define VM_TAP    "vmtap"  /* the names of its links in the task's network namespace begin so */

enum vm_kind {
    /* To the guest. A stream carries one of these four requests. */
    VM_RUN = 1, /* config.json; VM_STARTED or VM_FAILED answers */
    VM_EXEC,    /* an OCI process, or just its "args"; answered likewise */
    VM_DIAL,    /* number: a port; after VM_STARTED the stream is the connection */
    VM_LIST,    /* number: a limit; the reply is that many VM_PROCESS at most, then VM_EXITED */
    VM_INPUT,   /* empty at its end; the next one waits for VM_TAKEN */
    VM_SIGNAL,  /* number */
    VM_RESIZE,  /* struct winsize */
    VM_CLOCK,   /* struct timespec */
    VM_LINK,    /* number: which network card; struct vm_link */
    VM_SYSCTL,  /* "PATH=VALUE" */
    VM_NETLINK, /* a request of rtnetlink(7) */

    /* From the guest. */
    VM_STARTED = 64,
    VM_FAILED, /* the reason */
    VM_OUTPUT, /* number: 1 or 2 */
    VM_TAKEN,
    VM_USED,    /* struct vm_usage */
    VM_PROCESS, /* number: the guest's uptime in seconds; stat, 0, status, 0, cmdline of proc(5) */
    VM_EXITED,  /* number: the exit code */
};

enum {
    VM_FRAME_MAX = 32 << 10,  /* from the guest */
    VM_REQUEST_MAX = 8 << 20, /* to the guest */
};

struct vm_frame {
    uint32_t kind;
    uint32_t number;
    struct buf data; /* a 0 follows it */
};

/* Send a frame on the socket @fd. False when the other side is gone. */
bool vm_frame_send(int fd, enum vm_kind kind, uint32_t number, const void *data, size_t len);

/* Read the next frame into @frame, and no byte more. False at the end of the stream, for one longer
 * than @max, and after @until_ms (boot time; 0: never). */
bool vm_frame_read(int fd, size_t max, int64_t until_ms, struct vm_frame *frame);

/* Free the data of @frame. */
void vm_frame_release(struct vm_frame *frame);
#define cleanup_frame __attribute__((cleanup(vm_frame_release)))

/* Open a stream to the machine whose VM_DIR is @dir, without waiting. A socket, or -1. */
int vm_connect(const char *dir);

#endif
