/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/container_options.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/container/option_syntax.h"

#define BYTES_MAX (INT64_C(1) << 50) /* so that no sum of a few overflows */

enum {
    DOMAINNAME_BYTES_MAX = 63, /* as much as Linux keeps (uname(2)), without its end */
};

/* --- single values ------------------------------------------------------------------------- */

static int check_form(const char *key, enum option_form form, const char *text, struct err *err)
{
    text = str_or_empty(text);
    if (option_ok(form, text))
        return 0;
    return err_set(err, ERR_INVALID, "%s: invalid value \"%.60s\": expected %s", key, text,
                   option_meant(form));
}

static int check_amount(const char *key, int64_t value, int64_t min, int64_t max, struct err *err)
{
    if (value >= min && value <= max)
        return 0;
    return err_set(err, ERR_INVALID,
                   "%s: %" PRId64 " is out of range: expected %" PRId64 " to %" PRId64, key, value,
                   min, max);
}

static int check_count(const char *key, size_t n, size_t max, struct err *err)
{
    if (n <= max)
        return 0;
    return err_set(err, ERR_INVALID, "%s: too many entries (%zu, limit %zu)", key, n, max);
}

static int check_texts(const struct container_options *o, struct err *err)
{
    const struct {
        const char *key;
        char *const *list;
        size_t n;
        size_t max;
        enum option_form form;
    } lists[] = {
        {"group_add", o->group_add, o->group_add_n, OPTIONS_GROUPS_MAX, OPTION_GROUP},
        {"extra_hosts", o->extra_hosts, o->extra_hosts_n, OPTIONS_HOSTS_MAX, OPTION_EXTRA_HOST},
        {"dns", o->dns, o->dns_n, OPTIONS_NAMESERVERS_MAX, OPTION_NAMESERVER},
        {"dns_search", o->dns_search, o->dns_search_n, OPTIONS_SEARCH_MAX, OPTION_DOMAIN},
        {"dns_opt", o->dns_opt, o->dns_opt_n, OPTIONS_RESOLVER_MAX, OPTION_RESOLVER},
        {"cap_add", o->cap_add, o->cap_add_n, OPTIONS_CAPABILITIES_MAX, OPTION_CAPABILITY},
        {"cap_drop", o->cap_drop, o->cap_drop_n, OPTIONS_CAPABILITIES_MAX, OPTION_CAPABILITY},
        {"device_cgroup_rules", o->device_rules, o->device_rules_n, OPTIONS_DEVICES_MAX,
         OPTION_DEVICE_RULE},
    };
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        int rv = check_count(lists[i].key, lists[i].n, lists[i].max, err);
        for (size_t k = 0; k < lists[i].n && rv == 0; k++)
            rv = check_form(lists[i].key, lists[i].form, lists[i].list[k], err);
        if (rv < 0)
            return rv;
    }
    const struct {
        const char *key;
        const char *text;
        enum option_form form;
    } texts[] = {
        {"domainname", o->domainname, OPTION_DOMAIN},
        {"cpuset", o->cpuset, OPTION_CPUSET},
        {"runtime", o->runtime, OPTION_RUNTIME},
        {"security_opt.apparmor", o->apparmor, OPTION_PROFILE},
    };
    int rv = 0;
    for (size_t i = 0; i < ARRAY_SIZE(texts) && rv == 0; i++)
        if (*str_or_empty(texts[i].text))
            rv = check_form(texts[i].key, texts[i].form, texts[i].text, err);
    return rv;
}

static int check_choices(const struct container_options *o, struct err *err)
{
    const struct {
        const char *key;
        const char *text;
        const char *const *choices;
    } texts[] = {
        {"pid", o->pid, (const char *const[]){"host", NULL}},
        {"ipc", o->ipc, (const char *const[]){"private", "host", NULL}},
        {"uts", o->uts, (const char *const[]){"host", NULL}},
        {"userns_mode", o->userns, (const char *const[]){"host", "auto", NULL}},
        {"cgroup", o->cgroup, (const char *const[]){"private", "host", NULL}},
        {"logging.driver", o->logging.driver, (const char *const[]){"json-file", "none", NULL}},
    };
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        const char *text = str_or_empty(texts[i].text);
        bool known = *text == '\0';
        for (const char *const *choice = texts[i].choices; *choice && !known; choice++)
            known = strcmp(*choice, text) == 0;
        if (!known)
            return err_set(err, ERR_INVALID, "%s: invalid value \"%.60s\": expected %s%s%s",
                           texts[i].key, text, texts[i].choices[0],
                           texts[i].choices[1] ? " or " : "", str_or_empty(texts[i].choices[1]));
    }
    return 0;
}

