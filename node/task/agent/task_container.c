/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/task_container.h"

#include "base/base.h"
#include "node/task/agent/task_facts.h"
#include "runtime/net/network.h"
#include "store/secret/secret_variable.h"
#include "store/spec/health_checks.h"
#include "store/spec/pre_start.h"

enum {
    HOSTNAME_LONGEST = 63, /* of one label of a name: RFC 1035, section 2.3.4 */
};

/* FNV-1a. */
static uint32_t hash_of(const char *text)
{
    uint32_t hash = 2166136261u;
    for (; *text; text++)
        hash = (hash ^ (unsigned char)*text) * 16777619u;
    return hash;
}

char *task_container_name(const struct spec *spec, const struct task *task)
{
    const char *service = str_or_empty(task->service);
    if (spec->stateful.on && !spec->templates) /* see task_templates_expand() */
        return stateful_hostname(spec, service, task->slot);
    if (*str_or_empty(spec->hostname) && !spec->lifecycle.unique_names)
        return str_copy(spec->hostname);
    cleanup_free char *number = spec->lifecycle.unique_names
                                    ? str_printf("-%" PRId64 "-t%" PRId64, task->slot, task->id)
                                    : str_printf("-%" PRId64, task->slot);
    if (strlen(service) + strlen(number) <= HOSTNAME_LONGEST)
        return str_printf("%s%s", service, number);
    cleanup_free char *end = str_printf("-%08x%s", hash_of(service), number);
    return str_printf("%.*s%s", HOSTNAME_LONGEST - (int)strlen(end), service, end);
}

char *task_container_hostname(const struct spec *spec, const struct task *task)
{
    return *str_or_empty(spec->hostname) && !spec->stateful.on ? str_copy(spec->hostname)
                                                               : task_container_name(spec, task);
}

const char *task_container_image(const struct spec *spec)
{
    return *str_or_empty(spec->image_digest) ? spec->image_digest : str_or_empty(spec->image);
}

static void put_words(struct buf *out, const char *word, char *const *list, size_t n)
{
    if (n == 0)
        return;
    buf_puts(out, word);
    for (size_t i = 0; i < n; i++)
        buf_printf(out, " %s", list[i]);
    buf_putc(out, '\n');
}

/* Inside a network our own resolver comes first and alone, for others would not know the cluster's
 * names: it asks the servers of the spec itself (node/network/dns/dns.c). On the host's network
 * there is no resolver of ours: the host's file, or the spec's servers. */
static void put_resolv_conf(struct buf *out, const struct container_of *from)
{
    const struct container_options *o = &from->spec->options;
    if (o->network_host && o->dns_n == 0)
        return;
    for (size_t i = 0; i < o->dns_n && o->network_host; i++)
        buf_printf(out, "nameserver %s\n", o->dns[i]);
    if (!o->network_host)
        buf_printf(out, "nameserver %s\n",
                   from->docker_resolver ? NETWORK_DOCKER_RESOLVER : NETWORK_GATEWAY);
    /* musl searches for names with fewer dots than ndots only, and glibc asks for those last as
     * they are. So the cluster's names come first by a domain of their own. */
    bool searches = o->dns_search_n > 0;
    put_words(out, searches && !o->network_host ? "search " CONTAINER_DOMAIN : "search",
              o->dns_search, o->dns_search_n);
    bool dots = o->network_host;
    for (size_t i = 0; i < o->dns_opt_n; i++)
        dots = dots || str_starts(o->dns_opt[i], "ndots:");
    if (!dots)
        buf_printf(out, "options ndots:%d\n", searches);
    put_words(out, "options", o->dns_opt, o->dns_opt_n);
}

static void put_hosts(struct buf *out, const struct container_of *from)
{
    const struct container_options *o = &from->spec->options;
    buf_puts(out, "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n");
    if (from->address && *str_or_empty(o->domainname))
        buf_printf(out, "%s\t%s.%s %s\n", from->address, from->hostname, o->domainname,
                   from->hostname);
    else if (from->address && strchr(from->hostname, '.'))
        buf_printf(out, "%s\t%s %.*s\n", from->address, from->hostname,
                   (int)strcspn(from->hostname, "."), from->hostname);
    else if (from->address)
        buf_printf(out, "%s\t%s\n", from->address, from->hostname);
    for (size_t i = 0; i < o->extra_hosts_n; i++) {
        const char *entry = str_or_empty(o->extra_hosts[i]);
        const char *space = strchr(entry, ' ');
        const char *address = space ? space + 1 : NULL;
        if (address && strcmp(address, "host-gateway") == 0)
            address = from->node_address;
        if (address)
            buf_printf(out, "%s\t%.*s\n", address, (int)(space - entry), entry);
    }
}

