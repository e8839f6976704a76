/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/audit/audit_action.h"

#include "base/base.h"
#include "node/api/audit/audit_queue.h"
#include "node/cluster/call/call.h"
#include "node/common/daemon.h"
#include "node/task/standalone/standalone.h"

const struct audit_rule audit_rules[] = {
    {"exec.start", .text = "privileged command started", .only = "privileged"},
    {"exec.start", .text = "command started"},
    {"attach.start", .text = "attached"},
    {"port.connect", .text = "connected to port", .detail = "port", .only = "port"},
    {"container.copy_in", .text = "files copied to", .detail = "path"},
    {"container.copy_out", .text = "files copied from", .detail = "path"},
    {"container.commit", .text = "committed as an image", .detail = "name"},
    {"container.checkpoint", .text = "checkpoint started", .detail = "name"},
    {"container.signal", .text = "was sent signal", .detail = "signal"},
    {"container.pause", .text = "paused"},
    {"container.resume", .text = "resumed"},
    {"container.update", .text = "limits changed"},
    {"container.create", "container", "container", .text = "created"},
    {"container.start", .text = "started"},
    {"container.stop", .text = "restarted", .only = "restart"},
    {"container.stop", .text = "stopped"},
    {"container.remove", .text = "removed"},
    {"service.halt", .text = "tasks stopped for lack of disk space:", .detail = "services"},

    {"volume.create", "volume", "volume", .text = "directory created"},
    {"volume.remove", "volume", "volume", .text = "data removed"},
    {"volume.pack", "volume", "volume", .text = "exported"},
    {"volume.read", "volume", "volume", .text = "downloaded", .detail = "path", .unless = "stamp"},
    {"volume.unpack", "volume", "volume", .text = "imported"},
    {"volume.start_empty", "volume", "name", .text = "data abandoned"},
    {"volume.prune", .text = "volumes pruned", .unless = "dry_run"},
    {"snapshot.create", "volume", "volume", .text = "snapshot created", .detail = "name"},
    {"snapshot.remove", "volume", "volume", .text = "snapshot removed", .detail = "name"},
    {"snapshot.restore", "volume", "volume", .text = "snapshot restored", .detail = "name"},

    {"image.load", "image", "name", .text = "image load started"},
    {"image.pull", "image", "name", .text = "pull started"},
    {"image.push", "image", "name", .text = "push started"},
    {"image.remove", "image", "name", .text = "removed"},
    {"image.tag", "image", "name", .text = "tagged from", .detail = "image"},
    {"image.save", "image", "names", .text = "exported", .unless = "id"},
    {"image.prune", .text = "images pruned", .unless = "dry_run"},
    {"image.check", .text = "image repair started", .only = "repair"},
    {"build.start", "stack", "order.stack", .text = "build started for", .detail = "order.image"},
    {"stack.cancel", "stack", "stack", .text = "builds and deploy canceled"},
    {"build.read", .text = "build canceled", .detail = "id", .only = "cancel"},

    {"lock.key", .text = "unlock key read"},
    {"offsite.key", .text = "recovery key read"},
    {"issuer.key", .text = "key of the sites' certificates read"},
    {"age.unwrap", .text = "sops file decrypted"},
    {"stack.files", "stack", "name", .text = "files of a deploy read"},
    {"backup.read", .text = "backup of the state downloaded", .unless = "id"},
    {"offsite.download", "volume", "volume", .text = "backup downloaded", .detail = "path"},

    {"lock.open", .text = "unlocked"},
    {"node.repair", .text = "repair started"},
    {"cluster.connect", .text = "connected to", .detail = "address"},
    {"docker.link", .text = "Docker socket linked", .detail = "path"},
    {"notify.test", "cluster", "name", .text = "test notification sent"},
    {0},
};

/* --- the request ------------------------------------------------------------------------------ */

/* Find the field at @path, and move *@record to the record that has it. */
static const struct field *find_field(const struct record_type *type, const char **record,
                                      const char *path)
{
    const size_t n = strcspn(path, ".");
    const struct field *f = type->fields;
    while (strncmp(f->name, path, n) != 0 || f->name[n] != '\0') {
        f++;
        check(f < type->fields + type->fields_n);
    }
    if (path[n] == '\0')
        return f;
    *record += f->offset;
    return find_field(f->type, record, path + n + 1);
}