static int check_amounts(const struct container_options *o, struct err *err)
{
    const struct {
        const char *key;
        int64_t value;
        int64_t min;
        int64_t max;
    } amounts[] = {
        {"shm_size", o->shm_bytes ? o->shm_bytes : OPTIONS_SHM_BYTES_MIN, OPTIONS_SHM_BYTES_MIN,
         BYTES_MAX},
        {"memswap_limit", o->memswap_bytes, -1, BYTES_MAX},
        {"mem_swappiness", o->swappiness_set ? o->swappiness_set - 1 : 0, 0, 100},
        {"mem_reservation", o->reserved_bytes, 0, BYTES_MAX},
        {"cpu_shares", o->cpu_shares ? o->cpu_shares : OPTIONS_CPU_SHARES_MIN,
         OPTIONS_CPU_SHARES_MIN, OPTIONS_CPU_SHARES_MAX},
        {"blkio_config.weight", o->blkio.weight ? o->blkio.weight : OPTIONS_IO_WEIGHT_MIN,
         OPTIONS_IO_WEIGHT_MIN, OPTIONS_IO_WEIGHT_MAX},
        {"oom_score_adj", o->oom_score_adj, -OPTIONS_OOM_SCORE_MAX, OPTIONS_OOM_SCORE_MAX},
        {"storage_opt.size", o->storage_bytes, 0, BYTES_MAX},
    };
    int rv = 0;
    for (size_t i = 0; i < ARRAY_SIZE(amounts) && rv == 0; i++)
        rv = check_amount(amounts[i].key, amounts[i].value, amounts[i].min, amounts[i].max, err);
    return rv;
}

/* --- lists of records ---------------------------------------------------------------------- */

static int check_tmpfs(const struct container_options *o, struct err *err)
{
    int rv = check_count("tmpfs", o->tmpfs_n, OPTIONS_TMPFS_MAX, err);
    for (size_t i = 0; i < o->tmpfs_n && rv == 0; i++) {
        const struct tmpfs_spec *t = &o->tmpfs[i];
        rv = check_form("tmpfs", OPTION_PATH, t->target, err);
        if (rv == 0)
            rv = check_amount("tmpfs: size", t->size_bytes, 0, BYTES_MAX, err);
        if (rv == 0)
            rv = check_amount("tmpfs: mode", t->mode, 0, 07777, err);
        if (rv == 0)
            rv = check_count("tmpfs", t->options_n, OPTIONS_TMPFS_OPTIONS_MAX, err);
        for (size_t k = 0; k < t->options_n && rv == 0; k++)
            rv = check_form("tmpfs", OPTION_TMPFS, t->options[k], err);
        bool twice = false;
        for (size_t k = 0; k < i && rv == 0; k++)
            twice = twice || str_equal(o->tmpfs[k].target, t->target);
        if (twice || (rv == 0 && strcmp(t->target, "/") == 0))
            rv = err_set(err, ERR_INVALID, "tmpfs: %.100s %s", t->target,
                         twice ? "is mounted twice" : "is the container's root");
    }
    return rv;
}

static int check_devices(const struct container_options *o, struct err *err)
{
    int rv = check_count("devices", o->devices_n, OPTIONS_DEVICES_MAX, err);
    for (size_t i = 0; i < o->devices_n && rv == 0; i++) {
        rv = check_form("devices", OPTION_PATH, o->devices[i].source, err);
        if (rv == 0 && *str_or_empty(o->devices[i].target))
            rv = check_form("devices", OPTION_PATH, o->devices[i].target, err);
        if (rv == 0)
            rv = check_form("devices", OPTION_ACCESS, o->devices[i].access, err);
    }
    return rv;
}

static int check_device_requests(const struct container_options *o, struct err *err)
{
    int rv = check_count("gpus", o->device_requests_n, DEVICE_REQUESTS_MAX, err);
    for (size_t i = 0; i < o->device_requests_n && rv == 0; i++)
        rv = device_request_check(&o->device_requests[i], err);
    return rv;
}

