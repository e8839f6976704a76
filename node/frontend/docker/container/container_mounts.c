/* SPDX-License-Identifier: Apache-2.0 */
/* Binds, Mounts, Tmpfs, VolumesFrom and Volumes. Of two with one target, the earlier kind wins. */
#include "base/digest.h"
#include "base/fs/path_normalize.h"
#include "base/list.h"
#include "node/api/container/run_placement.h"
#include "node/common/daemon.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/task/storage/slot_mounts.h"
#include "store/storage/per_replica.h"
#include "store/storage/storage.h"

enum {
    MOUNTS_MAX = 256,
    PERCENT_MAX = 1000,
};

static char *clean_target(const char *text)
{
    char *path = path_normalize(str_copy(text));
    for (size_t n = strlen(path); n > 1 && path[n - 1] == '/'; n--)
        path[n - 1] = '\0';
    return path;
}

static bool is_taken(const struct spec *spec, const char *text)
{
    cleanup_free char *target = clean_target(text);
    bool taken = spec->mounts_n + spec->options.tmpfs_n > MOUNTS_MAX;
    for (size_t i = 0; i < spec->mounts_n && !taken; i++)
        taken = str_equal(spec->mounts[i].target, target);
    for (size_t i = 0; i < spec->options.tmpfs_n && !taken; i++)
        taken = str_equal(spec->options.tmpfs[i].target, target);
    return taken;
}

/* An anonymous volume gets a name, so that Compose can hand it to the container's successor. With
 * --rm it needs none, and goes with the container. */
static struct mount_spec *add(struct spec *spec, enum mount_kind kind, const char *source,
                              const char *target)
{
    unsigned char raw[DIGEST_BYTES];
    char name[DIGEST_HEX + 1];
    if (kind == MOUNT_VOLUME && !*source && !spec->solo.remove_ms) {
        random_bytes(raw, sizeof(raw));
        hex_encode(raw, sizeof(raw), name);
        source = name;
    }
    LIST_ADD(spec->mounts) = (struct mount_spec){
        .kind = kind, .source = path_normalize(str_copy(source)), .target = clean_target(target)};
    return &spec->mounts[spec->mounts_n - 1];
}

/* "[SOURCE:]TARGET[:OPTIONS]" */
static int read_bind(const char *text, struct spec *spec, struct err *err)
{
    cleanup_free char *copy = str_copy(text);
    char *rest = copy;
    const char *source = strchr(rest, ':') ? strsep(&rest, ":") : "", *target = strsep(&rest, ":");
    struct mount_spec *m = add(spec, *source == '/' ? MOUNT_BIND : MOUNT_VOLUME, source, target);
    m->create_source = m->kind == MOUNT_BIND;
    while (rest) {
        const char *option = strsep(&rest, ",");
        cleanup_free char *word = str_printf(",%s,", option);
        if (str_equal(option, "ro"))
            m->read_only = true;
        else if (str_equal(option, "nocopy"))
            m->no_copy = true;
        else if (strstr(",shared,rshared,slave,rslave,private,rprivate,", word) && !m->propagation)
            m->propagation = str_copy(option);
        else if (!strstr(",,rw,z,Z,cached,delegated,consistent,", word))
            return err_set(err, ERR_INVALID, "invalid mode '%.40s' in %.150s", option, text);
    }
    return 0;
}

static void read_tmpfs_mount(const json_t *given, struct spec *spec, struct err *err)
{
    const json_t *option, *options = swarm_json_list(given, "TmpfsOptions.Options", err);
    struct tmpfs_spec tmpfs = {.target = clean_target(swarm_json_text(given, "Target", err)),
                               .size_bytes =
                                   swarm_json_number(given, "TmpfsOptions.SizeBytes", err),
                               .mode = swarm_json_number(given, "TmpfsOptions.Mode", err) & 07777};
    JSON_EACH (option, options) { /* [NAME] or [NAME, VALUE] */
        const json_t *words = swarm_json_list(option, "", err);
        const char *value = swarm_json_text(json_array_get(words, 1), "", err);
        LIST_ADD(tmpfs.options) = str_printf(
            "%s%s%s", swarm_json_text(json_array_get(words, 0), "", err), *value ? "=" : "", value);
    }
    if (swarm_json_flag(given, "ReadOnly", err))
        LIST_ADD(tmpfs.options) = str_copy("ro");
    LIST_ADD(spec->options.tmpfs) = tmpfs;
}

