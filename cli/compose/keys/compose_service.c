/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"
#include "base/container/container_signal.h"
#include "base/container/vm_options.h"
#include "base/fs/path_normalize.h"
#include "cli/compose/keys/compose_names.h"
#include "cli/compose/keys/compose_prestart.h"
#include "store/spec/options.h"
#include "store/spec/swarm_template.h"

static struct spec *spec_of(void *object)
{
    return &((struct compose_draft *)object)->service->spec;
}

/* --- image --------------------------------------------------------------------------------- */

/* Registries and tags may have it, names of images not. */
static bool has_upper_case(const char *image)
{
    size_t host = strcspn(image, "/");
    bool registry = image[host] && (memchr(image, '.', host) || memchr(image, ':', host));
    const char *name = registry ? image + host + 1 : image;
    size_t len = strcspn(name, ":@");
    return strcspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") < len;
}

static void read_image(struct reader *r, const struct yaml *value, void *object)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                  "._-/:@";
    struct compose_draft *draft = object;
    draft->image = value;
    cleanup_free char *text = compose_text(r, value);
    if (!text || (!*text && draft->build))
        return;
    size_t len = strlen(text);
    if (len == 0 || len > 512 || strspn(text, letters) != len || strchr("._-/:@", text[0]) ||
        strchr("._-/:@", text[len - 1])) {
        compose_error(r, value,
                      "invalid image name '%.100s': expected a name such as nginx:1.25 or "
                      "registry.example:5000/app@sha256:...",
                      text);
        return;
    }
    if (has_upper_case(text)) {
        compose_error(r, value, "invalid image name '%.100s': must be lowercase", text);
        return;
    }
    free(spec_of(draft)->image);
    spec_of(draft)->image = steal(&text);
}

/* --- plain texts --------------------------------------------------------------------------- */

static void read_working_dir(struct reader *r, const struct yaml *value, void *object)
{
    char **dir = &spec_of(object)->working_dir;
    compose_read_text(r, value, dir);
    path_normalize(*dir);
    if (*dir && (*dir)[0] != '/')
        compose_error(r, value, "'%.100s' must be an absolute path", *dir);
}

static void read_hostname(struct reader *r, const struct yaml *value, void *object)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                  ".-_";
    char **name = &spec_of(object)->hostname;
    compose_read_text(r, value, name);
    size_t len = strlen(str_or_empty(*name));
    if (!r->tree && swarm_template_is(*name))
        return;
    if (*name && strstr(*name, "{{")) {
        compose_warn(r, value,
                     "this template is not supported; each task's host name is SERVICE-SLOT, "
                     "where SLOT is the replica number");
        free(steal(name));
    }
    if (*name && (len == 0 || len > 63 || strspn(*name, letters) != len || (*name)[0] == '-'))
        compose_error(r, value,
                      "invalid host name '%.64s': use up to 63 letters, digits, '.', '_' and '-'",
                      *name);
}

static void read_stop_signal(struct reader *r, const struct yaml *value, void *object)
{
    char **name = &spec_of(object)->stop_signal;
    compose_read_text(r, value, name);
    if (!*name)
        return;
    if (container_signal_number(*name) == 0)
        compose_error(r, value,
                      "invalid signal '%.64s': expected a name or number such as SIGINT, QUIT or 3",
                      *name);
    char *text = container_signal_text(*name);
    free(*name);
    *name = text;
}

static void read_container_name(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    draft->container_name = value;
    compose_read_text(r, value, &draft->container_alias);
    if (draft->container_alias)
        compose_check_name(r, value, draft->container_alias);
}

/* expose: says which ports the image listens on. All are open inside a network anyway, but proxies
 * that read Docker's API choose their port by it. */
static void read_expose(struct reader *r, const struct yaml *value, void *object)
{
    struct spec *spec = spec_of(object);
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list of ports"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        cleanup_free char *text = compose_text(r, value->items[i]);
        if (text && strspn(text, "0123456789-:/stcpudSTCPUD") != strlen(text))
            compose_error(r, value->items[i], "'%.64s' must be a port such as 80 or 53/udp", text);
        else if (text && *text && spec->exposed_n < COMPOSE_PORTS_MAX)
            LIST_ADD(spec->exposed) = str_printf("%s%s", text, strchr(text, '/') ? "" : "/tcp");
    }
}

/* --- the table ----------------------------------------------------------------------------- */

static const char windows[] =
    "it only applies to Windows containers; use cpus: or deploy.resources";
static const char realtime[] =
    "it requires real-time group scheduling, which cgroup v2 does not support; use ulimits: "
    "{rtprio: N} and cap_add: [SYS_NICE] to let the program request real-time priority itself";

