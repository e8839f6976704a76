/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_names.h"

#include "base/base.h"
#include "cli/compose/ingress/compose_ingress.h"
#include "cli/compose/keys/compose_container.h"
#include "store/network/service_names.h"

#include <ctype.h>

static struct spec *spec_of(void *object)
{
    return &((struct compose_draft *)object)->service->spec;
}

/* --- service-ports ------------------------------------------------------------------------- */

/* PORT:TARGET[/PROTOCOL] */
static void read_short_port(struct reader *r, const struct yaml *at, struct service_port *port)
{
    cleanup_free char *text = compose_text(r, at);
    if (!text)
        return;
    cleanup_free char *first = str_copy(text);
    char *protocol = first, *target = first;
    strsep(&protocol, "/");
    strsep(&target, ":");
    port->protocol = protocol && strcasecmp(protocol, "udp") == 0 ? PROTOCOL_UDP : PROTOCOL_TCP;
    if (!target || !compose_number(first, 1, UINT16_MAX, &port->port) ||
        !compose_number(target, 1, UINT16_MAX, &port->target) ||
        (protocol && strcasecmp(protocol, protocol_names[port->protocol]) != 0))
        compose_error(r, at,
                      "invalid port '%.64s': expected PORT:TARGET, such as 80:8080 or 53:5353/udp",
                      text);
}

static const struct compose_key port_keys[] = {
    {"name", IN(struct service_port, name, VALUE_TEXT)},
    {"port", IN(struct service_port, port, VALUE_NUMBER), .min = 1, .max = UINT16_MAX},
    {"target", IN(struct service_port, target, VALUE_NUMBER), .min = 1, .max = UINT16_MAX},
    {"protocol", IN(struct service_port, protocol, VALUE_CHOICE), .names = protocol_names},
};

void compose_names_read_port_list(struct reader *r, const struct yaml *value,
                                  struct service_port **ports, size_t *n)
{
    const struct yaml *item;
    for (size_t i = 0; (item = compose_ingress_item_of(value, i)) &&
                       compose_has_room(r, item, i, SERVICE_PORTS_MAX);
         i++) {
        struct service_port port = {0};
        if (item->kind != YAML_MAP)
            read_short_port(r, item, &port);
        else if (!yaml_get(item, "port"))
            compose_error(r, item, "requires port:, the port that clients connect to");
        else
            compose_section(r, item, port_keys, ARRAY_SIZE(port_keys), &port);
        if (port.target == 0)
            port.target = port.port;
        ARRAY_ADD(*ports, *n) = port;
    }
}

void compose_names_read_ports(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = spec_of(object);
    compose_names_read_port_list(r, value, &spec->service_ports, &spec->service_ports_n);
}

/* --- names and domains --------------------------------------------------------------------- */

/* In lower case and without a final dot; NULL after reporting. The caller frees it. */
static char *read_dns_name(struct reader *r, const struct yaml *at)
{
    cleanup_free char *text = compose_text(r, at);
    for (char *c = text; c && *c; c++)
        *c = (char)(*c == '.' && !c[1] ? 0 : tolower((unsigned char)*c));
    if (!text || service_name_is_valid(text))
        return steal(&text);
    compose_error(r, at,
                  "invalid DNS name '%.100s': expected labels of letters, digits, '-' and '_', "
                  "with dots between them",
                  text);
    return NULL;
}

static void read_name(struct reader *r, const struct yaml *value, void *object)
{
    ((struct service_name *)object)->name = read_dns_name(r, value);
}

static void read_cname(struct reader *r, const struct yaml *value, void *object)
{
    ((struct service_name *)object)->cname = read_dns_name(r, value);
}

static void read_own_ports(struct reader *r, const struct yaml *value, void *object)
{
    struct service_name *name = object;
    compose_names_read_port_list(r, value, &name->ports, &name->ports_n);
}

static const struct compose_key name_keys[] = {
    {"name", .read = read_name},
    {"answer", IN(struct service_name, answer, VALUE_CHOICE), .names = name_scope_names},
    {"cname", .read = read_cname},
    {"ports", .read = read_own_ports},
    {"slot", IN(struct service_name, slot, VALUE_NUMBER), .min = 1, .max = COMPOSE_REPLICAS_MAX},
};

void compose_names_read(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = spec_of(object);
    const struct yaml *item;
    for (size_t i = 0; (item = compose_ingress_item_of(value, i)) &&
                       compose_has_room(r, item, i, SERVICE_NAMES_MAX);
         i++) {
        struct service_name name = {0};
        if (item->kind != YAML_MAP)
            read_name(r, item, &name);
        else if (!yaml_get(item, "name"))
            compose_error(r, item, "requires name:, such as peers.internal");
        else
            compose_section(r, item, name_keys, ARRAY_SIZE(name_keys), &name);
        LIST_ADD(spec->names) = name;
    }
}

void compose_names_read_domains(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = spec_of(object);
    const struct yaml *item;
    for (size_t i = 0; (item = compose_ingress_item_of(value, i)) &&
                       compose_has_room(r, item, i, SERVICE_DOMAINS_MAX);
         i++) {
        char *domain = read_dns_name(r, item);
        if (domain)
            LIST_ADD(spec->domains) = domain;
    }
}

void compose_names_settle(struct reader *r, const struct compose_draft *draft)
{
    struct err err;
    /* After an error the lists have entries that were not read to their end. */
    if (r->errs->n == 0 && service_names_validate(&draft->service->spec, &err) < 0)
        compose_error(r, yaml_get(draft->node, "x-wherry"), "x-wherry: %s", err.msg);
}
