/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/host_access.h"

#include "base/base.h"
#include "store/spec/privilege.h"
#include "store/store.h"

bool labels_say_shared(const struct pair *labels, size_t n)
{
    return str_equal(pair_get(labels, n, SHARED_LABEL), "true");
}

/* No type is harmless: with "o: bind" the kernel ignores it. */
bool host_access_by_type(const struct pair *options, size_t options_n, const struct pair *labels,
                         size_t labels_n)
{
    return pair_get(options, options_n, "type") && !labels_say_shared(labels, labels_n);
}

int host_access_check_volume(const struct volume *volume, struct err *err)
{
    if (*str_or_empty(volume->folder))
        return err_set(
            err, ERR_DENIED,
            "volume %.80s is the host directory %.80s: deploying it requires the admin role",
            str_or_empty(volume->name), volume->folder);
    if (host_access_by_type(volume->options, volume->options_n, volume->labels, volume->labels_n))
        return err_set(err, ERR_DENIED,
                       "volume %.60s has a type in driver_opts: using it requires the admin role, "
                       "unless an admin labels it " SHARED_LABEL "=true",
                       str_or_empty(volume->name));
    return 0;
}

static int check_mount(struct store *store, const struct mount_spec *mount, const char *service,
                       struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    const char *source = str_or_empty(mount->source);
    const int rv = privilege_check_mount(mount, service, err);
    if (rv < 0)
        return rv;
    if (mount->kind != MOUNT_VOLUME || store_find(store, TABLE_VOLUME, source, &volume) < 0)
        return 0;
    return host_access_check_volume(&volume, err);
}

int host_access_check(struct store *store, const struct spec *spec, const char *service,
                      struct err *err)
{
    int rv = privilege_check(spec, service, err);
    for (size_t i = 0; i < spec->mounts_n && rv == 0; i++)
        rv = check_mount(store, &spec->mounts[i], service, err);
    return rv;
}
