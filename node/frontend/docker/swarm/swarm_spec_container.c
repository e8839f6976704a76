/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a ServiceSpec that say what runs in a container, and what it may do. */
#include "base/base.h"
#include "base/container/container_signal.h"
#include "base/text/base64.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/swarm_spec_setting.h"
#include "store/spec/swarm_template.h"

#include <ctype.h>

/* Clients add the digest that the tag stands for. While that is the pinned one, nothing changes. */
static void take_image(struct swarm_reading *r, json_t *value)
{
    struct spec *spec = r->spec;
    const char *image = swarm_json_text(value, "", r->err);
    const char *digest = strchr(str_or_empty(spec->image_digest), '@');
    cleanup_free char *pinned = str_printf("%s%s", str_or_empty(spec->image), str_or_empty(digest));
    cleanup_free char *latest = str_printf("%s:latest", str_or_empty(spec->image));
    if (!*image)
        swarm_json_refuse(r->err, "a service requires an image");
    if (str_equal(image, pinned) || str_equal(image, latest))
        return;
    free(spec->image);
    spec->image = str_copy(image);
    if (*str_or_empty(spec->auto_update.schedule))
        spec->image[strcspn(image, "@")] = '\0'; /* it goes on following its tag */
    if (*str_or_empty(spec->built.source))
        spec->pull_policy = PULL_MISSING;
    record_release(&built_image_type, &spec->built);
    free(steal(&spec->auto_update.base));
}

static json_t *show_image(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)scope;
    return docker_json_text(spec->image);
}

static void take_entrypoint(struct swarm_reading *r, json_t *value)
{
    r->spec->entrypoint_set = json_array_size(value) > 0;
}

static void take_command(struct swarm_reading *r, json_t *value)
{
    r->spec->command_set = json_array_size(value) > 0;
}

/* Sorted by name; the last of a name counts, and a name without a value is not set. */
static void take_environment(struct swarm_reading *r, json_t *value)
{
    struct spec *spec = r->spec;
    json_auto_t *map = json_object();
    struct pair *pairs = NULL;
    for (size_t i = 0; i < spec->environment_n; i++) {
        cleanup_free char *text = steal(&spec->environment[i]);
        size_t len = strcspn(text, "=");
        if (text[len])
            json_object_setn(map, text, len, json_array_get(value, i));
    }
    spec->environment_n = 0;
    swarm_json_pairs(map, "", &pairs, &spec->environment_n, r->err);
    for (size_t i = 0; i < spec->environment_n; i++)
        spec->environment[i] = steal(&pairs[i].value);
    record_free_list(&pair_type, pairs, spec->environment_n);
}

static void take_hostname(struct swarm_reading *r, json_t *value)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    const char *name = swarm_json_text(value, "", r->err);
    if (swarm_template_is(name)) {
        r->spec->templates = true;
    } else if (strstr(name, "{{")) {
        swarm_warn(r, "this template is not supported; each task's host name is SERVICE-SLOT");
        free(steal(&r->spec->hostname));
    } else if (strlen(name) > 63 || name[strspn(name, letters)]) {
        swarm_json_refuse(r->err,
                          "invalid host name: use at most 63 letters, digits, '.', '_' and '-'");
    }
}

static void take_signal(struct swarm_reading *r, json_t *value)
{
    const char *name = swarm_json_text(value, "", r->err);
    if (*name && container_signal_number(name) == 0)
        swarm_json_refuse(r->err, "invalid signal: %.40s", name);
}

static json_t *show_init(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)scope;
    return json_boolean(spec->options.init == INIT_YES);
}

static void take_init(struct swarm_reading *r, json_t *value)
{
    r->spec->options.init = swarm_json_flag(value, "", r->err) ? INIT_YES : INIT_DEFAULT;
}

/* --- health ----------------------------------------------------------------------------------- */

static json_t *show_test(const struct swarm_scope *scope, const struct spec *spec)
{
    const struct health_spec *h = &spec->health;
    (void)scope;
    if (h->test_n == 0)
        return h->image_check == IMAGE_CHECK_OFF ? json_pack("[s]", "NONE") : NULL;
    if (h->test_n == 3 && str_equal(h->test[0], "/bin/sh") && str_equal(h->test[1], "-c"))
        return json_pack("[so]", "CMD-SHELL", docker_json_text(h->test[2]));
    json_t *test = docker_json_strings(h->test, h->test_n);
    json_array_insert_new(test, 0, json_string("CMD"));
    return test;
}

static void take_test(struct swarm_reading *r, json_t *value)
{
    enum {
        NONE,
        COMMAND,
        SHELL
    };
    static const char *const forms[] = {"NONE", "CMD", "CMD-SHELL", NULL};
    struct health_spec *h = &r->spec->health;
    json_auto_t *words = json_copy(swarm_json_list(value, "", r->err));
    const int form = swarm_json_choice(json_array_get(words, 0), "", forms, r->err);
    const bool given = json_array_remove(words, 0) == 0;
    if (form != NONE && json_array_size(words) == 0)
        swarm_json_refuse(r->err, "%s requires a command", forms[form]);
    if (form == SHELL) {
        json_array_insert_new(words, 0, json_string("-c"));
        json_array_insert_new(words, 0, json_string("/bin/sh"));
    }
    swarm_json_strings(form == NONE ? NULL : words, "", &h->test, &h->test_n, r->err);
    if (h->image_check == IMAGE_CHECK_ON)
        h->on_unhealthy = UNHEALTHY_RESTART;
    h->image_check = given && form == NONE ? IMAGE_CHECK_OFF : IMAGE_CHECK_UNSET;
    h->probe = PROBE_COMMAND;
}

/* --- options ---------------------------------------------------------------------------------- */

