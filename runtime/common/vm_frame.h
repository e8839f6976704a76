/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_frame - the wire format of a stream to the agent in a virtual machine
 * (runtime/vm/vm.h).
 *
 * A frame consists of a kind, a number and a length (32 bits each, in native byte order), followed
 * by that many bytes of data. The guest is untrusted, so the host limits the length and the wait,
 * and checks the content. Virtual machines keep running while the daemon is upgraded, so the values
 * of enum vm_kind must never change. Blocking.
 */
#ifndef WHERRY_RUNTIME_COMMON_VM_FRAME_H
#define WHERRY_RUNTIME_COMMON_VM_FRAME_H

#include "base/buf.h"

#include <stdint.h>

/* The name of two directories. The one in the data directory holds the guest's kernel. The one in a
 * container's bundle holds VM_SOCKET and VM_USAGE. */
#define VM_DIR    "vm"
#define VM_SOCKET "socket" /* each connection is a new stream */
#define VM_USAGE  "usage"  /* lines of "NAME NUMBER", written by the host from VM_USED */
#define VM_TAP    "vmtap"  /* name prefix of the VM's tap devices in the task's network namespace */
/* In the bundle of a container of a pod: a symbolic link to the bundle of the container that holds
 * the pod's guest (runtime/container/oci/pod_guest.h), which may be the same. */
#define POD_GUEST_LINK "guest"
/* In that container's VM_DIR: a directory for each container that has joined, named by its ID. Its
 * files are mounted there for the guest, until the directory is removed. */
#define VM_JOINED "joined"

enum vm_kind {
    /* Frames to the guest. Each stream carries one of the first four kinds as its request. */
    VM_RUN = 1, /* start the container; data: config.json; reply: VM_STARTED or VM_FAILED */
    VM_EXEC,    /* run a command; data: an OCI process, or just its "args"; reply as for VM_RUN */
    VM_DIAL,    /* connect to port @number; after VM_STARTED the stream is the connection */
    VM_LIST,    /* list processes; reply: up to @number VM_PROCESS frames, then VM_EXITED */
    VM_INPUT,   /* data for stdin, or empty at end of input; the next one waits for VM_TAKEN */
    VM_SIGNAL,  /* send the signal @number to the process */
    VM_RESIZE,  /* resize the terminal; data: struct winsize */
    VM_CLOCK,   /* set the guest's clock; data: struct timespec */
    VM_LINK,    /* configure network card @number; data: struct vm_link */
    VM_SYSCTL,  /* set a sysctl; data: "PATH=VALUE" */
    VM_NETLINK, /* configure the network; data: a request of rtnetlink(7) */
    VM_SELECT,  /* the request is about a container that joins; data: its ID */

    /* From the guest. */
    VM_STARTED = 64,
    VM_FAILED, /* data: the error message */
    VM_OUTPUT, /* output of the process; @number is 1 for stdout or 2 for stderr */
    VM_TAKEN,  /* the last VM_INPUT has been written to the process */
    VM_USED,   /* the guest's resource usage; data: struct vm_usage */
    /* One process. @number is the guest's uptime in seconds. The data is the process's stat, status
     * and cmdline files (proc(5)), separated by zero bytes. */
    VM_PROCESS,
    VM_EXITED, /* @number is the exit code */
};

enum {
    VM_FRAME_MAX = 32 << 10,  /* the longest frame from the guest, in bytes */
    VM_REQUEST_MAX = 8 << 20, /* the longest frame to the guest, in bytes */
};

struct vm_frame {
    uint32_t kind;
    uint32_t number;
    struct buf data; /* followed by a zero byte */
};

/* Send a frame on the socket @fd. False when the other side is gone. */
bool vm_frame_send(int fd, enum vm_kind kind, uint32_t number, const void *data, size_t len);

/* Read exactly one frame into @frame. Returns false at the end of the stream, if the frame's data
 * is longer than @max, or once the boot clock passes @until_ms (0 means no deadline). */
bool vm_frame_read(int fd, size_t max, int64_t until_ms, struct vm_frame *frame);

/* Free the data of @frame. */
void vm_frame_release(struct vm_frame *frame);
#define cleanup_frame __attribute__((cleanup(vm_frame_release)))

/* Open a stream, without waiting, to the virtual machine whose VM_DIR is @dir. Returns a socket, or
 * -1 on failure. */
int vm_connect(const char *dir);

#endif
