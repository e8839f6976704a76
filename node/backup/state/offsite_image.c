/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/offsite_image.h"

#include "base/base.h"
#include "runtime/image/image_fileset.h"
#include "runtime/image/image_layout.h"

static bool on_progress(void *cancel, const char *text)
{
    (void)text;
    return !cancel || !atomic_load((const atomic_bool *)cancel);
}

static bool is_usable(struct runtime *rt, const char *reference)
{
    struct image found = {0};
    struct err ignored;
    int rv = image_find(rt, reference, &found, &ignored);
    image_release(&found);
    return rv == 0;
}

bool offsite_image_is_here(struct runtime *rt, const struct offsite_image *image)
{
    if (image->is_files)
        return image_fileset_have(rt, image->item);
    return is_usable(rt, image->reference) || (!image->by_tag && is_usable(rt, image->item));
}

int offsite_image_save(struct runtime *rt, const struct offsite_image *image, const char *dir,
                       const atomic_bool *cancel, int64_t *ret_bytes, struct err *err)
{
    const struct image_listener listener = {image->reference, on_progress,
                                            (void *)(uintptr_t)cancel};
    if (image_layout_save(rt, image->reference, dir, &listener, ret_bytes, err) == 0)
        return 0;
    if (image->is_files)
        return err_wrap(err, "the deployed files %.19s", image->item);
    return err_wrap(err, "image %.100s", image->reference);
}

static int give_tag(struct runtime *rt, const char *name, const char *tag, struct err *err)
{
    cleanup_free char *tagged = NULL;
    if (!*str_or_empty(tag) || strchr(tag, '@') || is_usable(rt, tag))
        return 0;
    return image_tag(rt, name, tag, &tagged, err);
}

int offsite_image_load(struct runtime *rt, const char *dir, const char *tag,
                       const atomic_bool *cancel, struct err *err)
{
    const struct image_listener listener = {"image", on_progress, (void *)(uintptr_t)cancel};
    cleanup_free char *name = NULL;
    cleanup_free char *reference = NULL;
    if (image_layout_load(rt, dir, &listener, &name, &reference, err) < 0 ||
        give_tag(rt, name, reference, err) < 0 || give_tag(rt, name, tag, err) < 0)
        return err_wrap(err, "load the image");
    return 0;
}
