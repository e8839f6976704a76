/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/image_prefetch.h"

#include "base/base.h"
#include "node/task/agent/task_container.h"
#include "store/spec/pre_start.h"

void image_prefetch_list(const struct spec *spec, struct spec **list, size_t *n)
{
    for (size_t step = 0; step <= spec->pre_start_n; step++) {
        const struct spec used = pre_start_image(spec, step);
        if (used.image)
            record_copy(&spec_type, &used, &ARRAY_ADD(*list, *n));
    }
}

static bool has_image(struct runtime *rt, const char *ref)
{
    struct image image = {0};
    struct err ignored;
    bool found = ref && image_find(rt, ref, &image, &ignored) == 0;
    image_release(&image);
    return found;
}

int image_prefetch(struct runtime *rt, const struct spec *spec, image_progress_cb progress,
                   void *arg, struct err *err)
{
    const struct image_pull_options options = {.platform = spec->platform,
                                               .peers_only = spec->pull_policy == PULL_NEVER ||
                                                             *str_or_empty(spec->built.source),
                                               .is_repeated = true,
                                               .progress = progress,
                                               .arg = arg};
    if (has_image(rt, task_container_image(spec)) ||
        has_image(rt, strstr(str_or_empty(spec->image_digest), "sha256:")))
        return 0;
    return image_pull_with(rt, task_container_image(spec), &options, err);
}
