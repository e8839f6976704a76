/* SPDX-License-Identifier: Apache-2.0 */
/* ingress set: change the settings that apply to all sites. */
#include "cli/ingress/ingress.h"

#include "base/base.h"
#include "cli/compose/compose_reader.h"
#include "cli/ingress/issuer_options.h"

struct set_options {
    struct arg_texts trust;
    struct arg_texts proxy_protocol;
    const char *access_log;
    const char *header_size;
    struct issuer_options issuer;
};

/* Lists with commas; "none" adds nothing. */
static void read_ranges(const struct arg_texts *texts, char ***ranges, size_t *n)
{
    for (size_t i = 0; i < texts->n; i++) {
        cleanup_free char *copy = str_copy(texts->items[i]);
        for (char *rest = copy; rest;) {
            const char *range = strsep(&rest, ", \r\n");
            if (!*range || strcmp(range, "none") == 0)
                continue;
            ARRAY_ADD(*ranges, *n) = str_copy(range);
        }
    }
}

static int set_proxy(struct cli *cli, const struct set_options *o, struct err *err)
{
    cleanup_of(ingress_set_request) struct ingress_set_request request = {
        .set_trust = o->trust.n > 0,
        .set_proxy_protocol = o->proxy_protocol.n > 0,
        .set_syslog = o->access_log != NULL,
        .settings.syslog = str_equal(o->access_log, "syslog")};
    struct ingress_settings *settings = &request.settings;
    struct empty reply;
    if (o->access_log && !settings->syslog && strcmp(o->access_log, "memory") != 0)
        return err_set(err, ERR_INVALID, "--access-log must be memory or syslog, not '%.60s'",
                       o->access_log);
    if (o->header_size &&
        (!compose_size(o->header_size, &settings->header_bytes) || settings->header_bytes == 0))
        return err_set(err, ERR_INVALID,
                       "--max-header-size must be a size such as 64k, not '%.60s'", o->header_size);
    if (!request.set_trust && !request.set_proxy_protocol && !request.set_syslog && !o->header_size)
        return 0;
    read_ranges(&o->trust, &settings->trust, &settings->trust_n);
    read_ranges(&o->proxy_protocol, &settings->proxy_protocol, &settings->proxy_protocol_n);
    return cli_call(cli, "ingress.set", &request, &reply, err);
}

static void print_ranges(const char *name, char *const *ranges, size_t n)
{
    printf("%-16s", name);
    for (size_t i = 0; i < n; i++)
        printf("%s%s", i ? "," : "", ranges[i]);
    puts(n ? "" : "none");
}

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct set_options *o = options;
    cleanup_of(ingress_settings) struct ingress_settings now = {0};
    (void)words_n;
    (void)words;
    if (set_proxy(cli, o, err) < 0 || issuer_options_send(cli, &o->issuer, err) < 0 ||
        cli_call(cli, "ingress.inspect", &(struct empty){0}, &now, err) < 0)
        return err->code;
    print_ranges("trust", now.trust, now.trust_n);
    print_ranges("proxy-protocol", now.proxy_protocol, now.proxy_protocol_n);
    printf("%-16s%s\n", "access-log", now.syslog ? "syslog" : "memory");
    printf("%-16s%" PRId64 "k\n", "max-header-size",
           (now.header_bytes ? now.header_bytes : INGRESS_HEADER_BYTES_DEFAULT) >> 10);
    return issuer_options_print(cli, err);
}

const struct command ingress_set_command = {
    .name = "set",
    .usage = "[OPTION...]",
    .summary = "change or show the settings for all sites",
    .details = "Change the given settings, then show all settings. RANGES is a comma-separated\n"
               "list of addresses and ranges, or 'none'; it replaces the previous list. An empty\n"
               "value resets a certificate setting. Changing the CA resets --acme-ca,\n"
               "--acme-profile and --eab, and reissues every certificate.",
    .examples = "  wherry ingress set --trust 10.0.0.0/8,192.0.2.7\n"
                "  wherry ingress set --access-log syslog\n"
                "  wherry ingress set --dns-provider cloudflare --dns-credentials cloudflare.env\n"
                "  wherry ingress set --wildcard '*.example.com,*.preview.example.com'\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct set_options, ARG_TEXTS, trust, 0, "trust", "RANGES",
                       "proxies whose X-Forwarded-For and -Proto headers are trusted"),
            ARG_OPTION(struct set_options, ARG_TEXTS, proxy_protocol, 0, "proxy-protocol", "RANGES",
                       "load balancers that use the PROXY protocol"),
            ARG_OPTION(struct set_options, ARG_TEXT, access_log, 0, "access-log", "WHERE",
                       "memory (default), or syslog to also write to each node's system log"),
            ARG_OPTION(struct set_options, ARG_TEXT, header_size, 0, "max-header-size", "SIZE",
                       "limit for the URL and headers of a request or response (default 31k)"),
            ISSUER_OPTIONS(struct set_options),
            ARG_END,
        },
    .options_size = sizeof(struct set_options),
    .run = run_set,
};
