/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/web/csrf.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "node/frontend/http/http.h"
#include "node/frontend/web/server_name.h"

/* By plain HTTP a page can ask its own site without Origin, Referer and Sec-Fetch-Site. It can
 * change Accept-Language, but not leave it out. Node's fetch() sends that too, together with
 * Sec-Fetch-Mode, which no page can set and no browser sends without Sec-Fetch-Site. */
static bool may_be_browser(const struct http_request *r)
{
    return http_is_browser(r) ||
           (http_header(r, "Accept-Language") && !http_header(r, "Sec-Fetch-Mode"));
}

/* The answer tells nothing, or a token will be checked, which a foreign page does not have. */
static bool is_for_any_host(const struct site *site, const struct http_request *r)
{
    const char *path = http_path(r);
    return http_is_local(r) || str_equal(path, "/healthz") || str_equal(path, "/readyz") ||
           str_equal(path, "/v1/openapi.json") ||
           (*http_token(r) && (str_starts(path, "/v1/") || server_name_has_tls(site)));
}

static bool is_from_elsewhere(const struct http_request *r)
{
    const char *from = http_header(r, "Sec-Fetch-Site"), *origin = http_header(r, "Origin");
    if (from)
        return !str_equal(from, "same-origin") && !str_equal(from, "none");
    /* A browser sends no token across origins without asking first, and we never agree. */
    if (!origin || (*http_token(r) && !http_wants_upgrade(r, "websocket")))
        return false;
    const char *at = strstr(origin, "://");
    return !at || strcasecmp(at + strlen("://"), str_or_empty(http_header(r, "Host"))) != 0;
}

int csrf_check(const struct site *site, const struct http_request *r, struct err *err)
{
    cleanup_free char *host = http_host_of(str_or_empty(http_header(r, "Host")));
    struct in6_addr address;
    if (site && may_be_browser(r) && !is_for_any_host(site, r) && !netip_parse(host, &address) &&
        !server_name_has_name(site, host))
        return err_set(err, ERR_DENIED,
                       "this node does not accept the host name in the URL: use the node's IP "
                       "address, or start the node with --http-name %.100s",
                       host);
    bool reads = str_equal(http_method(r), "GET") || str_equal(http_method(r), "HEAD");
    if ((!reads || http_wants_upgrade(r, "websocket")) && is_from_elsewhere(r))
        return err_set(
            err, ERR_DENIED,
            "cross-site request rejected; if you use a proxy, make it forward the Host header");
    return 0;
}
