/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The web addresses of a service in all their forms: which routes they become, and the refusals.
 */
#include "cli/compose/compose.h"

#include "base/base.h"
#include "store/network/route.h"

#include <setjmp.h>

#include <cmocka.h>

#include "compose_forms.h"

#define INGRESS(value) "x-wherry: {ingress: " value "}"
#define LONG(keys)     INGRESS("{host: a.test, port: 80, " keys "}")
#define LABELS(labels) "expose: [80]\n    labels:" labels "\nx-wherry: {traefik-labels: true}"
#define LABEL(text)    "\n      - traefik." text
#define ROUTER(text)   LABEL("http.routers." text)
#define HOST           ROUTER("a.rule=Host(`a.test`)")
#define USING(text)    HOST ROUTER("a.middlewares=m@docker") LABEL("http.middlewares.m." text)

/* "URL:PORT" or "URL>HOST" for each route, with '+' where http is served too; or the first error.
 */
static char *outcome(const char *body)
{
    cleanup_free char *text = whole_file(body);
    struct compose_project project = {0};
    struct compose_errors errors = {0};
    struct buf out = BUF_INIT;
    if (parse(text, strlen(text), &project, &errors) < 0)
        buf_puts(&out, errors.items[0].text);
    for (size_t i = 0; project.services && i < project.services->spec.routes_n; i++) {
        const struct route_spec *route = &project.services->spec.routes[i];
        cleanup_free char *url = route_url(route);
        buf_printf(&out, "%s%s%s", i ? " " : "", url, route->exact ? "$" : "");
        if (route->redirect)
            buf_printf(&out, ">%s", route->redirect);
        else
            buf_printf(&out, ":%d%s", (int)route->port, route->rules.allow_http ? "+" : "");
    }
    compose_project_release(&project);
    compose_errors_release(&errors);
    return buf_take(&out);
}

static void check_outcomes(const struct form *forms, size_t n, bool refused)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *got = outcome(forms[i].body);
        if (refused ? !strstr(got, forms[i].want) : !str_equal(got, forms[i].want))
            fail_msg("%s\ngives %s\nnot   %s", forms[i].body, got, forms[i].want);
    }
}

static void addresses_are_read(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {INGRESS("shop.example.com:8000"), "https://shop.example.com:8000"},
        {INGRESS("'HTTP://Shop.Test.:$PORT/Api/'"), "http://shop.test/Api:8080"},
        {INGRESS("['*.a.test:1', 'b.test:2/http']"), "https://*.a.test:1 http://b.test:2"},
        {INGRESS("a.test") "\n    ports: ['81:3000', '53:53/udp']", "https://a.test:3000"},
        {INGRESS("$EMPTY"), ""},
        {INGRESS("{hosts: [a.test, b.test], port: 1, redirect-from: www.a.test}"),
         "https://a.test:1 https://b.test:1 https://www.a.test>a.test"},
        {"x-ports: ['a.test:1/https', '5432:5432/tcp@host', 8000/http]\n"
         "x-wherry: {uncloud-ports: true}",
         "https://a.test:1"},
        {"x-ports: ['a.test:1/https', 'a.test:2/http', 'my_app:web', '${UNSET:?}']", ""},
        {"x-ports: {mine: 1}", ""},
    };
    check_outcomes(forms, ARRAY_SIZE(forms), false);
    static const struct form rules[] = {
        {LONG("weight: 0"), "\"weight\": -1"},
        {LONG("protocol: grpc"), "\"protocol\": \"h2c\""},
        {LONG("hsts: True, sticky: no"), "\"sticky\": \"\", \"hsts\": \"max-age=31536000\""},
        {LONG("auth: u") "\nsecrets: {u: {environment: SET}}", "\"auth\": \"app_u\""},
    };
    check_forms(rules, ARRAY_SIZE(rules));
}

