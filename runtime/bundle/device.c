/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/device.h"

#include "base/base.h"
#include "base/container/option_syntax.h"
#include "base/reason.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/cdi/cdi_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum {
    DEVICES_MAX = 2048,
    DEPTH_MAX = 8,
};

bool device_rule_parse(const char *text, struct device_rule *ret_rule)
{
    struct device_rule rule = {.major = -1, .minor = -1};
    char major[10], minor[10];
    if (!option_ok(OPTION_DEVICE_RULE, text) ||
        sscanf(text, "%c %9[^:]:%9s %3s", &rule.type, major, minor, rule.access) != 4)
        return false;
    if (major[0] != '*')
        rule.major = atoll(major);
    if (minor[0] != '*')
        rule.minor = atoll(minor);
    *ret_rule = rule;
    return true;
}

static bool is_device(const struct stat *st)
{
    return S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode);
}

static struct device describe(const struct stat *st, const char *path, const char *access)
{
    struct device d = {.path = str_copy(path),
                       .type = S_ISBLK(st->st_mode) ? 'b' : 'c',
                       .major = major(st->st_rdev),
                       .minor = minor(st->st_rdev),
                       .mode = st->st_mode & 07777,
                       .uid = st->st_uid,
                       .gid = st->st_gid};
    str_fill(d.access, sizeof(d.access), *str_or_empty(access) ? access : "rwm");
    return d;
}

static int add(struct device_set *set, const struct stat *st, const char *path, const char *access,
               struct err *err)
{
    if (set->n == DEVICES_MAX)
        return err_set(err, ERR_TOOBIG, "devices: too many entries (limit %d)", DEVICES_MAX);
    ARRAY_ADD(set->devices, set->n) = describe(st, path, access);
    return 0;
}

/* What every container has of its own. */
static bool is_own(const char *target)
{
    static const char *const own[] = {"/dev/pts", "/dev/shm", "/dev/mqueue", "/dev/ptmx",
                                      "/dev/console"};
    for (size_t i = 0; i < ARRAY_SIZE(own); i++) {
        if (strcmp(target, own[i]) == 0)
            return true;
    }
    return false;
}

