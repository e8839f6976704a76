/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/cri_record.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/pod/record_file.h"
#include "runtime/cri/pod/table.h"

#define LABEL       "wherry.cri"
#define STATUS_FILE "cri-status.json"

enum {
    NS_PER_MS = 1000000,
};

void cri_record_label(const struct container_entry *entry, struct arena *arena,
                      struct container_spec *spec)
{
    const struct cri_container *c = &entry->container;
    cleanup_free char *text = record_file_text(
        json_pack("{s:s, s:s, s:I, s:s, s:o}", "id", c->id, "sandbox", c->sandbox->id, "created_ns",
                  (json_int_t)c->created_ns, "image_ref", entry->image_ref, "config",
                  record_file_message(&c->config->base)));
    spec->labels = arena_alloc(arena, sizeof(*spec->labels));
    spec->labels[0] = (struct pair){arena_string(arena, LABEL), arena_string(arena, text)};
    spec->labels_n = 1;
}

int cri_record_save_status(const struct container_entry *entry, bool durable, struct err *err)
{
    const struct cri_container_status *s = &entry->status;
    cleanup_arena struct arena arena = {0};
    CRI(ContainerStatus) *message = CRI_NEW(&arena, ContainerStatus);
    message->state = s->state;
    message->started_at = s->started_ms * NS_PER_MS;
    message->finished_at = s->finished_ms * NS_PER_MS;
    message->exit_code = s->exit_code;
    message->reason = arena_string(&arena, s->reason);
    message->message = arena_string(&arena, s->message);
    message->user = entry->user;
    CRI_SET(&arena, message->resources);
    message->resources->linux_ = entry->resources;
    cleanup_free char *text =
        record_file_text(json_pack("{s:o}", "status", record_file_message(&message->base)));
    cleanup_free char *path =
        container_file_path(entry->sandbox->pods->rt, entry->container.core_id, STATUS_FILE);
    return (durable ? file_write : file_write_fast)(path, text, strlen(text), 0600, err);
}

/* A file that is missing or that a power cut emptied says nothing: the core knows enough. */
static void load_status(struct container_entry *entry)
{
    cleanup_free char *path =
        container_file_path(entry->sandbox->pods->rt, entry->container.core_id, STATUS_FILE);
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, STORED_BYTES_MAX, &text, NULL) < 0)
        return;
    json_auto_t *record = record_file_parse(text.data, text.len, NULL);
    cleanup_arena struct arena arena = {0};
    const CRI(ContainerStatus) *message =
        record_file_get_message(record, "status", &arena, CRI_DESCRIPTOR(ContainerStatus));
    if (!message)
        return;
    struct cri_container_status *s = &entry->status;
    s->state = message->state == CRI_EXITED ? CRI_EXITED : CRI_CREATED;
    s->started_ms = message->started_at / NS_PER_MS;
    s->finished_ms = message->finished_at / NS_PER_MS;
    s->exit_code = message->exit_code;
    str_fill(s->reason, sizeof(s->reason), message->reason);
    str_fill(s->message, sizeof(s->message), message->message);
    entry->user = CRI_CLONE(&entry->arena, message->user);
    if (message->resources && message->resources->linux_)
        entry->resources = CRI_CLONE(&entry->resources_arena, message->resources->linux_);
}

int cri_record_load(struct cri_pods *pods, const char *core_id,
                    struct cri_container **ret_container, struct err *err)
{
    cleanup_record struct container_record core = {0};
    if (container_record_load(pods->rt, core_id, &core, err) < 0)
        return err->code;
    const char *text = str_or_empty(pair_get(core.spec.labels, core.spec.labels_n, LABEL));
    json_auto_t *record = record_file_parse(text, strlen(text), err);
    if (!record)
        return err_wrap(err, "its record");
    const char *id = record_file_get_text(record, "id"),
               *pod = record_file_get_text(record, "sandbox");
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    if (!table_id_is_valid(id) || !str_starts(id, core_id) || !table_id_is_valid(pod))
        return err_set(err, ERR_CORRUPT, "its record is corrupt");
    if (cri_sandbox_find(pods, pod, &sandbox, err) < 0)
        return err->code;
    struct container_entry *entry = container_entry_new(sandbox_entry_of(sandbox), id);
    cleanup_container struct cri_container *c = &entry->container;
    c->config =
        record_file_get_message(record, "config", &entry->arena, CRI_DESCRIPTOR(ContainerConfig));
    if (!c->config)
        return err_set(err, ERR_CORRUPT, "its record is corrupt");
    container_config_complete(&entry->arena, c->config);
    c->image_id = arena_string(&entry->arena, core.image_digest);
    c->log_path = arena_string(&entry->arena, core.spec.pod.log_path);
    c->created_ns = record_file_get_number(record, "created_ns");
    entry->image_ref = arena_string(&entry->arena, record_file_get_text(record, "image_ref"));
    entry->resources = c->config->linux_->resources;
    load_status(entry);
    *ret_container = steal(&c);
    return 0;
}
