/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox_config.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/idmap.h"
#include "runtime/common/systemd.h"

#include <arpa/inet.h>
#include <ctype.h>

enum {
    HOSTNAME_BYTES_MAX = 64,
    PATH_BYTES_MAX = 2048,
    PORT_MAX = 65535,
};

void sandbox_config_complete(struct arena *arena, CRI(PodSandboxConfig) *config)
{
    config->metadata = CRI_OR_EMPTY(arena, config->metadata);
    config->linux_ = CRI_OR_EMPTY(arena, config->linux_);
    CRI(LinuxSandboxSecurityContext) *security = config->linux_->security_context =
        CRI_OR_EMPTY(arena, config->linux_->security_context);
    security->namespace_options = CRI_OR_EMPTY(arena, security->namespace_options);
}

const CRI(NamespaceOption) *sandbox_config_namespaces(const CRI(PodSandboxConfig) *config)
{
    return config->linux_->security_context->namespace_options;
}

/* Printable ASCII without spaces and without the characters of @banned; it may be empty. */
static bool is_word(const char *text, const char *banned)
{
    for (const char *c = text; *c; c++)
        if (!isgraph((unsigned char)*c) || strchr(banned, *c))
            return false;
    return true;
}

bool config_path_ascends(const char *path)
{
    cleanup_free char *closed = str_printf("/%s/", path);
    return strstr(closed, "/../") != NULL;
}

char *sandbox_config_sysctl_file(const char *name)
{
    static const char *const namespaced[] = {"net/",       "fs/mqueue/", "kernel/msg",
                                             "kernel/shm", "kernel/sem", SYSCTL_DOMAINNAME};
    cleanup_free char *file = str_copy(name);
    if (name[strcspn(name, "./")] == '.')
        for (char *c = file; *c; c++)
            *c = (char)(*c == '.' ? '/' : *c == '/' ? '.' : *c);
    if (!is_word(file, "") || config_path_ascends(file) || strlen(file) > PATH_BYTES_MAX)
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(namespaced); i++)
        if (str_starts(file, namespaced[i]))
            return steal(&file);
    return NULL;
}

void sandbox_config_resolv_conf(const CRI(PodSandboxConfig) *config, struct buf *out)
{
    const CRI(DNSConfig) *dns = config->dns_config;
    if (!dns)
        return;
    for (size_t i = 0; i < dns->n_searches; i++)
        buf_printf(out, "%s %s%s", i == 0 ? "search" : "", dns->searches[i],
                   i + 1 == dns->n_searches ? "\n" : "");
    for (size_t i = 0; i < dns->n_servers; i++)
        buf_printf(out, "nameserver %s\n", dns->servers[i]);
    for (size_t i = 0; i < dns->n_options; i++)
        buf_printf(out, "%s %s%s", i == 0 ? "options" : "", dns->options[i],
                   i + 1 == dns->n_options ? "\n" : "");
}

const CRI(IDMapping) *config_id_mapping(const CRI(NamespaceOption) *options)
{
    const CRI(UserNamespace) *users = options ? options->userns_options : NULL;
    return users && users->mode == CRI_MODE(POD) && users->n_uids > 0 ? users->uids[0] : NULL;
}

bool config_maps_as(const CRI(IDMapping) *wanted, CRI(IDMapping) *const *list, size_t n)
{
    return wanted && n == 1 && list[0]->container_id == wanted->container_id &&
           list[0]->host_id == wanted->host_id && list[0]->length == wanted->length;
}

