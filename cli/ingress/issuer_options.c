/* SPDX-License-Identifier: Apache-2.0 */
/* ingress ca, key, renew, address, and the options of set that are about certificates. */
#include "cli/ingress/issuer_options.h"

#include "base/base.h"
#include "base/text/text_file.h"
#include "cli/ingress/ingress.h"
#include "cli/text/secret_input.h"

#include <poll.h>

enum {
    EAB_KEY_MAX = 400,
    HOLDER_TRIES = 15,
    HOLDER_PAUSE_MS = 200,
};

static int read_value(const struct arg_option *option, const char *given, struct buf *out,
                      struct err *err)
{
    char *key;
    if (*given && str_equal(option->value, "FILE")) {
        if (text_file_read(given, ISSUER_FILE_MAX, out, err) < 0)
            return err->code;
        return out->len > 0 ? 0 : err_set(err, ERR_INVALID, "%s is empty", given);
    }
    buf_puts(out, given);
    if (!*given || !str_equal(option->name, "eab") || strchr(given, ':'))
        return 0;
    if (secret_read("Account key", EAB_KEY_MAX, &key, err) < 0)
        return err->code;
    buf_printf(out, ":%s", key);
    secret_free(key);
    return 0;
}

int issuer_options_send(struct cli *cli, const struct issuer_options *options, struct err *err)
{
    struct holder {
        struct issuer_options issuer;
    };
    static const struct arg_option table[] = {ISSUER_OPTIONS(struct holder)};
    cleanup_of(issuer_request) struct issuer_request request = {
        .settings = mem_alloc(ARRAY_SIZE(table), sizeof(struct pair))};
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        cleanup_buf struct buf value = BUF_INIT;
        const char *given;
        memcpy(&given, (const char *)options + table[i].offset, sizeof(given));
        if (!given)
            continue;
        if (read_value(&table[i], given, &value, err) < 0)
            return err_wrap(err, "--%s", table[i].name);
        request.settings[request.settings_n++] =
            (struct pair){.key = str_copy(table[i].name), .value = buf_take(&value)};
    }
    return request.settings_n ? cli_call(cli, "issuer.set", &request, &(struct empty){0}, err) : 0;
}

int issuer_options_print(struct cli *cli, struct err *err)
{
    cleanup_of(issuer_reply) struct issuer_reply reply = {0};
    const struct acme_settings *s = &reply.acme;
    if (cli_call(cli, "issuer.inspect", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    cleanup_buf struct buf wildcards = BUF_INIT;
    for (size_t i = 0; i < s->wildcards_n; i++)
        buf_printf(&wildcards, "%s%s", i ? "," : "", s->wildcards[i]);
    const char *const lines[][2] = {{"acme", s->url},
                                    {"acme-ca", s->ca ? "set" : NULL},
                                    {"acme-profile", s->profile},
                                    {"email", s->email},
                                    {"eab", s->eab_id},
                                    {"wildcard", wildcards.data},
                                    {"dns-provider", s->dns_provider},
                                    {"dns-zone", s->zone},
                                    {"dns-hook", s->has_hook ? "set" : NULL},
                                    {"dns-resolver", s->resolver},
                                    {"dns-check", s->no_check ? "off" : "on"}};
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        printf("%-16s%s\n", lines[i][0], lines[i][1] ? lines[i][1] : "none");
    return 0;
}

static int run_ca(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(issuer_reply) struct issuer_reply reply = {0};
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "issuer.inspect", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &issuer_reply_type, &reply);
    else if (reply.site_ca)
        fputs(reply.site_ca, stdout);
    else
        return err_set(
            err, ERR_NOTFOUND,
            "the cluster has no CA for sites yet: the CA is created with the first site");
    return 0;
}

const struct command ingress_ca = {
    .name = "ca",
    .usage = "[--json]",
    .summary = "print the CA certificate for sites without a public name",
    .details = "Print the certificate of the cluster's site CA, so that you can add it to\n"
               "browsers. This is not the CA that signs node certificates. With --json, the\n"
               "output includes the ACME settings.",
    .examples = "  wherry ingress ca > sites.crt\n",
    .json = true,
    .run = run_ca,
};

struct key_options {
    bool rotate;
};

static int run_key(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct key_options *o = options;
    cleanup_of(site_key_reply) struct site_key_reply reply = {0};
    struct empty none = {0};
    (void)words_n;
    (void)words;
    if ((o->rotate && cli_call(cli, "issuer.rotate", &none, &(struct empty){0}, err) < 0) ||
        cli_call(cli, "issuer.key", &none, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &site_key_reply_type, &reply);
    else
        puts(str_or_empty(reply.key));
    return 0;
}

const struct command ingress_key = {
    .name = "key",
    .usage = "[--rotate] [--json]",
    .summary = "print the key that decrypts the certificates in backups",
    .details = "Print the site key, which encrypts the private keys of all sites. Store it\n"
               "separately from your backups. With it, 'wherry cluster restore --site-key'\n"
               "restores every certificate. The key changes only when you use --rotate.",
    .examples = "  wherry ingress key > site.key\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(
                struct key_options, ARG_FLAG, rotate, 0, "rotate", NULL,
                "after a leak: replace the key, ACME account, site CA and their certificates"),
            ARG_END,
        },
    .options_size = sizeof(struct key_options),
    .json = true,
    .run = run_key,
};