/* "64m", or "10%" of this node's memory. -1: it is not a size. */
static int64_t tmpfs_size(struct daemon *d, const char *text)
{
    cleanup_of(node) struct node node = {0};
    char *end;
    long percent = strtol(text, &end, 10);
    if (!str_equal(end, "%"))
        return docker_size(text);
    store_get(d->store, TABLE_NODE, d->id, &node);
    return percent > 0 && percent <= PERCENT_MAX ? node.memory_bytes / 100 * percent : -1;
}

static void read_tmpfs(struct daemon *d, const char *target, const char *options, struct spec *spec,
                       struct err *err)
{
    cleanup_free char *copy = str_copy(options);
    struct tmpfs_spec tmpfs = {.target = clean_target(target)};
    for (char *rest = copy; rest;) {
        const char *option = strsep(&rest, ",");
        char *end = NULL;
        if (str_starts(option, "size="))
            tmpfs.size_bytes = tmpfs_size(d, option + strlen("size="));
        else if (str_starts(option, "mode="))
            tmpfs.mode = strtol(option + strlen("mode="), &end, 8);
        else if (*option)
            LIST_ADD(tmpfs.options) = str_copy(option);
        if (tmpfs.size_bytes < 0 || (end && *end))
            swarm_json_refuse(err, "invalid tmpfs option '%.60s' for %.100s", option, target);
    }
    LIST_ADD(spec->options.tmpfs) = tmpfs;
}

/* With --rm, an anonymous volume has no row that could hold its options. One of type tmpfs needs
 * none. Returns false if @given is another mount. */
static bool read_tmpfs_volume(struct daemon *d, const json_t *given, struct spec *spec,
                              struct err *err)
{
    const char *driver = docker_json_string(given, "VolumeOptions.DriverConfig.Name");
    const json_t *options = docker_json_get(given, "VolumeOptions.DriverConfig.Options");
    if (!spec->solo.remove_ms || *swarm_json_text(given, "Source", err) ||
        (*driver && !str_equal(driver, "local")) ||
        !str_equal(docker_json_string(options, "type"), "tmpfs"))
        return false;
    /* Unlike --tmpfs, a volume may hold programs. */
    cleanup_free char *all =
        str_printf("exec,%s%s", swarm_json_flag(given, "ReadOnly", err) ? "ro," : "",
                   swarm_json_text(options, "o", err));
    read_tmpfs(d, swarm_json_text(given, "Target", err), all, spec, err);
    return true;
}

static int read_mount(struct daemon *d, const json_t *given, struct spec *spec, json_t *volumes,
                      json_t *warnings, struct err *err)
{
    const char *type = swarm_json_text(given, "Type", err),
               *target = swarm_json_text(given, "Target", err);
    bool bind = str_equal(type, "bind");
    if (str_equal(type, "tmpfs")) {
        read_tmpfs_mount(given, spec, err);
        return 0;
    }
    if (str_equal(type, "volume") && read_tmpfs_volume(d, given, spec, err))
        return 0;
    if (!bind && !str_equal(type, "volume"))
        return err_set(err, ERR_INVALID,
                       "unsupported mount type '%.40s': expected bind, volume or tmpfs", type);
    struct mount_spec *m =
        add(spec, bind ? MOUNT_BIND : MOUNT_VOLUME, swarm_json_text(given, "Source", err), target);
    m->read_only = swarm_json_flag(given, "ReadOnly", err);
    m->propagation = str_copy(swarm_json_text(given, "BindOptions.Propagation", err));
    m->create_source = swarm_json_flag(given, "BindOptions.CreateMountpoint", err);
    m->no_copy = swarm_json_flag(given, "VolumeOptions.NoCopy", err);
    m->subpath = str_copy(swarm_json_text(given, "VolumeOptions.Subpath", err));
    if (swarm_json_flag(given, "BindOptions.NonRecursive", err) ||
        swarm_json_flag(given, "BindOptions.ReadOnlyNonRecursive", err))
        json_array_append_new(warnings, json_string("Wherry ignores bind-recursive"));
    json_t *options = swarm_json_map(given, "VolumeOptions", err);
    bool has_driver = !swarm_json_is_empty(docker_json_get(options, "DriverConfig.Options")) ||
                      (*docker_json_string(options, "DriverConfig.Name") &&
                       !str_equal(docker_json_string(options, "DriverConfig.Name"), "local"));
    if (!bind && has_driver && !*m->source)
        return err_set(err, ERR_INVALID,
                       "with --rm, a volume that has options needs a name: add source=NAME to "
                       "--mount, or leave out --rm");
    if (!bind && *m->source &&
        (has_driver || json_object_size(docker_json_get(options, "Labels")) > 0))
        json_object_set(volumes, m->source, options);
    return 0;
}