static const struct compose_key service_keys[] = {
    {"x-wherry", .read = compose_read_wherry},
    {"image", .read = read_image},
    {"command", .read = compose_read_command},
    {"entrypoint", .read = compose_read_entrypoint},
    {"environment", .read = compose_read_environment},
    {"env_file", .read = compose_read_env_file},
    {"labels", .read = compose_read_labels},
    {"label_file", .read = compose_read_label_file},
    {"annotations", .read = compose_read_annotations},
    {"user", IN_SPEC(user, VALUE_TEXT)},
    {"group_add", IN_SPEC_LIST(options.group_add), .form = OPTION_GROUP, .max = OPTIONS_GROUPS_MAX},
    {"working_dir", .read = read_working_dir},
    {"hostname", .read = read_hostname},
    {"domainname", .read = compose_read_domainname},
    {"init", .read = compose_read_init},
    {"stdin_open", IN_SPEC(options.stdin_open, VALUE_BOOL)},
    {"tty", IN_SPEC(options.tty, VALUE_BOOL)},
    {"stop_signal", .read = read_stop_signal},
    {"stop_grace_period", IN_SPEC(stop_grace_ms, VALUE_DURATION), .zero = 1},
    {"read_only", IN_SPEC(read_only, VALUE_BOOL)},
    {"ports", .read = compose_read_ports},
    {"expose", .read = read_expose},
    {"networks", .read = compose_read_attachments},
    {"network_mode", .read = compose_read_network_mode},
    {"container_name", .read = read_container_name},
    {"dns", IN_SPEC_LIST(options.dns), .form = OPTION_NAMESERVER, .max = OPTIONS_NAMESERVERS_MAX,
     .single = true},
    {"dns_search", IN_SPEC_LIST(options.dns_search), .form = OPTION_DOMAIN,
     .max = OPTIONS_SEARCH_MAX, .single = true},
    {"dns_opt", IN_SPEC_LIST(options.dns_opt), .form = OPTION_RESOLVER,
     .max = OPTIONS_RESOLVER_MAX},
    {"extra_hosts", .read = compose_read_extra_hosts},
    {"volumes", .read = compose_read_mounts},
    {"tmpfs", .read = compose_read_tmpfs},
    {"shm_size", .read = compose_read_shm_size},
    {"storage_opt", .read = compose_read_storage_opt},
    {"devices", .read = compose_read_devices},
    {"device_cgroup_rules", IN_SPEC_LIST(options.device_rules), .form = OPTION_DEVICE_RULE,
     .max = OPTIONS_DEVICES_MAX},
    {"restart", .read = compose_read_restart},
    {"depends_on", .read = compose_read_depends},
    {"healthcheck", .read = compose_read_health},
    {"logging", .read = compose_read_logging},
    {"deploy", .read = compose_read_deploy},
    {"scale", .read = compose_read_scale},
    {"platform", .read = compose_read_platform},
    {"pull_policy", .read = compose_read_pull_policy},
    {"runtime", IN_SPEC(options.runtime, VALUE_FORM), .form = OPTION_RUNTIME},
    {"mem_limit", .read = compose_read_mem_limit},
    {"mem_reservation", .read = compose_read_mem_reservation},
    {"memswap_limit", .read = compose_read_memswap_limit},
    {"mem_swappiness", .read = compose_read_mem_swappiness},
    {"oom_kill_disable", IN_SPEC(options.oom_kill_disable, VALUE_BOOL)},
    {"oom_score_adj", IN_SPEC(options.oom_score_adj, VALUE_NUMBER), .min = -OPTIONS_OOM_SCORE_MAX,
     .max = OPTIONS_OOM_SCORE_MAX},
    {"cpus", .read = compose_read_cpus},
    {"cpu_period", .read = compose_read_cpu_period},
    {"cpu_quota", .read = compose_read_cpu_quota},
    {"cpu_shares", .read = compose_read_cpu_shares},
    {"cpuset", IN_SPEC(options.cpuset, VALUE_FORM), .form = OPTION_CPUSET},
    {"pids_limit", .read = compose_read_pids_limit},
    {"ulimits", .read = compose_read_ulimits},
    {"blkio_config", .read = compose_read_blkio_config},
    {"cap_add", .read = compose_read_cap_add},
    {"cap_drop", .read = compose_read_cap_drop},
    {"privileged", IN_SPEC(options.privileged, VALUE_BOOL)},
    {"security_opt", .read = compose_read_security_opt},
    {"sysctls", .read = compose_read_sysctls},
    {"pid", .read = compose_read_pid},
    {"ipc", .read = compose_read_ipc},
    {"uts", .read = compose_read_uts},
    {"userns_mode", .read = compose_read_userns_mode},
    {"cgroup", .read = compose_read_cgroup},
    {"isolation", .read = compose_read_isolation},
    {"build", .state = KEY_NOTED}, /* compose_build_settle */
    {"cgroup_parent", KEY_IGNORED,
     .advice = "each task has its own cgroup under the daemon's, used to limit, measure and stop "
               "it; set limits with deploy.resources"},
    {"cpu_count", KEY_IGNORED, .advice = windows},
    {"cpu_percent", KEY_IGNORED, .advice = windows},
    {"cpu_rt_period", KEY_IGNORED, .advice = realtime},
    {"cpu_rt_runtime", KEY_IGNORED, .advice = realtime},
    {"credential_spec", KEY_IGNORED, .advice = "it only applies to Windows containers"},
    {"gpus", .read = compose_read_gpus},
    {"attach", KEY_IGNORED, .advice = "a deploy does not attach to containers; see 'wherry logs'"},
    {"configs", .read = compose_read_configs},
    {"develop", KEY_IGNORED, .advice = "files are not watched; deploy again after a change"},
    {"extends", .state = KEY_NOTED}, /* compose_extend */
    {"external_links", .read = compose_read_external_links},
    {"links", .state = KEY_NOTED},       /* after depends_on */
    {"mac_address", .state = KEY_NOTED}, /* compose_mac_settle */
    {"models", KEY_IGNORED,
     .advice = "run the model as a service, and set its URL in environment:"},
    {"post_start", .read = compose_read_post_start},
    {"pre_start", .state = KEY_NOTED}, /* compose_prestart_settle */
    {"pre_stop", .read = compose_read_pre_stop},
    {"profiles", .state = KEY_NOTED}, /* see compose_profiles.c */
    {"provider", KEY_REFUSED,
     .advice = "requires a Docker plugin; use an image, or remove the service"},
    {"pull_refresh_after", KEY_IGNORED,
     .advice = "use 'wherry deploy --pull' to check for newer images"},
    {"secrets", .read = compose_read_secrets},
    {"use_api_socket", KEY_IGNORED,
     .advice = "bind-mount /var/run/docker.sock to give the service the Docker API"},
    {"volumes_from", .state = KEY_NOTED}, /* compose_settle_volumes_from */
};

