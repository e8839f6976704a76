/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm - wherry-vm, an OCI runtime that runs each container, or each pod, in a virtual machine.
 *
 * crun is used twice. On the host it creates the "jail" that confines QEMU: the container's cgroup
 * and network namespace, a PID namespace, and a root with only binaries and the container's files.
 * In the guest it runs the container, so that users, capabilities and seccomp work as usual.
 *
 *     host    wherry-vm run ─► crun ─► monitor (process 1 of the jail) ─► virtiofsd, QEMU, mux
 *             wherry-vm exec ─► crun ─► relay
 *     guest   wherry-vm as init: mux ─► a process for each stream ─► crun ─► the program
 *
 * On the host, the "monitor" stands in for the container's main process, and a "relay" for each
 * exec'd process. Each carries the guest process's standard streams, forwards signals to it, and
 * exits with its exit code. When the monitor exits, the kernel kills everything in the jail. The
 * "mux" (vm_mux.h) carries all streams over one serial line. Only virtiofsd keeps capabilities, and
 * only those for file access. The "agent" is wherry-vm in the guest. Host and guest exchange
 * messages called "frames", such as VM_RUN and VM_EXEC (runtime/common/vm_frame.h). Every
 * process has one thread.
 *
 * The containers of a pod "join" the virtual machine of the one that POD_GUEST_LINK names. Each has
 * a jail too, whose monitor starts no helpers and connects to that machine's mux instead.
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
/* the directory VM_DIR of the OCI bundle */
#define JAIL_STATE "/vm"
/* the directory VM_DIR of the daemon's data directory */
#define JAIL_KERNEL "/kernel"
/* Holds the container's files, at the same path in the guest: "root" is the root file system, and
 * each bind mount is named by its number. */
#define VM_SHARE "/share"
/* In a pod's virtual machine: has such a directory for each container that joins, named by its ID,
 * and the pod's writable volumes. */
#define VM_SHARE_JOINED VM_SHARE "/" VM_JOINED
/* the result of vm_machine_config() or vm_joining_config(), in JAIL_STATE */
#define VM_MACHINE "machine.json"
/* the ID of a container that joins, in its JAIL_STATE */
#define VM_ID "id"

/* In the guest, a container's ID is also the name of its cgroup. The first container has this ID.
 */
#define GUEST_FIRST   "container"
#define GUEST_CGROUPS "/sys/fs/cgroup/"
/* What the guest has for containers that join: a /dev/shm, and the first one's PID namespace. */
#define GUEST_SHM           "/run/shm"
#define GUEST_PID_NAMESPACE "/run/pid-namespace"

enum {
    VM_QEMU_UID = 65510, /* from the range that Debian gives to no account */
    VM_RELAY_UID = 65511,
    /* The monitor or a relay closes this descriptor once the program has started, or writes the
     * error to it. */
    VM_STATUS_FD = 3,
    VM_REQUEST_FD = 4, /* a relay reads its VM_EXEC request from this descriptor */
    VM_LINKS_MAX = 16,
    VM_EXIT_NOT_STARTED = 127,
    VM_EXIT_LOST = 137, /* the exit code if the virtual machine dies while the program runs */
};

/* The counters of the container's cgroup in the guest. The first four are in bytes. */
struct vm_usage {
    uint64_t memory, inactive_file, active_file, peak, oom_kills, pids;
    uint64_t cpu_us; /* 0 for the first container, for which the host counts the whole machine */
};

/* A network interface in the container's network namespace on the host. The guest's network card
 * gets the same name and index. */
struct vm_link {
    char name[16];
    uint32_t index, mtu;
    uint8_t mac[8];
};

/* The parsed command line of wherry-vm. Options that were not given are NULL or false. */
struct vm_args {
    /* --data is the daemon's data directory. The other options on this line are as in runc. */
    const char *data, *root, *log, *bundle, *pid_file, *console_socket, *process;
    const char *kernel, *modules, *package; /* where 'wherry-vm setup' gets the guest kernel */
    bool detach, force, emulate; /* --detach and --force as in runc; --emulate: KVM is optional */
    bool systemd_cgroup;         /* --systemd-cgroup, which is passed on to crun */
    const char *verb;            /* the command, such as "run" */
    char **words;                /* the arguments after the options; NULL-terminated */
};

/* --- setup.c ---------------------------------------------------------------------------------- */

/* The paths of the host's programs, and whether KVM is used. */
struct vm_host {
    const char *crun, *qemu, *virtiofsd;
    bool kvm;
};

/* The guest's kernel modules in the order they are loaded. NULL-terminated. */
extern const char *const vm_modules[];

/* Return the path of crun as a static string, or NULL if it is not installed. */
const char *vm_find_crun(void);

/* Find crun, QEMU and virtiofsd, and check that the guest kernel in @dir can boot on this machine.
 * On failure, @err tells the user what to do. */
int vm_host_check(const char *dir, struct vm_host *ret, struct err *err);

/* Install the guest kernel that @args selects into @dir, atomically and durably. */
int vm_setup(const char *dir, const struct vm_args *args, struct err *err);

/* --- config.c: pure, except that it checks which system directories exist --------------------- */

/* True when an OCI @mount has @option. */
bool vm_mount_has(json_t *mount, const char *option);

/* True when an OCI @mount is a bind mount. */
bool vm_mount_is_bind(json_t *mount);