/* A path or device of the called node that @spec asks for, or NULL. With a label, the user has
 * said which node is meant. */
static const char *find_local_path(const struct spec *spec)
{
    if (pair_get(spec->labels, spec->labels_n, SOLO_NODE_LABEL))
        return NULL;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_BIND && !str_ends(spec->mounts[i].source, "/docker.sock"))
            return spec->mounts[i].source;
    return spec->options.devices_n > 0 ? spec->options.devices[0].source : NULL;
}

int docker_place_with(struct daemon *d, const struct docker_container *other, struct spec *spec,
                      struct err *err)
{
    const char *local = find_local_path(spec);
    for (size_t i = 0; i < spec->constraints_n; i++)
        if (str_equal(spec->constraints[i].value, other->node))
            return 0; /* and its paths may be the other container's by now */
    if (local && !str_equal(other->node, d->name))
        return err_set(err, ERR_INVALID,
                       "cannot run next to %.30s on node %.20s: host path %.50s would be on that "
                       "node, not on %.20s; connect to that node, or add --label " SOLO_NODE_LABEL
                       "=%.20s",
                       other->name, other->node, local, d->name, other->node);
    LIST_ADD(spec->constraints) =
        (struct constraint){.key = str_copy("node.hostname"), .value = str_copy(other->node)};
    return 0;
}

/* "CONTAINER[:ro]" */
static int read_from(struct docker_request *q, const char *text, struct spec *spec, struct err *err)
{
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(text, ":"), text);
    struct docker_container other;
    if (docker_container_find_now(q, name, &other, err) < 0)
        return err->code;
    if (docker_place_with(q->daemon, &other, spec, err) < 0) {
        docker_container_release(&other);
        return err->code;
    }
    for (size_t i = 0; i < other.spec.mounts_n; i++) {
        struct mount_spec m = other.spec.mounts[i];
        cleanup_free char *own = str_printf("%s-%zu", other.local, i);
        m.source = *str_or_empty(m.source) ? m.source : own;
        m.read_only |= str_ends(text, ":ro");
        if (m.step == 0 && !is_taken(spec, m.target))
            record_copy(&mount_spec_type, &m, &LIST_ADD(spec->mounts));
    }
    docker_container_release(&other);
    return 0;
}

static void warn_of_other_node(struct daemon *d, const struct spec *spec, json_t *warnings)
{
    cleanup_free char *node = spec->constraints_n == 0 && find_local_path(spec)
                                  ? run_placement_data_node(d->store, d->name, spec)
                                  : NULL;
    if (node)
        json_array_append_new(warnings, json_sprintf("the project's data is on node %s, so this "
                                                     "container's paths are those of %s, not of %s",
                                                     node, node, d->name));
}

