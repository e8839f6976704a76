/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a ServiceSpec that put files into a container: mounts, configs and secrets. */
#include "base/base.h"
#include "base/fs/path_normalize.h"
#include "cluster/api/api.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/swarm_spec_setting.h"
#include "store/secret/secret_variable.h"
#include "store/spec/options.h"

enum {
    CREATE_SINCE = 42, /* API versions */
    SUBPATH_SINCE = 45,
};

/* --- mounts ----------------------------------------------------------------------------------- */

static json_t *show_mount(const struct swarm_scope *scope, const struct mount_spec *m)
{
    const bool volume = m->kind == MOUNT_VOLUME;
    json_t *json = json_pack("{ss so so}", "Type", volume ? "volume" : "bind", "Source",
                             docker_json_text(m->source), "Target", docker_json_text(m->target));
    if (m->read_only)
        swarm_json_put(json, "ReadOnly", json_true());
    if (*str_or_empty(m->propagation))
        swarm_json_put(json, "BindOptions.Propagation", docker_json_text(m->propagation));
    if (m->create_source && scope->version >= CREATE_SINCE)
        swarm_json_put(json, "BindOptions.CreateMountpoint", json_true());
    if (m->no_copy)
        swarm_json_put(json, "VolumeOptions.NoCopy", json_true());
    if (*str_or_empty(m->subpath) && scope->version >= SUBPATH_SINCE)
        swarm_json_put(json, "VolumeOptions.Subpath", docker_json_text(m->subpath));
    return json;
}

static bool is_read_only(const struct tmpfs_spec *t)
{
    for (size_t i = 0; i < t->options_n; i++)
        if (str_equal(t->options[i], "ro"))
            return true;
    return false;
}

static json_t *show_mounts(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *list = json_array();
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].step == 0)
            json_array_append_new(list, show_mount(scope, &spec->mounts[i]));
    for (size_t i = 0; i < spec->options.tmpfs_n; i++) {
        const struct tmpfs_spec *t = &spec->options.tmpfs[i];
        json_array_append_new(list,
                              json_pack("{ss so sb s{sI sI}}", "Type", "tmpfs", "Target",
                                        docker_json_text(t->target), "ReadOnly", is_read_only(t),
                                        "TmpfsOptions", "SizeBytes", (json_int_t)t->size_bytes,
                                        "Mode", (json_int_t)t->mode));
    }
    return list;
}

void swarm_volume_options(json_t *json, const char *driver, const char *options, struct pair **list,
                          size_t *n, struct err *err)
{
    const char *name = swarm_json_text(json, driver, err);
    if (*name && !str_equal(name, "local"))
        swarm_json_refuse(
            err, "volume driver '%.60s' not found: use local, which can also mount NFS and CIFS",
            name);
    swarm_json_pairs(json, options, list, n, err);
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*list)[i].key, "size")) {
            cleanup_free char *given = (*list)[i].value;
            (*list)[i].value = swarm_json_size(given);
        }
    if (err->code == 0)
        volume_options_check(*list, *n, err);
}

/* As in Docker, a mount's options describe a volume only when it does not exist yet. */
static void need_volume(struct swarm_reading *r, const char *name, json_t *options)
{
    struct deploy_request *d = r->deploy;
    cleanup_of(volume) struct volume row = {0};
    if (!*name && !swarm_json_is_empty(swarm_json_at(options, "DriverConfig.Options", r->err)))
        swarm_json_refuse(r->err, "a volume with options requires a name");
    if (!*name || store_find(r->scope->daemon->store, TABLE_VOLUME, name, &row) == 0)
        return;
    for (size_t i = 0; i < d->own_volumes_n; i++)
        if (str_equal(d->own_volumes[i].name, name))
            return;
    struct deploy_volume *v = &LIST_ADD(d->own_volumes);
    *v = (struct deploy_volume){.name = str_copy(name)};
    swarm_json_pairs(options, "Labels", &v->labels, &v->labels_n, r->err);
    swarm_volume_options(options, "DriverConfig.Name", "DriverConfig.Options", &v->options,
                         &v->options_n, r->err);
}

