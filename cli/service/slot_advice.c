/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/slot_advice.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cluster/api/api.h"
#include "store/storage/datasets.h"
#include "store/storage/host_path.h"
#include "store/storage/per_replica.h"
#include "store/storage/slot_data.h"
#include "store/storage/storage.h"
#include "store/task/run_once.h"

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

static void add_path(struct slot_copy *paths, const char *path)
{
    if (!slot_copy_has(paths, path))
        LIST_ADD(paths->targets) = str_copy(path);
}

/* What the node has said about each image so far. Many services often share one. */
struct known_images {
    struct cli *cli;
    struct known_image {
        const char *name;
        bool exists;
        struct image_record record;
    } * list;
    size_t list_n;
};

static void known_images_release(struct known_images *images)
{
    for (size_t i = 0; i < images->list_n; i++)
        record_release(&image_record_type, &images->list[i].record);
    free(images->list);
}

/* Returns NULL if the node does not have the image. */
static const struct image_record *find_image(struct known_images *images, char *name)
{
    size_t i = 0;
    while (i < images->list_n && !str_equal(images->list[i].name, name))
        i++;
    if (i == images->list_n) {
        struct known_image image = {.name = name};
        image.exists = cli_call(images->cli, "image.inspect", &(struct image_request){.name = name},
                                &image.record, &(struct err){0}) == 0;
        LIST_ADD(images->list) = image;
    }
    return images->list[i].exists ? &images->list[i].record : NULL;
}

/* Append the image's VOLUMEs that get a volume. False if the node does not have the image. */
static bool add_of_image(struct known_images *images, const struct spec *spec,
                         struct slot_copy *paths)
{
    if (spec->lifecycle.fresh_volumes)
        return true;
    const struct image_record *image = find_image(images, spec->image);
    if (!image)
        return false;
    for (size_t i = 0; i < image->volumes_n; i++) {
        cleanup_free char *path = host_path_clean(image->volumes[i]);
        if (!mount_of(spec, path) && !is_in_tmpfs(spec, path))
            add_path(paths, path);
    }
    return true;
}

static bool is_anonymous(const struct mount_spec *mount)
{
    return mount && storage_of_mount(mount, NULL) == STORAGE_SLOT &&
           !*str_or_empty(mount->per_replica);
}

/* Append the paths at which the present tasks have volumes for the VOLUMEs of their image. */
static void add_of_tasks(const struct slot_list_reply *list, const char *title,
                         const struct spec *spec, struct slot_copy *paths)
{
    for (size_t i = 0; i < list->volumes_n; i++) {
        const struct slot_volume_info *volume = &list->volumes[i];
        if (str_equal(volume->service, title) && volume->used &&
            !per_replica_is_target(volume->target) && !mount_of(spec, volume->target) &&
            !is_in_tmpfs(spec, volume->target))
            add_path(paths, volume->target);
    }
}

/* A plan that could not be had has changes, but no items. */
static bool is_changed(const struct plan_reply *plan, const char *title)
{
    for (size_t i = 0; i < plan->items_n; i++) {
        const struct plan_item *item = &plan->items[i];
        if (str_equal(item->object, title) &&
            (str_equal(item->action, "create") || str_equal(item->action, "update")))
            return true;
    }
    return plan->changes && plan->items_n == 0;
}

/* True if a named volume of @spec makes its tasks wait for a lost node. */
static bool waits_for_volume(const struct deploy_request *request, const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        struct volume volume = {0}; /* borrows */
        for (size_t k = 0; k < request->own_volumes_n; k++) {
            const struct deploy_volume *own = &request->own_volumes[k];
            if (str_equal(own->name, spec->mounts[i].source))
                volume = (struct volume){
                    .options = own->options, .options_n = own->options_n, .copies = own->copies};
        }
        if (storage_of_mount(&spec->mounts[i], &volume) == STORAGE_VOLUME && volume.copies < 2)
            return true;
    }
    return false;
}

