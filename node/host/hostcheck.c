/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/hostcheck.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/netip.h"
#include "base/os/user_namespace.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/member/clock_judge.h"
#include "node/cluster/member/pool.h"
#include "node/host/host_trial.h"
#include "node/host/trial_steps.h"
#include "node/node.h"
#include "node/storage/disk/data_dir.h"
#include "runtime/builder/builder.h"
#include "runtime/common/tool_version.h"
#include "runtime/drbd/drbd.h"
#include "runtime/net/firewall/iptables_legacy.h"
#include "runtime/net/firewall/other_firewalls.h"
#include "runtime/net/host_address.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"
#include "runtime/net/network.h"
#include "runtime/net/wireguard/wg_userspace.h"
#include "runtime/net/wireguard/wireguard.h"
#include "runtime/restic/restic.h"
#include "store/model.h"
#include "store/replication/replication.h"

#include <arpa/inet.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <unistd.h>

enum {
    KERNEL_MAJOR = 5, /* 5.10: openat2(2), and nftables as we use it */
    KERNEL_MINOR = 10,
    DISK_WARN_MB = 2048,
    FILE_MAX = 1 << 16,
    POOL_USES_SHOWN = 2, /* of each kind */
};

_Static_assert(CLAIM_COPIES_PORT == REPLICATION_PORT_BASE, "claims.h lists the ports of volumes");

void hostcheck_say(struct host_checks *checks, const char *what, const char *result, int reason,
                   const char *fmt, ...)
{
    char text[800];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    LIST_ADD(checks->checks) = (struct host_check){.what = str_copy(what),
                                                   .result = str_copy(result),
                                                   .text = str_copy(text),
                                                   .reason = str_copy(reason_name(reason))};
}

bool hostcheck_has(const struct host_checks *checks, const char *what)
{
    for (size_t i = 0; i < checks->checks_n; i++)
        if (str_equal(checks->checks[i].what, what))
            return true;
    return false;
}

static const char ok[] = HOSTCHECK_OK, warning[] = HOSTCHECK_WARNING, failed[] = HOSTCHECK_FAILED;

/* --- the kernel ---------------------------------------------------------------------------- */

static void check_kernel(struct host_checks *checks)
{
    struct utsname name;
    int major = 0, minor = 0;
    uname(&name);
    sscanf(name.release, "%d.%d", &major, &minor);
    if (major > KERNEL_MAJOR || (major == KERNEL_MAJOR && minor >= KERNEL_MINOR))
        hostcheck_say(checks, "kernel", ok, REASON_OK, "Linux %s, %s", name.release, name.machine);
    else
        hostcheck_say(checks, "kernel", failed, REASON_KERNEL_TOO_OLD,
                      "Linux %s: 5.10 or newer is required", name.release);
}

static bool has_word(const char *path, const char *word)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    if (file_read(path, FILE_MAX, &text, &err) < 0)
        return false;
    buf_putc(&text, '\0');
    char *save = NULL;
    for (char *w = strtok_r(text.data, " \t\n", &save); w; w = strtok_r(NULL, " \t\n", &save))
        if (strcmp(w, word) == 0)
            return true;
    return false;
}

static void check_overlay(struct host_checks *checks)
{
    if (has_word("/proc/filesystems", "overlay") || system("modprobe -q overlay") == 0)
        hostcheck_say(checks, "overlayfs", ok, REASON_OK, "there");
    else
        hostcheck_say(
            checks, "overlayfs", failed, REASON_OVERLAYFS_MISSING,
            "not available in this kernel, so images cannot be mounted; load the overlay module");
}

/* Where the kernel's command line is written. Raspberry Pis have it in a file of the boot
 * partition, which newer systems mount one folder lower; the old file only points there then. */
static const char *command_line_place(void)
{
    static const char *const files[] = {"/boot/firmware/cmdline.txt", "/boot/cmdline.txt"};
    for (size_t i = 0; i < ARRAY_SIZE(files); i++)
        if (access(files[i], F_OK) == 0)
            return files[i];
    return "the kernel command line";
}