int docker_mounts_read(struct docker_request *q, const struct image_record *image,
                       struct spec *spec, json_t *volumes, json_t *warnings, struct err *err)
{
    const json_t *host = docker_json_get(q->body, "HostConfig"), *item;
    json_t *tmpfs = swarm_json_map(host, "Tmpfs", err),
           *anonymous = docker_json_get(q->body, "Volumes");
    JSON_EACH (item, swarm_json_list(host, "Binds", err))
        if (read_bind(swarm_json_text(item, "", err), spec, err) < 0)
            return err->code;
    JSON_EACH (item, swarm_json_list(host, "Mounts", err))
        if (read_mount(q->daemon, item, spec, volumes, warnings, err) < 0)
            return err->code;
    for (void *at = json_object_iter(tmpfs); at; at = json_object_iter_next(tmpfs, at))
        read_tmpfs(q->daemon, json_object_iter_key(at),
                   swarm_json_text(json_object_iter_value(at), "", err), spec, err);
    JSON_EACH (item, swarm_json_list(host, "VolumesFrom", err))
        if (read_from(q, swarm_json_text(item, "", err), spec, err) < 0)
            return err->code;
    for (void *at = json_object_iter(anonymous); at; at = json_object_iter_next(anonymous, at))
        if (!is_taken(spec, json_object_iter_key(at)))
            add(spec, MOUNT_VOLUME, "", json_object_iter_key(at));
    for (size_t i = 0; i < image->volumes_n; i++)
        if (*str_or_empty(image->volumes[i]) == '/' && !is_taken(spec, image->volumes[i]))
            add(spec, MOUNT_VOLUME, "", image->volumes[i]);
    if (spec->mounts_n + spec->options.tmpfs_n > MOUNTS_MAX)
        return err_set(err, ERR_INVALID, "too many mounts (limit %d)", MOUNTS_MAX);
    warn_of_other_node(q->daemon, spec, warnings);
    return 0;
}

/* Another node's data directory is taken to be where ours is. */
static json_t *source_of(struct daemon *d, const struct mount_spec *m)
{
    cleanup_of(volume) struct volume row = {0};
    if (m->kind != MOUNT_VOLUME || !*str_or_empty(m->source))
        return docker_json_text(m->source);
    store_find(d->store, TABLE_VOLUME, m->source, &row);
    cleanup_free char *path = str_printf("%s/volumes/%s", d->data_dir, m->source);
    return docker_json_text(*str_or_empty(row.folder) ? row.folder : path);
}

static json_t *show_mounts(struct daemon *d, const struct spec *spec)
{
    json_t *list = json_array();
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        bool volume = m->kind == MOUNT_VOLUME;
        if (m->step != 0)
            continue;
        json_array_append_new(
            list,
            json_pack("{ss so* ss* so so ss sb so}", "Type", volume ? "volume" : "bind", "Name",
                      volume ? docker_json_text(m->source) : NULL, "Driver",
                      volume ? "local" : NULL, "Source", source_of(d, m), "Destination",
                      docker_json_text(m->target), "Mode", m->read_only ? "ro" : "rw", "RW",
                      !m->read_only, "Propagation",
                      docker_json_text(volume || *str_or_empty(m->propagation) ? m->propagation
                                                                               : "rprivate")));
    }
    return list;
}

json_t *docker_mounts_of(struct daemon *d, const struct docker_container *c)
{
    const struct slot_owner owner = slot_owner_of(&c->task, &c->spec);
    cleanup_free char *row = slot_data_name(owner.stack, owner.service, owner.slot, c->node);
    cleanup_of(slot_data) struct slot_data data = {0};
    cleanup_of(spec) struct spec spec = {0};
    if (!c->task.id || !owner.kept || store_find(d->store, TABLE_SLOT_DATA, row, &data) < 0 ||
        data.unused)
        return show_mounts(d, &c->spec);
    record_copy(&spec_type, &c->spec, &spec);
    for (size_t i = 0; i < data.current.targets_n; i++)
        if (!per_replica_is_target(data.current.targets[i]) &&
            !is_taken(&spec, data.current.targets[i]))
            LIST_ADD(spec.mounts) =
                (struct mount_spec){.target = str_copy(data.current.targets[i])};
    for (size_t i = 0; i < spec.mounts_n; i++) {
        struct mount_spec *m = &spec.mounts[i];
        cleanup_free char *target = clean_target(m->target);
        if (storage_of_mount(m, NULL) != STORAGE_SLOT)
            continue;
        free(m->source);
        m->source =
            slot_owner_volume(&owner, *str_or_empty(m->per_replica) ? m->per_replica : target);
    }
    return show_mounts(d, &spec);
}