static void mistakes_are_refused(void **state)
{
    (void)state;
    static const struct form faults[] = {
        {INGRESS("a.test"), "c.yaml:4:25: services.web.x-wherry.ingress: requires a host name and"},
        {INGRESS("true") "\n    expose: [80]", "requires a host name and"},
        {INGRESS("a.test") "\n    expose: [80, 81]", "the port that the service listens on"},
        {INGRESS("'a.test,b.test:80'"), "use a list for multiple names"},
        {INGRESS("'192.0.2.1:80'"), "invalid host name"},
        {INGRESS("'a.test:0'"), "invalid port '0'"},
        {INGRESS("['a.test:1', 'A.test:2']"), "a.test is defined twice"},
        {LONG("stripp: true"), "did you mean 'strip'"},
        {LONG("path: api"), "invalid path"},
        {LONG("path: \"/a'\\nbackend x\""), "invalid path"},
        {LONG("sticky: \"a' b\""), "invalid cookie name"},
        {LONG("hsts: 'max-age=%[src]'"), "hsts must be"},
        {LONG("allow: []"), "is empty"},
        {LONG("allow: [office.test]"), "invalid address"},
        {LONG("auth: $EMPTY"), "undefined secret ''"},
        {LONG("certificate: mine"), "undefined secret 'mine'"},
        {LONG("redirect-from: a.test"), "would redirect to itself"},
    };
    check_outcomes(faults, ARRAY_SIZE(faults), true);
}

#define AUTH(keys)    LONG("forward-auth: {service: sso.web, " keys "}")
#define AUTH_LABEL(x) LABEL("http.middlewares.m.forwardAuth." x)

static void forward_auth_is_read(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {AUTH("provider: authelia"), "\"port\": 9091, \"path\": \"/api/authz/forward-auth\""},
        {AUTH("provider: authentik"), "\"callback\": \"/outpost.goauthentik.io\""},
        {AUTH("provider: oauth2-proxy, callback: '', headers: X-A, exempt: [/api/]"),
         "\"callback\": \"\", \"headers\": [\"X-A\"], \"exempt\": [\"/api\"]"},
        {"container_name: gate\n    " LABELS(
             USING("forwardauth.address=http://gate:9091/v?rd=x#/")),
         "\"service\": \"web\", \"port\": 9091, \"path\": \"/v?rd=x\""},
        {LABELS(USING("forwardauth.address=http://a.b/outpost.goauthentik.io/auth/traefik")
                    AUTH_LABEL("authResponseHeaders=X-A, X-B") AUTH_LABEL("trustForwardHeader=true")
                        AUTH_LABEL("authResponseHeadersRegex=^X-C-")),
         "\"/outpost.goauthentik.io\", \"headers\": [\"X-A\", \"X-B\", \"X-C-*\"]"},
    };
    check_forms(forms, ARRAY_SIZE(forms));
    static const struct form faults[] = {
        {LONG("forward-auth: $EMPTY"), "requires service:"},
        {LONG("forward-auth: {}"), "requires service:"},
        {LONG("forward-auth: "), "forward-auth: requires service:"},
        {LONG("forward-auth: {service: $EMPTY, provider: authelia}"), "no service ''"},
        {LONG("forward-auth: {service: a.b.c, provider: authelia}"), "invalid service"},
        {AUTH("port: 80"), "either provider: or port: and path:"},
        {AUTH("provider: okta"), "authelia"},
        {AUTH("port: 80, path: \"/a' x\""), "invalid path"},
        {AUTH("provider: authelia, headers: [\"a'b\"]"), "invalid header"},
        {AUTH("provider: authelia, headers: [Content-*]"), "cannot be copied"},
        {AUTH("provider: authelia, exempt: [$EMPTY]"), "would exempt every request"},
        {AUTH("provider: authelia, exempt: ['/api/*']"), "invalid path"},
        {LONG("path: /a, forward-auth: {service: web, provider: authelia, exempt: /b}"),
         "must start with the route's path"},
    };
    check_outcomes(faults, ARRAY_SIZE(faults), true);
}

static void labels_mean_nothing_unless_the_file_says_so(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {"ports: ['80:80', '443:443']\n    labels:" USING("forwardauth.address=x"), ""},
        {"expose: [80]\n    labels:" LABEL("enable=true") HOST, ""},
        {LABELS(LABEL("enable=false") HOST), ""},
    };
    check_outcomes(forms, ARRAY_SIZE(forms), false);
}