static void check_cgroups(struct host_checks *checks)
{
    static const char *const controllers[] = {"cpu", "memory", "pids"};
    static const char all[] = "/sys/fs/cgroup/cgroup.controllers";
    bool two = access(all, F_OK) == 0;
    for (size_t i = 0; i < ARRAY_SIZE(controllers); i++) {
        cleanup_free char *one = str_printf("/sys/fs/cgroup/%s/cgroup.procs", controllers[i]);
        if (two ? has_word(all, controllers[i]) : access(one, F_OK) == 0)
            continue;
        if (strcmp(controllers[i], "memory") == 0)
            hostcheck_say(
                checks, "control groups", failed, REASON_CGROUP_CONTROLLER_MISSING,
                "the memory controller is missing: add 'cgroup_enable=memory cgroup_memory=1' to "
                "%s and reboot",
                command_line_place());
        else
            hostcheck_say(checks, "control groups", failed, REASON_CGROUP_CONTROLLER_MISSING,
                          "the %s controller is missing: limits would not be enforced",
                          controllers[i]);
        return;
    }
    hostcheck_say(checks, "control groups", ok, REASON_OK, "version %d", two ? 2 : 1);
}

/* An unprivileged container needs the IDs that images count on. */
static void check_user_namespace(struct host_checks *checks)
{
    if (!user_namespace_is_nested())
        return;
    if (user_namespace_ids() < USER_NAMESPACE_IDS_MIN)
        hostcheck_say(
            checks, "user IDs", failed, REASON_TOO_FEW_IDS,
            "this container has only the IDs 0 to %u: map at least 65,536 users and groups",
            user_namespace_ids() - 1);
    else
        hostcheck_say(
            checks, "user IDs", ok, REASON_OK,
            "an unprivileged container: volumes with two copies and 'userns' cannot work here");
}

static bool has_failed(const struct host_checks *checks)
{
    for (size_t i = 0; i < checks->checks_n; i++)
        if (str_equal(checks->checks[i].result, failed))
            return true;
    return false;
}

/* --- programs, disk, time ------------------------------------------------------------------ */

static bool find_program(const char *name, char *out, size_t size)
{
    static const char *const folders[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                          "/usr/bin",        "/sbin",          "/bin"};
    for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
        snprintf(out, size, "%s/%s", folders[i], name);
        if (access(out, X_OK) == 0)
            return true;
    }
    return false;
}

static void check_runtimes(struct host_checks *checks)
{
    char path[64];
    if (find_program("crun", path, sizeof(path)) || find_program("runc", path, sizeof(path)))
        hostcheck_say(checks, "OCI runtime", ok, REASON_OK, "%s", path);
    else
        hostcheck_say(checks, "OCI runtime", failed, REASON_OCI_RUNTIME_MISSING,
                      "neither crun nor runc is installed: install one ('apt install crun')");
}

static void check_tools(struct host_checks *checks)
{
    struct err err;
    for (enum tool tool = 0; tool < TOOL_COUNT; tool++)
        if (tool_version_check(tool, &err) < 0)
            hostcheck_say(checks, "software", warning, REASON_UNSUPPORTED, "%s", err.msg);
}

/* Optional, so its absence is no warning. */
static void check_drbd(struct host_checks *checks)
{
    struct err err;
    if (drbd_check(NODE_RUN_DIR, &err) == 0)
        hostcheck_say(
            checks, "copies", ok, REASON_OK,
            "volumes can have two copies; they need 17400-17655/tcp open to the other nodes");
    else
        hostcheck_say(checks, "copies", ok, REASON_OK, "volumes can only have one copy: %s",
                      err.msg);
}

static void check_tun(struct host_checks *checks)
{
    struct err err;
    if (trial_steps_tun(&err) == 0)
        return;
    const bool builds = !builder_lacks();
    const bool encrypts = wireguard_support() != WIREGUARD_KERNEL && wg_userspace_installed();
    if (builds || encrypts)
        hostcheck_say(checks, "TUN device", warning, REASON_TRIAL_FAILED, "%s; %s it: %s", err.msg,
                      !encrypts ? "builds need"
                      : builds  ? "builds and wireguard-go need"
                                : "wireguard-go needs",
                      user_namespace_is_nested()
                          ? "pass the device in from the host"
                          : "run 'modprobe tun', or in a container, pass the device in");
    if (encrypts)
        hostcheck_say(checks, "encryption", ok, REASON_OK, "not available without the TUN device");
}

/* Optional too. */
static void check_wireguard(struct host_checks *checks)
{
    static const char *const texts[] = {
        [WIREGUARD_KERNEL] = "the kernel has WireGuard; it needs 7400/udp open to the other nodes",
        [WIREGUARD_USERSPACE] =
            "the kernel has no WireGuard; 'wherry network encrypt on' and nodes "
            "behind NAT use wireguard-go, which is slower",
        [WIREGUARD_NONE] = "not available: install the kernel's wireguard module, or wireguard-go"};
    if (!hostcheck_has(checks, "encryption")) /* it is known not to work */
        hostcheck_say(checks, "encryption", ok, REASON_OK, "%s", texts[wireguard_support()]);
}

