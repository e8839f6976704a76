/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"
#include "base/fs/path_normalize.h"
#include "cli/compose/compose_source.h"
#include "cli/compose/keys/compose_backup.h"
#include "cli/compose/keys/compose_prestart.h"
#include "store/spec/options.h"

#include <strings.h>

/* What one element of a service's list says. */
struct mount_entry {
    const struct yaml *at;
    char *type;
    char *source;
    char *target;
    bool read_only;
    char *propagation;
    bool create_source;
    bool no_copy;
    char *subpath;
    struct compose_owner owner;
    const struct yaml *bind, *volume, *tmpfs; /* what the long form says of a kind */
};

static void entry_release(struct mount_entry *e)
{
    free(e->type);
    free(e->source);
    free(e->target);
    free(e->propagation);
    free(e->subpath);
    free(e->owner.uid);
    free(e->owner.gid);
}

/* --- into the spec ------------------------------------------------------------------------- */

static bool add_mount(struct reader *r, struct compose_draft *draft, struct mount_entry *e,
                      enum mount_kind kind)
{
    struct spec *spec = &draft->service->spec;
    if (!e->target || e->target[0] != '/') {
        compose_error(r, e->at, "target '%.100s' must be an absolute path",
                      str_or_empty(e->target));
        return false;
    }
    path_normalize(e->target);
    for (size_t len = strlen(e->target); len > 1 && e->target[len - 1] == '/'; len--)
        e->target[len - 1] = '\0';
    if (e->target[1] == '\0') {
        compose_error(r, e->at, "cannot mount over the container's root directory, '/'");
        return false;
    }
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (strcmp(spec->mounts[i].target, e->target) == 0) {
            (r->project.file ? compose_warn
                             : compose_error)(r, e->at, "duplicate mount point '%.100s'%s",
                                              e->target, r->project.file ? "; using this one" : "");
            record_release(&mount_spec_type, &spec->mounts[i]);
            memmove(&spec->mounts[i], &spec->mounts[i + 1],
                    (--spec->mounts_n - i) * sizeof(*spec->mounts));
        }
    if (spec->mounts_n == COMPOSE_MOUNTS_MAX) {
        compose_limit_error(r, e->at, "too many mounts (limit %d)", COMPOSE_MOUNTS_MAX);
        return false;
    }
    LIST_ADD(spec->mounts) = (struct mount_spec){
        .kind = kind,
        .source = e->source ? steal(&e->source) : str_copy(""),
        .target = steal(&e->target),
        .read_only = e->read_only,
        .propagation = steal(&e->propagation),
        .create_source = e->create_source,
        .no_copy = e->no_copy,
        .subpath = steal(&e->subpath),
        .uid = steal(&e->owner.uid),
        .gid = steal(&e->owner.gid),
        .mode = e->owner.mode,
    };
    return true;
}

static void add_volume(struct reader *r, struct compose_draft *draft, struct mount_entry *e)
{
    if (e->propagation) {
        compose_error(r, e->at, "propagation '%.64s' only applies to bind mounts", e->propagation);
        return;
    }
    cleanup_free char *name = str_copy(str_or_empty(e->source));
    if (add_mount(r, draft, e, MOUNT_VOLUME) && *name)
        compose_use(&r->volume_uses, draft, name, e->at);
}

/* True if Docker Compose creates a missing source without being told to. */
static bool is_created_by_default(const struct mount_entry *e)
{
    return !yaml_get(e->bind, "create_host_path") && !yaml_get(e->bind, "propagation") &&
           !yaml_get(e->bind, "recursive");
}

static void add_bind(struct reader *r, struct compose_draft *draft, struct mount_entry *e)
{
    if (!*str_or_empty(e->source)) {
        compose_error(r, e->at, "a bind mount requires source:");
    } else if (e->source[0] == '/') {
        path_normalize(e->source);
        if (r->project.file && e->at->kind != YAML_MAP)
            compose_strings_add(&r->project.host_folders, &r->project.host_folders_n,
                                str_copy(e->source));
        else if (r->project.file && is_created_by_default(e))
            LIST_ADD(r->project.long_host_folders) = str_copy(e->source);
        add_mount(r, draft, e, MOUNT_BIND);
    } else if (!r->project.file) { /* an option of 'wherry run' */
        compose_error(r, e->at, "host path '%.100s' must be absolute", e->source);
    } else {
        cleanup_free char *written = e->source;
        e->source = compose_source_name(r, e->at, written);
        e->create_source |= is_created_by_default(e);
        e->no_copy = true;
        add_mount(r, draft, e, MOUNT_FILES);
    }
}

/* --- short syntax: [SOURCE:]TARGET[:OPTIONS] ------------------------------------------------ */

