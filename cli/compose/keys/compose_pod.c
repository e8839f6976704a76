/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_pod.h"

#include "base/base.h"
#include "cli/compose/keys/compose_container.h"
#include "cli/compose/keys/compose_names.h"
#include "store/network/service_names.h"

static void read_namespace_file(struct reader *r, const struct yaml *value, void *object)
{
    bool on = true;
    if (compose_read_bool(r, value, &on))
        ((struct kubernetes_pod *)object)->no_namespace_file = !on;
}

static void read_service_variables(struct reader *r, const struct yaml *value, void *object)
{
    bool on = true;
    if (compose_read_bool(r, value, &on))
        ((struct kubernetes_pod *)object)->no_service_variables = !on;
}

static void read_services(struct reader *r, const struct yaml *value, void *object)
{
    struct kubernetes_pod *pod = object;
    if (!compose_is_map(r, value, "a mapping of names to ports"))
        return;
    for (size_t i = 0;
         i < value->n && compose_has_room(r, value->pairs[i].key, i, SERVICE_NAMES_MAX); i++) {
        struct pod_service service = {.name = str_copy(value->pairs[i].key->text)};
        compose_names_read_port_list(r, value->pairs[i].value, &service.ports, &service.ports_n);
        LIST_ADD(pod->services) = service;
    }
}

static const struct compose_key pod_keys[] = {
    {"namespace", IN(struct kubernetes_pod, namespace, VALUE_TEXT)},
    {"namespace-file", .read = read_namespace_file},
    {"service-variables", .read = read_service_variables},
    {"services", .read = read_services},
};

void compose_pod_read(struct reader *r, const struct yaml *value, void *object)
{
    struct kubernetes_pod *pod = &((struct compose_draft *)object)->service->spec.lifecycle.pod;
    compose_section(r, value, pod_keys, ARRAY_SIZE(pod_keys), pod);
    if (value->kind == YAML_MAP && !yaml_get(value, "namespace"))
        compose_error(r, value, "requires namespace:, such as default");
}
