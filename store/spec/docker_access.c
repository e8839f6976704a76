/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/docker_access.h"

#include "base/base.h"
#include "store/level.h"
#include "store/store.h"

enum {
    DOCKER_ACCESS_LEVEL = 10,
};

bool mount_is_docker_socket(const struct mount_spec *mount)
{
    return mount->kind == MOUNT_BIND && !mount_travels(mount) &&
           str_ends(str_or_empty(mount->source), "/docker.sock");
}

const struct mount_spec *docker_access_mount(const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (mount_is_docker_socket(&spec->mounts[i]))
            return &spec->mounts[i];
    return NULL;
}

int docker_access_parse(const char *text, enum docker_role *ret, struct err *err)
{
    if (!str_equal(text, "viewer") && !str_equal(text, "admin"))
        return err_set(err, ERR_INVALID, "invalid Docker access '%.40s': expected viewer or admin",
                       str_or_empty(text));
    *ret = str_equal(text, "viewer") ? DOCKER_ROLE_VIEWER : DOCKER_ROLE_ADMIN;
    return 0;
}

static const char *label_of(const struct spec *spec)
{
    for (size_t i = 0; i < spec->labels_n; i++)
        if (str_equal(spec->labels[i].key, DOCKER_ACCESS_LABEL))
            return str_or_empty(spec->labels[i].value);
    return NULL;
}

/* A spec that an older node accepted has only the label. */
bool docker_access_is_viewer(const struct spec *spec)
{
    return spec->docker == DOCKER_ROLE_VIEWER || str_equal(label_of(spec), "viewer");
}

static bool default_is_viewer(struct store *store)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    return store && store_get(store, TABLE_CLUSTER, 1, &cluster) == 0 && cluster.docker_viewer;
}

int docker_access_check_level(struct store *store, struct err *err)
{
    if (!store || store_level(store) >= DOCKER_ACCESS_LEVEL)
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "choosing viewer or admin access to the Docker socket requires Wherry 0.10 or "
                   "later on all nodes");
}

int docker_access_resolve(struct store *store, struct spec *spec, struct err *err)
{
    const char *label = label_of(spec);
    enum docker_role access = spec->docker;
    if (label && docker_access_parse(label, &access, err) < 0)
        return err_wrap(err, "label " DOCKER_ACCESS_LABEL);
    if (spec->docker != DOCKER_ROLE_DEFAULT && spec->docker != access)
        return err_set(err, ERR_INVALID,
                       "label " DOCKER_ACCESS_LABEL "=%s contradicts 'x-wherry: {docker: %s}'",
                       docker_role_names[access], docker_role_names[spec->docker]);
    /* Older nodes give the admin socket anyway, so asking for it need not wait for them. */
    if (!docker_access_mount(spec) ||
        (access == DOCKER_ROLE_ADMIN && docker_access_check_level(store, NULL) < 0))
        access = DOCKER_ROLE_DEFAULT;
    else if (access == DOCKER_ROLE_DEFAULT && default_is_viewer(store))
        access = DOCKER_ROLE_VIEWER;
    if (access == DOCKER_ROLE_VIEWER && docker_access_check_level(store, err) < 0)
        return ERR_UNSUPPORTED;
    spec->docker = access;
    return 0;
}