static int check_ulimits(const struct container_options *o, struct err *err)
{
    int rv = check_count("ulimits", o->ulimits_n, OPTIONS_ULIMITS_MAX, err);
    for (size_t i = 0; i < o->ulimits_n && rv == 0; i++) {
        const struct ulimit_spec *u = &o->ulimits[i];
        rv = check_form("ulimits", OPTION_ULIMIT, u->name, err);
        for (size_t k = 0; k < i && rv == 0; k++)
            if (str_equal(o->ulimits[k].name, u->name))
                rv = err_set(err, ERR_INVALID, "ulimits: %s is specified more than once", u->name);
        /* -1 is the highest: as an unsigned number, as the kernel has it. */
        if (rv == 0 && (u->soft < -1 || u->hard < -1 || (uint64_t)u->soft > (uint64_t)u->hard))
            rv = err_set(err, ERR_INVALID,
                         "ulimits: %s: soft limit %" PRId64 " exceeds hard limit %" PRId64
                         ", or one of them is below -1",
                         u->name, u->soft, u->hard);
    }
    return rv;
}

static int check_pairs(const struct container_options *o, struct err *err)
{
    int rv = check_count("sysctls", o->sysctls_n, OPTIONS_SYSCTLS_MAX, err);
    for (size_t i = 0; i < o->sysctls_n && rv == 0; i++) {
        rv = check_form("sysctls", OPTION_SYSCTL, o->sysctls[i].key, err);
        if (rv == 0)
            rv = check_form(o->sysctls[i].key, OPTION_SYSCTL_VALUE, o->sysctls[i].value, err);
    }
    if (rv == 0)
        rv = check_count("annotations", o->annotations_n, OPTIONS_ANNOTATIONS_MAX, err);
    for (size_t i = 0; i < o->annotations_n && rv == 0; i++) {
        rv = check_form("annotations", OPTION_ANNOTATION, o->annotations[i].key, err);
        if (rv == 0 && strlen(str_or_empty(o->annotations[i].value)) > OPTIONS_ANNOTATION_BYTES_MAX)
            rv = err_set(err, ERR_INVALID, "annotations: %.60s is too long (limit %d bytes)",
                         o->annotations[i].key, OPTIONS_ANNOTATION_BYTES_MAX);
    }
    return rv;
}

bool options_have_userns(const struct container_options *o)
{
    return str_equal(o->userns, "auto");
}

const struct io_spec *blkio_list(const struct blkio_spec *blkio, enum io_kind kind, size_t *ret_n)
{
    const struct {
        const struct io_spec *list;
        size_t n;
    } lists[IO_KINDS] = {
        [IO_WEIGHT] = {blkio->weights, blkio->weights_n},
        [IO_READ_BPS] = {blkio->read_bps, blkio->read_bps_n},
        [IO_WRITE_BPS] = {blkio->write_bps, blkio->write_bps_n},
        [IO_READ_IOPS] = {blkio->read_iops, blkio->read_iops_n},
        [IO_WRITE_IOPS] = {blkio->write_iops, blkio->write_iops_n},
    };
    *ret_n = lists[kind].n;
    return lists[kind].list;
}

static int check_blkio(const struct container_options *o, struct err *err)
{
    static const char *const keys[IO_KINDS] = {
        "blkio_config.weight_device", "blkio_config.device_read_bps",
        "blkio_config.device_write_bps", "blkio_config.device_read_iops",
        "blkio_config.device_write_iops"};
    int rv = 0;
    for (int kind = 0; kind < IO_KINDS && rv == 0; kind++) {
        size_t n;
        const struct io_spec *list = blkio_list(&o->blkio, (enum io_kind)kind, &n);
        bool weight = kind == IO_WEIGHT;
        rv = check_count(keys[kind], n, OPTIONS_IO_MAX, err);
        for (size_t i = 0; i < n && rv == 0; i++) {
            rv = check_form(keys[kind], OPTION_PATH, list[i].path, err);
            if (rv == 0)
                rv = check_amount(keys[kind], list[i].value, weight ? OPTIONS_IO_WEIGHT_MIN : 1,
                                  weight ? OPTIONS_IO_WEIGHT_MAX : BYTES_MAX, err);
        }
    }
    return rv;
}

int64_t logging_number(const struct logging_spec *logging, const char *key)
{
    const char *text = str_or_empty(pair_get(logging->options, logging->options_n, key));
    int64_t value = 0;
    for (; *text; text++) {
        if (*text < '0' || *text > '9' || value > BYTES_MAX / 10)
            return 0;
        value = value * 10 + (*text - '0');
    }
    return value;
}

