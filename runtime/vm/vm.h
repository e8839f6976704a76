/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm - wherry-vm, an OCI runtime that runs each container in a virtual machine.
 *
 * crun is used twice. On the host it creates the "jail" that confines QEMU: the task's control
 * group and network namespace, a PID namespace, and a root with only binaries and the container's
 * files. In the guest it runs the container, so that users, capabilities and seccomp work as usual.
 *
 *     host    wherry-vm run ─► crun ─► monitor (process 1 of the jail) ─► virtiofsd, QEMU, mux
 *             wherry-vm exec ─► crun ─► relay
 *     guest   wherry-vm as init: mux ─► a process for each stream ─► crun ─► the program
 *
 * The monitor and the relays stand in for the guest's processes: they have their streams, pass
 * signals on and end with their exit codes. When the monitor ends, the kernel empties the jail.
 * Only virtiofsd keeps capabilities, and only those for files. Every process has one thread.
 */
#ifndef WHERRY_RUNTIME_VM_VM_H
#define WHERRY_RUNTIME_VM_VM_H

#include "base/base.h"
#include "runtime/common/oci_json.h"
#include "runtime/common/vm_frame.h"

#include <sys/types.h>

struct netlink;

/* Paths in the jail. */
#define JAIL_PROGRAM "/wherry-vm"
#define JAIL_STATE   "/vm"     /* the bundle's VM_DIR */
#define JAIL_KERNEL  "/kernel" /* the data folder's VM_DIR */
#define VM_SHARE     "/share"  /* also in the guest: "root", and each bind mount by its number */
#define VM_MACHINE   "machine.json" /* in JAIL_STATE: vm_machine_config() */
#define GUEST_GROUP  "/container"

enum {
    VM_QEMU_UID = 65510, /* from the range that Debian gives to no account */
    VM_RELAY_UID = 65511,
    VM_STATUS_FD = 3,  /* of monitor and relay: closed after the start, or gets the start's error */
    VM_REQUEST_FD = 4, /* of a relay: the data of its VM_EXEC */
    VM_LINKS_MAX = 16,
    VM_EXIT_NOT_STARTED = 127,
    VM_EXIT_LOST = 137,
};

struct vm_usage {
    uint64_t memory, inactive_file, active_file, peak, oom_kills, pids;
};

/* A link of the task's network namespace. The guest's card gets the same name and index. */
struct vm_link {
    char name[16];
    uint32_t index, mtu;
    uint8_t mac[8];
};

/* The command line. NULL: not given. */
struct vm_args {
    const char *data, *root, *log, *bundle, *pid_file, *console_socket, *process;
    const char *kernel, *modules, *package;
    bool detach, force, emulate;
    const char *verb;
    char **words; /* after the options; NULL-terminated */
};

/* --- setup.c ---------------------------------------------------------------------------------- */

struct vm_host {
    const char *crun, *qemu, *virtiofsd;
    bool kvm;
};

/* The guest's kernel modules in the order they are loaded. NULL-terminated. */
extern const char *const vm_modules[];

/* Return the path of crun as a static string, or NULL if it is not installed. */
const char *vm_find_crun(void);

/* Find the binaries, and check that the kernel in @dir can be booted here. @err says what to do. */
int vm_host_check(const char *dir, struct vm_host *ret, struct err *err);

/* Put the kernel that @args name into @dir, atomically and durably. */
int vm_setup(const char *dir, const struct vm_args *args, struct err *err);

/* --- config.c: pure but for looking at which system folders exist ----------------------------- */

/* True when an OCI @mount has @option. */
bool vm_mount_has(json_t *mount, const char *option);

/* True when it is a bind mount. */
bool vm_mount_is_bind(json_t *mount);

/*
 * Return a new JSON object with what the monitor needs to run the container's OCI @config: "mib",
 * "cpus", the fields of @host, and the "guest"'s config.json.
 */
json_t *vm_machine_config(json_t *config, const struct vm_host *host);

struct vm_jail {
    const char *root, *state, *kernel, *program; /* paths on the host */
    bool kvm;
};

/* Return the jail's config.json for the container's @config, as a new JSON object. */
json_t *vm_jail_config(json_t *config, const struct vm_jail *jail);

/* --- share.c ---------------------------------------------------------------------------------- */

/* In a new mount namespace, make the jail's root at @jail with the files of @config. The working
 * folder is the bundle. */
int vm_share(json_t *config, const char *jail, struct err *err);

/* --- launch.c: these become crun, or return once a detached program has started --------------- */

/* "run" and "create", with the kernel in @kernel_dir. */
int vm_run(const struct vm_args *args, const char *kernel_dir, struct err *err);

/* "exec". */
int vm_exec(const struct vm_args *args, struct err *err);

/* "start", "state", "kill" and others that only concern the jail. */
int vm_pass(const struct vm_args *args, struct err *err);

/* --- monitor.c, initrd.c ---------------------------------------------------------------------- */

/* Be process 1 of the jail. Returns the exit code, or an error when the program did not start. */
int vm_monitor(struct err *err);

/* Make the guest's initramfs: this program, @crun, their libraries and the modules. Returns a
 * descriptor. */
int vm_initrd(const char *crun, struct err *err);

/* --- tap.c, netcopy.c ------------------------------------------------------------------------- */

struct vm_network {
    struct vm_link links[VM_LINKS_MAX];
    int taps[VM_LINKS_MAX];
    size_t n;
    int watch_fd;    /* readable after a change */
    struct buf sent; /* the netlink requests that made the guest's settings */
};

/* Give each link of this namespace a tap that takes all its traffic. */
int vm_network_open(struct vm_network *net, struct err *err);

/* Read the links again. ERR_CONFLICT when one was replaced, which cuts the guest off. */
int vm_network_refresh(struct vm_network *net, struct netlink *nl, struct err *err);

/* Bring the guest's links, addresses, routes, rules and neighbours up to date over @stream. */
int vm_network_send(struct vm_network *net, int stream, struct err *err);

/* --- relay.c ---------------------------------------------------------------------------------- */

struct vm_relay {
    int stream;
    bool terminal;
    /* The monitor's only; else NULL and -1. */
    struct vm_network *network;
    int console_fd; /* output of the guest's kernel, QEMU and virtiofsd */
    int usage_fd;
    uint64_t memory_limit, pids_limit;
};

/* Send @request as @kind and stand in for its process. Returns the exit code, or an error when it
 * did not start. */
int vm_relay(const struct vm_relay *relay, enum vm_kind kind, const char *request, struct err *err);

/* The same for the request at VM_REQUEST_FD. */
int vm_relay_exec(struct err *err);

/* --- in the guest: agent.c, agent_run.c, agent_inspect.c -------------------------------------- */

/* Be the guest's init. Returns only on failure. */
int vm_agent(struct err *err);

/* Apply @frame if it is about the clock or the network. */
int vm_agent_configure(const struct vm_frame *frame, struct err *err);

/* Serve @request, VM_RUN or VM_EXEC, until its process ends. An error when it did not start. */
int vm_agent_run(int stream, const struct vm_frame *request, struct err *err);

/* Serve VM_DIAL until the connection ends. */
int vm_agent_dial(int stream, uint16_t port, struct err *err);

/*
 * Serve VM_LIST: send a VM_PROCESS frame to @stream for each of up to @max processes of the
 * container, and then VM_EXITED.
 */
void vm_agent_list(int stream, uint32_t max);

/* What the container uses now. */
struct vm_usage vm_agent_usage(void);

#endif