/* Its mounts, then its configs and secrets. The caller frees the array alone. */
static struct container_mount *mounts_of(const struct container_of *from, size_t *ret_n)
{
    const struct spec *s = from->spec;
    size_t files = from->file_sources ? s->configs_n + s->secrets_n : 0;
    struct container_mount *mounts = mem_alloc(s->mounts_n + files, sizeof(*mounts));
    size_t n = 0;
    for (size_t i = 0; i < s->mounts_n; i++) {
        const struct mount_spec *m = &s->mounts[i];
        char *here = from->mount_sources ? from->mount_sources[i] : NULL;
        if ((here && !*here) || !pre_start_has(s, from->step, m->step, m->target))
            continue;
        char *base =
            here && from->volumes && *str_or_empty(m->subpath) ? from->volumes[i].folder : NULL;
        mounts[n++] = (struct container_mount){.source = here ? here : m->source,
                                               .base = base && str_starts(here, base) ? base : NULL,
                                               .target = m->target,
                                               .read_only = m->read_only,
                                               .fill = m->kind == MOUNT_VOLUME && !m->no_copy &&
                                                       !*str_or_empty(m->subpath),
                                               .propagation = m->propagation,
                                               .uid = m->uid,
                                               .gid = m->gid,
                                               .mode = m->mode};
    }
    for (size_t i = 0; i < files; i++) {
        const struct content_ref *ref =
            i < s->configs_n ? &s->configs[i] : &s->secrets[i - s->configs_n];
        if (!content_ref_is_variable(ref) && pre_start_has_content(s, from->step, ref))
            mounts[n++] = (struct container_mount){
                .source = from->file_sources[i], .target = ref->target, .read_only = true};
    }
    *ret_n = n;
    return mounts;
}

/* The files of the secrets that are variables. The caller frees the array alone. */
static char **env_files_of(const struct container_of *from, size_t *ret_n)
{
    const struct spec *s = from->spec;
    char **files = mem_alloc(s->secrets_n, sizeof(*files));
    *ret_n = 0;
    for (size_t i = 0; from->file_sources && i < s->secrets_n; i++)
        if (content_ref_is_variable(&s->secrets[i]) &&
            pre_start_has_content(s, from->step, &s->secrets[i]))
            files[(*ret_n)++] = from->file_sources[s->configs_n + i];
    return files;
}

/* A network namespace is named after the container that owns it. */
static char *joined_container(const struct container_of *from, char *of, char *partner)
{
    if (str_equal(of, SPEC_PARTNER_TASK))
        return partner;
    return str_equal(of, SPEC_NETWORK_TASK) && from->netns ? basename(from->netns) : of;
}

void task_container(const struct container_of *from, struct container_spec *ret_spec)
{
    const struct spec *s = from->spec;
    cleanup_buf struct buf resolv_conf = BUF_INIT, hosts = BUF_INIT;
    put_resolv_conf(&resolv_conf, from);
    put_hosts(&hosts, from);
    cleanup_free char *partner =
        from->partner_task ? str_printf("t%" PRId64, from->partner_task) : NULL;
    struct container_spec view = {
        .id = (char *)(uintptr_t)from->id,
        .image = (char *)(uintptr_t)(from->image ? from->image : task_container_image(s)),
        .entrypoint = s->entrypoint,
        .entrypoint_n = s->entrypoint_n,
        .entrypoint_set = s->entrypoint_set,
        .command = s->command,
        .command_n = s->command_n,
        .command_set = s->command_set,
        .env = s->environment,
        .env_n = s->environment_n,
        .expand = s->expand,
        .facts = s->expand && from->facts ? from->facts->list : NULL,
        .facts_n = s->expand && from->facts ? from->facts->list_n : 0,
        .user = s->user,
        .working_dir = s->working_dir,
        .stop_signal = s->stop_signal,
        .resolv_conf = from->resolv_conf ? (char *)(uintptr_t)from->resolv_conf : resolv_conf.data,
        .hosts = hosts.data,
        .cpu_milli = s->limits.cpu_milli,
        .memory_bytes = s->limits.memory_bytes,
        .pids_max = s->limits.pids,
        .read_only = s->read_only,
        .reaper = health_checks_run_commands(s),
        .labels = s->labels,
        .labels_n = s->labels_n,
        .options = s->options,
        .pid_of = joined_container(from, s->pid_of, partner),
        .ipc_of = joined_container(from, s->ipc_of, partner),
    };
    if (!str_equal(s->options.uts, "host")) /* else it has the machine's */
        view.hostname = (char *)(uintptr_t)from->hostname;
    if (!s->options.network_host)
        view.netns = (char *)(uintptr_t)from->netns;
    /* What the scheduler keeps free for a task is kept for it when memory is short, too. */
    if (s->options.reserved_bytes == 0)
        view.options.reserved_bytes = s->reservations.memory_bytes;
    view.mounts = mounts_of(from, &view.mounts_n);
    view.env_files = env_files_of(from, &view.env_files_n);
    record_copy(&container_spec_type, &view, ret_spec);
    free(view.env_files);
    free(view.mounts);
}