/* SELinux labels, which containers here do not have, and caching hints for Docker Desktop. */
static bool changes_nothing(const char *option)
{
    static const char *const options[] = {"",          "rw",         "z",      "cached",
                                          "delegated", "consistent", "default"};
    for (size_t i = 0; i < ARRAY_SIZE(options); i++)
        if (strcasecmp(option, options[i]) == 0)
            return true;
    return false;
}

static void take_options(struct reader *r, struct mount_entry *e, char *options)
{
    for (char *option; (option = strsep(&options, ",: "));) {
        if (strcasecmp(option, "ro") == 0 || strcasecmp(option, "readonly") == 0) {
            e->read_only = true;
        } else if (option_ok(OPTION_PROPAGATION, option)) {
            free(e->propagation);
            e->propagation = str_copy(option);
        } else if (strcasecmp(option, "nocopy") == 0) {
            e->no_copy = true;
        } else if (!changes_nothing(option)) {
            /* Docker Compose passes over it; 'docker run' does not. */
            (r->project.file ? compose_warn
                             : compose_error)(r, e->at,
                                              "unknown mount option '%.64s': expected ro, rw, "
                                              "nocopy or a propagation mode such as rslave",
                                              option);
        }
    }
}

static void read_short(struct reader *r, const struct yaml *value, struct compose_draft *draft)
{
    struct mount_entry e = {.at = value};
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    char *target = strchr(text, ':');
    if (!target) {
        e.target = str_copy(text);
        if (text[0] == '/')
            add_volume(r, draft, &e);
        else
            compose_error(r, value, "'%.100s' has no container path; use NAME:/path", text);
        entry_release(&e);
        return;
    }
    *target++ = '\0';
    char *options = strchr(target, ':');
    if (options)
        *options++ = '\0';
    e.source = str_copy(text);
    e.target = str_copy(target);
    bool drive = strlen(text) == 1 && (*target == '\\' || (options && *options == '/'));
    take_options(r, &e, drive ? NULL : options);
    if (drive)
        compose_error(r, value,
                      "'%s:%.100s' is a Windows path; use a path relative to the Compose file",
                      text, target);
    else if (!*text)
        compose_error(r, value, "the source before ':' is empty");
    else if (strchr("./~", text[0]) || strchr(text, '/'))
        add_bind(r, draft, &e);
    else
        add_volume(r, draft, &e);
    entry_release(&e);
}

/* --- long syntax --------------------------------------------------------------------------- */

static void read_type(struct reader *r, const struct yaml *value, void *object)
{
    static const char *const later[] = {"npipe", "cluster", "image"};
    char **type = &((struct mount_entry *)object)->type;
    compose_read_text(r, value, type);
    if (!*type || strcmp(*type, "volume") == 0 || strcmp(*type, "bind") == 0 ||
        strcmp(*type, "tmpfs") == 0)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(later); i++)
        if (strcmp(*type, later[i]) == 0) {
            compose_error(r, value, "'%s' is not supported yet; use volume, bind or tmpfs",
                          later[i]);
            return;
        }
    compose_error(r, value, "'%.64s' must be volume, bind or tmpfs", *type);
}

/* A folder below the volume's own. */
static void read_subpath(struct reader *r, const struct yaml *value, void *object)
{
    char **subpath = &((struct mount_entry *)object)->subpath;
    compose_read_text(r, value, subpath);
    cleanup_free char *rooted = str_printf("/%s", str_or_empty(*subpath));
    if (*str_or_empty(*subpath) && !option_ok(OPTION_PATH, rooted))
        compose_error(r, value, "'%.100s' must be a path inside the volume, without '..'",
                      *subpath);
}

static const struct compose_key volume_option_keys[] = {
    {"nocopy", IN(struct mount_entry, no_copy, VALUE_BOOL)},
    {"subpath", .read = read_subpath},
    {"labels", KEY_IGNORED, .advice = "set them on the volume, under the top-level volumes:"},
};

static void read_volume_options(struct reader *r, const struct yaml *value, void *object)
{
    ((struct mount_entry *)object)->volume = value;
    compose_section(r, value, volume_option_keys, ARRAY_SIZE(volume_option_keys), object);
}

static void read_recursive(struct reader *r, const struct yaml *value, void *object)
{
    static const char *const ways[] = {"enabled", "readonly", "writable", "disabled", NULL};
    (void)object;
    if (compose_read_choice(r, value, ways) >= 2)
        compose_warn(r, value,
                     "is ignored: submounts of the source are always included, and are read-only "
                     "if the mount is");
}

static const struct compose_key bind_option_keys[] = {
    {"create_host_path", IN(struct mount_entry, create_source, VALUE_BOOL)},
    {"propagation", IN(struct mount_entry, propagation, VALUE_FORM), .form = OPTION_PROPAGATION},
    {"recursive", .read = read_recursive},
    {"selinux", .state = KEY_NOTED},
};