static json_t *show_hosts(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *list = json_array();
    (void)scope;
    for (size_t i = 0; i < spec->options.extra_hosts_n; i++) {
        const char *host = spec->options.extra_hosts[i], *blank = strchr(host, ' ');
        if (blank)
            json_array_append_new(list,
                                  json_sprintf("%s %.*s", blank + 1, (int)(blank - host), host));
    }
    return list;
}

/* Lines of hosts(5). */
static void take_hosts(struct swarm_reading *r, json_t *value)
{
    struct container_options *o = &r->spec->options;
    json_auto_t *hosts = json_array();
    (void)value;
    for (size_t i = 0; i < o->extra_hosts_n; i++) {
        char *rest, *address = strtok_r(o->extra_hosts[i], " \t", &rest);
        char *name = address ? strtok_r(NULL, " \t", &rest) : NULL;
        if (!name)
            swarm_json_refuse(r->err, "each entry must be an IP address followed by host names");
        for (; name; name = strtok_r(NULL, " \t", &rest))
            json_array_append_new(hosts, json_sprintf("%s %.64s", name, address));
    }
    swarm_json_strings(hosts, "", &o->extra_hosts, &o->extra_hosts_n, r->err);
}

static json_t *capabilities(char *const *names, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(
            list, json_sprintf("%s%s", str_equal(names[i], "ALL") ? "" : "CAP_", names[i]));
    return list;
}

static json_t *show_added(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)scope;
    return capabilities(spec->options.cap_add, spec->options.cap_add_n);
}

static json_t *show_dropped(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)scope;
    return capabilities(spec->options.cap_drop, spec->options.cap_drop_n);
}

static void take_capabilities(struct swarm_reading *r, json_t *value)
{
    struct container_options *o = &r->spec->options;
    (void)value;
    for (size_t i = 0; i < o->cap_add_n + o->cap_drop_n; i++) {
        char *name = i < o->cap_add_n ? o->cap_add[i] : o->cap_drop[i - o->cap_add_n];
        for (char *c = name; *c; c++)
            *c = (char)toupper((unsigned char)*c);
        if (str_starts(name, "CAP_"))
            memmove(name, name + 4, strlen(name + 4) + 1);
    }
}

static json_t *show_ulimits(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *list = json_array();
    (void)scope;
    for (size_t i = 0; i < spec->options.ulimits_n; i++) {
        const struct ulimit_spec *u = &spec->options.ulimits[i];
        json_array_append_new(list, json_pack("{ss sI sI}", "Name", u->name, "Soft",
                                              (json_int_t)u->soft, "Hard", (json_int_t)u->hard));
    }
    return list;
}

static void take_ulimits(struct swarm_reading *r, json_t *value)
{
    struct container_options *o = &r->spec->options;
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    PART_RENEW(ulimit_spec, o->ulimits, n);
    for (size_t i = 0; i < n; i++) {
        json_t *u = json_array_get(value, i);
        o->ulimits[o->ulimits_n++] = (struct ulimit_spec){
            str_copy(swarm_json_text(u, "Name", r->err)), swarm_json_number(u, "Soft", r->err),
            swarm_json_number(u, "Hard", r->err)};
    }
}

static json_t *show_seccomp(const struct swarm_scope *scope, const struct spec *spec)
{
    const char *profile = str_or_empty(spec->options.seccomp);
    (void)scope;
    if (*profile != '{')
        return *profile ? json_pack("{ss}", "Mode", profile) : NULL;
    return json_pack("{ss so}", "Mode", "custom", "Profile",
                     swarm_json_of_bytes(profile, strlen(profile)));
}

static void take_seccomp(struct swarm_reading *r, json_t *value)
{
    static const char *const modes[] = {"default", "unconfined", "custom", NULL};
    const char *mode = modes[swarm_json_choice(value, "Mode", modes, r->err)];
    struct buf profile = BUF_INIT;
    if (str_equal(mode, "unconfined"))
        buf_puts(&profile, mode);
    else if (str_equal(mode, "custom") &&
             (!base64_decode(swarm_json_text(value, "Profile", r->err), &profile) || !profile.len))
        swarm_json_refuse(r->err, "invalid seccomp Profile: expected a base64-encoded profile");
    free(r->spec->options.seccomp);
    r->spec->options.seccomp = buf_take(&profile);
}

static void take_log_driver(struct swarm_reading *r, json_t *value)
{
    const char *name = swarm_json_text(value, "", r->err);
    if (!*name || str_equal(name, "json-file") || str_equal(name, "none"))
        return;
    if (!str_equal(name, "local"))
        swarm_warn(r, "log driver %s is ignored: logs are stored on the nodes", name);
    free(steal(&r->spec->options.logging.driver));
}

static void take_log_options(struct swarm_reading *r, json_t *value)
{
    struct logging_spec *log = &r->spec->options.logging;
    size_t kept = 0;
    (void)value;
    for (size_t i = 0; i < log->options_n; i++) {
        cleanup_of(pair) struct pair option = log->options[i];
        if (str_equal(option.key, "max-size") || str_equal(option.key, "max-file"))
            log->options[kept++] = (struct pair){steal(&option.key), swarm_json_size(option.value)};
        else
            swarm_warn(r, "log option %s is ignored; only max-size and max-file are supported",
                       option.key);
    }
    log->options_n = kept;
}

/* The stack is known without a label, and the same file deployed by wherry has none. */
static void take_labels(struct swarm_reading *r, json_t *value)
{
    json_auto_t *labels = json_copy(value);
    json_object_del(labels, SWARM_STACK_LABEL);
    swarm_json_pairs(labels, "", &r->spec->labels, &r->spec->labels_n, r->err);
}

const struct swarm_part swarm_container_parts[] = {SWARM_CONTAINER_FIELDS(SWARM_PART){0}};
