/* SPDX-License-Identifier: Apache-2.0 */
/* Single labels: finding them, their place in the file, and which ones are understood. */
#include "cli/compose/ingress/traefik.h"

#include "base/base.h"

#include <fnmatch.h>
#include <strings.h>

struct traefik_label traefik_label_at(const struct compose_draft *draft, size_t i)
{
    const struct pair *pair = &draft->service->spec.labels[i];
    return (struct traefik_label){draft, pair->key, str_or_empty(pair->value)};
}

struct traefik_label traefik_find(const struct compose_draft *draft, const char *fmt, ...)
{
    cleanup_buf struct buf key = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&key, fmt, args);
    va_end(args);
    for (size_t i = 0; i < draft->service->spec.labels_n; i++)
        if (fnmatch(key.data, traefik_label_at(draft, i).key, FNM_CASEFOLD) == 0)
            return traefik_label_at(draft, i);
    return (struct traefik_label){.draft = draft};
}

const struct yaml *traefik_place(const struct reader *r, struct traefik_label label)
{
    const struct yaml *service = yaml_get(r->services, label.draft->key->text);
    const struct yaml *lists[] = {yaml_get(service, "labels"),
                                  yaml_get(yaml_get(service, "deploy"), "labels")};
    cleanup_free char *start = str_printf("%s=", label.key);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        if (yaml_get(lists[i], label.key))
            return yaml_get(lists[i], label.key);
        for (size_t k = 0; lists[i] && lists[i]->kind == YAML_LIST && k < lists[i]->n; k++)
            if (str_starts(str_or_empty(lists[i]->items[k]->text), start))
                return lists[i]->items[k];
    }
    return label.draft->key;
}

void traefik_refuse(struct reader *r, struct traefik_label label, const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    compose_error(r, traefik_place(r, label), "%.150s: %s", label.key, text.data);
}

bool traefik_is_on(struct traefik_label label)
{
    return label.value && strcasecmp(label.value, "false") != 0 && strcmp(label.value, "0") != 0;
}

char *traefik_next(char **rest)
{
    char *item = strsep(rest, ", \t\r\n");
    while (item && !*item)
        item = strsep(rest, ", \t\r\n");
    if (item && (str_ends(item, "@docker") || str_ends(item, "@swarm")))
        item[strcspn(item, "@")] = '\0';
    return item;
}

/* The first that matches KEY=VALUE counts; without advice the label is understood. */
static const char *const known[][2] = {
    {"traefik.enable=*"},
    {"traefik.docker.*"},
    {"traefik.swarm.*"},
    {"traefik.constraint-label=*"},
    {"traefik.http.middlewares.*"},
    {ROUTERS "*.rule=*"},
    {ROUTERS "*.rulesyntax=*"},
    {ROUTERS "*.entrypoints=*"},
    {ROUTERS "*.middlewares=*"},
    {ROUTERS "*.priority=*"},
    {ROUTERS "*.service=*"},
    {ROUTERS "*.tls=*"},
    {ROUTERS "*.tls.certresolver=*"},
    {ROUTERS "*.tls.domains*"},
    {ROUTERS "*.tls.options=default"},
    {SERVICES "*.loadbalancer.server.port=*"},
    {SERVICES "*.loadbalancer.server.scheme=*"},
    {SERVICES "*.loadbalancer.sticky*"},
    {SERVICES "*.loadbalancer.passhostheader=true"},
    {SERVICES "*.loadbalancer.healthcheck.*", "use healthcheck: or x-wherry.probe"},
    {"traefik.tcp.*", "publish the port under ports:"},
    {"traefik.udp.*", "publish the port under ports:"},
    {"traefik.http.*", "remove it"},
    {"traefik.*", "replace Traefik v1 labels with x-wherry: {ingress: HOST:PORT}"},
};

void traefik_check(struct reader *r, struct traefik_label label)
{
    cleanup_free char *text = str_printf("%s=%s", label.key, label.value);
    size_t i = 0;
    while (i < ARRAY_SIZE(known) && fnmatch(known[i][0], text, FNM_CASEFOLD) != 0)
        i++;
    if (i < ARRAY_SIZE(known) && known[i][1])
        traefik_refuse(r, label, "is not supported; %s", known[i][1]);
}