static int check_users(const CRI(NamespaceOption) *options, struct err *err)
{
    const CRI(UserNamespace) *users = options->userns_options;
    const CRI(IDMapping) *ids = config_id_mapping(options);
    if (!users || (users->mode == CRI_MODE(NODE) && users->n_uids + users->n_gids == 0))
        return 0;
    if (!ids)
        return err_set(err, ERR_INVALID,
                       "the user namespace mode must be POD with ID mappings, or NODE without");
    if (users->n_uids > 1 || !config_maps_as(ids, users->gids, users->n_gids) ||
        ids->container_id != 0 || ids->length < IDMAP_SIZE ||
        ids->length > UINT32_MAX - ids->host_id)
        return err_set(err, ERR_INVALID,
                       "a user namespace requires one mapping of at least %d IDs from 0 on, the "
                       "same for users and groups",
                       IDMAP_SIZE);
    if (options->network == CRI_MODE(NODE) || options->pid == CRI_MODE(NODE) ||
        options->ipc == CRI_MODE(NODE))
        return err_set(err, ERR_INVALID,
                       "hostUsers: false cannot be combined with hostNetwork, hostPID or hostIPC");
    return 0;
}

int config_check_namespaces(const CRI(NamespaceOption) *options, struct err *err)
{
    if (!options)
        return 0;
    if (options->network != CRI_MODE(POD) && options->network != CRI_MODE(NODE))
        return err_set(err, ERR_INVALID, "the network namespace mode must be POD or NODE");
    if ((unsigned)options->ipc > CRI_MODE(NODE))
        return err_set(err, ERR_INVALID, "the IPC namespace mode must be POD, CONTAINER or NODE");
    if ((unsigned)options->pid > CRI_MODE(TARGET))
        return err_set(err, ERR_INVALID, "unknown PID namespace mode %d", (int)options->pid);
    return check_users(options, err);
}

int config_check_selinux(const CRI(SELinuxOption) *selinux, struct err *err)
{
    /* These types ask for no confinement, which is what every container has. */
    if (!selinux || str_equal(selinux->type, "spc_t") || str_equal(selinux->type, "unconfined_t") ||
        !(*selinux->user || *selinux->role || *selinux->type || *selinux->level))
        return 0;
    if (!file_exists("/sys/fs/selinux/enforce")) /* then labels mean nothing on any runtime */
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "SELinux labels are not supported; remove seLinuxOptions from the pod");
}

static int check_names(const CRI(PodSandboxConfig) *config, struct err *err)
{
    const CRI(PodSandboxMetadata) *m = config->metadata;
    const char *const fields[][2] = {
        {"name", m->name}, {"namespace", m->namespace_}, {"uid", m->uid}};
    /* They go into CNI_ARGS, which has no quoting. */
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (!*fields[i][1] || !is_word(fields[i][1], ";=") || strlen(fields[i][1]) > PATH_BYTES_MAX)
            return err_set(err, ERR_INVALID, "invalid metadata.%s '%.80s'", fields[i][0],
                           fields[i][1]);
    if (strlen(config->hostname) > HOSTNAME_BYTES_MAX || !is_word(config->hostname, "/"))
        return err_set(err, ERR_INVALID, "invalid hostname '%.80s'", config->hostname);
    if (*config->log_directory && *config->log_directory != '/')
        return err_set(err, ERR_INVALID, "log_directory '%.80s' is not an absolute path",
                       config->log_directory);
    return 0;
}

static int check_cgroup(const char *parent, struct err *err)
{
    if (systemd_is_slice(parent)) {
        cleanup_free char *group = systemd_slice_cgroup(parent);
        return group ? 0
                     : err_set(err, ERR_INVALID,
                               "cgroup_parent '%.80s' is not a valid systemd slice", parent);
    }
    cleanup_free char *closed = str_printf("%s/", parent);
    if (*parent &&
        (*parent != '/' || strstr(closed, "//") || strstr(closed, "/./") ||
         config_path_ascends(parent) || !is_word(parent, "") || strlen(parent) > PATH_BYTES_MAX))
        return err_set(err, ERR_INVALID, "cgroup_parent '%.80s' is not a clean absolute path",
                       parent);
    return 0;
}

static int check_words(const char *field, char *const *words, size_t n, struct err *err)
{
    for (size_t i = 0; i < n; i++)
        if (!*words[i] || !is_word(words[i], ""))
            return err_set(err, ERR_INVALID, "dns_config.%s: invalid entry '%.80s'", field,
                           words[i]);
    return 0;
}

