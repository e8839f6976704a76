/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/option_syntax.h"

#include "base/base.h"

#include <arpa/inet.h>
#include <sys/resource.h>

enum {
    TEXT_BYTES_MAX = 255,
    PATH_BYTES_MAX = 4095,
    DOMAIN_BYTES_MAX = 253,
    VALUE_BYTES_MAX = 1024,
    CPUS_MAX = 8192,
    DEVICE_NUMBER_DIGITS = 9,
};

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define UPPER  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

static bool is_among(const char *text, const char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(text, names[i]) == 0)
            return true;
    return false;
}

/* 1 to @max bytes, all of @letters. */
static bool is_of(const char *text, const char *letters, size_t max)
{
    size_t len = strlen(text);
    return len > 0 && len <= max && strspn(text, letters) == len;
}

/* Nothing that ends a line or steers a terminal. */
static bool is_line(const char *text, size_t max)
{
    size_t len = 0;
    for (; text[len]; len++)
        if ((unsigned char)text[len] < ' ' || text[len] == 0x7f || len == max)
            return false;
    return true;
}

/* --- capabilities (capabilities(7), Linux 5.9 and later) ---------------------------------------
 */

/* clang-format off */
const char *const capability_names[CAPABILITY_LAST + 1] = {
    "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_DAC_READ_SEARCH", "CAP_FOWNER", "CAP_FSETID", "CAP_KILL",
    "CAP_SETGID", "CAP_SETUID", "CAP_SETPCAP", "CAP_LINUX_IMMUTABLE", "CAP_NET_BIND_SERVICE",
    "CAP_NET_BROADCAST", "CAP_NET_ADMIN", "CAP_NET_RAW", "CAP_IPC_LOCK", "CAP_IPC_OWNER",
    "CAP_SYS_MODULE", "CAP_SYS_RAWIO", "CAP_SYS_CHROOT", "CAP_SYS_PTRACE", "CAP_SYS_PACCT",
    "CAP_SYS_ADMIN", "CAP_SYS_BOOT", "CAP_SYS_NICE", "CAP_SYS_RESOURCE", "CAP_SYS_TIME",
    "CAP_SYS_TTY_CONFIG", "CAP_MKNOD", "CAP_LEASE", "CAP_AUDIT_WRITE", "CAP_AUDIT_CONTROL",
    "CAP_SETFCAP", "CAP_MAC_OVERRIDE", "CAP_MAC_ADMIN", "CAP_SYSLOG", "CAP_WAKE_ALARM",
    "CAP_BLOCK_SUSPEND", "CAP_AUDIT_READ", "CAP_PERFMON", "CAP_BPF", "CAP_CHECKPOINT_RESTORE",
};
/* clang-format on */

#define BIT(number) (UINT64_C(1) << (number))

/* AUDIT_WRITE, CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, MKNOD, NET_BIND_SERVICE, NET_RAW,
 * SETFCAP, SETGID, SETPCAP, SETUID and SYS_CHROOT. */
const uint64_t capability_default = 0xa80425fb;

/* The bit of "CHOWN"; 0: there is none of that name. */
static uint64_t capability_bit(const char *name)
{
    for (int i = 0; i <= CAPABILITY_LAST; i++)
        if (strcmp(capability_names[i] + strlen("CAP_"), name) == 0)
            return BIT(i);
    return 0;
}

bool option_capability_is_default(const char *name)
{
    return capability_bit(name) & capability_default;
}

static bool capability_ok(const char *text)
{
    return strcmp(text, "ALL") == 0 || capability_bit(text) != 0;
}

/* --- names and addresses ------------------------------------------------------------------- */

static bool group_ok(const char *text)
{
    return is_of(text, LOWER UPPER DIGITS "_.-", 32) && text[0] != '-';
}

static bool address_ok(const char *text)
{
    unsigned char address[sizeof(struct in6_addr)];
    return inet_pton(AF_INET, text, address) == 1 || inet_pton(AF_INET6, text, address) == 1;
}

static bool nameserver_ok(const char *text)
{
    struct in_addr address;
    if (inet_pton(AF_INET, text, &address) != 1)
        return false;
    /* The task's node asks it: no loopback, which would be the node's, no 0.x, no multicast. */
    uint32_t first = ntohl(address.s_addr) >> 24;
    return first != 0 && first != 127 && first < 224;
}

static bool domain_ok(const char *text)
{
    return strcmp(text, ".") == 0 || (is_of(text, LOWER UPPER DIGITS "_.-", DOMAIN_BYTES_MAX) &&
                                      !strchr(".-", text[0]) && !strstr(text, ".."));
}

