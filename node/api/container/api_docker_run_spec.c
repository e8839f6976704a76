/* SPDX-License-Identifier: Apache-2.0 */
/* The spec of a new single container. */
#include "node/api/container/api_docker_run.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "node/api/container/docker_run_node.h"
#include "node/api/deploy/compose_conflict.h"
#include "node/common/daemon.h"
#include "node/task/daemon_parts.h"
#include "node/task/standalone/standalone.h"
#include "store/spec/docker_access.h"

#include <unistd.h>

enum {
    HELD_MS = 60000, /* the command line removes it sooner */
};

static void pin(struct spec *spec, const char *node)
{
    LIST_ADD(spec->constraints) =
        (struct constraint){.key = str_copy("node.hostname"), .value = str_copy(node)};
}

static void set_default(char **text, const char *value)
{
    if (*str_or_empty(*text))
        return;
    free(*text);
    *text = str_copy(value);
}

/* Of other nodes only the name in the cluster is known. */
static void host_name_of(const struct daemon *d, const char *node, char *out, size_t size)
{
    if (!str_equal(node, d->name) || gethostname(out, size) < 0)
        str_fill(out, size, node);
}

int docker_run_prepare(struct daemon *d, struct spec *spec, struct err *err)
{
    const char *member = str_or_empty(pair_get(spec->labels, spec->labels_n, SOLO_NODE_LABEL));
    cleanup_of(node) struct node node = {0};
    unsigned char raw[DIGEST_BYTES];
    char text[DIGEST_HEX + 1];
    if (*member && store_find(d->store, TABLE_NODE, member, &node) < 0)
        return err_set(err, ERR_INVALID,
                       SOLO_NODE_LABEL ": no such node: %.63s (see 'wherry node ls')", member);
    if (standalone_has(d->task->standalone, str_or_empty(spec->solo.name)))
        return err_set_reason(
            err, ERR_EXISTS, REASON_CONTAINER_EXISTS, spec->solo.name,
            "Conflict. The container name \"/%s\" is already in use by a container on %s",
            spec->solo.name, d->name);
    if (compose_conflict_check_container(d->store, spec, err) < 0 ||
        docker_access_resolve(d->store, spec, err) < 0)
        return err->code;
    cleanup_free char *chosen =
        *member ? str_copy(member) : docker_run_node(d->store, d->name, spec);
    if (chosen)
        pin(spec, chosen);
    standalone_make_name(str_or_empty(spec->image), text, sizeof(text));
    set_default(&spec->solo.name, text);
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), text);
    set_default(&spec->solo.id, text);
    text[12] = '\0';
    if (spec->options.network_host && chosen) /* as in Docker, it has the host's name */
        host_name_of(d, chosen, text, sizeof(text));
    if (!str_equal(spec->options.uts, "host"))
        set_default(&spec->hostname, text);
    return 0;
}

void docker_run_create(struct api_call *c, const struct container_create_request *r)
{
    cleanup_of(change_solo_act) struct change_solo_act change = {.action = SOLO_CREATE};
    struct spec view = r->spec;
    struct err err;
    view.solo = (struct solo_spec){.name = r->container,
                                   .ports = view.ports,
                                   .ports_n = view.ports_n,
                                   .remove_ms = r->auto_remove ? (r->held ? HELD_MS : 1) : 0};
    view.ports_n = 0;
    if (docker_run_restart_policy(r->restart, r->retries_max, &view.restart, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    record_copy(&spec_type, &view, &change.spec);
    if (*str_or_empty(r->node))
        pin(&change.spec, r->node);
    docker_run_act(c, &change);
}

int docker_run_restart_policy(const char *name, int64_t retries, struct restart_policy *ret,
                              struct err *err)
{
    if (!*str_or_empty(name) || str_equal(name, "no"))
        *ret = (struct restart_policy){.condition = RESTART_NONE};
    else if (str_equal(name, "on-failure"))
        *ret = (struct restart_policy){.condition = RESTART_ON_FAILURE, .max_attempts = retries};
    else if (str_equal(name, "always") || str_equal(name, "unless-stopped"))
        *ret = (struct restart_policy){.condition = RESTART_ANY};
    else
        return err_set(
            err, ERR_INVALID,
            "invalid restart policy '%.40s': use no, on-failure, always or unless-stopped", name);
    return 0;
}