static void read_bind_options(struct reader *r, const struct yaml *value, void *object)
{
    ((struct mount_entry *)object)->bind = value;
    compose_section(r, value, bind_option_keys, ARRAY_SIZE(bind_option_keys), object);
}

/* Read once the target is known. */
static void read_tmpfs_options(struct reader *r, const struct yaml *value, void *object)
{
    (void)r;
    ((struct mount_entry *)object)->tmpfs = value;
}

static void read_owner(struct reader *r, const struct yaml *value, void *object)
{
    compose_prestart_read_owner(r, value, &((struct mount_entry *)object)->owner);
}

static const struct compose_key mount_keys[] = {
    {"x-wherry", .read = read_owner},
    {"type", .read = read_type},
    {"source", IN(struct mount_entry, source, VALUE_TEXT)},
    {"target", IN(struct mount_entry, target, VALUE_TEXT)},
    {"read_only", IN(struct mount_entry, read_only, VALUE_BOOL)},
    {"volume", .read = read_volume_options},
    {"bind", .read = read_bind_options},
    {"consistency", .state = KEY_NOTED},
    {"tmpfs", .read = read_tmpfs_options},
    {"image", .state = KEY_LATER},
};

/* What is said of another kind of mount than this one would be dropped. */
static bool is_of_its_type(struct reader *r, const struct mount_entry *e)
{
    const struct {
        const char *type;
        const struct yaml *at;
    } said[] = {{"bind", e->bind}, {"volume", e->volume}, {"tmpfs", e->tmpfs}};
    for (size_t i = 0; i < ARRAY_SIZE(said); i++)
        if (said[i].at && !str_equal(e->type, said[i].type)) {
            compose_error(r, said[i].at, "%s: cannot be used with a mount of type %.64s",
                          said[i].type, str_or_empty(e->type));
            return false;
        }
    return true;
}

static void add_long(struct reader *r, struct compose_draft *draft, struct mount_entry *e)
{
    if (e->owner.at && !str_equal(e->type, "volume"))
        compose_error(r, e->owner.at,
                      "uid, gid and mode can only be set on a mount of type volume");
    else if (str_equal(e->type, "bind"))
        add_bind(r, draft, e);
    else if (str_equal(e->type, "volume"))
        add_volume(r, draft, e);
    else if (str_equal(e->type, "tmpfs") && e->source && *e->source)
        compose_error(r, e->at, "a tmpfs mount cannot have a source");
    else if (str_equal(e->type, "tmpfs"))
        compose_add_tmpfs(r, draft, e->at, e->target, e->read_only, e->tmpfs);
}

static void read_long(struct reader *r, const struct yaml *value, struct compose_draft *draft)
{
    struct mount_entry e = {.at = value};
    compose_section(r, value, mount_keys, ARRAY_SIZE(mount_keys), &e);
    if (!yaml_get(value, "type"))
        compose_error(r, value, "a mount requires type: volume, bind or tmpfs");
    else if (!yaml_get(value, "target"))
        compose_error(r, value, "a mount requires target:");
    else if (e.target && is_of_its_type(r, &e))
        add_long(r, draft, &e);
    entry_release(&e);
}

void compose_read_mounts(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind == YAML_NULL || !compose_is_list(r, value, "a list of mounts"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        if (value->items[i]->kind == YAML_MAP)
            read_long(r, value->items[i], object);
        else
            read_short(r, value->items[i], object);
    }
}

/* --- the top level ------------------------------------------------------------------------- */

static void read_driver(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_volume *def = object;
    cleanup_free char *text = compose_text(r, value);
    if (text && *text && strcmp(text, "local") != 0)
        compose_refuse_if_used(r, &def->refusal, value,
                               str_printf("driver '%.64s' is not supported yet; use local", text));
}

static struct deploy_volume *volume_of(void *object)
{
    return &((struct compose_volume *)object)->volume;
}

static const struct compose_key external_keys[] = {
    {"name", IN(struct compose_volume, volume.name, VALUE_TEXT)},
};

static void read_external(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_volume *def = object;
    def->external = true;
    if (value->kind == YAML_MAP)
        compose_section(r, value, external_keys, ARRAY_SIZE(external_keys), object);
    else
        compose_read_bool(r, value, &def->external);
}

static void read_volume_labels(struct reader *r, const struct yaml *value, void *object)
{
    compose_read_label_pairs(r, value, &volume_of(object)->labels, &volume_of(object)->labels_n);
}