static void advise(struct known_images *images, const struct deploy_request *request,
                   const char *title, const struct spec *spec, const struct slot_list_reply *list,
                   bool ask_images)
{
    cleanup_of(slot_copy) struct slot_copy paths = {0};
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (is_anonymous(&spec->mounts[i]) && !spec->mounts[i].read_only)
            add_path(&paths, spec->mounts[i].target);
    if (spec->stateful.on)
        return;
    const bool knows_image =
        ask_images && paths.targets_n == 0 && add_of_image(images, spec, &paths);
    if (!knows_image && !spec->lifecycle.fresh_volumes)
        add_of_tasks(list, title, spec, &paths);
    for (size_t i = 0; i < paths.targets_n; i++)
        buf_printf(&text, "%s%s", i > 0 ? ", " : "", paths.targets[i]);
    if (text.len > 0 && slot_volumes_on_loss(spec) == ON_LOSS_START_EMPTY &&
        !waits_for_volume(request, spec))
        cli_warn(
            "%s keeps %s in an anonymous volume, and starts empty elsewhere if its node is "
            "lost; use a named volume for data that matters, or a tmpfs for data that does not",
            title, text.data);
    if (text.len > 0 && spec->update.order == ORDER_START_FIRST)
        cli_warn("%s stops its old task before starting the new one in an update (stop-first), "
                 "because two tasks must not write to %s at once",
                 title, text.data);
}

static bool is_awaited(const struct deploy_request *request, const char *name)
{
    for (size_t i = 0; i < request->services_n; i++)
        if (spec_awaits_completion(&request->services[i].spec, name))
            return true;
    return false;
}

void slot_advice_print(struct cli *cli, const struct deploy_request *request,
                       const struct plan_reply *plan, bool ask_images)
{
    cleanup_of(slot_list_reply) struct slot_list_reply list = {0};
    struct known_images images = {.cli = cli};
    struct err ignored;
    if (cli_call(cli, "slot.list", &(struct filter_request){request->name}, &list, &ignored) < 0)
        return;
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *service = &request->services[i];
        cleanup_free char *title = str_printf("%s.%s", request->name, service->name);
        const bool is_news =
            (!plan || is_changed(plan, title)) && !is_awaited(request, service->name);
        if (is_news && !mode_is_job(service->spec.mode))
            advise(&images, request, title, &service->spec, &list, ask_images);
    }
    known_images_release(&images);
}

/* If this node lacks the image, the volumes of the present tasks stand for its VOLUMEs. */
static bool writes_slot_volume(struct known_images *images, char *stack, const char *title,
                               const struct spec *spec)
{
    cleanup_of(slot_copy) struct slot_copy paths = {0};
    cleanup_of(slot_list_reply) struct slot_list_reply list = {0};
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (is_anonymous(&spec->mounts[i]) && !spec->mounts[i].read_only)
            return true;
    if (add_of_image(images, spec, &paths))
        return paths.targets_n > 0;
    cli_call(images->cli, "slot.list", &(struct filter_request){stack}, &list, &(struct err){0});
    add_of_tasks(&list, title, spec, &paths);
    return paths.targets_n > 0;
}

void slot_advice_print_writers(struct cli *cli, const struct deploy_request *request)
{
    struct known_images images = {.cli = cli};
    for (size_t i = 0; i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        cleanup_free char *title = str_printf("%s.%s", request->name, request->services[i].name);
        if (spec->update.order == ORDER_START_FIRST && !mode_is_job(spec->mode) &&
            !spec->stateful.on && spec_writes_storage(spec) &&
            !writes_slot_volume(&images, request->name, title, spec))
            cli_warn(
                "%s has 'order: start-first' and writable storage, so its old and new task "
                "both write to it during an update; remove 'order' unless the program allows that",
                title);
    }
    known_images_release(&images);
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
