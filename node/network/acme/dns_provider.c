/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/dns_provider.h"

#include "base/base.h"
#include "node/network/acme/lego.h"

const struct dns_provider *dns_provider_built_in(const struct acme_settings *settings)
{
    static const struct dns_provider *const all[] = {&dns_cloudflare, &dns_rfc2136};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        if (str_equal(settings->dns_provider, all[i]->name))
            return all[i];
    return NULL;
}

const char *dns_provider_of_lego(const struct acme_settings *settings)
{
    const char *name = settings->dns_provider;
    if (!name || dns_provider_built_in(settings))
        return NULL;
    return str_starts(name, "lego:") ? name + strlen("lego:") : name;
}

bool dns_provider_or_hook(const struct acme_settings *settings)
{
    return settings->has_hook || settings->dns_provider;
}

int dns_provider_check(const struct site_keys *keys, struct err *err)
{
    const struct acme_settings *settings = &keys->issuer.acme;
    const struct dns_provider *built_in = dns_provider_built_in(settings);
    const char *name = dns_provider_of_lego(settings);
    if (built_in)
        return built_in->validate(&keys->secrets, err);
    if (!name)
        return 0;
    if (!*name || name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] || *name == '-')
        return err_set(err, ERR_INVALID,
                       "invalid DNS provider: expected cloudflare, rfc2136, or a name that 'lego "
                       "dnshelp' lists");
    if (str_equal(name, "exec") || str_equal(name, "manual"))
        return err_set(err, ERR_INVALID,
                       "the DNS providers 'exec' and 'manual' are not supported; to run a script, "
                       "use --dns-hook");
    if (keys->secrets.dns_credentials_n == 0)
        return err_set(err, ERR_INVALID,
                       "this DNS provider requires --dns-credentials; 'lego dnshelp -c %.40s' "
                       "lists their names",
                       name);
    return lego_check_installed(err);
}