/* With "o: bind" the type says nothing, and people write "none", "local", "" or none at all. */
static void settle_bind(struct reader *r, const struct yaml *at, struct compose_volume *def)
{
    struct deploy_volume *v = &def->volume;
    cleanup_free char *o =
        str_printf(",%s,", str_or_empty(pair_get(v->options, v->options_n, "o")));
    const char *device = str_or_empty(pair_get(v->options, v->options_n, "device"));
    size_t type = 0;
    if (!strstr(o, ",bind,") && !strstr(o, ",rbind,"))
        return;
    if (*device && *device != '/' && !def->source)
        def->source = compose_source_name(r, at, device);
    while (type < v->options_n && !str_equal(v->options[type].key, "type"))
        type++;
    if (type == v->options_n) {
        v->options = mem_resize(v->options, ++v->options_n, sizeof(struct pair));
        v->options[type] = (struct pair){.key = str_copy("type")};
    }
    if (!*str_or_empty(v->options[type].value)) {
        free(v->options[type].value);
        v->options[type].value = str_copy("none");
    }
}

/* Those of Docker's driver "local". */
static void read_driver_opts(struct reader *r, const struct yaml *value, void *object)
{
    struct deploy_volume *volume = volume_of(object);
    struct err err;
    if (!compose_is_map(r, value, "a mapping of options"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        const char *key = value->pairs[i].key->text;
        int64_t bytes;
        char *text = str_equal(key, "size") ? NULL : compose_text(r, value->pairs[i].value);
        if (str_equal(key, "size") && compose_read_size(r, value->pairs[i].value, &bytes))
            text = str_printf("%" PRId64, bytes);
        if (!text)
            continue;
        LIST_ADD(volume->options) = (struct pair){.key = str_copy(key), .value = text};
    }
    size_t empty = 0; /* as of variables that are not set */
    while (empty < volume->options_n && !*volume->options[empty].value)
        empty++;
    if (empty == volume->options_n) {
        record_free_list(&pair_type, steal(&volume->options), volume->options_n);
        volume->options_n = 0;
    }
    settle_bind(r, value, object);
    if (volume_options_check(volume->options, volume->options_n, &err) <
        0) /* the path has the key */
        compose_error(r, value, "%s", err.msg + err.prefix_len);
}

static void read_copies(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (str_equal(text, "1") || str_equal(text, "2"))
        volume_of(object)->copies = *text - '0';
    else if (*str_or_empty(text))
        compose_error(r, value, "'%.40s' must be 1 or 2", text);
}

static const struct compose_key volume_wherry_keys[] = {
    {"backup", .read = compose_backup_read_volume},
    {"copies", .read = read_copies},
    {"min-size", IN(struct compose_volume, volume.min_bytes, VALUE_SIZE)},
    {"per-replica", IN(struct compose_volume, per_replica, VALUE_BOOL)},
};

static void read_volume_wherry(struct reader *r, const struct yaml *value, void *object)
{
    compose_section(r, value, volume_wherry_keys, ARRAY_SIZE(volume_wherry_keys), object);
}

static const struct compose_key volume_keys[] = {
    {"driver", .read = read_driver},
    {"driver_opts", .read = read_driver_opts},
    {"external", .read = read_external},
    {"labels", .read = read_volume_labels},
    {"name", IN(struct compose_volume, volume.name, VALUE_TEXT)},
    {"x-wherry", .read = read_volume_wherry},
};

static void read_volume(struct reader *r, const struct yaml_pair *pair)
{
    struct compose_volume *def = &LIST_ADD(r->volume_defs);
    *def = (struct compose_volume){.key = str_copy(pair->key->text)};
    compose_section(r, pair->value, volume_keys, ARRAY_SIZE(volume_keys), def);
    compose_backup_check_volume(r, pair->value, def);
    if (def->per_replica &&
        (def->external || def->refusal.text ||
         !record_equal(&deploy_volume_type, &def->volume, &(struct deploy_volume){0})))
        compose_error(r, pair->value,
                      "a per-replica volume cannot have other settings, such as name, driver_opts "
                      "or copies; set its backup schedule on the service");
    const int64_t limit = volume_size(def->volume.options, def->volume.options_n);
    if (limit > 0 && def->volume.min_bytes > limit)
        compose_error(r, pair->value, "min-size cannot be larger than the size in driver_opts");
    if (def->volume.copies > 1 &&
        (def->external || pair_get(def->volume.options, def->volume.options_n, "type")))
        compose_error(r, pair->value, "copies: 2 cannot be combined with %s",
                      def->external ? "external; set it in the stack that creates the volume"
                                    : "a type in driver_opts, such as a bind or NFS mount");
    if (def->external && !*str_or_empty(def->volume.name)) {
        free(def->volume.name);
        def->volume.name = str_copy(def->key);
    }
}

void compose_read_volumes(struct reader *r, const struct yaml *value)
{
    if (value->kind == YAML_NULL || !compose_is_map(r, value, "a mapping of volumes"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        const struct yaml_pair *pair = &value->pairs[i];
        compose_check_name(r, pair->key, pair->key->text);
        size_t before = compose_enter(r, pair->key->text);
        read_volume(r, pair);
        compose_leave(r, before);
    }
}
