/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/sandbox_proxy.h"

#include "base/base.h"
#include "base/net/proxy.h"
#include "runtime/builder/sandbox_net.h"

#include <netdb.h>

static bool resolve_proxy(const char *name, struct in6_addr *ret)
{
    struct addrinfo *found;
    struct sockaddr_in first;
    if (getaddrinfo(name, NULL, &(struct addrinfo){.ai_family = AF_INET}, &found) != 0)
        return false;
    memcpy(&first, found->ai_addr, sizeof(first));
    freeaddrinfo(found);
    *ret = netip_from4(first.sin_addr);
    return true;
}

/* *@url is [SCHEME://]HOST[:PORT][/], or "". */
static int adapt_proxy(const struct sandbox_filter *filter, char **url, struct err *err)
{
    const char *scheme_end = strstr(*url, "://"), *host = scheme_end ? scheme_end + 3 : *url;
    const int host_len = (int)strcspn(host, ":/");
    cleanup_free char *name = str_printf("%.*s", host_len, host);
    char text[INET6_ADDRSTRLEN];
    struct in6_addr address;
    if (!**url)
        return 0;
    if (strchr(*url, '@'))
        return err_set(err, ERR_DENIED,
                       "the proxy's address contains a login, which every Dockerfile could read");
    if (*name == '[' || !resolve_proxy(name, &address))
        return err_set(err, ERR_UNAVAILABLE, "the proxy has no IPv4 address");
    if (!sandbox_net_reaches(filter, &address))
        return err_set(err, ERR_UNAVAILABLE, "builds cannot reach %s", netip_text(&address, text));
    if (str_starts(*url, "https://")) /* its certificate is for the name */
        return 0;
    /* A build has neither the node's /etc/hosts nor its search domains. */
    char *adapted = str_printf("%.*s%s%s", (int)(host - *url), *url, netip_text(&address, text),
                               host + host_len);
    free(*url);
    *url = adapted;
    return 0;
}

int sandbox_proxy_read(const struct sandbox_filter *filter, struct proxy *ret, struct err *err)
{
    struct proxy proxy;
    proxy_read(&proxy);
    if (adapt_proxy(filter, &proxy.http, err) < 0 || adapt_proxy(filter, &proxy.https, err) < 0) {
        proxy_release(&proxy);
        return err->code;
    }
    *ret = proxy;
    return 0;
}
