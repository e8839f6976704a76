/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/container_check.h"

#include "node/frontend/docker/container/container_internal.h"
#include "runtime/bundle/machine.h"
#include "store/level.h"

static bool is_one_of(const char *word, const char *list)
{
    cleanup_free char *padded = str_printf(" %s ", word);
    return strstr(list, padded) != NULL;
}

static int check_values(const json_t *host, struct err *err)
{
    const char *isolation = docker_json_string(host, "Isolation");
    const char *driver = docker_json_string(host, "VolumeDriver");
    json_t *storage = docker_json_get(host, "StorageOpt");
    if (*isolation && !str_equal(isolation, "default"))
        return err_set(err, ERR_INVALID, "invalid isolation '%.40s' on Linux", isolation);
    if (*driver && !str_equal(driver, "local"))
        return err_set(err, ERR_INVALID, "volume driver '%.60s' not found: only local is supported",
                       driver);
    if (docker_json_int(host, "NanoCpus") > 0 &&
        (docker_json_int(host, "CpuQuota") > 0 || docker_json_int(host, "CpuPeriod") > 0))
        return err_set(err, ERR_INVALID,
                       "--cpus cannot be combined with --cpu-quota or --cpu-period");
    for (void *at = json_object_iter(storage); at; at = json_object_iter_next(storage, at))
        if (!str_equal(json_object_iter_key(at), "size"))
            return err_set(err, ERR_INVALID, "unknown storage option '%.40s': expected size",
                           json_object_iter_key(at));
    return 0;
}

/* For other drivers there is a warning already. */
static int check_log_options(const json_t *host, json_t *warnings, struct err *err)
{
    json_t *options = docker_json_get(host, "LogConfig.Config");
    if (!is_one_of(docker_json_string(host, "LogConfig.Type"), "  json-file local "))
        return 0;
    for (void *at = json_object_iter(options); at; at = json_object_iter_next(options, at)) {
        const char *key = json_object_iter_key(at);
        if (is_one_of(key, " labels labels-regex env env-regex tag compress mode max-buffer-size "))
            json_array_append_new(warnings, json_sprintf("Wherry ignores log option %s", key));
        else if (!is_one_of(key, " max-size max-file "))
            return err_set(err, ERR_INVALID, "unknown log option '%.40s'", key);
    }
    return 0;
}

/* In other networks a link may name a container that comes later. */
static int check_links(struct docker_request *q, const struct spec *spec, struct err *err)
{
    if (spec->networks_n != 1 || !docker_attachment(spec, SOLO_NETWORK))
        return 0;
    const json_t *item, *links = docker_json_get(q->body, "HostConfig.Links");
    JSON_EACH (item, links) {
        const char *text = docker_json_string(item, ""); /* "CONTAINER[:ALIAS]" */
        if (!json_is_string(item))
            continue; /* refused with the other type errors */
        cleanup_free char *name = str_printf("%.*s", (int)strcspn(text, ":"), text);
        struct docker_container other;
        if (docker_container_find_now(q, name, &other, err) < 0)
            return err_wrap(err, "link");
        docker_container_release(&other);
    }
    return 0;
}

static bool discard(bool asked, bool supported, const char *what, json_t *warnings)
{
    if (asked && !supported)
        json_array_append_new(
            warnings, json_sprintf("the kernel does not support %s, so it is discarded", what));
    return asked && !supported;
}

static void discard_tuning(const struct runtime *rt, struct container_options *o, json_t *warnings)
{
    struct blkio_spec *io = &o->blkio;
    struct machine machine;
    bool weights = io->weight > 0 || io->weights_n > 0;
    if (!rt || !(weights || o->swappiness_set || o->oom_kill_disable || o->memswap_bytes))
        return;
    machine_read(rt, &machine);
    if (discard(o->swappiness_set > 0, machine.has_swappiness, "memory swappiness", warnings))
        o->swappiness_set = 0;
    if (discard(o->oom_kill_disable, machine.has_oom_control, "OomKillDisable", warnings))
        o->oom_kill_disable = false;
    if (discard(o->memswap_bytes != 0, machine.has_swap, "a swap limit", warnings))
        o->memswap_bytes = 0;
    if (discard(weights, machine.has_io_weight, "a block I/O weight", warnings)) {
        record_free_list(&io_spec_type, steal(&io->weights), io->weights_n);
        io->weights_n = 0;
        io->weight = 0;
    }
}

/* The client turns systempaths=unconfined into empty lists. Tools that copy a container of
 * Docker's send its full ones. */
static void warn_of_isolation(const json_t *host, struct container_options *o, json_t *warnings)
{
    const json_t *masked = docker_json_get(host, "MaskedPaths");
    if (json_is_array(masked) && json_array_size(masked) == 0 && !o->privileged)
        json_array_append_new(warnings, json_string("Wherry ignores systempaths=unconfined"));
    if (str_equal(o->ipc, "none")) {
        free(steal(&o->ipc));
        json_array_append_new(warnings, json_string("Wherry treats --ipc none as private"));
    }
}

static void discard_unset_env(struct store *store, struct container_options *o, json_t *warnings)
{
    const int unset_env_level = 10;
    while (o->unset_env_n > 0 && store_level(store) < unset_env_level) {
        cleanup_free char *name = o->unset_env[--o->unset_env_n];
        json_array_append_new(warnings,
                              json_sprintf("%s keeps the image's value, if it has one: unsetting "
                                           "it requires version 0.10 on all nodes",
                                           name));
    }
}

int container_check_request(struct docker_request *q, struct spec *spec, json_t *warnings,
                            struct err *err)
{
    const json_t *host = docker_json_get(q->body, "HostConfig");
    if (check_values(host, err) < 0 || check_log_options(host, warnings, err) < 0 ||
        check_links(q, spec, err) < 0)
        return err->code;
    discard_tuning(q->daemon->runtime, &spec->options, warnings);
    discard_unset_env(q->daemon->store, &spec->options, warnings);
    warn_of_isolation(host, &spec->options, warnings);
    return 0;
}
