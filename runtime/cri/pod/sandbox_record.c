/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox_record.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/cri/pod/record_file.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_guest.h"
#include "runtime/cri/pod/table.h"

#include <errno.h>
#include <unistd.h>

static char *record_path(const struct sandbox_entry *entry)
{
    return str_printf("%s/%s" SANDBOX_RECORD_SUFFIX, entry->pods->records_dir, entry->sandbox.id);
}

int sandbox_record_save(const struct sandbox_entry *entry, struct err *err)
{
    const struct cri_sandbox *s = &entry->sandbox;
    json_t *record = json_pack(
        "{s:I, s:s, s:s, s:b, s:b, s:s, s:s, s:b, s:b, s:O*, s:o}", "created_ns",
        (json_int_t)s->created_ns, "handler", s->handler, "runtime", entry->runtime, "isolated",
        s->isolated, "has_guest", entry->guest != NULL, "netns", s->netns, "cgroup", s->cgroup,
        "owns_cgroup", entry->owns_cgroup, "complete", entry->complete, "network", entry->network,
        "config", record_file_message(&s->config->base));
    if (!record)
        return err_set(err, ERR_INVALID,
                       "cannot save the pod sandbox: one of its paths is not valid UTF-8");
    cleanup_free char *text = record_file_text(record);
    cleanup_free char *path = record_path(entry);
    if (strlen(text) > STORED_BYTES_MAX)
        return err_set(err, ERR_TOOBIG, "the sandbox's record is too large (limit %d MiB) to store",
                       STORED_BYTES_MAX >> 20);
    return file_write(path, text, strlen(text), 0600, err);
}

int sandbox_record_remove(const struct sandbox_entry *entry, struct err *err)
{
    cleanup_free char *path = record_path(entry);
    if (unlink(path) < 0 && errno != ENOENT)
        return err_errno(err, errno, "remove %s", path);
    return file_sync_parent(path, err);
}

int sandbox_record_load(struct sandbox_entry *entry, struct err *err)
{
    struct cri_sandbox *s = &entry->sandbox;
    struct arena *arena = &entry->arena;
    cleanup_free char *path = record_path(entry);
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, STORED_BYTES_MAX, &text, err) < 0)
        return err->code;
    json_auto_t *record = record_file_parse(text.data, text.len, err);
    if (!record)
        return err_wrap(err, "%s", path);
    s->config = record_file_get_message(record, "config", arena, CRI_DESCRIPTOR(PodSandboxConfig));
    if (!s->config || *record_file_get_text(record, "cgroup") != '/')
        return err_set(err, ERR_CORRUPT, "%s: the stored data is corrupt", path);
    sandbox_config_complete(arena, s->config);
    s->created_ns = record_file_get_number(record, "created_ns");
    s->handler = arena_string(arena, record_file_get_text(record, "handler"));
    s->isolated = json_is_true(json_object_get(record, "isolated"));
    if (json_is_true(json_object_get(record, "has_guest")))
        sandbox_guest_assign(entry);
    s->netns = arena_string(arena, record_file_get_text(record, "netns"));
    s->cgroup = arena_string(arena, record_file_get_text(record, "cgroup"));
    entry->runtime = arena_string(arena, record_file_get_text(record, "runtime"));
    entry->owns_cgroup = json_is_true(json_object_get(record, "owns_cgroup"));
    entry->complete = json_is_true(json_object_get(record, "complete"));
    entry->network = json_incref(json_object_get(record, "network"));
    cni_result_addresses(json_object_get(entry->network, "result"), &entry->addresses, NULL);
    return 0;
}
