/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/service_names.h"

#include "base/base.h"

enum {
    LABEL_MAX = 63,
    SLOT_DIGITS_MAX = 9,
};

int64_t compose_container_slot(const char *stack, const char *service, const char *name)
{
    const char *const parts[] = {stack, service};
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        size_t len = strlen(parts[i]);
        if (!str_starts(name, parts[i]) || (name[len] != '-' && name[len] != '_'))
            return 0;
        name += len + 1;
    }
    const size_t digits = strspn(name, "0123456789");
    return !name[digits] && digits <= SLOT_DIGITS_MAX ? strtoll(name, NULL, 10) : 0;
}

bool service_name_is_valid(const char *name)
{
    if (strlen(name) > DNS_NAME_MAX)
        return false;
    for (;; name++) {
        const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_");
        if (len == 0 || len > LABEL_MAX)
            return false;
        name += len;
        if (*name != '.')
            return *name == '\0';
    }
}

bool service_ports_translate(const struct spec *spec)
{
    for (size_t i = 0; i < spec->service_ports_n; i++)
        if (spec->service_ports[i].port != spec->service_ports[i].target)
            return true;
    return false;
}

/* Why a service with @spec has no address of its own, or NULL. */
static const char *without_address(const struct spec *spec)
{
    if (mode_is_job(spec->mode))
        return "a job";
    if (spec->endpoint_mode == ENDPOINT_DNSRR)
        return "a service with 'endpoint_mode: dnsrr'";
    if (spec->options.network_host || *str_or_empty(spec->network_of))
        return "a service with 'network_mode'";
    return NULL;
}

static int check_ports(const struct spec *spec, struct err *err)
{
    for (size_t i = 0; i < spec->service_ports_n; i++) {
        const struct service_port *p = &spec->service_ports[i];
        const char *name = str_or_empty(p->name);
        if (p->port < 1 || p->port > UINT16_MAX || p->target < 1 || p->target > UINT16_MAX)
            return err_set(err, ERR_INVALID, "service-ports: ports must be from 1 to 65535");
        if (*name && (!service_name_is_valid(name) || strchr(name, '.')))
            return err_set(err, ERR_INVALID,
                           "service-ports: invalid name '%.64s': use lower-case letters, digits "
                           "and '-'",
                           name);
        for (const struct service_port *q = spec->service_ports; q < p; q++)
            if (q->port == p->port && q->protocol == p->protocol && q->target != p->target)
                return err_set(err, ERR_INVALID,
                               "service-ports: port %" PRId64 "/%s leads to both %" PRId64
                               " and %" PRId64,
                               p->port, protocol_names[p->protocol], q->target, p->target);
    }
    if (service_ports_translate(spec) && without_address(spec))
        return err_set(err, ERR_INVALID,
                       "service-ports: %s has no address (virtual IP), which is required to map a "
                       "port to a different target",
                       without_address(spec));
    return 0;
}

static int check_name(const char *key, const char *name, struct err *err)
{
    if (service_name_is_valid(str_or_empty(name)))
        return 0;
    return err_set(err, ERR_INVALID,
                   "%s: invalid DNS name '%.100s': expected labels of letters, digits, '-' and "
                   "'_', with dots between them",
                   key, str_or_empty(name));
}

static int check_names(const struct spec *spec, struct err *err)
{
    for (size_t i = 0; i < spec->names_n; i++) {
        const struct service_name *name = &spec->names[i];
        const bool is_alias = *str_or_empty(name->cname) != '\0';
        if (check_name("names", name->name, err) < 0 ||
            (is_alias && check_name("names", name->cname, err) < 0))
            return err->code;
        if (is_alias && name->answer != NAME_OF_SERVICE)
            return err_set(err, ERR_INVALID, "names: %.100s cannot have both 'cname' and 'answer'",
                           name->name);
        for (size_t k = 0; k < i; k++)
            if (str_equal(spec->names[k].name, name->name))
                return err_set(err, ERR_INVALID, "names: %.100s is listed twice", name->name);
    }
    for (size_t i = 0; i < spec->domains_n; i++)
        if (check_name("domains", spec->domains[i], err) < 0)
            return err->code;
    if (spec->names_n + spec->domains_n > 0 && *str_or_empty(spec->network_of))
        return err_set(err, ERR_INVALID,
                       "cannot set 'names' or 'domains' on a service that shares another service's "
                       "network: set them on the other service");
    return 0;
}

int service_names_validate(const struct spec *spec, struct err *err)
{
    if (spec->service_ports_n > SERVICE_PORTS_MAX)
        return err_set(err, ERR_TOOBIG, "too many service-ports (limit %d)", SERVICE_PORTS_MAX);
    if (spec->names_n > SERVICE_NAMES_MAX)
        return err_set(err, ERR_TOOBIG, "too many names (limit %d)", SERVICE_NAMES_MAX);
    if (spec->domains_n > SERVICE_DOMAINS_MAX)
        return err_set(err, ERR_TOOBIG, "too many domains (limit %d)", SERVICE_DOMAINS_MAX);
    return check_ports(spec, err) < 0 ? err->code : check_names(spec, err);
}