static void take_mount(struct swarm_reading *r, json_t *json, enum mount_kind kind)
{
    struct mount_spec *m = &r->spec->mounts[r->spec->mounts_n++];
    *m = (struct mount_spec){
        .kind = kind,
        .source = path_normalize(str_copy(swarm_json_text(json, "Source", r->err))),
        .target = path_normalize(str_copy(swarm_json_text(json, "Target", r->err))),
        .read_only = swarm_json_flag(json, "ReadOnly", r->err),
        .propagation = str_copy(swarm_json_text(json, "BindOptions.Propagation", r->err)),
        .create_source = swarm_json_flag(json, "BindOptions.CreateMountpoint", r->err),
        .no_copy = swarm_json_flag(json, "VolumeOptions.NoCopy", r->err),
        .subpath = str_copy(swarm_json_text(json, "VolumeOptions.Subpath", r->err)),
    };
    if (kind == MOUNT_VOLUME)
        need_volume(r, m->source, swarm_json_at(json, "VolumeOptions", r->err));
    for (size_t i = 0; i < r->stored->mounts_n; i++) {
        const struct mount_spec *old = &r->stored->mounts[i];
        if (old->kind != kind || old->step != 0 ||
            !str_equal(str_or_empty(old->source), m->source) || !str_equal(old->target, m->target))
            continue;
        m->digest = str_copy(old->digest);
        m->in_place = old->in_place;
        m->uid = str_copy(old->uid);
        m->gid = str_copy(old->gid);
        m->mode = old->mode;
        m->per_replica = str_copy(old->per_replica);
        m->create_source |= old->create_source && r->scope->version < CREATE_SINCE;
        if (r->scope->version < SUBPATH_SINCE) {
            free(m->subpath);
            m->subpath = str_copy(old->subpath);
        }
        break;
    }
}

static void take_tmpfs(struct swarm_reading *r, json_t *json)
{
    struct tmpfs_spec *t = &r->spec->options.tmpfs[r->spec->options.tmpfs_n++];
    json_t *given = swarm_json_list(json, "TmpfsOptions.Options", r->err);
    json_auto_t *options = json_array();
    t->target = str_copy(swarm_json_text(json, "Target", r->err));
    t->size_bytes = swarm_json_number(json, "TmpfsOptions.SizeBytes", r->err);
    t->mode = swarm_json_number(json, "TmpfsOptions.Mode", r->err);
    for (size_t i = 0; i < json_array_size(given); i++)
        json_array_append(options, json_array_get(json_array_get(given, i), 0));
    for (size_t i = 0; i < r->stored->options.tmpfs_n && !given; i++) {
        const struct tmpfs_spec *old = &r->stored->options.tmpfs[i];
        for (size_t k = 0; k < old->options_n && str_equal(old->target, t->target); k++)
            if (!str_equal(old->options[k], "ro"))
                json_array_append_new(options, docker_json_text(old->options[k]));
    }
    if (swarm_json_flag(json, "ReadOnly", r->err))
        json_array_append_new(options, json_string("ro"));
    swarm_json_strings(options, "", &t->options, &t->options_n, r->err);
}

static void take_mounts(struct swarm_reading *r, json_t *value)
{
    static const char *const types[] = {"bind", "volume", "tmpfs", NULL};
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    PART_RENEW(mount_spec, r->spec->mounts, n);
    PART_RENEW(tmpfs_spec, r->spec->options.tmpfs, n);
    for (size_t i = 0; i < n; i++) {
        json_t *json = json_array_get(value, i);
        const char *type = types[swarm_json_choice(json, "Type", types, r->err)];
        if (str_equal(type, "tmpfs"))
            take_tmpfs(r, json);
        else
            take_mount(r, json, str_equal(type, "bind") ? MOUNT_BIND : MOUNT_VOLUME);
    }
    /* Docker has no init containers, so its clients neither see nor remove what those mount. */
    for (size_t i = 0; i < r->stored->mounts_n; i++)
        if (r->stored->mounts[i].step != 0)
            record_copy(&mount_spec_type, &r->stored->mounts[i], &LIST_ADD(r->spec->mounts));
}