/* All devices below the folder @source, without following links. */
static int add_folder(struct device_set *set, const char *source, const char *target,
                      const char *access, int depth, struct err *err)
{
    int fd = open(source, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (!dir) {
        int saved = errno;
        if (fd >= 0)
            close(fd);
        return err_errno(err, saved, "devices: %s", source);
    }
    int rv = 0;
    for (struct dirent *e; rv == 0 && (e = readdir(dir));) {
        struct stat st;
        if (e->d_name[0] == '.' || fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        cleanup_free char *from = str_printf("%s/%s", source, e->d_name);
        cleanup_free char *to = str_printf("%s/%s", target, e->d_name);
        if (is_own(to))
            continue;
        if (is_device(&st))
            rv = add(set, &st, to, access, err);
        else if (S_ISDIR(st.st_mode) && depth < DEPTH_MAX)
            rv = add_folder(set, from, to, access, depth + 1, err);
    }
    closedir(dir);
    return rv;
}

/* A directory such as /dev/dri may get its devices later, as a missing one may appear. */
static int add_named_folder(struct device_set *set, const struct device_spec *d, const char *target,
                            struct err *err)
{
    size_t before = set->n;
    int rv = add_folder(set, d->source, target, d->access, 0, err);
    if (rv == 0 && set->n == before)
        return err_set_reason(err, ERR_NOTFOUND, REASON_DEVICE_UNAVAILABLE, d->source,
                              "devices: %s contains no device files; to use a link, name the link "
                              "itself",
                              d->source);
    return rv;
}

static int add_one(struct device_set *set, const struct device_spec *d, struct err *err)
{
    const char *target = *str_or_empty(d->target) ? d->target : d->source;
    struct stat st;
    if (stat(d->source, &st) < 0)
        return errno == ENOENT
                   ? err_set_reason(err, ERR_NOTFOUND, REASON_DEVICE_UNAVAILABLE, d->source,
                                    "devices: %s: %s", d->source, strerror(ENOENT))
                   : err_errno(err, errno, "devices: %s", d->source);
    if (S_ISDIR(st.st_mode))
        return add_named_folder(set, d, target, err);
    if (!is_device(&st))
        return err_set(err, ERR_INVALID, "devices: %s is not a device file", d->source);
    return add(set, &st, target, d->access, err);
}

static json_int_t number_or(const json_t *object, const char *key, json_int_t absent)
{
    const json_t *value = json_object_get(object, key);
    return value ? json_integer_value(value) : absent;
}

/* The later of two nodes with one path counts, and the bundle takes the first. */
static int add_cdi(struct device_set *set, struct err *err)
{
    const json_t *nodes = json_object_get(set->cdi, "deviceNodes");
    if (set->n + json_array_size(nodes) > DEVICES_MAX)
        return err_set(err, ERR_TOOBIG, "devices: too many entries (limit %d)", DEVICES_MAX);
    for (size_t i = json_array_size(nodes); i-- > 0;) {
        const json_t *node = json_array_get(nodes, i);
        const char *permissions = cdi_text(node, "permissions");
        struct device d = {.path = str_copy(cdi_text(node, "path")),
                           .type = cdi_text(node, "type")[0],
                           .major = (unsigned)number_or(node, "major", 0),
                           .minor = (unsigned)number_or(node, "minor", 0),
                           .mode = (mode_t)number_or(node, "fileMode", 0) & 07777,
                           .uid = (uid_t)number_or(node, "uid", DEVICE_CONTAINER_USER),
                           .gid = (gid_t)number_or(node, "gid", number_or(node, "hostGid", 0))};
        if (d.type != 'p' && !str_equal(permissions, "none"))
            str_fill(d.access, sizeof(d.access), *permissions ? permissions : "rwm");
        ARRAY_ADD(set->devices, set->n) = d;
    }
    return 0;
}

static void add_group(struct device_set *set, gid_t gid)
{
    for (size_t i = 0; i < set->groups_n; i++)
        if (set->groups[i] == gid)
            return;
    if (gid != 0)
        LIST_ADD(set->groups) = gid;
}

/* The ID of a group such as "render" differs between nodes, so no group_add could name it. */
static void add_groups(struct device_set *set)
{
    const json_t *gids = json_object_get(set->cdi, "additionalGids");
    for (size_t i = 0; i < set->n; i++) {
        mode_t of_group = set->devices[i].mode >> 3 & 06, of_others = set->devices[i].mode & 06;
        if (of_group & ~of_others)
            add_group(set, set->devices[i].gid);
    }
    for (size_t i = 0; i < json_array_size(gids); i++)
        add_group(set, (gid_t)json_integer_value(json_array_get(gids, i)));
}

static int find_io(const struct container_spec *spec, struct device_set *set, struct err *err)
{
    size_t n, found = 0;
    set->io = mem_alloc(IO_KINDS * OPTIONS_IO_MAX + 1, sizeof(*set->io));
    for (int kind = 0; kind < IO_KINDS; kind++) {
        const struct io_spec *list = blkio_list(&spec->options.blkio, (enum io_kind)kind, &n);
        for (size_t i = 0; i < n; i++) {
            struct stat st;
            if (stat(list[i].path, &st) < 0)
                return err_errno(err, errno, "io: %s", list[i].path);
            if (!S_ISBLK(st.st_mode))
                return err_set(err, ERR_INVALID, "io: %s is not a block device", list[i].path);
            set->io[found++] = describe(&st, list[i].path, NULL);
        }
    }
    return 0;
}

int device_find(const struct container_spec *spec, json_t *cdi, struct device_set *ret_set,
                struct err *err)
{
    struct device_set set = {.cdi = json_incref(cdi)};
    int rv = 0;
    /* What is asked for by name comes first: the bundle takes the first of one path. */
    for (size_t i = 0; i < spec->options.devices_n && rv == 0; i++)
        rv = add_one(&set, &spec->options.devices[i], err);
    if (rv == 0)
        rv = add_cdi(&set, err);
    add_groups(&set); /* not those of all that a privileged container gets */
    if (rv == 0 && spec->options.privileged)
        rv = add_folder(&set, "/dev", "/dev", NULL, 0, err);
    if (rv == 0)
        rv = find_io(spec, &set, err);
    if (rv < 0) {
        device_set_release(&set);
        return rv;
    }
    *ret_set = set;
    return 0;
}

void device_set_release(struct device_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        free(set->devices[i].path);
    for (struct device *d = set->io; d && d->path; d++)
        free(d->path);
    free(set->devices);
    free(set->io);
    free(set->groups);
    json_decref(set->cdi);
    *set = (struct device_set){0};
}
