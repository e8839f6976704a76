/* SPDX-License-Identifier: Apache-2.0 */
/*
 * issuer_options - the part of `wherry ingress` that is about certificates and DNS.
 */
#ifndef WHERRY_CLI_INGRESS_ISSUER_OPTIONS_H
#define WHERRY_CLI_INGRESS_ISSUER_OPTIONS_H

#include "cli/common/cli.h"

extern const struct command ingress_address, ingress_ca, ingress_check, ingress_key, ingress_renew;

/* The options of `wherry ingress set` that say how certificates are issued. ISSUER_OPTIONS
 * describes each option. A field is NULL if its option was not given. */
struct issuer_options {
    const char *acme, *acme_ca, *acme_profile, *email, *eab;
    const char *dns_zone, *dns_hook, *dns_resolver, *dns_check;
    const char *dns_provider, *dns_credentials, *wildcard;
};

/* The rows for these options in a command's option table. @s is the type of the command's options,
 * which must have a struct issuer_options member called "issuer". */
/* clang-format off */
#define ISSUER_OPTIONS(s)                                                                          \
    ARG_OPTION(s, ARG_TEXT, issuer.acme, 0, "acme", "URL",                                         \
               "ACME directory URL, letsencrypt (default) or letsencrypt-staging"),                \
    ARG_OPTION(s, ARG_TEXT, issuer.acme_ca, 0, "acme-ca", "FILE",                                  \
               "root certificate of a private CA at that URL"),                                \
    ARG_OPTION(s, ARG_TEXT, issuer.acme_profile, 0, "acme-profile", "NAME",                        \
               "certificate profile to order, such as shortlived"),                            \
    ARG_OPTION(s, ARG_TEXT, issuer.email, 0, "email", "ADDRESS", "contact email address for the CA"),     \
    ARG_OPTION(s, ARG_TEXT, issuer.eab, 0, "eab", "ID[:KEY]",                                      \
               "external account at that CA; KEY is read from stdin if omitted"),                     \
    ARG_OPTION(s, ARG_TEXT, issuer.wildcard, 0, "wildcard", "NAMES",                               \
               "wildcards whose certificate serves all hosts below them, or none"),                \
    ARG_OPTION(s, ARG_TEXT, issuer.dns_provider, 0, "dns-provider", "NAME",                        \
               "for DNS-01: cloudflare, rfc2136, a provider of lego, or none"),                    \
    ARG_OPTION(s, ARG_TEXT, issuer.dns_credentials, 0, "dns-credentials", "FILE",                  \
               "lines NAME=VALUE for that provider; - reads them from stdin"),                     \
    ARG_OPTION(s, ARG_TEXT, issuer.dns_zone, 0, "dns-zone", "NAME",                                \
               "zone that the nodes serve on UDP port 53, for DNS-01"),                         \
    ARG_OPTION(s, ARG_TEXT, issuer.dns_hook, 0, "dns-hook", "FILE",                                \
               "script for DNS-01, called with: present|cleanup NAME VALUE"),                       \
    ARG_OPTION(s, ARG_TEXT, issuer.dns_resolver, 0, "dns-resolver", "IP",                          \
               "DNS server for checking names, instead of the leader's resolver"),                                 \
    ARG_OPTION(s, ARG_TEXT, issuer.dns_check, 0, "dns-check", "on|off",                            \
               "order only for names that point to this cluster (default on)")
/* clang-format on */

/* Send the @options that are not NULL to the cluster, which stores them. Does nothing if all
 * options are NULL. */
int issuer_options_send(struct cli *cli, const struct issuer_options *options, struct err *err);

/* Fetch the cluster's current values of these options, and print one line for each. */
int issuer_options_print(struct cli *cli, struct err *err);

#endif
