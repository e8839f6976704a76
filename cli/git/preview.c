/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/preview.h"

#include "base/base.h"
#include "base/text/text_file.h"
#include "cli/builds/build_source.h"
#include "cli/common/cli.h"
#include "cli/compose/compose_files.h"
#include "cli/compose/suspended_schedule.h"
#include "store/git/git_source.h"
#include "store/network/route.h"

enum {
    LABEL_MAX = 20,   /* of another site, in front of the preview's */
    CPU_SHARES = 128, /* an eighth of the default */
};

static void replace(char **field, char *text)
{
    free(*field);
    *field = text;
}

static void clear_strings(char **strings, size_t *n)
{
    while (*n > 0)
        free(strings[--*n]);
}

static void add_once(char ***strings, size_t *n, const char *text)
{
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*strings)[i], text))
            return;
    ARRAY_ADD(*strings, *n) = str_copy(text);
}

/* Put the stack's name in front of *@name, unless it is there. */
static void make_own(const struct compose_project *p, char **name)
{
    if (!str_starts(*name, p->name) || (*name)[strlen(p->name)] != '_')
        replace(name, str_printf("%s_%s", p->name, *name));
}

/* --- variables -------------------------------------------------------------------------------- */

/* Only the names are read, which sops does not encrypt. */
static bool sets_variable(const char *text, const char *entry)
{
    const size_t len = strcspn(entry, "=");
    for (const char *line = text; line; line = strchr(line, '\n')) {
        line += strspn(line, " \t\r\n");
        line += str_starts(line, "export ") ? strlen("export") : 0;
        line += strspn(line, " \t");
        if (strncmp(line, entry, len) == 0 && line[len + strspn(line + len, " \t")] &&
            strchr("=:", line[len + strspn(line + len, " \t")]))
            return true;
    }
    return false;
}

void preview_set_variables(const struct git_settings *s)
{
    cleanup_buf struct buf own = BUF_INIT;
    struct err ignored; /* the reader of the project reports it */
    text_file_read(PREVIEW_ENV, COMPOSE_FILE_MAX, &own, &ignored);
    for (size_t i = 0; i < s->env_n && s->preview_env_n == 0; i++)
        if (!sets_variable(str_or_empty(own.data), s->env[i]))
            putenv(s->env[i]);
    for (size_t i = 0; i < s->preview_env_n; i++)
        putenv(s->preview_env[i]);
}

void preview_warn_of_variables(const struct git_settings *s, const struct compose_project *p)
{
    cleanup_buf struct buf names = BUF_INIT;
    for (size_t i = 0; i < p->read.inputs.names_n; i++) {
        const char *name = p->read.inputs.names[i], *value = getenv(name);
        for (size_t k = 0; k < s->env_n; k++)
            if (value == s->env[k] + strcspn(s->env[k], "=") + 1)
                buf_printf(&names, "%s%s", names.len ? ", " : "", name);
    }
    if (names.len > 0)
        cli_warn("the preview uses production's value of %s; set a separate value in " PREVIEW_ENV
                 " or with --preview-env",
                 names.data);
}

/* --- sites ------------------------------------------------------------------------------------ */

/* The preview's name for @host. @names maps those seen so far. */
static const char *map_host(struct pair **names, size_t *n, const char *host, const char *preview)
{
    const char *label = str_starts(host, "*.") ? "any" : host;
    int len = (int)strcspn(label, ".");
    const char *known = pair_get(*names, *n, host);
    if (known)
        return known;
    len = len < LABEL_MAX ? len : LABEL_MAX;
    char *name = *n == 0 ? str_copy(preview) : str_printf("%.*s--%s", len, label, preview);
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*names)[i].value, name))
            replace(&name, str_printf("%.*s%zu--%s", len, label, *n, preview));
    ARRAY_ADD(*names, *n) = (struct pair){str_copy(host), name};
    return name;
}

/* "www." does not count, and a wildcard comes last. */
static size_t rank_of(const char *host)
{
    if (*host == '*')
        return SIZE_MAX;
    return strlen(host) - (str_starts(host, "www.") ? strlen("www") : 0);
}

/* "" if there is none to choose. */
static const char *find_main_host(const struct compose_project *p, const char *preview)
{
    const char *shortest = "";
    for (size_t i = 0; i < p->services_n; i++)
        for (size_t k = 0; k < p->services[i].spec.routes_n; k++) {
            const struct route_spec *route = &p->services[i].spec.routes[k];
            if (*str_or_empty(route->redirect) || str_ends(route->host, preview))
                continue;
            if (!*shortest || rank_of(route->host) < rank_of(shortest))
                shortest = route->host;
        }
    return shortest;
}

static void move_sites(struct compose_project *p, const char *preview)
{
    const char *main_host = find_main_host(p, preview);
    struct pair *names = NULL;
    size_t n = 0;
    if (*main_host)
        map_host(&names, &n, main_host, preview);
    for (size_t i = 0; i < p->services_n; i++) {
        struct spec *spec = &p->services[i].spec;
        size_t kept = 0;
        for (size_t k = 0; k < spec->routes_n; k++) {
            struct route_spec *route = &spec->routes[k];
            if (*str_or_empty(route->redirect)) {
                record_release(&route_spec_type, route);
                continue;
            }
            /* A file that uses $WHERRY_PREVIEW_HOST has chosen its names. */
            if (!str_ends(route->host, preview)) {
                replace(&route->host, str_copy(map_host(&names, &n, route->host, preview)));
                free(steal(&route->certificate));
                route->tls = route->tls == ROUTE_TLS_SECRET ? ROUTE_TLS_ACME : route->tls;
            }
            spec->routes[kept++] = *route;
        }
        spec->routes_n = kept;
    }
    record_free_list(&pair_type, names, n);
}

