/* SPDX-License-Identifier: Apache-2.0 */
/* ingress check: follow a visitor's way to a site, from the machine that runs the command. */
#include "base/base.h"
#include "cli/ingress/ingress.h"
#include "cli/ingress/issuer_options.h"
#include "cli/ingress/site_probe.h"
#include "cli/text/table.h"

#include <netdb.h>

enum {
    ADDRESSES_MAX = 32,
};

struct check_options {
    struct arg_texts addresses;
};

struct site_step {
    char *step;
    char *address;
    bool ok;
    char *text;
};

static const struct field step_fields[] = {
    FIELD_STRING(struct site_step, step), FIELD_STRING(struct site_step, address),
    FIELD_BOOL(struct site_step, ok), FIELD_STRING(struct site_step, text)};
static const struct record_type step_type = RECORD_TYPE("step", struct site_step, step_fields);

struct checking {
    struct cli *cli;
    const char *host;
    struct site_reply site;
    char addresses[ADDRESSES_MAX][INET6_ADDRSTRLEN];
    size_t addresses_n;
    const char *reached; /* an address at which this cluster answers */
    struct site_step *steps;
    size_t steps_n;
};

/* Printed at once: a silent address takes seconds. */
__attribute__((format(printf, 5, 6))) static void
report(struct checking *c, bool ok, const char *step, const char *address, const char *fmt, ...)
{
    cleanup_buf struct buf raw = BUF_INIT;
    struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&raw, fmt, args);
    va_end(args);
    text_clean(raw.data, &text);
    if (!c->cli->json)
        printf("%-4s  %-11s  %s%s%s\n", ok ? "ok" : "FAIL", step, str_or_empty(address),
               address ? ": " : "", str_or_empty(text.data));
    if (!ok)
        c->cli->exit_status = 1;
    LIST_ADD(c->steps) = (struct site_step){
        .step = str_copy(step), .address = str_copy(address), .ok = ok, .text = buf_take(&text)};
}

static void check_dns(struct checking *c)
{
    cleanup_buf struct buf list = BUF_INIT;
    struct addrinfo *found;
    int rv = getaddrinfo(c->host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    if (rv == EAI_NONAME || rv == EAI_NODATA)
        report(c, false, "dns", NULL, "%s has no DNS record: add an A record for each node",
               c->host);
    else if (rv != 0)
        report(c, false, "dns", NULL, "cannot resolve %s: %s", c->host, gai_strerror(rv));
    if (rv != 0)
        return;
    for (const struct addrinfo *a = found; a && c->addresses_n < ADDRESSES_MAX; a = a->ai_next) {
        char *text = c->addresses[c->addresses_n++];
        getnameinfo(a->ai_addr, a->ai_addrlen, text, INET6_ADDRSTRLEN, NULL, 0, NI_NUMERICHOST);
        buf_printf(&list, "%s%s", list.len ? ", " : "", text);
    }
    freeaddrinfo(found);
    report(c, true, "dns", NULL, "%s", str_or_empty(list.data));
}

static void check_port(struct checking *c, const char *address, bool https)
{
    const char *step = https ? "port 443" : "port 80";
    struct site_visit visit = {.address = address,
                               .host = c->host,
                               .path = "/.well-known/wherry",
                               .https = https,
                               .ca = c->site.origin == ORIGIN_CLUSTER ? c->site.site_ca : NULL,
                               .chain = c->site.chain};
    struct err err;
    int rv = site_probe(&visit, &err);
    bool ours = visit.status == 200 && str_starts(visit.body, str_or_empty(c->site.cluster));
    if (rv < 0)
        report(c, false, step, address, "%s", err.msg);
    else if (!https && c->site.https && visit.status / 100 == 3)
        report(c, true, step, address, "redirected by a server in front of the cluster");
    else if (!ours)
        report(c, false, step, address, "another server responded (HTTP %d): check the DNS record",
               visit.status);
    else if (visit.same && c->site.origin == ORIGIN_STAND_IN)
        report(c, false, step, address,
               "this cluster responded, but with a placeholder certificate");
    else if (visit.distrust)
        report(c, false, step, address, "this machine does not trust the certificate: %s",
               visit.distrust);
    else
        report(c, true, step, address, "this cluster responded%s",
               https && !visit.same ? ", through a proxy with its own certificate" : "");
    if (ours && https == c->site.https)
        c->reached = address;
}

static void check_service(struct checking *c)
{
    const char *service = str_or_empty(c->site.service);
    struct site_visit visit = {.address = c->reached,
                               .host = c->host,
                               .path = str_or_empty(c->site.path),
                               .https = c->site.https};
    struct err err;
    if (site_probe(&visit, &err) < 0)
        report(c, false, "service", NULL, "%s: %s", service, err.msg);
    else if (visit.status >= 500)
        report(c, false, "service", NULL,
               "%s returned HTTP %d: check the port, and whether the site is paused; see 'wherry "
               "why %s'",
               visit.path, visit.status, service);
    else
        report(c, true, "service", NULL, "%s returned HTTP %d (%s)", visit.path, visit.status,
               service);
}

static int run_check(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct arg_texts *given = &((const struct check_options *)options)->addresses;
    cleanup_free char *name = ingress_host_of(words[0]);
    cleanup_free char *host =
        *name == '*' ? str_printf("wherry-check%s", name + 1) : str_copy(name);
    struct checking c = {.cli = cli, .host = host};
    (void)words_n;
    name[strcspn(name, "/:")] = host[strcspn(host, "/:")] = '\0';
    if (cli_call(cli, "site.inspect", &(struct name_request){.name = name}, &c.site, err) < 0)
        return err->code;
    for (size_t i = 0; i < given->n && i < ADDRESSES_MAX; i++)
        str_fill(c.addresses[c.addresses_n++], INET6_ADDRSTRLEN, given->items[i]);
    if (given->n == 0)
        check_dns(&c);
    for (size_t i = 0; i < c.addresses_n; i++) {
        check_port(&c, c.addresses[i], false);
        if (c.site.https)
            check_port(&c, c.addresses[i], true);
    }
    if (c.site.https)
        report(&c, c.site.well, "certificate", NULL, "%s%s", str_or_empty(c.site.state),
               c.site.origin == ORIGIN_CLUSTER
                   ? "; browsers must trust the CA from 'wherry ingress ca'"
                   : "");
    if (c.reached)
        check_service(&c);
    if (cli->json)
        cli_print_json(cli, &step_type, c.steps, c.steps_n);
    record_free_list(&step_type, c.steps, c.steps_n);
    record_release(&site_reply_type, &c.site);
    return 0;
}

const struct command ingress_check = {
    .name = "check",
    .usage = "[--address IP] [--json] HOST",
    .summary = "test a site from this machine: DNS, ports, certificate, service",
    .details = "Resolve HOST and test ports 80 and 443 on each of its addresses. Run this from\n"
               "outside the cluster's network to see what visitors see. The exit status is 1 if\n"
               "any step fails.",
    .examples = "  wherry ingress check shop.example.com\n"
                "  wherry ingress check --address 192.0.2.10 shop.example.com\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct check_options, ARG_TEXTS, addresses, 0, "address", "IP",
                       "test this address instead of those in DNS (repeatable)"),
            ARG_END,
        },
    .options_size = sizeof(struct check_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_check,
};
