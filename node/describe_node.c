/* SPDX-License-Identifier: Apache-2.0 */
/* What this machine is: from the daemon's options and the kernel. */
#include "node/describe_node.h"
#include "node/backup/state/backup_schedule.h"
#include "node/common/daemon.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "base/container/vm_options.h"
#include "cluster/pki/authority.h"
#include "cluster/pki/identity.h"
#include "node/common/os_image.h"
#include "node/own_address.h"
#include "node/storage/swap/swap.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/device_watch.h"
#include "runtime/container/oci/oci.h"
#include "runtime/drbd/drbd.h"
#include "runtime/image/format/compat32.h"
#include "runtime/net/host_routes.h"
#include "runtime/swap/swap_limits.h"
#include "scheduler/placement/filter.h"
#include "store/level.h"
#include "store/replication/replication.h"

#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

static int compare_pairs(const void *a, const void *b)
{
    return strcmp(((const struct pair *)a)->key, ((const struct pair *)b)->key);
}

static int parse_labels(struct daemon *d, struct err *err)
{
    d->labels_n = d->options.labels_n;
    d->labels = mem_alloc(d->labels_n, sizeof(*d->labels));
    for (size_t i = 0; i < d->labels_n; i++) {
        const char *text = d->options.labels[i];
        const char *equals = strchr(text, '=');
        if (!equals || equals == text)
            return err_set(err, ERR_INVALID, "invalid --label '%s': expected KEY=VALUE", text);
        d->labels[i].key = str_printf("%.*s", (int)(equals - text), text);
        d->labels[i].value = str_copy(equals + 1);
    }
    qsort(d->labels, d->labels_n, sizeof(*d->labels), compare_pairs);
    return 0;
}

static int compare_resources(const void *a, const void *b)
{
    return strcmp(((const struct resource *)a)->name, ((const struct resource *)b)->name);
}

static int parse_resources(struct daemon *d, struct err *err)
{
    d->resources_n = d->options.resources_n;
    d->resources = mem_alloc(d->resources_n, sizeof(*d->resources));
    for (size_t i = 0; i < d->resources_n; i++) {
        const char *text = d->options.resources[i];
        const char *equals = strrchr(text, '=');
        char *end = NULL;
        long long count = equals ? strtoll(equals + 1, &end, 10) : 0;
        if (!equals || equals == text || end == equals + 1 || *end || count < 1)
            return err_set(err, ERR_INVALID, "invalid --resource '%s': expected NAME=COUNT", text);
        d->resources[i].name = str_printf("%.*s", (int)(equals - text), text);
        d->resources[i].count = count;
    }
    qsort(d->resources, d->resources_n, sizeof(*d->resources), compare_resources);
    if (!resources_are_valid(d->resources, d->resources_n))
        return err_set(err, ERR_INVALID,
                       "invalid --resource: expected at most %d unique names (letters, digits, "
                       "'_', '.' and '-'), each with a count from 1 to %d",
                       RESOURCES_MAX, RESOURCE_COUNT_MAX);
    return 0;
}

static int parse_name(struct daemon *d, struct err *err)
{
    char host[256];
    if (!d->options.name && gethostname(host, sizeof(host)) == 0) {
        host[sizeof(host) - 1] = '\0';
        d->name = str_copy(host);
    } else {
        d->name = str_copy(str_or_empty(d->options.name));
    }
    if (!node_name_is_valid(d->name))
        return err_set(err, ERR_INVALID,
                       "invalid node name '%s': use at most 63 letters, digits, '.', '-' and '_' "
                       "(set one with --name)",
                       d->name);
    return 0;
}

int daemon_parse_options(struct daemon *d, struct err *err)
{
    int rv = parse_name(d, err);
    if (rv == 0)
        rv = parse_labels(d, err);
    if (rv == 0)
        rv = parse_resources(d, err);
    return rv < 0 ? rv : own_address_check(d, err);
}

static void put_label(struct node *node, const char *key, const char *value)
{
    node->labels[node->labels_n++] = (struct pair){str_copy(key), str_copy(value)};
}

