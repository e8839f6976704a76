/* SPDX-License-Identifier: Apache-2.0 */
/* Which of its node's namespaces a container shares, and its name in its own. */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"

/* What a key may say, and why not what it may not. */
struct mode {
    const char *text;
    const char *meant; /* kept in the spec; NULL: refused because of @why */
    const char *why;
};

static bool names_other(const char *text)
{
    return str_starts(text, "service:") || str_starts(text, "container:");
}

/* @modes ends with one whose text is NULL: its why is for all other texts. */
static void read_mode(struct reader *r, const struct yaml *value, const struct mode *modes,
                      char **ret)
{
    if (value->kind == YAML_NULL)
        return;
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    const struct mode *mode = modes;
    while (mode->text && strcmp(mode->text, text) != 0)
        mode++;
    if (mode->meant) {
        free(*ret);
        *ret = str_copy(mode->meant);
    } else if (names_other(text)) {
        compose_warn(r, value, "'%.64s' is ignored: only pid and ipc can be shared", text);
    } else {
        compose_error(r, value, "'%.64s' %s", text, mode->why);
    }
}

/* False if @value names no other container. With the same value as network_mode, which may name
 * one of another stack, this sets *@ret_of. Any other is kept in *@ret_later. */
static bool read_joined(struct reader *r, const struct yaml *value,
                        const struct compose_draft *draft, char **ret_of,
                        const struct yaml **ret_later)
{
    cleanup_free char *text = value->kind == YAML_SCALAR ? compose_text(r, value) : NULL;
    if (!text || !names_other(text))
        return value->kind == YAML_SCALAR && !text; /* which was reported */
    const struct yaml *network = draft->node ? yaml_get(draft->node, "network_mode") : NULL;
    cleanup_free char *mode =
        network && network->kind == YAML_SCALAR ? compose_text(r, network) : NULL;
    if (!str_equal(text, mode)) {
        *ret_later = value;
        return true;
    }
    struct spec *spec = &draft->service->spec;
    if (str_starts(text, "container:") && !spec->network_of) /* until the name is looked up */
        spec->network_of = str_copy(text + strlen("container:"));
    *ret_of = str_copy(SPEC_NETWORK_TASK);
    return true;
}

void compose_read_pid(struct reader *r, const struct yaml *value, void *object)
{
    static const struct mode modes[] = {
        {"host", "host", NULL}, {NULL, NULL, "must be host, service:NAME or container:NAME"}};
    struct compose_draft *draft = object;
    if (!read_joined(r, value, draft, &draft->service->spec.pid_of, &draft->pid_of))
        read_mode(r, value, modes, &compose_options_of(object)->pid);
}

void compose_read_ipc(struct reader *r, const struct yaml *value, void *object)
{
    static const struct mode modes[] = {
        {"host", "host", NULL},
        {"private", "private", NULL},
        {"shareable", "private", NULL}, /* every private one can be shared */
        {"none", "private", NULL},
        {NULL, NULL, "must be private, shareable, host, service:NAME or container:NAME"},
    };
    struct compose_draft *draft = object;
    if (!read_joined(r, value, draft, &draft->service->spec.ipc_of, &draft->ipc_of))
        read_mode(r, value, modes, &compose_options_of(object)->ipc);
    if (value->kind == YAML_SCALAR && str_equal(value->text, "none"))
        compose_warn(r, value, "'none' is treated as private: the container has /dev/shm");
}

void compose_read_uts(struct reader *r, const struct yaml *value, void *object)
{
    static const struct mode modes[] = {{"host", "host", NULL}, {NULL, NULL, "must be host"}};
    read_mode(r, value, modes, &compose_options_of(object)->uts);
}

void compose_read_userns_mode(struct reader *r, const struct yaml *value, void *object)
{
    static const struct mode modes[] = {
        {"host", "host", NULL},
        {"auto", "auto", NULL},
        {NULL, NULL, "must be host, or auto to give the container its own ID range"},
    };
    read_mode(r, value, modes, &compose_options_of(object)->userns);
}

void compose_read_cgroup(struct reader *r, const struct yaml *value, void *object)
{
    static const struct mode modes[] = {
        {"host", "host", NULL},
        {"private", "private", NULL},
        {NULL, NULL, "must be host or private"},
    };
    read_mode(r, value, modes, &compose_options_of(object)->cgroup);
}

void compose_read_domainname(struct reader *r, const struct yaml *value, void *object)
{
    char **name = &compose_options_of(object)->domainname;
    compose_read_form(r, value, OPTION_DOMAIN, name);
    if (*name && strlen(*name) > 63)
        compose_error(r, value, "'%.64s' is too long (Linux allows 63 bytes)", *name);
}

void compose_read_isolation(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    cleanup_free char *text = compose_text(r, value);
    if (text && strcmp(text, "default") != 0)
        compose_warn(r, value, "'%.64s' is ignored: it only applies to Windows", text);
}
