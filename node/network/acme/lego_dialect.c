/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/lego_dialect.h"

#include "base/base.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/dns_provider.h"

#include <jansson.h>

enum lego_dialect lego_dialect_of(const char *text)
{
    static const char lead[] = "lego version ";
    const char *version = strstr(text, lead);
    if (!version)
        return LEGO_4;
    version += strlen(lead);
    return strtol(version + (*version == 'v'), NULL, 10) >= 5 ? LEGO_5 : LEGO_4;
}

void lego_dialect_command(enum lego_dialect dialect, const struct acme_settings *settings,
                          const char *ret[LEGO_ARGS_MAX])
{
    const char *const common[] = {"--accept-tos",
                                  "--path=/lego",
                                  "--email",
                                  LEGO_ACCOUNT,
                                  "--server",
                                  acme_url(settings),
                                  "--csr=/tmp/request.pem",
                                  "--dns",
                                  dns_provider_of_lego(settings)};
    size_t n = 0;
    ret[n++] = "/bin/lego";
    if (dialect == LEGO_5)
        ret[n++] = "run";
    for (size_t i = 0; i < ARRAY_SIZE(common); i++)
        ret[n++] = common[i];
    switch (dialect) {
    case LEGO_4:
        ret[n++] = "--filename=site";
        if (settings->no_check)
            ret[n++] = "--dns.disable-cp";
        ret[n++] = "run";
        break;
    case LEGO_5:
        ret[n++] = "--cert.name=site";
        /* Ask only the zone's servers, as version 4 does: a resolver may cache a missing record. */
        ret[n++] = "--dns.propagation.disable-rns";
        if (settings->no_check)
            ret[n++] = "--dns.propagation.disable-ans";
        break;
    }
    if (settings->profile) {
        ret[n++] = "--profile";
        ret[n++] = settings->profile;
    }
    ret[n] = NULL;
}

char *lego_dialect_account(enum lego_dialect dialect, const struct acme_settings *settings,
                           const char *account)
{
    /* Without a key type and a server, version 5 would rewrite the file, which is read-only. */
    json_auto_t *json =
        dialect == LEGO_5
            ? json_pack("{ss ss ss ss s{ss ss}}", "id", LEGO_ACCOUNT, "email", LEGO_ACCOUNT,
                        "keyType", "EC256", "server", acme_url(settings), "registration", "status",
                        "valid", "accountURL", account)
            : json_pack("{ss s{s{ss} ss}}", "email", LEGO_ACCOUNT, "registration", "body", "status",
                        "valid", "uri", account);
    return json_dumps(json, 0);
}

const char *lego_dialect_key_file(enum lego_dialect dialect)
{
    return dialect == LEGO_5 ? LEGO_ACCOUNT ".key" : "keys/" LEGO_ACCOUNT ".key";
}
