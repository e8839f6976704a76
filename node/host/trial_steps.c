/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/trial_steps.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "base/tree/tar_write.h"
#include "node/common/daemon.h"
#include "node/host/hostcheck.h"
#include "node/network/ingress/haproxy_sync.h"
#include "runtime/builder/builder.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/drbd/tool.h"
#include "runtime/files/commit.h"
#include "runtime/net/netname.h"
#include "runtime/net/network.h"
#include "runtime/net/wireguard/wireguard.h"
#include "runtime/restic/restic.h"
#include "runtime/restic/restic_program.h"
#include "runtime/restic/restic_sandbox.h"
#include "runtime/runtime.h"
#include "runtime/shim/protocol.h"
#include "runtime/volume/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define NAME              "check"
#define UPLOAD            "0000000000000001"
#define EXAMPLE           0xc0000201u /* 192.0.2.1 (RFC 5737) */
#define SUBNET            "10.192.0.0/24"
#define CONTAINER_ADDRESS "10.192.0.2"

enum {
    POLL_MS = 10,
    MEMORY_BYTES = 64 << 20,
    XFS_BYTES = 400 << 20, /* a little more than mkfs.xfs asks for */
};

static char *path_of(const struct runtime *rt, const char *name)
{
    return str_printf("%s/%s", runtime_run_dir(rt), name);
}

/* --- a container ------------------------------------------------------------------------------ */

int trial_steps_connect(const char *netns, struct err *err)
{
    const struct network_peer peer = {.id = 2, .underlay = {htonl(EXAMPLE + 1)}};
    struct network_endpoint container = {.id = NAME, .netns = netns, .addresses_n = 1};
    struct network_address *inner = container.addresses;
    struct network_state state = {.node_id = 1,
                                  .underlay = {htonl(EXAMPLE)},
                                  .vxlan_port = 4789,
                                  .vxlan_id = 7400,
                                  .peers = &peer,
                                  .peers_n = 1,
                                  .networks = &inner->network,
                                  .networks_n = netns != NULL,
                                  .endpoints = &container,
                                  .endpoints_n = netns != NULL};
    struct ifreq up = {.ifr_name = "lo", .ifr_flags = IFF_UP}, given = {.ifr_name = "lo"},
                 mask = {.ifr_name = "lo"};
    struct sockaddr_in *address = (struct sockaddr_in *)(void *)&given.ifr_addr;
    *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = state.underlay};
    /* So that the peer is on no link of it. */
    struct sockaddr_in *alone = (struct sockaddr_in *)(void *)&mask.ifr_netmask;
    *alone = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {INADDR_BROADCAST}};
    if (unshare(CLONE_NEWNET) < 0)
        return err_set(err, ERR_DENIED, "cannot create a network namespace");
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || ioctl(fd, SIOCSIFFLAGS, &up) < 0 || ioctl(fd, SIOCSIFADDR, &given) < 0 ||
        ioctl(fd, SIOCSIFNETMASK, &mask) < 0)
        return err_set(err, ERR_IO, "cannot set up the loopback device");
    check(netprefix_parse(CLAIM_POOL, &state.pool) && netprefix_parse(SUBNET, &inner->network) &&
          netip_parse(CONTAINER_ADDRESS, &inner->address));
    return network_apply(&state, err);
}

/* The archive is both the layer of an image and the context of a build. Its program is the shim,
 * which needs no library. */