/* --- volumes and networks --------------------------------------------------------------------- */

/* External volumes become empty ones, and those on NFS or a host path become local. */
static void own_volumes(struct compose_project *p)
{
    clear_strings(p->volumes, &p->volumes_n);
    record_free_list(&deploy_volume_type, steal(&p->own_volumes), p->own_volumes_n);
    p->own_volumes_n = 0;
    for (size_t i = 0; i < p->services_n; i++) {
        struct spec *spec = &p->services[i].spec;
        for (size_t k = 0; k < spec->mounts_n; k++) {
            struct mount_spec *m = &spec->mounts[k];
            if (m->kind != MOUNT_VOLUME || !*str_or_empty(m->source))
                continue;
            make_own(p, &m->source);
            add_once(&p->volumes, &p->volumes_n, m->source);
        }
    }
}

/* In a shared network, its services would answer to production's names. */
static void own_networks(struct compose_project *p)
{
    for (size_t i = 0; i < p->own_networks_n; i++) {
        struct deploy_network *n = &p->own_networks[i];
        struct deploy_network plain = {
            .name = steal(&n->name), .full = n->full, .ipv6 = n->ipv6, .internal = n->internal};
        record_release(&deploy_network_type, n);
        *n = plain;
        if (n->full)
            make_own(p, &n->name);
    }
    for (size_t i = 0; i < p->services_n; i++)
        for (size_t k = 0; k < p->services[i].spec.networks_n; k++) {
            struct attachment *a = &p->services[i].spec.networks[k];
            bool defined = !a->full;
            free(steal(&a->address));
            free(steal(&a->address6));
            free(steal(&a->mac));
            if (a->full)
                make_own(p, &a->network);
            for (size_t j = 0; j < p->own_networks_n; j++)
                defined |=
                    p->own_networks[j].full && str_equal(p->own_networks[j].name, a->network);
            if (!defined)
                LIST_ADD(p->own_networks) =
                    (struct deploy_network){.name = str_copy(a->network), .full = true};
        }
}

/* --- configs, secrets and images -------------------------------------------------------------- */

static void rename_refs(struct spec *spec, const struct content *content, const char *name)
{
    bool secret = content->kind == CONTENT_SECRET;
    struct content_ref *refs = secret ? spec->secrets : spec->configs;
    cleanup_free char ***of_routes = route_contents(spec, content->kind);
    for (size_t i = 0; i < (secret ? spec->secrets_n : spec->configs_n); i++)
        if (str_equal(refs[i].source, content->base))
            replace(&refs[i].source, str_copy(name));
    for (size_t i = 0; of_routes[i]; i++)
        if (str_equal(*of_routes[i], content->base))
            replace(of_routes[i], str_copy(name));
}

static void own_contents(struct compose_project *p)
{
    for (size_t i = 0; i < p->contents_n; i++) {
        char *name = str_copy(p->contents[i].base);
        make_own(p, &name);
        for (size_t k = 0; k < p->services_n; k++)
            rename_refs(&p->services[k].spec, &p->contents[i], name);
        replace(&p->contents[i].base, name);
    }
}

/* The branch is always built, and never under a name that production runs. */
static void own_image(struct compose_project *p, struct compose_build *build)
{
    clear_strings(build->order.tags, &build->order.tags_n);
    if (!build->named || build->mistake || !build_source_exists(build))
        return;
    char *name = str_printf("%s-%s", p->name, p->services[build->service].name);
    for (size_t i = 0; i < p->services_n; i++) {
        struct spec *spec = &p->services[i].spec;
        if ((int64_t)i != build->service && !str_equal(spec->image, build->order.image))
            continue;
        for (size_t k = 0; k < spec->pre_start_n; k++)
            if (str_equal(spec->pre_start[k].image, spec->image))
                replace(&spec->pre_start[k].image, str_copy(name));
        replace(&spec->image, str_copy(name));
        spec->pull_policy = PULL_MISSING;
    }
    replace(&build->order.image, name);
    build->named = false;
}

/* --- the rest --------------------------------------------------------------------------------- */

/* Many files mount these, and a preview may have no host path. */
static void drop_time_zone(struct spec *spec)
{
    size_t kept = 0;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        struct mount_spec *m = &spec->mounts[i];
        if (m->kind == MOUNT_BIND &&
            (str_equal(m->source, "/etc/localtime") || str_equal(m->source, "/etc/timezone")))
            record_release(&mount_spec_type, m);
        else
            spec->mounts[kept++] = *m;
    }
    spec->mounts_n = kept;
}

void preview_rewrite(struct compose_project *p, const char *host, bool with_schedules)
{
    move_sites(p, host);
    own_volumes(p);
    own_networks(p);
    own_contents(p);
    for (size_t i = 0; i < p->builds_n; i++)
        own_image(p, &p->builds[i]);
    for (size_t i = 0; i < p->services_n; i++) {
        struct spec *spec = &p->services[i].spec;
        record_free_list(&port_spec_type, steal(&spec->ports), spec->ports_n);
        spec->ports_n = 0;
        free(steal(&spec->container_name));
        record_release(&auto_update_type, &spec->auto_update);
        spec->autoscale = (struct autoscale){0};
        record_release(&backup_spec_type, &spec->backup);
        spec->backup.schedule = str_copy("off");
        if (*str_or_empty(spec->job.schedule) && !with_schedules)
            replace(&spec->job.schedule, str_copy(COMPOSE_SCHEDULE_NEVER));
        drop_time_zone(spec);
        spec->options.oom_score_adj = OPTIONS_OOM_SCORE_MAX;
        spec->options.cpu_shares = CPU_SHARES;
    }
}