static bool is_set(const struct record_type *type, const char *record, const char *path)
{
    const struct field *f = find_field(type, &record, path);
    return !record_field_is_empty(f, record);
}

/* Append the field to @out, after a space if that has text already. */
static void add_field(const struct record_type *type, const char *record, const char *path,
                      struct buf *out)
{
    const struct field *f = find_field(type, &record, path);
    const void *value = record + f->offset;
    check(!f->secret);
    if (record_field_is_empty(f, record))
        return;
    buf_puts(out, out->len > 0 ? " " : "");
    if (f->kind == FIELD_KIND_INT) {
        buf_printf(out, "%" PRId64, *(const int64_t *)value);
    } else if (f->kind == FIELD_KIND_STRING) {
        buf_printf(out, "%.*s", AUDIT_TEXT_SIZE, *(char *const *)value);
    } else {
        check(f->kind == FIELD_KIND_STRINGS);
        char *const *items = *(char **const *)value;
        const size_t n = *(const size_t *)(const void *)(record + f->count_offset);
        for (size_t i = 0; i < n && out->len < AUDIT_TEXT_SIZE; i++)
            buf_printf(out, "%s%.*s", i > 0 ? ", " : "", AUDIT_TEXT_SIZE, str_or_empty(items[i]));
    }
}

/* The caller chose these bytes, and terminals and logs will show them. */
static void fill_printable(char *out, size_t size, const struct buf *text)
{
    str_fill(out, size, str_or_empty(text->data));
    for (unsigned char *c = (unsigned char *)out; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
}

static bool applies(const struct audit_rule *rule, const struct verb *verb, const void *request)
{
    return strcmp(rule->method, verb->name) == 0 &&
           (!rule->only || is_set(verb->request, request, rule->only)) &&
           (!rule->unless || !is_set(verb->request, request, rule->unless));
}

struct audit_action *audit_action_new(const struct verb *verb, const void *request)
{
    const struct audit_rule *rule = audit_rules;
    while (rule->method && !applies(rule, verb, request))
        rule++;
    if (!rule->method)
        return NULL;
    cleanup_buf struct buf object = BUF_INIT, text = BUF_INIT;
    buf_puts(&text, rule->text);
    if (rule->object)
        add_field(verb->request, request, rule->object, &object);
    if (rule->detail)
        add_field(verb->request, request, rule->detail, &text);
    struct audit_action *action = mem_alloc(1, sizeof(*action));
    action->rule = rule;
    fill_printable(action->object, sizeof(action->object), &object);
    fill_printable(action->text, sizeof(action->text), &text);
    return action;
}

/* --- the entry -------------------------------------------------------------------------------- */

/* Only the tasks of stacks get the kind "task", whose object tells who may see the entry. */
static void name_container(struct store *store, const char *id, struct event *event)
{
    cleanup_of(task) struct task task = {0};
    cleanup_of(spec) struct spec spec = {0};
    const bool is_task =
        id[0] == 't' && store_get(store, TABLE_TASK, strtoll(id + 1, NULL, 10), &task) == 0;
    if (is_task && !(store_task_spec(store, &task, &spec) == 0 && spec_is_standalone(&spec))) {
        event->kind = str_copy("task");
        event->object = str_printf("%s.%s.%" PRId64, task.stack, task.service, task.slot);
        return;
    }
    const char *name = is_task ? spec.solo.name : standalone_is_id(id) ? id + strlen("c-") : id;
    event->kind = str_copy("container");
    event->object = str_printf("%.*s", AUDIT_TEXT_SIZE - 1, str_or_empty(name));
}

void audit_action_record(const struct api_call *c)
{
    const struct audit_action *action = c->action;
    struct daemon *d = c->daemon;
    if (!action || c->handed_on || !*c->caller.name || !d->store)
        return;
    cleanup_of(event) struct event event = {.at_ms = daemon_now_ms(d)};
    author_set(&event.author, c->caller.name, NULL);
    if (!action->rule->kind && *c->container) {
        name_container(d->store, c->container, &event);
    } else {
        event.kind = str_copy(*action->object ? action->rule->kind : "node");
        event.object = str_copy(*action->object ? action->object : d->name);
    }
    event.text = str_equal(event.kind, "node") ? str_copy(action->text)
                                               : str_printf("%s on %.63s", action->text, d->name);
    audit_queue_add(d, &event);
}