static int write_archive(const struct runtime *rt, const char *path, struct err *err)
{
    static const char recipe[] =
        "FROM scratch\nCOPY probe /\nRUN [\"/probe\", \"" SHIM_PROBE "\"]\n";
    cleanup_free char *programs = daemon_program_dir(), *dockerfile = path_of(rt, "Dockerfile");
    cleanup_close int programs_fd = open(programs, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int run_fd = open(runtime_run_dir(rt), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (programs_fd < 0 || run_fd < 0 || fd < 0)
        return err_errno(err, errno, "write %s", path);
    struct tar_writer *w =
        tar_writer_new(&(struct tar_options){.fd = fd, .max_bytes = INT32_MAX, .follow = true});
    const bool has_error = file_write_fast(dockerfile, recipe, strlen(recipe), 0644, err) < 0 ||
                           tar_write_tree(w, programs_fd, "wherry-shim", "probe", err) < 0 ||
                           tar_write_tree(w, run_fd, "Dockerfile", "Dockerfile", err) < 0 ||
                           tar_writer_end(w, err) < 0;
    tar_writer_free(w);
    return has_error ? err->code : 0;
}

static int await_exit(struct runtime *rt, struct err *err)
{
    struct container_state state = {.status = CONTAINER_RUNNING};
    for (; state.status == CONTAINER_RUNNING; poll(NULL, 0, POLL_MS))
        if (container_state(rt, NAME, &state, err) < 0)
            return err->code;
    if (state.status != CONTAINER_EXITED || state.exit_code != 0)
        return err_set(err, ERR_FAILED,
                       "the test container ran, but its program ended with status %d",
                       state.exit_code);
    return 0;
}

int trial_steps_container(struct runtime *rt, struct err *err)
{
    static const char *const command[] = {"/probe", SHIM_PROBE, NULL};
    cleanup_free char *archive = path_of(rt, "archive"), *netns = path_of(rt, "netns/" NAME);
    cleanup_free char *image = NULL, *volume = NULL;
    if (write_archive(rt, archive, err) < 0 ||
        image_import(rt, archive, "", &(struct container_commit){.name = NAME, .command = command},
                     NULL, NULL, &image, err) < 0)
        return err_wrap(err, "import an image");
    if (network_netns_create(netns, err) < 0 || trial_steps_connect(netns, err) < 0)
        return err_wrap(err, "connect a container");
    if (volume_ensure(rt, NAME, &volume, err) < 0)
        return err_wrap(err, "create a volume");
    const struct container_spec spec = {
        .id = NAME,
        .image = image,
        .mounts = &(struct container_mount){.source = volume, .target = "/data", .fill = true},
        .mounts_n = 1,
        .netns = netns,
        .cpu_milli = 1000,
        .memory_bytes = MEMORY_BYTES};
    int rv = container_create(rt, &spec, err);
    if (rv == 0 && (rv = container_start(rt, NAME, 1, err)) == 0)
        rv = await_exit(rt, err);
    container_remove(rt, NAME, &(struct err){0});
    return rv < 0 ? err_wrap(err, "run a container") : 0;
}

/* --- optional parts --------------------------------------------------------------------------- */

int trial_steps_tun(struct err *err)
{
    cleanup_close int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "cannot open /dev/net/tun") : 0;
}

static bool has_builder(void)
{
    return !builder_lacks() && trial_steps_tun(NULL) == 0;
}

static void ignore_line(void *arg, const char *line)
{
    (void)arg, (void)line;
}

static bool is_wanted(void *arg)
{
    (void)arg;
    return true;
}

static int try_build(struct runtime *rt, struct err *err)
{
    cleanup_free char *uploads = str_printf("%s/upload", rt->data_dir);
    cleanup_free char *archive = str_printf("%s/" UPLOAD, uploads);
    cleanup_of(build_result) struct build_result result = {0};
    if (file_mkdirs(uploads, 0700, err) < 0 || write_archive(rt, archive, err) < 0)
        return err->code;
    const struct build_order order = {
        .stack = NAME, .image = NAME, .dockerfile_name = "Dockerfile", .archive = UPLOAD};
    const struct build_host host = {
        .name = NAME, .now_ms = clock_wall_ms(), .on_line = ignore_line, .is_wanted = is_wanted};
    return builder_run(rt, &order, &host, &result, err);
}

static bool has_restic(void)
{
    return restic_check_installed("", &(struct err){0}) == 0;
}

static int try_restic(struct runtime *rt, struct err *err)
{
    char inside[] = "/bin/restic", command[] = "version", said[200] = "";
    cleanup_free char *program = restic_program_find("restic", err);
    cleanup_close int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    cleanup_sandbox struct sandbox box;
    int ends[2];
    restic_sandbox_init(&box, "restic");
    sandbox_add_internet(&box, NULL);
    sandbox_mount(&box, str_or_empty(program), inside, SANDBOX_EXECUTE);
    sandbox_write(&box, "/tmp/empty", "");
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0)
        return err_errno(err, errno, "start restic");
    cleanup_close int reader = ends[0], writer = ends[1];
    const pid_t pid = restic_sandbox_start(
        &box, rt, (char *const[]){inside, command, NULL}, (int[]){null_fd, null_fd, writer},
        (struct sandbox_rights){.calls = SANDBOX_CALLS_INTERNET}, err);
    const int status = pid < 0
                           ? pid
                           : process_wait(&(struct process){.argv = (const char *[]){inside, NULL}},
                                          pid, &(struct process_limits){0}, err);
    if (status <= 0)
        return status;
    const int len = read(reader, said, sizeof(said) - 1) > 0 ? (int)strcspn(said, "\n") : 0;
    return err_set(err, ERR_FAILED, "restic ended with status %d: %.*s", status, len, said);
}

