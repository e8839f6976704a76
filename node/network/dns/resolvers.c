/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/resolvers.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "runtime/net/network.h"

#include <arpa/inet.h>
#include <uv.h>

enum {
    RESOLV_CONF_MAX = 65536,
    PORT_DNS = 53,
};

/* A server, but never ourselves. */
static bool add(const char *address, struct sockaddr_storage *out)
{
    *out = (struct sockaddr_storage){0};
    return strcmp(address, NETWORK_GATEWAY) != 0 &&
           (uv_ip4_addr(address, PORT_DNS, (struct sockaddr_in *)out) == 0 ||
            uv_ip6_addr(address, PORT_DNS, (struct sockaddr_in6 *)out) == 0);
}

static bool has_address(const struct agent_view *a, const char *address)
{
    for (size_t i = 0; i < a->task.addresses_n; i++)
        if (str_equal(a->task.addresses[i].address, address))
            return true;
    return false;
}

size_t resolvers_of_agents(const struct agent_view *agents, struct in_addr asker,
                           struct sockaddr_storage *out, size_t max)
{
    char address[INET_ADDRSTRLEN];
    size_t n = 0;
    inet_ntop(AF_INET, &asker, address, sizeof(address));
    for (const struct agent_view *a = agents; a; a = a->next) {
        const struct container_options *o = &a->spec.options;
        if (o->dns_n == 0 || !has_address(a, address))
            continue;
        for (size_t i = 0; i < o->dns_n && n < max; i++)
            n += add(str_or_empty(o->dns[i]), &out[n]);
        break;
    }
    return n;
}

size_t resolvers_of_text(char *text, struct sockaddr_storage *out, size_t max)
{
    size_t n = 0;
    char *save = NULL;
    for (char *line = strtok_r(text, "\n", &save); line && n < max;
         line = strtok_r(NULL, "\n", &save)) {
        char address[64];
        if (sscanf(line, " nameserver %63s", address) == 1)
            n += add(address, &out[n]);
    }
    return n;
}

size_t resolvers_for(const struct daemon *d, struct in_addr asker, struct sockaddr_storage *out,
                     size_t max)
{
    cleanup_buf struct buf text = BUF_INIT;
    size_t n = d->task->reconcile
                   ? resolvers_of_agents(reconcile_agents(d->task->reconcile), asker, out, max)
                   : 0;
    if (n > 0 || file_read("/etc/resolv.conf", RESOLV_CONF_MAX, &text, NULL) < 0 || !text.data)
        return n;
    return resolvers_of_text(text.data, out, max);
}

void resolvers_search_of_text(char *text, struct search_list *ret)
{
    static const char blanks[] = " \t\r";
    ret->n = 0;
    for (char *line; (line = strsep(&text, "\n"));) {
        char *save = NULL;
        line[strcspn(line, "#;")] = '\0';
        const char *keyword = strtok_r(line, blanks, &save);
        if (!str_equal(keyword, "search") && !str_equal(keyword, "domain"))
            continue;
        ret->n = 0;
        for (char *word; ret->n < SEARCH_DOMAINS_MAX && (word = strtok_r(NULL, blanks, &save));) {
            if (str_ends(word, "."))
                word[strlen(word) - 1] = '\0';
            if (*word && strlen(word) < SEARCH_DOMAIN_BYTES)
                str_fill(ret->domains[ret->n++], SEARCH_DOMAIN_BYTES, word);
        }
    }
}

void resolvers_search_for(const struct daemon *d, struct in_addr asker, struct search_list *ret)
{
    cleanup_buf struct buf text = BUF_INIT;
    char address[INET_ADDRSTRLEN];
    ret->n = 0;
    inet_ntop(AF_INET, &asker, address, sizeof(address));
    for (const struct agent_view *a = d->task->reconcile ? reconcile_agents(d->task->reconcile)
                                                         : NULL;
         a; a = a->next)
        if (a->spec.options.dns_search_n > 0 && has_address(a, address))
            return;
    if (file_read("/etc/resolv.conf", RESOLV_CONF_MAX, &text, NULL) == 0 && text.data)
        resolvers_search_of_text(text.data, ret);
}