static void labels_become_routes(void **state)
{
    (void)state;
    static const struct form forms[] = {
        {LABELS(HOST), "https://a.test:80+"},
        {LABELS(HOST ROUTER("a.entryPoints=web")), "http://a.test:80"},
        {LABELS(HOST ROUTER("a.tls.certResolver=le")
                    LABEL("http.services.s.loadBalancer.server.port=9")),
         "https://a.test:9"},
        {LABELS(ROUTER("a.tls=true")
                    ROUTER("a.rule=Host(`a.test`,`b.test`) && (Path(`/x`) || PathPrefix(`/y/`))")),
         "https://a.test/x$:80 https://a.test/y:80 https://b.test/x$:80 https://b.test/y:80"},
        {LABELS(HOST ROUTER("a.entrypoints=web") ROUTER("b.rule=Host(`a.test`)")
                    ROUTER("b.tls=true")),
         "https://a.test:80+"},
        {LABELS(USING("redirectscheme.scheme=https") ROUTER("a.entrypoints=web")
                    ROUTER("b.rule=Host(`a.test`)") ROUTER("b.tls=true")),
         "https://a.test:80"},
        {LABELS(ROUTER("a.rule=Host(`a.test`) || Host(`www.a.test`)") ROUTER("a.middlewares=m")
                    LABEL("http.middlewares.m.redirectregex.regex=^https?://www\\.(.+)")
                        LABEL("http.middlewares.m.redirectregex.replacement=https://$${1}")),
         "https://a.test:80+ https://www.a.test>a.test"},
    };
    check_outcomes(forms, ARRAY_SIZE(forms), false);
    static const struct form rules[] = {
        {LABELS(USING("ipWhiteList.sourceRange=10.0.0.0/8, ::1")), "[\"10.0.0.0/8\", \"::1\"]"},
        {LABELS(USING("basicauth.users=u:$$apr1$$salt$$0123456789012345678901")),
         "\"users\": [\"u:$apr1$salt$0123456789012345678901\"]"},
        {LABELS(USING("basicauth.removeHeader=true")), "\"strip_auth\": true"},
        {LABELS(USING("headers.stsSeconds=60") LABEL("http.middlewares.m.headers.stsPreload=true")),
         "\"max-age=60; preload\""},
        {LABELS(USING("chain.middlewares=z") LABEL("http.middlewares.z.compress=true")),
         "\"compress\": true"},
        {LABELS(HOST LABEL("http.services.s.loadbalancer.sticky.cookie.name=c")),
         "\"sticky\": \"c\""},
    };
    check_forms(rules, ARRAY_SIZE(rules));
}

static void labels_that_cannot_be_honoured_are_refused(void **state)
{
    (void)state;
    static const struct form faults[] = {
        {LABELS(USING("forwardauth.address=x")),
         "c.yaml:8:9: traefik.http.middlewares.m.forwardauth.address: must be http://SERV"},
        {LABELS(USING("forwardauth.address=https://auth.example.com/")), "must be http://"},
        {LABELS(USING("forwardauth.address=http://authelia:9091/")), "write STACK.authelia"},
        {LABELS(USING("forwardauth.trustForwardHeader=true")), "requires the label"},
        {LABELS(USING("forwardauth.tls.ca=x")), "is not supported"},
        {LABELS(HOST ROUTER("a.middlewares=auth@file")), "middleware 'auth@file' is not defined"},
        {LABELS(USING("chain.middlewares=m")), "a chain includes itself"},
        {LABELS(USING("basicauth.users=$EMPTY")), "is empty"},
        {LABELS(USING("basicauth.users=u:plain")), "user u has an invalid password hash"},
        {LABELS(USING("stripprefix.prefixes=/x")), "own PathPrefix"},
        {LABELS(USING("redirectregex.regex=^https://a.test/old")), "to and from www."},
        {LABELS(ROUTER("a.rule=Host(`a.test`) && !Path(`/x`)")), "the rule at '!Path"},
        {LABELS(ROUTER("a.rule=PathPrefix(`/x`)")), "requires a host for /x"},
        {LABELS(ROUTER("a.tls=true")), "router has no rule"},
        {LABELS(HOST ROUTER("a.entrypoints=intranet") ROUTER("a.tls=true")),
         "unknown entry point 'intranet'"},
        {LABELS(HOST ROUTER("a.service=api@internal")), "is not defined in this service's labels"},
        {LABELS(HOST ROUTER("a.priority=99") ROUTER("b.rule=Host(`a.test`) && Path(`/x`)")),
         "cannot take priority over the router for /x"},
        {LABELS(LABEL("tcp.routers.a.rule=HostSNI(`*`)")), "under ports:"},
        {LABELS(LABEL("frontend.rule=Host:a.test")), "Traefik v1"},
        {"ports: ['80:80']\n    " LABELS(HOST), "remove this service"},
    };
    check_outcomes(faults, ARRAY_SIZE(faults), true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_read),
        cmocka_unit_test(mistakes_are_refused),
        cmocka_unit_test(forward_auth_is_read),
        cmocka_unit_test(labels_mean_nothing_unless_the_file_says_so),
        cmocka_unit_test(labels_become_routes),
        cmocka_unit_test(labels_that_cannot_be_honoured_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
