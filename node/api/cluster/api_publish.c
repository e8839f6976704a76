/* SPDX-License-Identifier: Apache-2.0 */
/* page.publish: the web UI becomes a site of the ingress (store/network/ui_site.h). */
#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api_git.h"
#include "node/api/api.h"
#include "node/api/callers.h"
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

/* A name without a stack is refused when the change is applied. */
static int check_auth_service(struct store *store, const char *title, struct err *err)
{
    struct service *services;
    size_t n;
    bool found = !strchr(title, '.');
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *other = str_printf("%s.%s", services[i].stack, services[i].name);
        found |= !services[i].removed && str_equal(other, title);
    }
    record_free_list(&service_type, services, n);
    return found ? 0
                 : err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                                  "no such service: %.130s; deploy the auth service first, or "
                                  "nobody could open the web UI",
                                  title);
}

/* Single sign-on stays until it is turned off, so that a new host name cannot open the site. */
static int read_site(struct store *store, const struct publish_request *r, struct route_spec *site,
                     struct err *err)
{
    cleanup_of(cluster) struct cluster old = {0};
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
        return read_forward_auth(r, &site->rules.forward_auth, err)
                   ?: check_auth_service(store, r->forward_auth, err);
    store_get(store, TABLE_CLUSTER, 1, &old);
    if (r->no_forward_auth || !forward_auth_is_on(&old.ui))
        return 0;
    /* Its stack has not been closed to deployers meanwhile, so an admin has to trust it again. */
    if (!*str_or_empty(old.ui.host))
        return err_set(err, ERR_INVALID,
                       "the web UI had single sign-on at %.100s when it was unpublished: add "
                       "--forward-auth and --provider, or --no-forward-auth",
                       old.ui.rules.forward_auth.service);
    record_copy(&forward_auth_type, &old.ui.rules.forward_auth, &site->rules.forward_auth);
    return 0;
}

struct publishing {
    struct api_call *call;
    struct publish_reply reply;
};

static void count_login(void *arg, const void *row)
{
    *(size_t *)arg += ((const struct token *)row)->user_id != 0;
}

static void list_webhook(void *arg, const void *row)
{
    struct buf *names = arg;
    const struct git_source *source = row;
    if (source->has_webhook)
        buf_printf(names, "%s%s", names->len ? ", " : "", source->name);
}

/* Tell what it does to move the web UI to @host, or with "" to unpublish it. */
static void foresee(struct store *store, const char *host, struct publish_reply *reply)
{
    cleanup_of(service) struct service old = {0};
    cleanup_buf struct buf hooks = BUF_INIT;
    const bool strands = ui_site_strands_logins(store, host);
    const char *old_host = ui_site_read(store, &old) ? old.spec.routes->host : NULL;
    size_t logins = 0;
    if (!*host && !old_host) {
        LIST_ADD(reply->warnings) = str_copy("the web UI is not published, so nothing has changed");
        return;
    }
    store_each(store, TABLE_TOKEN, count_login, &logins);
    store_each(store, TABLE_GIT_SOURCE, list_webhook, &hooks);
    if (strands && logins > 0)
        LIST_ADD(reply->warnings) = str_printf(
            "all logins and invitations were revoked, because %s; send new links with 'wherry user "
            "invite NAME'",
            *host ? "they work only at the old name"
                  : "a stack's wildcard now serves their address");
    if (hooks.len > 0 && !*host)
        LIST_ADD(reply->warnings) =
            str_printf("webhooks to %s no longer arrive for: %s", old_host, hooks.data);
    else if (hooks.len > 0 && strands)
        LIST_ADD(reply->warnings) =
            str_printf("webhooks need the new address https://%s" GIT_HOOK_PATH "NAME for: %s",
                       host, hooks.data);
    if (old_host && !str_equal(old_host, host))
        LIST_ADD(reply->warnings) =
            str_printf("%s stays reserved: only an admin can deploy a site there", old_host);
}

static void on_published(void *arg, const struct change_result *result)
{
    cleanup_free struct publishing *p = arg;
    struct store *store = p->call->daemon->store;
    cleanup_of(publish_reply) struct publish_reply reply = p->reply;
    cleanup_of(service) struct service site = {0};
    cleanup_of(issuer) struct issuer issuer = {0};
    if (result->err.code != 0) {
        api_fail(p->call, &result->err);
        return;
    }
    if (ui_site_read(store, &site)) {
        store_get(store, TABLE_ISSUER, 1, &issuer);
        reply.url = str_printf("https://%s/", site.spec.routes->host);
        reply.cluster_ca = want_origin(site.spec.routes, &issuer.acme) == ORIGIN_CLUSTER;
        reply.forward_auth = steal(&site.spec.routes->rules.forward_auth.service);
    }
    api_reply(p->call, &reply);
}

void api_page_publish(struct api_call *c, const void *request)
{
    const struct publish_request *r = request;
    cleanup_of(change_ui_set) struct change_ui_set change = {0};
    struct err err;
    if (*str_or_empty(r->host) && read_site(c->daemon->store, r, &change.site, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct publishing *p = mem_copy(&(struct publishing){.call = c}, sizeof(*p));
    foresee(c->daemon->store, str_or_empty(change.site.host), &p->reply);
    callers_done(c); /* the end of the caller's own login must not cut the call */
    propose_change_for(c->daemon->member->propose, &c->caller, CHANGE_UI_SET, &change, NULL,
                       PROPOSE_TIMEOUT_MS, on_published, p);
}
