/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/dropped_hosts.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api_service.h"
#include "node/plan/compose_settings.h"

#include <ctype.h>

#define HOSTS_MAX    16 /* that are searched for; each costs a pass over all settings */
#define SETTINGS_MAX 8  /* that one warning names */

static const struct route_spec *find_first_route(const struct stack_services *all, const char *host)
{
    FOR_EACH_IN_STACK (s, all)
        for (size_t i = 0; i < s->spec.routes_n; i++)
            if (str_equal(s->spec.routes[i].host, host))
                return &s->spec.routes[i];
    return NULL;
}

static bool is_in_label(char c)
{
    return isalnum((unsigned char)c) || c == '-';
}

/* True if @text has @host, other than as a part of a longer name or of a mail address. */
static bool mentions(const char *text, const char *host)
{
    for (const char *at = text; (at = strcasestr(at, host)); at++) {
        const char *start = at > text && at[-1] == '.' ? at - 1 : at, *end = at + strlen(host);
        const char *before = start > text ? start - 1 : "";
        const bool is_mail = *before == '@' && !memmem(text, (size_t)(start - text), "://", 3);
        if (!is_in_label(*before) && !is_mail && !is_in_label(end[*end == '.']))
            return true;
    }
    return false;
}

static void search_service(const struct stack_comparison *c, const struct service *service,
                           const char *host)
{
    cleanup_buf struct buf names = BUF_INIT;
    struct service_setting *settings = NULL;
    size_t n = 0, found = 0;
    compose_settings_list(c->stack, &service->spec, &settings, &n);
    for (size_t i = 0; i < n && found < SETTINGS_MAX; i++) {
        const char *value = str_or_empty(settings[i].value);
        /* The name of a registry is for the nodes, and pulls have checks of their own. */
        if (str_equal(settings[i].key, "image") || !mentions(value, host))
            continue;
        const char *name = str_equal(settings[i].key, "environment") ? value : settings[i].key;
        buf_printf(&names, "%s%.*s", found++ ? ", " : "", (int)strcspn(name, "="), name);
    }
    record_free_list(&service_setting_type, settings, n);
    if (found > 0)
        stack_comparison_report(c, DEPLOY_WARNING, REASON_ACCESS_WARNING, service,
                                " still has %s in %s, but the stack no longer serves that name",
                                host, names.data);
}

void dropped_hosts_find(const struct stack_comparison *c)
{
    size_t searched = 0;
    FOR_EACH_IN_STACK (old, &c->before)
        for (size_t i = 0; i < old->spec.routes_n && searched < HOSTS_MAX; i++) {
            const struct route_spec *route = &old->spec.routes[i];
            /* A name without a dot may be any word. */
            if (!strchr(str_or_empty(route->host), '.') ||
                find_first_route(&c->after, route->host) ||
                find_first_route(&c->before, route->host) != route)
                continue;
            searched++;
            FOR_EACH_IN_STACK (new, &c->after)
                search_service(c, new, route->host);
        }
}