bool compose_is_service_key(const char *name)
{
    return compose_has_key(service_keys, ARRAY_SIZE(service_keys), name);
}

void compose_read_service_key(struct reader *r, const char *name, const struct yaml *value,
                              struct compose_draft *draft)
{
    size_t i = 0;
    while (strcmp(service_keys[i].name, name) != 0)
        check(++i < ARRAY_SIZE(service_keys));
    compose_read_value(r, &service_keys[i], value, draft);
}

/* What takes more than one key, unless a mistake was found already. */
static void check_together(struct reader *r, const struct compose_draft *draft, size_t errors)
{
    struct err err;
    if (r->errs->n == errors && options_validate(&draft->service->spec, &err) < 0)
        compose_error(r, draft->key, "%s", err.msg);
    const char *key = options_refused_in_vm(&draft->service->spec);
    if (key) {
        const struct yaml *value = yaml_get(draft->node, key);
        vm_options_refuse(key, &err);
        compose_error(r, value ? value : draft->key, "%s", err.msg);
    }
}

void compose_read_service(struct reader *r, const struct yaml *node, struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    size_t errors = r->errs->n;
    if (!compose_is_map(r, node, "a mapping"))
        return;
    const struct yaml *build = yaml_get(node, "build");
    draft->build = build && build->kind != YAML_NULL ? build : NULL;
    draft->node = node;
    compose_section(r, node, service_keys, ARRAY_SIZE(service_keys), draft);
    if (!draft->image && !draft->build)
        compose_error(r, draft->key, "has no image; specify one with image:");
    if (spec->entrypoint_set && !spec->command_set)
        spec->command_set = true; /* the image's command is for the image's entrypoint */
    if (yaml_get(node, "links"))
        compose_read_links(r, yaml_get(node, "links"), draft);
    compose_settle_environment(r, draft);
    compose_prestart_settle(r, draft);
    compose_settle_networks(r, draft);
    compose_settle_limits(r, draft);
    compose_settle_deploy(r, draft);
    compose_settle_rollout(draft);
    compose_names_settle(r, draft);
    check_together(r, draft, errors);
}
