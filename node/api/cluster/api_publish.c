/* SPDX-License-Identifier: Apache-2.0 */
/* page.publish: the web UI becomes a site of the ingress (store/network/ui_site.h). */
#include "base/base.h"
#include "cluster/api/api_git.h"
#include "node/api/api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/network/acme/wanted_certs.h"
#include "store/network/forward_auth.h"
#include "store/network/ui_site.h"

#include <ctype.h>

static int read_forward_auth(const struct publish_request *r, struct forward_auth *auth,
                             struct err *err)
{
    size_t i = 0;
    while (forward_auth_provider_names[i] &&
           !str_equal(forward_auth_provider_names[i], str_or_empty(r->provider)))
        i++;
    if (!forward_auth_provider_names[i])
        return err_set(err, ERR_INVALID,
                       "single sign-on needs a provider: authelia, authentik or oauth2-proxy");
    const struct forward_auth_provider *provider = &forward_auth_providers[i];
    *auth = (struct forward_auth){.service = str_copy(r->forward_auth),
                                  .port = r->port ?: provider->port,
                                  .path = str_copy(provider->path),
                                  .callback = str_copy(provider->callback)};
    LIST_ADD(auth->headers) = str_copy(provider->identity);
    /* Webhooks have their own secrets. */
    LIST_ADD(auth->exempt) = str_printf("%.*s", (int)strlen(GIT_HOOK_PATH) - 1, GIT_HOOK_PATH);
    return 0;
}

/* Single sign-on stays until it is turned off, so that a new host name cannot open the site. */
static int read_site(struct store *store, const struct publish_request *r, struct route_spec *site,
                     struct err *err)
{
    cleanup_of(service) struct service old = {0};
    const bool sets_auth = *str_or_empty(r->forward_auth);
    *site = (struct route_spec){
        .host = str_printf("%.*s", (int)strlen(r->host) - str_ends(r->host, "."), r->host),
        .port = 80, /* a route needs one, though this one leads to a socket */
        .tls = r->cluster_ca ? ROUTE_TLS_CLUSTER : ROUTE_TLS_ACME,
        .rules.hsts = str_copy("max-age=31536000")};
    for (char *c = site->host; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (!*site->host)
        return err_set(err, ERR_INVALID, "invalid host name '.'");
    if (sets_auth ? r->no_forward_auth : *str_or_empty(r->provider) || r->port != 0)
        return err_set(
            err, ERR_INVALID,
            "--provider and --port need --forward-auth, which --no-forward-auth excludes");
    if (sets_auth)
        return read_forward_auth(r, &site->rules.forward_auth, err);
    if (!r->no_forward_auth && ui_site_read(store, &old))
        record_copy(&forward_auth_type, &old.spec.routes->rules.forward_auth,
                    &site->rules.forward_auth);
    return 0;
}

static void on_published(void *arg, const struct change_result *result)
{
    struct api_call *c = arg;
    struct store *store = c->daemon->store;
    cleanup_of(publish_reply) struct publish_reply reply = {0};
    cleanup_of(service) struct service site = {0};
    cleanup_of(issuer) struct issuer issuer = {0};
    if (result->err.code != 0) {
        api_fail(c, &result->err);
        return;
    }
    if (ui_site_read(store, &site)) {
        store_get(store, TABLE_ISSUER, 1, &issuer);
        reply.url = str_printf("https://%s/", site.spec.routes->host);
        reply.cluster_ca = want_origin(site.spec.routes, &issuer.acme) == ORIGIN_CLUSTER;
        reply.forward_auth = steal(&site.spec.routes->rules.forward_auth.service);
    }
    api_reply(c, &reply);
}

void api_page_publish(struct api_call *c, const void *request)
{
    const struct publish_request *r = request;
    cleanup_of(change_ui_set) struct change_ui_set change = {0};
    struct err err;
    if (*str_or_empty(r->host) && read_site(c->daemon->store, r, &change.site, &err) < 0)
        api_fail(c, &err);
    else
        propose_change_for(c->daemon->member->propose, &c->caller, CHANGE_UI_SET, &change, NULL,
                           PROPOSE_TIMEOUT_MS, on_published, c);
}
