/* SPDX-License-Identifier: Apache-2.0 */
/* API methods that exist for the web UI. */
#include "base/base.h"
#include "base/net/hostport.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/deploy/api_stack.h"
#include "node/api/deploy/stored_files.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/frontend/session/tunnel.h"
#include "node/frontend/ui/assets.h"
#include "node/frontend/ui/compose_upload.h"
#include "node/frontend/ui/daemon_state_for_ui.h"
#include "node/frontend/ui/login_links.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/network/ui_site.h"
#include "store/owner.h"

static char *page_url(const struct daemon *d)
{
    const char *listen = d->page->listen, *scheme = d->page->tls ? "https" : "http";
    const bool named =
        d->options.http_names_n > 0 && !d->page->loopback && *d->options.http_names[0] != '*';
    cleanup_free char *address =
        named ? hostport_with_port(d->options.http_names[0], hostport_port(listen))
              : daemon_address_for(d, listen);
    return str_printf("%s://%s/", scheme, address);
}

char *api_page_public_url(struct daemon *d)
{
    char *url = ui_site_url(d->store);
    if (url || !d->page->listen || d->page->loopback)
        return url;
    url = page_url(d);
    url[strlen(url) - 1] = '\0';
    return url;
}

static int check_link(struct daemon *d, const char *token, struct err *err)
{
    struct caller holder = {0};
    if (!assets[0].path)
        return err_set(err, ERR_UNSUPPORTED, ASSETS_MISSING);
    if (!d->page->listen || str_starts(d->page->listen, "unix:"))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot open the web UI, because %.63s has no HTTP port: start its daemon "
                       "with a free port, such as --http "
                       "127.0.0.1:7480",
                       d->name);
    int rv = token ? caller_from_token(d->store, token, daemon_now_ms(d), &holder, err) : 0;
    caller_release(&holder);
    return rv;
}

void api_page_link(struct api_call *c, const void *request)
{
    const struct link_request *r = request;
    struct daemon *d = c->daemon;
    const char *token = *str_or_empty(r->token) ? r->token : c->caller.secret;
    struct err err;
    if (check_link(d, token, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    cleanup_of(link_reply) struct link_reply reply = {.url = page_url(d),
                                                      .node = str_copy(d->name),
                                                      .loopback = d->page->loopback,
                                                      .local = c->local,
                                                      .published = ui_site_url(d->store)};
    if (token) {
        char ticket[LINK_TICKET];
        if (!d->page->links)
            d->page->links = login_links_new();
        login_links_add(d->page->links, token, clock_boot_ms(), ticket);
        /* Behind the '#' it reaches no log, and a chat's preview does not use it up. */
        reply.link = str_printf("%s#/login/%s", reply.url, ticket);
        reply.expires_ms = daemon_now_ms(d) + LINK_MS;
    }
    api_reply(c, &reply);
}

/* As port.connect, but always to the called node's own HTTP address, so any role may use it.
 * Tokens that are limited to stacks may not: on the loopback, /metrics names all stacks. */
void api_page_connect(struct api_call *c, const void *request)
{
    const struct port_connect_request *r = request;
    struct daemon *d = c->daemon;
    struct err err;
    if (check_link(d, NULL, &err) < 0)
        api_fail(c, &err);
    else if (d->witness)
        api_fail_with(
            c, ERR_UNSUPPORTED,
            "%s is a witness and cannot forward connections to the web UI: use another node",
            d->name);
    else if (r->task_id || *str_or_empty(r->container) || *str_or_empty(r->node))
        api_fail_with(c, ERR_INVALID,
                      "invalid page.connect request: expected no task, container or node");
    else
        tunnel_connect(d->session->tunnels, c, &(struct tunnel_target){.address = d->page->listen},
                       r);
}

void api_page_rights(struct api_call *c, const void *request)
{
    size_t n;
    struct err err;
    const struct verb *verbs = api_verbs(&n);
    cleanup_of(rights_reply) struct rights_reply reply = {.verbs = mem_alloc(n, sizeof(char *))};
    (void)request;
    for (size_t i = 0; i < n; i++)
        if ((c->local || !(verbs[i].flags & VERB_LOCAL)) &&
            rights_check_verb(&c->caller, &verbs[i], &err) == 0)
            reply.verbs[reply.verbs_n++] = str_copy(verbs[i].name);
    api_reply(c, &reply);
}

void api_compose_inspect(struct api_call *c, const void *request)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(pasted_source) struct pasted_source source = {0};
    if (!api_stack_find(c, ((const struct name_request *)request)->name, &stack))
        return;
    stored_files_describe(c, &stack, &source);
    free(source.project);
    source.project = steal(&stack.project);
    api_reply(c, &source);
}

struct volume_search {
    struct store *store;
    const char *stack;
    char *found;
};

static void match_left_volume(void *arg, const void *row)
{
    struct volume_search *search = arg;
    const struct volume *volume = row;
    const struct owner owner = owner_of_volume(search->store, volume);
    if (!search->found && owner.kind == OWNER_STACK && str_equal(owner.stack, search->stack))
        search->found = str_copy(volume->name);
}

/* A new app must not start on old data: a database would refuse its new password. */
static int check_name_is_free(const struct api_call *c, const char *name, struct err *err)
{
    struct store *store = c->daemon->store;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(git_source) struct git_source source = {0};
    struct volume_search search = {store, name, NULL};
    /* The job's own calls are then refused, whether the stack exists or not. */
    if (!caller_sees(&c->caller, name))
        return 0;
    if (store_find(store, TABLE_STACK, name, &stack) == 0 ||
        store_find(store, TABLE_GIT_SOURCE, name, &source) == 0)
        return err_set_reason(err, ERR_EXISTS, REASON_STACK_EXISTS, name,
                              "the name %.63s is taken: choose another one", name);
    store_each(store, TABLE_VOLUME, match_left_volume, &search);
    cleanup_free char *volume = search.found;
    if (!volume && !git_stack_has_slot_data(store, name))
        return 0;
    return err_set_reason(
        err, ERR_EXISTS, REASON_STACK_EXISTS, name,
        "data is left from an earlier %.63s (%.80s): choose another name, or remove its volumes",
        name, volume ? volume : "an anonymous volume");
}

void api_compose_start(struct api_call *c, const void *request)
{
    const struct pasted_request *r = request;
    cleanup_of(pasted_order) struct pasted_order order = {0};
    struct err err;
    record_copy(&pasted_request_type, r, &order.request);
    order.request.store_files |= store_level(c->daemon->store) >= DEPLOY_RECORD_LEVEL;
    if ((r->is_new && check_name_is_free(c, str_or_empty(r->stack), &err) < 0) ||
        (r->revision != 0 && stored_files_open(c, &order, &err) < 0))
        api_fail(c, &err);
    else
        compose_upload_start(c, &order);
}

/* The request cannot name a catalog, so no caller can make the node fetch another address. */
void api_template_start(struct api_call *c, const void *request)
{
    cleanup_of(pasted_order) struct pasted_order order = {
        .catalog_cache = str_printf("%s/catalog", c->daemon->data_dir),
        .catalog = str_copy(c->daemon->options.catalog)};
    record_copy(&template_request_type, request, &order.wanted);
    compose_upload_start(c, &order);
}

void api_compose_progress(struct api_call *c, const void *request)
{
    compose_upload_report(c, request);
}