static int check_dns(const CRI(DNSConfig) *dns, struct err *err)
{
    if (dns && (check_words("servers", dns->servers, dns->n_servers, err) < 0 ||
                check_words("searches", dns->searches, dns->n_searches, err) < 0 ||
                check_words("options", dns->options, dns->n_options, err) < 0))
        return ERR_INVALID;
    return 0;
}

static int check_ports(const CRI(PodSandboxConfig) *config, struct err *err)
{
    for (size_t i = 0; i < config->n_port_mappings; i++) {
        const CRI(PortMapping) *m = config->port_mappings[i];
        struct in6_addr binary;
        if (m->host_port == 0)
            continue;
        if (m->host_port < 0 || m->host_port > PORT_MAX || m->container_port <= 0 ||
            m->container_port > PORT_MAX || (unsigned)m->protocol > CRI_ENUM(PROTOCOL, SCTP))
            return err_set(err, ERR_INVALID, "invalid port mapping %d:%d", m->host_port,
                           m->container_port);
        if (*m->host_ip &&
            inet_pton(strchr(m->host_ip, ':') ? AF_INET6 : AF_INET, m->host_ip, &binary) != 1)
            return err_set(err, ERR_INVALID, "invalid host IP '%.60s'", m->host_ip);
    }
    return 0;
}

static int check_sysctls(const CRI(PodSandboxConfig) *config, struct err *err)
{
    const CRI(NamespaceOption) *options = sandbox_config_namespaces(config);
    for (size_t i = 0; i < config->linux_->n_sysctls; i++) {
        const char *name = config->linux_->sysctls[i]->key;
        cleanup_free char *file = sandbox_config_sysctl_file(name);
        if (!file)
            return err_set(
                err, ERR_INVALID,
                "cannot set sysctl '%.80s': it would affect the whole node, and not only the pod",
                name);
        /* A pod has a UTS namespace if it has a network namespace. */
        bool network = str_starts(file, "net/") || str_equal(file, SYSCTL_DOMAINNAME);
        if ((network ? options->network : options->ipc) != CRI_MODE(POD))
            return err_set(err, ERR_INVALID, "cannot set sysctl %.80s in a pod that uses %s", name,
                           network ? "hostNetwork" : "hostIPC");
    }
    return 0;
}

int sandbox_config_check(const CRI(PodSandboxConfig) *config, struct err *err)
{
    const CRI(LinuxSandboxSecurityContext) *security = config->linux_->security_context;
    if (config->windows)
        return err_set(err, ERR_INVALID, "a Linux node cannot run a Windows pod");
    if (security->run_as_group && !security->run_as_user)
        return err_set(err, ERR_INVALID, "run_as_group requires run_as_user");
    if (security->namespace_options->pid == CRI_MODE(TARGET))
        return err_set(err, ERR_INVALID, "only a container can have the PID namespace mode TARGET");
    int rv;
    if ((rv = check_names(config, err)) < 0 ||
        (rv = config_check_namespaces(security->namespace_options, err)) < 0 ||
        (rv = config_check_selinux(security->selinux_options, err)) < 0 ||
        (rv = check_cgroup(config->linux_->cgroup_parent, err)) < 0 ||
        (rv = check_dns(config->dns_config, err)) < 0 || (rv = check_ports(config, err)) < 0)
        return rv;
    return check_sysctls(config, err);
}

int sandbox_config_check_isolated(const CRI(PodSandboxConfig) *config, const char *handler, bool vm,
                                  struct err *err)
{
    const CRI(NamespaceOption) *options = sandbox_config_namespaces(config);
    const char *setting = options->network == CRI_MODE(NODE)             ? "hostNetwork"
                          : options->pid == CRI_MODE(NODE)               ? "hostPID"
                          : options->ipc == CRI_MODE(NODE)               ? "hostIPC"
                          : config_id_mapping(options)                   ? "hostUsers: false"
                          : config->linux_->security_context->privileged ? "privileged containers"
                          : !vm && config->linux_->n_sysctls > 0         ? "sysctls"
                                                                         : NULL;
    if (!setting)
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "runtime class %s does not support %s: its pods have a kernel of their own",
                   handler, setting);
}