static int check_logging(const struct container_options *o, struct err *err)
{
    const struct logging_spec *l = &o->logging;
    if (l->options_n > 0 && str_equal(l->driver, "none"))
        return err_set(err, ERR_INVALID, "logging: driver none does not accept options");
    for (size_t i = 0; i < l->options_n; i++) {
        const char *key = str_or_empty(l->options[i].key);
        bool size = strcmp(key, "max-size") == 0;
        if (!size && strcmp(key, "max-file") != 0)
            return err_set(err, ERR_INVALID,
                           "logging: unknown option \"%.60s\": expected max-size or max-file", key);
        for (size_t k = 0; k < i; k++)
            if (str_equal(l->options[k].key, key))
                return err_set(err, ERR_INVALID, "logging: %s is specified more than once", key);
        int rv = check_amount(size ? "logging: max-size" : "logging: max-file",
                              logging_number(l, key), size ? OPTIONS_LOG_BYTES_MIN : 1,
                              size ? BYTES_MAX : OPTIONS_LOG_FILES_MAX, err);
        if (rv < 0)
            return rv;
    }
    return 0;
}

static int check_seccomp(const struct container_options *o, struct err *err)
{
    const char *profile = str_or_empty(o->seccomp);
    if (*profile == '\0' || strcmp(profile, "unconfined") == 0)
        return 0;
    if (*profile == '{' && strlen(profile) <= OPTIONS_SECCOMP_BYTES_MAX)
        return 0;
    return err_set(
        err, ERR_INVALID,
        "security_opt.seccomp: expected \"unconfined\" or a JSON profile of up to %d KiB",
        OPTIONS_SECCOMP_BYTES_MAX / 1024);
}

/* A sysctl of a namespace that is the host's would be the machine's own setting. */
static int check_sysctls(const struct container_options *o, struct err *err)
{
    for (size_t i = 0; i < o->sysctls_n; i++) {
        const char *key = o->sysctls[i].key;
        const char *host = NULL;
        if (str_starts(key, "net."))
            host = o->network_host ? "network_mode: host" : NULL;
        else
            host = str_equal(o->ipc, "host") ? "ipc: host" : NULL;
        if (host)
            return err_set(err, ERR_INVALID, "sysctls: with %s, setting %s would change the host",
                           host, key);
    }
    return 0;
}

static int check_namespaces(const struct container_options *o, struct err *err)
{
    if (o->network_host && o->dns_n == 0 && o->dns_search_n + o->dns_opt_n > 0)
        return err_set(err, ERR_INVALID,
                       "dns_search, dns_opt: network_mode host uses the host's resolv.conf "
                       "unchanged unless dns is also set");
    if (strlen(str_or_empty(o->domainname)) > DOMAINNAME_BYTES_MAX || str_equal(o->domainname, "."))
        return err_set(err, ERR_INVALID, "domainname: expected a domain name of up to %d bytes",
                       DOMAINNAME_BYTES_MAX);
    if (!str_equal(o->userns, "auto"))
        return 0;
    const char *other = o->privileged               ? "privileged"
                        : str_equal(o->pid, "host") ? "pid: host"
                        : str_equal(o->ipc, "host") ? "ipc: host"
                        : str_equal(o->uts, "host") ? "uts: host"
                        : o->network_host           ? "network_mode: host"
                        : o->devices_n > 0          ? "devices"
                        : o->device_requests_n > 0  ? "GPUs and CDI devices"
                                                    : NULL;
    return other ? err_set(err, ERR_INVALID, "userns_mode: auto cannot be combined with %s", other)
                 : 0;
}

int container_options_check(const struct container_options *o, const char *hostname,
                            int64_t memory_bytes, struct err *err)
{
    int (*const checks[])(const struct container_options *, struct err *) = {
        check_texts,   check_choices,    check_amounts,         check_tmpfs,   check_devices,
        check_ulimits, check_pairs,      check_blkio,           check_logging, check_seccomp,
        check_sysctls, check_namespaces, check_device_requests,
    };
    for (size_t i = 0; i < ARRAY_SIZE(checks); i++) {
        int rv = checks[i](o, err);
        if (rv < 0)
            return rv;
    }
    if (str_equal(o->uts, "host") && (*str_or_empty(hostname) || *str_or_empty(o->domainname)))
        return err_set(err, ERR_INVALID,
                       "uts: host cannot be combined with hostname or domainname");
    if (o->memswap_bytes != 0 && memory_bytes == 0)
        return err_set(err, ERR_INVALID,
                       "memswap_limit: requires mem_limit, because it limits memory plus swap");
    if (o->memswap_bytes > 0 && o->memswap_bytes < memory_bytes)
        return err_set(
            err, ERR_INVALID,
            "memswap_limit: must be at least mem_limit, because it limits memory plus swap");
    if (o->privileged && *str_or_empty(o->seccomp) == '{')
        return err_set(err, ERR_INVALID,
                       "security_opt: a privileged container cannot have a seccomp profile");
    return 0;
}