/* Optional too. */
static void check_restic(struct host_checks *checks)
{
    struct err err;
    if (hostcheck_has(checks, "backups")) /* its trial has failed */
        return;
    if (restic_check_installed("", &err) == 0)
        hostcheck_say(checks, "backups", ok, REASON_OK, "restic is installed for off-site backups");
    else
        hostcheck_say(checks, "backups", ok, REASON_OK, "no off-site backups: %s", err.msg);
}

char *hostcheck_existing_part(const char *path)
{
    cleanup_free char *part = str_printf("%s%s", *path == '/' ? "" : "./", path);
    char *real;
    for (char *slash; !(real = realpath(*part ? part : "/", NULL)) && (slash = strrchr(part, '/'));)
        *slash = '\0';
    return real ?: str_copy("/");
}

static void check_disk(struct host_checks *checks, const char *data_dir)
{
    cleanup_free char *path = hostcheck_existing_part(data_dir);
    struct statvfs disk = {0};
    struct stat st;
    struct err err;
    statvfs(path, &disk);
    unsigned long mb = (unsigned long)(disk.f_bavail * disk.f_frsize >> 20);
    if (lstat(data_dir, &st) == 0 && (stat(data_dir, &st) < 0 || !S_ISDIR(st.st_mode)))
        hostcheck_say(checks, "disk", failed, REASON_CHECK_FAILED,
                      "%s is not a directory, nor a link to one: remove it, or mount its disk",
                      data_dir);
    else if (data_dir_check(data_dir, &err) < 0)
        hostcheck_say(checks, "disk", failed, REASON_CHECK_FAILED, "%s", err.msg);
    else if (mb < DISK_WARN_MB)
        hostcheck_say(checks, "disk", warning, REASON_DISK_LOW,
                      "only %lu MiB free in %s: images and logs need several GiB", mb, path);
    else
        hostcheck_say(checks, "disk", ok, REASON_OK, "%lu GiB free in %s", mb >> 10, path);
}

static void check_time(struct host_checks *checks)
{
    struct timex t = {0};
    if (clock_wall_ms() < CLOCK_EARLIEST_MS)
        hostcheck_say(checks, "time", failed, REASON_CLOCK_NOT_SET,
                      "the clock is not set: set it, preferably with NTP");
    else if (adjtimex(&t) == TIME_ERROR || (t.status & STA_UNSYNC))
        hostcheck_say(
            checks, "time", warning, REASON_CLOCK_NOT_SYNCHRONIZED,
            "the clock is not synchronized: certificates and schedules depend on it ('apt install "
            "chrony', or use systemd-timesyncd)");
    else
        hostcheck_say(checks, "time", ok, REASON_OK, "the clock is synchronized");
}

/* --- this machine among others ------------------------------------------------------------- */

static void check_name(struct host_checks *checks)
{
    char name[256] = "";
    gethostname(name, sizeof(name) - 1);
    if (node_name_is_valid(name) && strcmp(name, "localhost") != 0)
        hostcheck_say(checks, "name", ok, REASON_OK, "%s", name);
    else
        hostcheck_say(checks, "name", warning, REASON_INVALID_NODE_NAME,
                      "'%.100s' is not a valid node name: use 'wherry node run --name NAME'", name);
}

static void check_own_address(struct host_checks *checks)
{
    struct in_addr four = {0};
    struct in6_addr six = in6addr_any;
    char text[INET6_ADDRSTRLEN];
    struct err err;
    host_address_find4(&four, &err);
    host_address_find6(four, &in6addr_any, &six, &err);
    const struct in6_addr first = four.s_addr ? netip_from4(four) : six;
    if (netip_is_none(&first))
        hostcheck_say(checks, "address", failed, REASON_NO_DEFAULT_ADDRESS, "%s",
                      HOST_ADDRESS_NONE);
    else
        hostcheck_say(checks, "address", ok, REASON_OK, "%s", netip_text(&first, text));
    if (four.s_addr && !netip_is_none(&six))
        hostcheck_say(checks, "address6", ok, REASON_OK, "%s", netip_text(&six, text));
}

