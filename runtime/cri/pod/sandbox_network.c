/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox_network.h"

#include "base/base.h"
#include "runtime/cri/pod/cri_pods.h"

#define RATE_MIN 1e3
#define RATE_MAX 1e15

enum {
    BURST_BITS_MIN = 1 << 20, /* more than the largest offloaded packet */
    BURST_BITS_MAX = INT32_MAX,
    BURSTS_PER_SECOND = 4,
};

bool sandbox_network_bandwidth(const char *text, int64_t *ret_bits)
{
    static const struct {
        const char *suffix;
        double factor;
    } units[] = {{"", 1},        {"m", 1e-3},    {"k", 1e3},     {"M", 1e6},
                 {"G", 1e9},     {"T", 1e12},    {"P", 1e15},    {"Ki", 0x1p10},
                 {"Mi", 0x1p20}, {"Gi", 0x1p30}, {"Ti", 0x1p40}, {"Pi", 0x1p50}};
    char *end;
    double number = strtod(text, &end);
    /* strtod() also reads "0x10", "nan" and leading spaces. */
    if (strspn(text, "0123456789.eE+-") < (size_t)(end - text))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
        double bits = number * units[i].factor;
        if (strcmp(end, units[i].suffix) == 0 && bits >= RATE_MIN && bits <= RATE_MAX) {
            *ret_bits = (int64_t)(bits + 0.5);
            return true;
        }
    }
    return false;
}

static int add_bandwidth(json_t *capabilities, const CRI(PodSandboxConfig) *config, struct err *err)
{
    static const char *const names[][3] = {
        {"kubernetes.io/ingress-bandwidth", "ingressRate", "ingressBurst"},
        {"kubernetes.io/egress-bandwidth", "egressRate", "egressBurst"},
    };
    json_auto_t *limits = json_object();
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        const char *text = CRI_MAP_GET(config, annotations, names[i][0]);
        int64_t rate;
        if (!text)
            continue;
        if (!sandbox_network_bandwidth(text, &rate))
            return err_set(err, ERR_INVALID,
                           "annotation %s: invalid value '%.40s': expected bits per second from 1k "
                           "to 1P, such as 10M",
                           names[i][0], text);
        int64_t burst = rate / BURSTS_PER_SECOND;
        burst = burst < BURST_BITS_MIN ? BURST_BITS_MIN : burst;
        json_object_set_new(limits, names[i][1], json_integer(rate));
        json_object_set_new(limits, names[i][2],
                            json_integer(burst > BURST_BITS_MAX ? BURST_BITS_MAX : burst));
    }
    if (json_object_size(limits) > 0)
        json_object_set(capabilities, "bandwidth", limits);
    return 0;
}

static void add_ports(json_t *capabilities, const CRI(PodSandboxConfig) *config)
{
    static const char *const protocols[] = {"tcp", "udp", "sctp"};
    json_auto_t *ports = json_array();
    for (size_t i = 0; i < config->n_port_mappings; i++) {
        const CRI(PortMapping) *m = config->port_mappings[i];
        if (m->host_port > 0)
            json_array_append_new(ports, json_pack("{s:i, s:i, s:s, s:s}", "hostPort", m->host_port,
                                                   "containerPort", m->container_port, "protocol",
                                                   protocols[m->protocol], "hostIP", m->host_ip));
    }
    if (json_array_size(ports) > 0)
        json_object_set(capabilities, "portMappings", ports);
}

static json_t *strings(char *const *list, size_t n)
{
    json_t *array = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(array, json_string(list[i]));
    return array;
}

static json_t *annotations(const CRI(PodSandboxConfig) *config)
{
    json_t *object = json_object();
    for (size_t i = 0; i < config->n_annotations; i++)
        json_object_set_new(object, config->annotations[i]->key,
                            json_string(config->annotations[i]->value));
    return object;
}

/* The attachment stays in memory and on disk, and annotations may be large. */
static void drop_undeclared(json_t *capabilities, const json_t *list)
{
    const json_t *plugins = json_object_get(list, "plugins");
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(capabilities, next, name, value)
    {
        bool declared = false;
        for (size_t i = 0; i < json_array_size(plugins); i++)
            declared |= json_is_true(
                json_object_get(json_object_get(json_array_get(plugins, i), "capabilities"), name));
        if (!declared)
            json_object_del(capabilities, name);
    }
}

json_t *sandbox_network_attachment(const struct cri_sandbox *sandbox, json_t *list, struct err *err)
{
    const CRI(PodSandboxConfig) *config = sandbox->config;
    const CRI(DNSConfig) *dns = config->dns_config;
    json_auto_t *capabilities = json_pack("{s:o, s:s}", "io.kubernetes.cri.pod-annotations",
                                          annotations(config), "cgroupPath", sandbox->cgroup);
    if (add_bandwidth(capabilities, config, err) < 0)
        return NULL;
    add_ports(capabilities, config);
    if (dns)
        json_object_set_new(capabilities, "dns",
                            json_pack("{s:o, s:o, s:o}", "servers",
                                      strings(dns->servers, dns->n_servers), "searches",
                                      strings(dns->searches, dns->n_searches), "options",
                                      strings(dns->options, dns->n_options)));
    drop_undeclared(capabilities, list);
    cleanup_free char *args = str_printf("IgnoreUnknown=1;K8S_POD_NAMESPACE=%s;K8S_POD_NAME=%s;"
                                         "K8S_POD_INFRA_CONTAINER_ID=%s;K8S_POD_UID=%s",
                                         config->metadata->namespace_, config->metadata->name,
                                         sandbox->id, config->metadata->uid);
    return json_pack("{s:O, s:s, s:O}", "config", list, "args", args, "capabilities", capabilities);
}