static int try_haproxy(struct runtime *rt, struct err *err)
{
    struct haproxy_usage usage = {0};
    const int rv = haproxy_sync(rt, &(struct haproxy_memory){0}, &(struct routes){0},
                                &(struct buf)BUF_INIT, &usage, err);
    haproxy_usage_release(&usage);
    haproxy_remove(rt, &(struct err){0});
    return rv;
}

static bool has_wireguard(void)
{
    const enum wireguard_kind kind = wireguard_support();
    return kind == WIREGUARD_KERNEL || (kind == WIREGUARD_USERSPACE && trial_steps_tun(NULL) == 0);
}

static int try_wireguard(struct runtime *rt, struct err *err)
{
    const struct in_addr address = netname_mesh_address(1);
    struct wireguard_config config = {.allow_userspace = true,
                                      .run_dir = runtime_run_dir(rt),
                                      .cgroup_parent = runtime_cgroup_parent(rt),
                                      .port = 7400,
                                      .mtu = NETWORK_MTU6_MIN,
                                      .addresses = &address,
                                      .addresses_n = 1};
    wireguard_key_generate(&config.private_key);
    const int rv = wireguard_apply(&config, err);
    wireguard_remove(config.run_dir, &(struct err){0});
    return rv;
}

static bool has_mkfs(void)
{
    return tool_exists("mkfs.xfs");
}

/* mkfs.xfs writes its log in full, so this file is not in memory. */
static int try_mkfs(struct runtime *rt, struct err *err)
{
    cleanup_free char *volume = volume_folder(rt, NAME);
    cleanup_free char *path = str_printf("%s/xfs", volume);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || ftruncate(fd, XFS_BYTES) < 0)
        return err_errno(err, errno, "create %s", path);
    return drbd_copy_fs_format(path, err);
}

static int try_apparmor(struct runtime *rt, struct err *err)
{
    (void)rt;
    return apparmor_load(err);
}

const struct host_trial_part host_trial_parts[] = {
    {"AppArmor", "containers get the profile " APPARMOR_DEFAULT,
     "until then, containers run without a profile", apparmor_is_enabled, try_apparmor},
    {"build", "buildah built an image in its sandbox",
     "builds need user namespaces and a file system that overlayfs can use", has_builder,
     try_build},
    {"backups", NULL, "off-site backups need restic as one program, not a script or a snap",
     has_restic, try_restic},
    {"HAProxy", "it serves Wherry's configuration", "sites need an HAProxy with TLS and Lua",
     haproxy_is_installed, try_haproxy},
    {"encryption", NULL, "encryption needs the kernel's module, or a wireguard-go that works",
     has_wireguard, try_wireguard},
    {"XFS", "mkfs.xfs takes Wherry's options",
     "volumes with two copies need xfsprogs 5.10 or newer", has_mkfs, try_mkfs},
    {0},
};
