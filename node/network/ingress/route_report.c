/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/route_report.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "cluster/pki/seal.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/network/ingress/ingress.h"
#include "node/network/ingress/routes.h"
#include "node/security/auth/rights.h"
#include "store/network/route.h"

static int check_content(const struct route_rules *rules, const struct content *content,
                         struct err *err)
{
    cleanup_secret struct buf users = BUF_INIT;
    const char *base = str_or_empty(content->base);
    if (content->kind == CONTENT_CONFIG && str_equal(rules->page, base) &&
        content->data.len > ROUTE_PAGE_MAX)
        return err_set(err, ERR_TOOBIG, "maintenance page %s is too large (%zu bytes, limit %d)",
                       base, content->data.len, ROUTE_PAGE_MAX);
    if (content->kind == CONTENT_SECRET && str_equal(rules->auth, base) &&
        route_read_users((const char *)content->data.data, content->data.len, &users, err) < 0)
        return err_wrap(err, "secret %s", base);
    return 0;
}

int route_report_check(const struct deploy_request *request, struct err *err)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        for (size_t k = 0; k < spec->routes_n && k < ROUTES_MAX; k++)
            for (size_t c = 0; c < request->contents_n; c++)
                if (check_content(&spec->routes[k].rules, &request->contents[c], err) < 0)
                    return err->code;
    }
    return 0;
}

char *route_report_blocked(struct store *store)
{
    cleanup_free char *owner = store_web_port_owner(store);
    return owner ? str_printf("not served while %s publishes port 80 or 443", owner) : NULL;
}

static void judge_route(const struct route *route, const char *blocked, struct health_reply *to)
{
    const struct service *service = route->shares->service;
    cleanup_free char *title = str_printf("%s.%s", service->stack, service->name);
    cleanup_free char *url = route_url(route->spec);
    cleanup_free char *resume = str_printf("run 'wherry ingress resume %s'", route->spec->host);
    if (blocked)
        diagnose_add(to, REASON_SITE_BLOCKED, FINDING_WARNING, "service", title,
                     "remove that service or those ports so that the ingress can take over",
                     "%s is %s", url, blocked);
    else if (route->problem.code != 0)
        diagnose_add(to, REASON_SITE_ERROR, FINDING_WARNING, "service", title, "", "%s: %s", url,
                     route->problem.msg);
    else if (route->paused)
        diagnose_add(to, REASON_SITE_PAUSED, FINDING_NOTE, "service", title, resume, "%s is paused",
                     url);
}

void route_report_health(struct daemon *d, const struct caller *caller, struct health_reply *to)
{
    cleanup_free char *blocked = route_report_blocked(d->store);
    cleanup_routes struct routes routes;
    const char *problem = ingress_problem(d->ingress);
    routes_init(&routes, d);
    if (*problem && (caller->trusted || caller->token.stacks_n == 0))
        diagnose_add(to, ingress_serves(d->ingress) ? REASON_INGRESS_OUTDATED : REASON_INGRESS_DOWN,
                     FINDING_WARNING, "member", d->name, "", "%s: %s",
                     ingress_serves(d->ingress) ? "its ingress configuration is out of date"
                                                : "it is not serving any sites",
                     problem);
    for (size_t i = 0; i < routes.n; i++)
        if (caller_sees(caller, routes.items[i].shares->service->stack))
            judge_route(&routes.items[i], blocked, to);
}