/* Those that work, "crun,runc", and why virtual machines don't. */
static void put_runtimes(const struct daemon *d, struct node *node)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct runtime_oci *list;
    size_t n;
    runtime_oci_list(d->runtime, &list, &n);
    for (size_t i = 0; i < n; i++)
        if (list[i].works)
            buf_printf(&out, "%s%s", out.len ? "," : "", list[i].name);
        else if (str_equal(list[i].name, VM_RUNTIME))
            put_label(node, NODE_LABEL_NO_VM, list[i].reason);
    runtime_oci_list_free(list, n);
    put_label(node, NODE_LABEL_RUNTIMES, str_or_empty(out.data));
}

/* The labels of the daemon's options, and what the scheduler is to know of this machine. */
static void put_labels(const struct daemon *d, struct node *node)
{
    node->labels = mem_alloc(d->labels_n + 4, sizeof(*node->labels));
    for (size_t i = 0; i < d->labels_n; i++)
        if (strcmp(d->labels[i].key, NODE_LABEL_RUNTIMES) != 0 &&
            strcmp(d->labels[i].key, NODE_LABEL_NO_VM) != 0 &&
            strcmp(d->labels[i].key, NODE_LABEL_DRBD) != 0 &&
            strcmp(d->labels[i].key, NODE_LABEL_RUNS_TOO) != 0)
            put_label(node, d->labels[i].key, d->labels[i].value);
    if (d->runtime && !d->witness && runtime_oci_all_tried(d->runtime)) {
        put_runtimes(d, node);
        if (compat32_is_supported())
            put_label(node, NODE_LABEL_RUNS_TOO, architecture_in_32_bits(node->arch));
    }
    if (d->runtime && drbd_check(d->run_dir, &(struct err){0}) == 0)
        put_label(node, NODE_LABEL_DRBD, "8.4");
    qsort(node->labels, node->labels_n, sizeof(*node->labels), compare_pairs);
}

/* Until the first scan after a restart, what the node reported before still stands. */
static void put_inventory(const struct daemon *d, struct node *node)
{
    const struct device_inventory *inventory = device_watch_inventory(d->task->devices);
    cleanup_of(node) struct node row = {0};
    if (!inventory && d->task->devices)
        store_get(d->store, TABLE_NODE, d->id, &row);
    record_copy(&device_inventory_type, inventory ? inventory : &row.inventory, &node->inventory);
}

/* The machine's memory, or the limit of the cgroups that all containers are in. */
static int64_t memory_capacity(const struct daemon *d)
{
    struct sysinfo info;
    sysinfo(&info);
    int64_t bytes = (int64_t)info.totalram * info.mem_unit;
    int64_t limit = d->runtime ? swap_limits_read(d->runtime).memory_bytes : INT64_MAX;
    return limit < bytes ? limit : bytes;
}

void describe_node(const struct daemon *d, struct node *ret_node)
{
    struct utsname uts;
    const char *variant;
    uname(&uts);
    struct node node = {
        .name = str_copy(d->name),
        .address = str_copy(d->address),
        .address6 = str_copy(d->address6),
        .lan = host_routes_lan(d->ip),
        .call_port = d->advertised_port + 1,
        .witness = d->witness,
        .cpu_milli = sysconf(_SC_NPROCESSORS_ONLN) * 1000,
        .memory_bytes = memory_capacity(d),
        .version = str_copy(WHERRY_VERSION),
        .level = LEVEL_KNOWN,
        .os = str_copy("linux"),
        .arch = str_copy(architecture_of(uts.machine, &variant)),
    };
    const struct bytes *key = identity_public_key(d->identity);
    bytes_set(&node.public_key, key->data, key->len);
    put_labels(d, &node);
    put_inventory(d, &node);
    swap_describe(d, &node.swap);
    os_image_read("", &node.os_image);
    /* The system that it may fall back to would not start at a higher level. */
    if (node.os_image.on_trial && d->store)
        node.level = store_level(d->store);
    node.resources_n = d->resources_n;
    node.resources = d->resources_n ? mem_alloc(d->resources_n, sizeof(*node.resources)) : NULL;
    for (size_t i = 0; i < d->resources_n; i++)
        record_copy(&resource_type, &d->resources[i], &node.resources[i]);
    node.backup_error = str_copy(backup_schedule_error(d));
    struct authority_chain chain;
    if (identity_chain(d->identity, &chain)) {
        bytes_set(&node.cert_ca, chain.ca_hash, sizeof(chain.ca_hash));
        node.cert_until_ms = chain.until_s * 1000;
    }
    *ret_node = node;
}