/*
 * Return a new JSON object with what the monitor needs to run the container's OCI @config: "mib"
 * (the memory size), "cpus", the fields of @host, and "guest" (the config.json for crun in the
 * guest).
 */
json_t *vm_machine_config(json_t *config, const struct vm_host *host);

/* Return the same for the container @id that joins a virtual machine. It has only "guest". */
json_t *vm_joining_config(json_t *config, const char *id);

/* What the jail is made of: its root directory, and what it sees at JAIL_STATE, JAIL_KERNEL and
 * JAIL_PROGRAM. */
struct vm_jail {
    const char *root, *state, *kernel, *program; /* paths on the host */
    bool kvm;
};

/* Return the jail's config.json for the container's @config, as a new JSON object. */
json_t *vm_jail_config(json_t *config, const struct vm_jail *jail);

/* --- jail_mounts.c
 * ---------------------------------------------------------------------------------- */

/* Enter a new mount namespace, and build the jail's root at @jail with the root file system and
 * mounts of the OCI @config. The working directory must be the bundle. */
int vm_share(json_t *config, const char *jail, struct err *err);

/* Mount the directory VM_JOINED of @state read-only in the root @jail, so that containers can join.
 * Call this after vm_share(). */
int vm_share_joined(const char *state, const char *jail, struct err *err);

/* --- join.c ----------------------------------------------------------------------------------- */

/* Connect the container @id to the running virtual machine of its pod, and show the guest its
 * files. This changes the sources of mounts in its config @guest. Call this after vm_share() has
 * built its @jail. The working directory must be the bundle. */
int vm_join(const char *id, const char *jail, json_t *guest, struct err *err);

/* --- launch.c: these exec crun, or return once a detached program has started ----------------- */

/* Handle the runtime commands "run" and "create", with the guest kernel in @kernel_dir. */
int vm_run(const struct vm_args *args, const char *kernel_dir, struct err *err);

/* Handle the runtime command "exec". */
int vm_exec(const struct vm_args *args, struct err *err);

/* Pass "start", "state", "kill" or another command that only concerns the jail on to crun. */
int vm_pass(const struct vm_args *args, struct err *err);

/* --- monitor.c, initrd.c ---------------------------------------------------------------------- */

/* Run the monitor, as process 1 of the jail. Returns the program's exit code, or an error if the
 * program did not start. */
int vm_monitor(struct err *err);

/* Make the guest's initramfs: this program, @crun, their libraries and the modules. Returns a
 * descriptor. */
int vm_initrd(const char *crun, struct err *err);

/* --- tap.c, guest_network_sync.c
 * ------------------------------------------------------------------------- */

struct vm_network {
    struct vm_link links[VM_LINKS_MAX];
    int taps[VM_LINKS_MAX];
    size_t n;
    int watch_fd;    /* readable after the namespace's network settings have changed */
    struct buf sent; /* the netlink requests last sent to configure the guest */
};

/* Create a tap device for each network interface of this namespace, and redirect all the
 * interface's traffic to the tap. */
int vm_network_open(struct vm_network *net, struct err *err);

/* Read the network interfaces into @net again. Returns ERR_CONFLICT if an interface was replaced,
 * which disconnects the guest. */
int vm_network_refresh(struct vm_network *net, struct netlink *nl, struct err *err);

/* Bring the guest's links, addresses, routes, rules and neighbours up to date over @stream. */
int vm_network_send(struct vm_network *net, int stream, struct err *err);

/* --- relay.c ---------------------------------------------------------------------------------- */

struct vm_relay {
    int stream;    /* the connection to the guest, through the mux */
    bool terminal; /* the process has a TTY */
    /* Only a monitor sets the fields below, and the first two only if it has started the machine.
     * Otherwise the pointer is NULL and the descriptors are -1. */
    struct vm_network *network;
    int console_fd; /* output of the guest's kernel, QEMU and virtiofsd */
    int usage_fd;   /* the file VM_USAGE, to which the guest's resource usage is written */
    uint64_t memory_limit, pids_limit;
};

/* Send @request to the guest as a frame of @kind, and stand in for the process that it starts.
 * Returns the exit code, or an error if the process did not start. */
int vm_relay(const struct vm_relay *relay, enum vm_kind kind, const char *request, struct err *err);

/* Call vm_relay() with the VM_EXEC request that is read from VM_REQUEST_FD. */
int vm_relay_exec(struct err *err);

/* --- in the guest: agent.c, agent_run.c, agent_inspect.c -------------------------------------- */

/* Run as the guest's init process. Returns only on failure. */
int vm_agent(struct err *err);

/* Apply @frame if it is about the clock or the network. */
int vm_agent_configure(const struct vm_frame *frame, struct err *err);

/* Serve @request, VM_RUN or VM_EXEC, for the container @id until its process ends. Returns an error
 * if the process did not start. */
int vm_agent_run(int stream, const char *id, const struct vm_frame *request, struct err *err);

/* Serve VM_DIAL: connect @stream to @port in the guest, and copy data until the connection ends. */
int vm_agent_dial(int stream, uint16_t port, struct err *err);

/*
 * Serve VM_LIST: send a VM_PROCESS frame to @stream for each of up to @max processes of the
 * first container, and then VM_EXITED.
 */
void vm_agent_list(int stream, uint32_t max);

/* Return the current resource usage of the container @id. */
struct vm_usage vm_agent_usage(const char *id);

#endif
