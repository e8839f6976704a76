/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_mac.h"

#include "base/base.h"
#include "base/net/mac_address.h"
#include "cli/compose/compose_reader.h"

static const struct compose_network *definition_of(const struct reader *r,
                                                   const struct attachment *attachment)
{
    for (size_t i = 0; i < r->network_defs_n && !attachment->full; i++)
        if (str_equal(r->network_defs[i].key, attachment->network))
            return &r->network_defs[i];
    return NULL;
}

static bool may_be_macvlan(const struct reader *r, const struct attachment *attachment)
{
    const struct compose_network *def = definition_of(r, attachment);
    return attachment->full || (def && (def->external || def->network.lan.on));
}

static const struct yaml *setting_of(const struct compose_draft *draft,
                                     const struct attachment *attachment, const char *key)
{
    return yaml_get(yaml_get(draft->networks, attachment->network), key);
}

/* As in Compose: the highest priority, then the first name. NULL without networks. */
static struct attachment *main_attachment(const struct compose_draft *draft)
{
    const struct spec *spec = &draft->service->spec;
    struct attachment *best = NULL;
    int64_t best_priority = 0;
    for (struct attachment *a = spec->networks; a && a < spec->networks + spec->networks_n; a++) {
        const struct yaml *given = setting_of(draft, a, "priority");
        int64_t priority = 0;
        if (given && given->kind == YAML_SCALAR)
            compose_number(given->text, 0, INT32_MAX, &priority);
        if (!best || priority > best_priority ||
            (priority == best_priority && strcmp(a->network, best->network) < 0)) {
            best = a;
            best_priority = priority;
        }
    }
    return best;
}

/* Why @attachment cannot have the address @mac, or NULL. */
static const char *obstacle(const struct reader *r, const struct attachment *attachment,
                            const char *mac)
{
    if (!attachment)
        return "the service has no interface of its own";
    if (attachment->mac && !str_equal(attachment->mac, mac))
        return "its network sets another one";
    /* A static address keeps a task and its replacement from being on the link together. */
    if (may_be_macvlan(r, attachment) && !*str_or_empty(attachment->address))
        return "in a macvlan or external network it requires ipv4_address";
    return NULL;
}

static void read_mac(struct reader *r, const struct yaml *value, struct attachment *attachment)
{
    uint8_t mac[MAC_ADDRESS_BYTES];
    char text[MAC_ADDRESS_TEXT];
    cleanup_free char *given = value && value->kind == YAML_SCALAR ? compose_text(r, value) : NULL;
    if (!*str_or_empty(given))
        return;
    const char *why = mac_address_parse(given, mac)
                          ? obstacle(r, attachment, mac_address_text(mac, text))
                          : "expected a unicast address such as 02:42:ac:11:00:02";
    if (why)
        compose_warn(r, value, "'mac_address' is ignored: %s", why);
    else if (!attachment->mac)
        attachment->mac = str_copy(text);
}

void compose_mac_settle(struct reader *r)
{
    for (size_t d = 0; d < r->drafts_n; d++) {
        const struct compose_draft *draft = &r->drafts[d];
        const struct spec *spec = &draft->service->spec;
        cleanup_free char *path = str_printf("services.%s", draft->key->text);
        size_t before = compose_enter(r, path);
        for (size_t i = 0; i < spec->networks_n; i++)
            read_mac(r, setting_of(draft, &spec->networks[i], "mac_address"), &spec->networks[i]);
        read_mac(r, yaml_get(draft->node, "mac_address"), main_attachment(draft));
        compose_leave(r, before);
    }
}
