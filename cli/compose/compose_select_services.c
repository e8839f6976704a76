/* SPDX-License-Identifier: Apache-2.0 */
/* Selects the named services and their dependencies, as `docker compose up db app` does. */
#include "cli/compose/compose_reader.h"

#include "base/base.h"

/* Mark the service @name and, depth first, those it needs. False when there is none. */
static bool choose(struct reader *r, const char *name, bool named, bool *chosen)
{
    static const char *const keys[] = {"depends_on",   "links", "volumes_from",
                                       "network_mode", "pid",   "ipc"};
    static const char *const sidecar_keys[] = {"ready-with", "start-after"};
    size_t at = 0;
    while (at < r->services->n && !str_equal(r->services->pairs[at].key->text, name))
        at++;
    if (at == r->services->n)
        return false;
    const struct yaml *service = r->services->pairs[at].value;
    if (chosen[at] || (!named && !compose_profile_is_active(r, service)))
        return true;
    chosen[at] = true;
    for (size_t k = 0; k < ARRAY_SIZE(keys); k++) {
        const struct yaml *needs = yaml_get(service, keys[k]);
        if (r->options->no_deps && str_equal(keys[k], "depends_on"))
            continue;
        for (size_t i = 0; needs && i < (needs->kind == YAML_SCALAR ? 1 : needs->n); i++) {
            const struct yaml *item = needs->kind == YAML_MAP    ? needs->pairs[i].key
                                      : needs->kind == YAML_LIST ? needs->items[i]
                                                                 : needs;
            /* "NAME", "NAME:ALIAS" or "service:NAME"; mistakes are reported when it is read. */
            cleanup_free char *text = item->kind == YAML_SCALAR ? compose_text(r, item) : NULL;
            char *rest = text, *first = strsep(&rest, ":");
            choose(r, needs->kind == YAML_SCALAR ? rest : first, false, chosen);
        }
    }
    const struct yaml *own = yaml_get(service, "x-wherry");
    for (size_t k = 0; own && k < ARRAY_SIZE(sidecar_keys); k++) {
        const struct yaml *list = yaml_get(own, sidecar_keys[k]);
        for (size_t i = 0; list && list->kind == YAML_LIST && i < list->n; i++) {
            const struct yaml *item = yaml_get(list->items[i], "service") ?: list->items[i];
            cleanup_free char *text = item->kind == YAML_SCALAR ? compose_text(r, item) : NULL;
            choose(r, text, false, chosen);
        }
    }
    return true;
}

bool *compose_select_services(struct reader *r)
{
    if (r->options->services_n == 0)
        return NULL;
    bool *chosen = mem_alloc(r->services->n, sizeof(*chosen));
    for (size_t i = 0; i < r->options->services_n; i++)
        if (!choose(r, r->options->services[i], true, chosen))
            compose_error(r, r->services, "service '%.64s' is not defined in this file",
                          r->options->services[i]);
    return chosen;
}