/* --- configs and secrets ---------------------------------------------------------------------- */

static const struct {
    const char *id, *name;
    const char *folder; /* of relative names */
} kinds[] = {
    [CONTENT_CONFIG] = {"ConfigID", "ConfigName", "/"},
    [CONTENT_SECRET] = {"SecretID", "SecretName", "/run/secrets/"},
};

static json_t *show_refs(const struct swarm_scope *scope, enum content_kind kind,
                         const struct content_ref *refs, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        const struct content_ref *ref = &refs[i];
        if (content_ref_is_variable(ref) || ref->step != 0)
            continue;
        const char *name = strrchr(ref->target, '/') + 1;
        const bool usual = str_starts(ref->target, kinds[kind].folder) &&
                           name == ref->target + strlen(kinds[kind].folder);
        cleanup_free char *base = str_printf("%.*s", (int)strcspn(ref->source, "@"), ref->source);
        json_array_append_new(
            list, json_pack("{s{so ss ss sI} ss ss}", "File", "Name",
                            docker_json_text(usual ? name : ref->target), "UID",
                            *str_or_empty(ref->uid) ? ref->uid : "0", "GID",
                            *str_or_empty(ref->gid) ? ref->gid : "0", "Mode",
                            (json_int_t)(ref->mode ? ref->mode : 0444), kinds[kind].id,
                            swarm_named_id(scope->daemon, content_kind_names[kind], base).text,
                            kinds[kind].name, base));
    }
    return list;
}

/* Docker cannot express variables and init containers, so its clients neither see nor remove those.
 */
static void take_refs(struct swarm_reading *r, enum content_kind kind, json_t *value,
                      struct content_ref **refs, size_t *n)
{
    struct content_ref *old = *refs;
    const size_t old_n = *n;
    *n = json_array_size(swarm_json_list(value, "", r->err));
    *refs = mem_alloc(*n, sizeof(**refs));
    for (size_t i = 0; i < *n; i++) {
        json_t *json = json_array_get(value, i);
        const char *name = swarm_json_text(json, "File.Name", r->err);
        const char *uid = swarm_json_text(json, "File.UID", r->err);
        const char *gid = swarm_json_text(json, "File.GID", r->err);
        const int64_t mode = swarm_json_number(json, "File.Mode", r->err);
        (*refs)[i] = (struct content_ref){
            .source = str_copy(swarm_json_text(json, kinds[kind].name, r->err)),
            .target = str_printf("%s%s", *name == '/' ? "" : kinds[kind].folder, name),
            .uid = str_equal(uid, "0") ? NULL : str_copy(uid),
            .gid = str_equal(gid, "0") ? NULL : str_copy(gid),
            .mode = mode == 0444 ? 0 : mode};
        if (!*name || !*(*refs)[i].source)
            swarm_json_refuse(r->err, "each entry requires %s and File.Name", kinds[kind].name);
    }
    for (size_t i = 0; i < old_n; i++)
        if (content_ref_is_variable(&old[i]) || old[i].step != 0)
            record_copy(&content_ref_type, &old[i], &ARRAY_ADD(*refs, *n));
    record_free_list(&content_ref_type, old, old_n);
}

static json_t *show_configs(const struct swarm_scope *scope, const struct spec *spec)
{
    return show_refs(scope, CONTENT_CONFIG, spec->configs, spec->configs_n);
}

static json_t *show_secrets(const struct swarm_scope *scope, const struct spec *spec)
{
    return show_refs(scope, CONTENT_SECRET, spec->secrets, spec->secrets_n);
}

static void take_configs(struct swarm_reading *r, json_t *value)
{
    take_refs(r, CONTENT_CONFIG, value, &r->spec->configs, &r->spec->configs_n);
}

static void take_secrets(struct swarm_reading *r, json_t *value)
{
    take_refs(r, CONTENT_SECRET, value, &r->spec->secrets, &r->spec->secrets_n);
}

const struct swarm_part swarm_file_parts[] = {SWARM_MOUNT_FIELDS(SWARM_PART){0}};
