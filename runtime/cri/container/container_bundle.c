/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/container_bundle.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/json_path.h"
#include "runtime/common/internal.h"

enum {
    BUNDLE_BYTES_MAX = 16 << 20,
};

bool container_bundle_read(const struct runtime *rt, const char *core_id, struct buf *out)
{
    cleanup_free char *dir = container_state_dir(rt, core_id);
    cleanup_free char *path = str_printf("%s/config.json", dir);
    return file_read(path, BUNDLE_BYTES_MAX, out, NULL) == 0 && out->len > 0;
}

CRI(ContainerUser) *container_user_read(const struct runtime *rt, const char *core_id,
                                        struct arena *arena)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (!container_bundle_read(rt, core_id, &text))
        return NULL;
    /* An unlimited rlimit does not fit a JSON integer of jansson. */
    json_auto_t *bundle = json_loadb(text.data, text.len, JSON_DECODE_INT_AS_REAL, NULL);
    const json_t *given = json_path_get(bundle, "process.user", 0, NULL);
    const json_t *groups = json_object_get(given, "additionalGids");
    if (!given)
        return NULL;
    CRI(ContainerUser) *user = CRI_NEW(arena, ContainerUser);
    CRI(LinuxContainerUser) *ids = CRI_SET(arena, user->linux_);
    ids->uid = (int64_t)json_number_value(json_object_get(given, "uid"));
    ids->gid = (int64_t)json_number_value(json_object_get(given, "gid"));
    for (size_t i = 0; i < json_array_size(groups); i++)
        CRI_APPEND(arena, ids, supplemental_groups,
                   (int64_t)json_number_value(json_array_get(groups, i)));
    return user;
}