static bool resolver_ok(const char *text)
{
    return is_of(text, LOWER DIGITS "_:-", 64) && strchr(LOWER, text[0]);
}

static bool extra_host_ok(const char *text)
{
    const char *space = strchr(text, ' ');
    char name[DOMAIN_BYTES_MAX + 1];
    if (!space || (size_t)(space - text) >= sizeof(name))
        return false;
    memcpy(name, text, (size_t)(space - text));
    name[space - text] = '\0';
    return domain_ok(name) && strcmp(name, ".") != 0 &&
           (address_ok(space + 1) || strcmp(space + 1, "host-gateway") == 0);
}

/* --- files and devices --------------------------------------------------------------------- */

static bool path_ok(const char *text)
{
    if (text[0] != '/' || !is_line(text, PATH_BYTES_MAX))
        return false;
    for (const char *s = text; (s = strstr(s, "/.")); s += 2) {
        const char *end = s[2] == '.' ? s + 3 : s + 2;
        if (*end == '/' || *end == '\0')
            return false;
    }
    return true;
}

static bool access_ok(const char *text)
{
    if (strspn(text, "rwm") != strlen(text))
        return false;
    for (const char *s = text; *s; s++)
        if (strchr(s + 1, *s))
            return false;
    return true;
}

/* The length of a number or "*" at @s, 0: neither. */
static size_t device_number(const char *s)
{
    size_t digits = strspn(s, DIGITS);
    return *s == '*' ? 1 : digits <= DEVICE_NUMBER_DIGITS ? digits : 0;
}

static bool device_rule_ok(const char *text)
{
    if (!text[0] || !strchr("abc", text[0]) || text[1] != ' ')
        return false;
    const char *s = text + 2;
    size_t major = device_number(s);
    if (!major || s[major] != ':')
        return false;
    s += major + 1;
    size_t minor = device_number(s);
    return minor && s[minor] == ' ' && s[minor + 1] && access_ok(s + minor + 1);
}

static bool tmpfs_ok(const char *text)
{
    static const char *const flags[] = {
        "ro",         "rw",         "exec",        "noexec",        "suid",
        "nosuid",     "dev",        "nodev",       "sync",          "async",
        "dirsync",    "atime",      "noatime",     "diratime",      "relatime",
        "nodiratime", "norelatime", "strictatime", "nostrictatime",
    };
    static const char *const numbers[] = {"uid=", "gid=", "nr_inodes="};
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        if (str_starts(text, numbers[i]))
            return is_of(text + strlen(numbers[i]), DIGITS, 10);
    return is_among(text, flags, ARRAY_SIZE(flags));
}

static bool propagation_ok(const char *text)
{
    static const char *const names[] = {"private", "rprivate", "shared",
                                        "rshared", "slave",    "rslave"};
    return is_among(text, names, ARRAY_SIZE(names));
}

/* --- limits -------------------------------------------------------------------------------- */

/* What belongs to the network or IPC namespace (network_namespaces(7), ipc_namespaces(7)). */
static bool sysctl_ok(const char *text)
{
    static const char *const names[] = {
        "kernel.msgmax", "kernel.msgmnb", "kernel.msgmni", "kernel.sem",
        "kernel.shmall", "kernel.shmmax", "kernel.shmmni", "kernel.shm_rmid_forced",
    };
    if (is_among(text, names, ARRAY_SIZE(names)))
        return true;
    const char *rest = str_starts(text, "net.")         ? text + strlen("net.")
                       : str_starts(text, "fs.mqueue.") ? text + strlen("fs.mqueue.")
                                                        : "";
    return is_of(rest, LOWER UPPER DIGITS "_.-", TEXT_BYTES_MAX - 16) && !strstr(text, "..") &&
           rest[strlen(rest) - 1] != '.';
}

static bool sysctl_value_ok(const char *text)
{
    return *text && is_line(text, VALUE_BYTES_MAX);
}

int ulimit_number(const char *name)
{
    static const struct {
        const char *name;
        int number;
    } limits[] = {{"as", RLIMIT_AS},
                  {"core", RLIMIT_CORE},
                  {"cpu", RLIMIT_CPU},
                  {"data", RLIMIT_DATA},
                  {"fsize", RLIMIT_FSIZE},
                  {"locks", RLIMIT_LOCKS},
                  {"memlock", RLIMIT_MEMLOCK},
                  {"msgqueue", RLIMIT_MSGQUEUE},
                  {"nice", RLIMIT_NICE},
                  {"nofile", RLIMIT_NOFILE},
                  {"nproc", RLIMIT_NPROC},
                  {"rss", RLIMIT_RSS},
                  {"rtprio", RLIMIT_RTPRIO},
                  {"rttime", RLIMIT_RTTIME},
                  {"sigpending", RLIMIT_SIGPENDING},
                  {"stack", RLIMIT_STACK}};
    for (size_t i = 0; i < ARRAY_SIZE(limits); i++)
        if (strcmp(name, limits[i].name) == 0)
            return limits[i].number;
    return -1;
}