static int run_renew(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    (void)options;
    for (int i = 0; i < words_n; i++) {
        cleanup_free char *host = ingress_host_of(words[i]);
        struct name_request request = {.name = host};
        if (cli_call(cli, "site.renew", &request, &(struct empty){0}, err) == 0)
            printf("Requesting a new certificate for %s; see 'wherry ingress ls' for the result.\n",
                   host);
        else if (cli_next(cli, words_n, err) < 0)
            return err->code;
    }
    return 0;
}

const struct command ingress_renew = {
    .name = "renew",
    .usage = "HOST...",
    .summary = "renew a certificate now",
    .details = "Request a new certificate without waiting for the renewal date or for the retry\n"
               "delay after a failure. Let's Encrypt issues at most five certificates per host\n"
               "name per week.",
    .examples = "  wherry ingress renew shop.example.com\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_renew,
};

static void print_addresses(const struct issuer_reply *reply)
{
    if (reply->addresses_n == 0)
        puts("No floating IP is configured: point DNS at the nodes.");
    for (size_t i = 0; i < reply->addresses_n; i++)
        printf("%s is held by %s\n", reply->addresses[i],
               reply->holder ? reply->holder
                             : "no node yet: this requires a node that serves a site");
}

static int run_address(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    cleanup_of(issuer_reply) struct issuer_reply reply = {0};
    bool off = words_n == 1 && str_equal(words[0], "off");
    struct addresses_request request = {.addresses = words,
                                        .addresses_n = off ? 0 : (size_t)words_n};
    (void)options;
    if (words_n > 0 && cli_call(cli, "ingress.address", &request, &(struct empty){0}, err) < 0)
        return err->code;
    for (int tries = request.addresses_n ? HOLDER_TRIES : 1; tries > 0 && !reply.holder; tries--) {
        poll(NULL, 0, request.addresses_n ? HOLDER_PAUSE_MS : 0);
        record_release(&issuer_reply_type, &reply);
        if (cli_call(cli, "issuer.inspect", &(struct empty){0}, &reply, err) < 0)
            return err->code;
    }
    if (cli->json)
        cli_print_json_one(cli, &issuer_reply_type, &reply);
    else
        print_addresses(&reply);
    return 0;
}

const struct command ingress_address = {
    .name = "address",
    .usage = "[--json] [IP...|off]",
    .summary = "set a floating IP for sites that fails over to a healthy node",
    .details = "One of the nodes that serve the sites holds these IPv4 or IPv6 addresses.\n"
               "Another node takes them over when it fails or is drained. The addresses must be\n"
               "unused and in a network that the nodes share. Without arguments, show which node\n"
               "holds them.",
    .examples = "  wherry ingress address 192.0.2.10\n"
                "  wherry ingress address off\n",
    .words_max = -1,
    .json = true,
    .stale = true,
    .run = run_address,
};