/* The cluster that this machine may join is not known, so this is about the default pool. */
static void check_pool(struct host_checks *checks, const struct host_survey *survey)
{
    static const char what[] = "addresses of containers";
    const struct network_prefix range = netname_range(CLAIM_POOL);
    cleanup_buf struct buf list = BUF_INIT;
    size_t counts[USE_PEER + 1] = {0};
    bool warns = false;
    const char *pool;
    struct err err;
    for (size_t i = 0; i < survey->uses_n; i++) {
        const struct address_use *use = &survey->uses[i];
        if (!address_use_is_cut(use, &range, NULL) ||
            (use->is_blocked && use_kind_is_connection(use->kind)) ||
            counts[use->kind]++ >= POOL_USES_SHOWN)
            continue;
        cleanup_free char *text = address_use_text(use);
        buf_printf(&list, "%s%s", list.len ? ", " : "", text);
        /* The others suggest that more of the range is in use than this machine shows. */
        warns |= use->kind != USE_NAME_SERVER && use->kind != USE_ROUTER;
    }
    if (pool_choose("", survey, &pool, &err) < 0)
        hostcheck_say(checks, what, warning, REASON_ADDRESS_POOL_OVERLAP, "%s", err.msg);
    else if (!str_equal(pool, CLAIM_POOL))
        hostcheck_say(checks, what, warning, REASON_ADDRESS_POOL_OVERLAP,
                      "this machine's networks take most of " CLAIM_POOL ", so a cluster that is "
                      "created here uses %s, unless you pass --pool",
                      pool);
    else if (list.len > 0)
        hostcheck_say(
            checks, what, warns ? warning : ok, warns ? REASON_ADDRESS_POOL_OVERLAP : REASON_OK,
            "new networks will avoid these parts of the default pool " CLAIM_POOL ": %s%s",
            list.data,
            warns ? "; if you use more of that range, create the cluster with --pool" : "");
}

static void check_claims(struct host_checks *checks)
{
    cleanup_host_survey struct host_survey survey = {0};
    struct err err;
    if (pool_survey("", &survey, &err) < 0) {
        hostcheck_say(checks, "claims", warning, REASON_CHECK_FAILED, "%s", err.msg);
        return;
    }
    check_pool(checks, &survey);
    for (size_t i = 0; i < survey.conflicts_n; i++) {
        const struct claim_conflict *c = &survey.conflicts[i];
        hostcheck_say(
            checks, c->is_of_mesh ? "encryption" : "claims", c->is_fatal ? failed : warning,
            c->is_of_mesh ? REASON_ADDRESS_POOL_OVERLAP : REASON_CLAIM_CONFLICT, "%s", c->text);
    }
    if (survey.conflicts_n == 0)
        hostcheck_say(
            checks, "claims", ok, REASON_OK,
            "no other program uses Wherry's ranges, marks, routing tables or device names");
}

/* The daemon binds only the gateway address, so only a listener on all addresses is in its way. */
static bool check_dns_port(struct host_checks *checks, const struct listener *list, size_t n)
{
    const struct in6_addr any4 = netip_from4((struct in_addr){0});
    char holder[LISTENERS_HOLDER];
    for (size_t i = 0; i < n; i++) {
        const struct listener *held = &list[i];
        if (held->port != NETWORK_DNS_PORT || held->six ||
            !(netip_equal(&held->address, &any4) || IN6_IS_ADDR_UNSPECIFIED(&held->address)))
            continue;
        listener_holder(held, holder);
        hostcheck_say(checks, "ports", failed, REASON_PORT_IN_USE,
                      "%d/%s (DNS for containers) is in use by %s", NETWORK_DNS_PORT,
                      held->protocol == IPPROTO_TCP ? "tcp" : "udp", holder);
        return false;
    }
    return true;
}

