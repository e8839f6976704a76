/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/slot_advice.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cluster/api/api.h"
#include "store/host_path.h"
#include "store/slot_data.h"
#include "store/storage.h"

static bool is_below(const char *path, const char *directory)
{
    size_t len = strlen(directory);
    while (len > 0 && directory[len - 1] == '/')
        len--;
    return strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

/* The mount that @path is in, the innermost; NULL if there is none. */
static const struct mount_spec *mount_of(const struct spec *spec, const char *path)
{
    const struct mount_spec *found = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *mount = &spec->mounts[i];
        if (is_below(path, mount->target) && (!found || is_below(mount->target, found->target)))
            found = mount;
    }
    return found;
}

static bool is_in_tmpfs(const struct spec *spec, const char *path)
{
    for (size_t i = 0; i < spec->options.tmpfs_n; i++)
        if (is_below(path, spec->options.tmpfs[i].target))
            return true;
    return false;
}

/* Returns false if it is listed already. */
static bool add_path(struct slot_copy *paths, const char *path)
{
    if (slot_copy_has(paths, path))
        return false;
    LIST_ADD(paths->targets) = str_copy(path);
    return true;
}

static void add_of_image(struct cli *cli, const struct spec *spec, struct slot_copy *paths)
{
    cleanup_of(image_record) struct image_record image = {0};
    struct err ignored;
    if (cli_call(cli, "image.inspect", &(struct image_request){.name = spec->image}, &image,
                 &ignored) < 0)
        return;
    for (size_t i = 0; i < image.volumes_n; i++) {
        cleanup_free char *path = host_path_clean(image.volumes[i]);
        if (!mount_of(spec, path) && !is_in_tmpfs(spec, path))
            add_path(paths, path);
    }
}

static void advise(struct cli *cli, const char *title, const struct spec *spec,
                   const struct slot_list_reply *list, bool ask_images)
{
    cleanup_of(slot_copy) struct slot_copy paths = {0}, hidden = {0};
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (storage_of_mount(&spec->mounts[i], NULL) == STORAGE_SLOT && !spec->mounts[i].read_only)
            add_path(&paths, spec->mounts[i].target);
    for (size_t i = 0; i < list->volumes_n; i++) {
        const struct slot_volume_info *volume = &list->volumes[i];
        if (!str_equal(volume->service, title) || is_in_tmpfs(spec, volume->target))
            continue;
        const struct mount_spec *mount = mount_of(spec, volume->target);
        if (!mount && volume->used)
            add_path(&paths, volume->target);
        else if (mount && storage_of_mount(mount, NULL) != STORAGE_SLOT &&
                 add_path(&hidden, volume->target))
            cli_warn("%s: the mount at %s does not get the earlier data, which stays in volume %s "
                     "on %s; copy it with 'wherry volume backup' and 'restore', or remove it",
                     title, mount->target, volume->name, volume->node);
    }
    if (ask_images && paths.targets_n == 0)
        add_of_image(cli, spec, &paths);
    for (size_t i = 0; i < paths.targets_n; i++)
        buf_printf(&text, "%s%s", i > 0 ? ", " : "", paths.targets[i]);
    if (text.len > 0 && !mode_is_global(spec->mode))
        cli_warn(
            "%s keeps %s in an anonymous volume, and starts empty elsewhere if its node is "
            "lost; use a named volume for data that matters, or a tmpfs for data that does not",
            title, text.data);
    if (text.len > 0 && spec->update.order == ORDER_START_FIRST)
        cli_warn("%s is updated stop-first, because two tasks must not write to %s at once", title,
                 text.data);
}

void slot_advice_print(struct cli *cli, const struct deploy_request *request, bool ask_images)
{
    cleanup_of(slot_list_reply) struct slot_list_reply list = {0};
    struct err ignored;
    if (cli_call(cli, "slot.list", &(struct filter_request){request->name}, &list, &ignored) < 0)
        return;
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *service = &request->services[i];
        cleanup_free char *title = str_printf("%s.%s", request->name, service->name);
        if (!mode_is_job(service->spec.mode))
            advise(cli, title, &service->spec, &list, ask_images);
    }
}

int slot_advice_check_renew(struct cli *cli, struct err *err)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0)
        return err->code;
    if (status.level >= SLOT_DATA_LEVEL)
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "--renew-anon-volumes requires feature level %d: upgrade all nodes first",
                   SLOT_DATA_LEVEL);
}