static bool ulimit_ok(const char *text)
{
    return ulimit_number(text) >= 0;
}

/* A number below CPUS_MAX at *@s, which goes on behind it; -1: none. */
static int cpu_at(const char **s)
{
    int value = 0;
    size_t digits = strspn(*s, DIGITS);
    if (digits == 0 || digits > 4)
        return -1;
    for (size_t i = 0; i < digits; i++)
        value = value * 10 + ((*s)[i] - '0');
    *s += digits;
    return value < CPUS_MAX ? value : -1;
}

static bool cpuset_ok(const char *text)
{
    if (strlen(text) > TEXT_BYTES_MAX)
        return false;
    for (;;) {
        int first = cpu_at(&text);
        int last = first;
        if (*text == '-') {
            text++;
            last = cpu_at(&text);
        }
        if (first < 0 || last < first)
            return false;
        if (*text == '\0')
            return true;
        if (*text++ != ',')
            return false;
    }
}

/* --- the rest ------------------------------------------------------------------------------ */

static bool platform_ok(const char *text)
{
    const char *arch = str_starts(text, "linux/") ? text + strlen("linux/") : "";
    size_t len = strspn(arch, LOWER DIGITS "_");
    return strlen(text) <= 40 && len > 0 &&
           (arch[len] == '\0' ||
            (arch[len] == '/' && is_of(arch + len + 1, LOWER DIGITS "._", TEXT_BYTES_MAX)));
}

static bool runtime_ok(const char *text)
{
    return is_of(text, LOWER UPPER DIGITS "_.-", 63) && !strchr("_.-", text[0]);
}

static bool profile_ok(const char *text)
{
    return *text && is_line(text, TEXT_BYTES_MAX) && !strchr(text, ' ');
}

static bool annotation_ok(const char *text)
{
    return *text && is_line(text, TEXT_BYTES_MAX) && !strchr(text, '=');
}

static const struct {
    bool (*ok)(const char *text);
    const char *meant;
} forms[OPTION_FORMS] = {
    [OPTION_CAPABILITY] = {capability_ok, "a Linux capability such as NET_ADMIN, or ALL"},
    [OPTION_GROUP] = {group_ok, "a group name or ID"},
    [OPTION_NAMESERVER] = {nameserver_ok,
                           "the IPv4 address of a DNS server on the network, such as 10.0.0.53"},
    [OPTION_DOMAIN] = {domain_ok, "a domain, such as corp.example"},
    [OPTION_RESOLVER] = {resolver_ok, "a resolv.conf option, such as ndots:2"},
    [OPTION_EXTRA_HOST] = {extra_host_ok,
                           "NAME:ADDRESS, such as db.example:10.0.0.1, or NAME:host-gateway"},
    [OPTION_PATH] = {path_ok, "an absolute path without '.' or '..'"},
    [OPTION_ACCESS] = {access_ok, "a combination of r, w and m, each at most once"},
    [OPTION_DEVICE_RULE] = {device_rule_ok, "a rule such as \"c 1:3 rwm\""},
    [OPTION_SYSCTL] =
        {sysctl_ok,
         "a namespaced sysctl: net.*, fs.mqueue.*, kernel.msg*, kernel.shm*, kernel.sem"},
    [OPTION_SYSCTL_VALUE] = {sysctl_value_ok, "a single-line value"},
    [OPTION_ULIMIT] = {ulimit_ok, "a limit such as nofile, nproc, core, memlock or stack"},
    [OPTION_CPUSET] = {cpuset_ok, "a list of CPUs, such as 0-3,7"},
    [OPTION_TMPFS] = {tmpfs_ok,
                      "a tmpfs option, such as noexec, ro, uid=1000, size=64m or mode=1777"},
    [OPTION_PROPAGATION] = {propagation_ok, "private, rprivate, shared, rshared, slave or rslave"},
    [OPTION_PLATFORM] = {platform_ok, "a platform such as linux/amd64 or linux/arm/v7"},
    [OPTION_RUNTIME] = {runtime_ok, "the name of an OCI runtime, such as crun or runc"},
    [OPTION_PROFILE] = {profile_ok, "a profile name"},
    [OPTION_ANNOTATION] = {annotation_ok, "a single-line key without '='"},
};

bool option_ok(enum option_form form, const char *text)
{
    return forms[form].ok(text);
}

const char *option_meant(enum option_form form)
{
    return forms[form].meant;
}