static void check_ports(struct host_checks *checks)
{
    static const struct {
        uint8_t protocol;
        uint16_t port;
        const char *what;
        bool needed;
    } ports[] = {
        {IPPROTO_TCP, CLAIM_BUS_PORT, CLAIM_TEXT(CLAIM_BUS_PORT) "/tcp (traffic between nodes)",
         true},
        {IPPROTO_TCP, CLAIM_CALL_PORT, CLAIM_TEXT(CLAIM_CALL_PORT) "/tcp (remote CLI access)",
         true},
        {IPPROTO_UDP, CLAIM_VXLAN_PORT, CLAIM_TEXT(CLAIM_VXLAN_PORT) "/udp (VXLAN)", true},
        {IPPROTO_UDP, CLAIM_BUS_PORT, CLAIM_TEXT(CLAIM_BUS_PORT) "/udp (WireGuard)", false},
        {IPPROTO_TCP, CLAIM_HTTP_PORT, CLAIM_TEXT(CLAIM_HTTP_PORT) "/tcp (HTTP API)", false},
    };
    struct listener *list = NULL;
    size_t n = 0, free_n = 0;
    struct err err;
    if (listeners_read(&list, &n, &err) < 0) {
        hostcheck_say(checks, "ports", warning, REASON_CHECK_FAILED, "%s", err.msg);
        return;
    }
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++) {
        const struct listener *held =
            listeners_find(list, n, ports[i].protocol, ports[i].port, false);
        char holder[LISTENERS_HOLDER] = "";
        if (held)
            listener_holder(held, holder);
        /* The kernel or wireguard-go holds the port of one of our devices. */
        bool tunnel =
            ports[i].protocol == IPPROTO_UDP &&
            if_nametoindex(ports[i].port == CLAIM_VXLAN_PORT ? NETNAME_TUNNEL : NETNAME_MESH) > 0;
        tunnel &= str_equal(holder, "a process") || str_starts(holder, "wireguard-go");
        if (!held || tunnel || strstr(holder, "wherry"))
            free_n++;
        else
            hostcheck_say(checks, "ports", ports[i].needed ? failed : warning, REASON_PORT_IN_USE,
                          "%s is in use by %s", ports[i].what, holder);
    }
    if (check_dns_port(checks, list, n) && free_n == ARRAY_SIZE(ports))
        hostcheck_say(checks, "ports", ok, REASON_OK,
                      "7400, 7401, 7453, 7480 and 4789/udp are free or in use by the daemon");
    free(list);
}

static void check_firewall(struct host_checks *checks)
{
    cleanup_netlink struct netlink *nl = NULL;
    struct foreign foreign;
    struct err err;
    char advice[FOREIGN_TEXT], port[FOREIGN_TEXT];
    if (netlink_open(NETLINK_NETFILTER, &nl, &err) < 0 ||
        other_firewalls_scan(nl, true, &foreign, &err) < 0) {
        hostcheck_say(checks, "firewall", warning, REASON_CHECK_FAILED,
                      "cannot read the firewall rules: %s", err.msg);
        return;
    }
    other_firewalls_advice(&foreign, advice);
    other_firewalls_port_advice(&foreign, port);
    if (!*port && iptables_legacy_guards_port())
        str_fill(port, sizeof(port), "iptables-legacy -I INPUT -p tcp --dport 7400 -j ACCEPT");
    if (*advice)
        hostcheck_say(checks, "firewall", warning, REASON_FIREWALL_BLOCKS_CONTAINERS, "%s", advice);
    else if (*port)
        hostcheck_say(
            checks, "firewall", warning,
            strstr(port, "nft ") ? REASON_NFTABLES_BLOCKS_NODES : REASON_FIREWALL_BLOCKS_NODES,
            "other nodes cannot connect to this node unless a rule already allows them: %s", port);
    else if (*foreign.mesh_command)
        hostcheck_say(
            checks, "firewall", ok, REASON_OK,
            "rules drop encrypted traffic; to allow it, run this and add it to your nftables "
            "config: nft '%s'",
            foreign.mesh_command);
    else
        hostcheck_say(checks, "firewall", ok, REASON_OK,
                      "no rules drop node or container traffic%s",
                      foreign.docker ? "; Docker's rules allow it" : "");
}

void hostcheck(const char *data_dir, struct host_checks *ret)
{
    *ret = (struct host_checks){0};
    check_kernel(ret);
    if (geteuid() != 0) {
        hostcheck_say(ret, "rights", failed, REASON_NOT_ROOT,
                      "the daemon and this check must run as root: use sudo");
        return;
    }
    check_overlay(ret);
    check_cgroups(ret);
    check_user_namespace(ret);
    host_trial_network(ret);
    check_runtimes(ret);
    if (!has_failed(ret)) /* it would only repeat that */
        host_trial(data_dir ? data_dir : NODE_DATA_DIR, ret);
    check_tools(ret);
    check_tun(ret);
    check_wireguard(ret);
    check_drbd(ret);
    check_restic(ret);
    check_disk(ret, data_dir ? data_dir : NODE_DATA_DIR);
    check_time(ret);
    check_name(ret);
    check_own_address(ret);
    check_claims(ret);
    check_ports(ret);
    check_firewall(ret);
}
