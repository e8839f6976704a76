/* SPDX-License-Identifier: Apache-2.0 */
#include "store/secret/sealed_value.h"

#include "base/base.h"
#include "base/list.h"

enum {
    SEAL_OVERHEAD_MAX = 64, /* bytes, for the nonce and the tag */
};

/* Each list of a change has a record of its own, because released nodes read and write those. */

/* --- passwords of registries ------------------------------------------------------------------ */

static char *name_password(const void *row)
{
    return str_copy(((const struct registry *)row)->name);
}

static void add_password(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct registry *registry = row;
    LIST_ADD(change->registries) = (struct resealed){registry->id, registry->modified_index, value};
}

static const struct sealed *find_password(const struct change_key_set *change, const void *row)
{
    const struct registry *registry = row;
    for (size_t i = 0; i < change->registries_n; i++) {
        const struct resealed *r = &change->registries[i];
        if (r->registry_id == registry->id && r->expected_index == registry->modified_index &&
            r->password.data.len > 0 &&
            r->password.data.len <= REGISTRY_PASSWORD_MAX + SEAL_OVERHEAD_MAX)
            return &r->password;
    }
    return NULL;
}

/* --- keys of secrets -------------------------------------------------------------------------- */

static char *name_secret_key(const void *row)
{
    return content_source(row);
}

static void add_secret_key(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct content *secret = row;
    LIST_ADD(change->contents) = (struct content_key){secret->id, value};
}

/* --- the site key ----------------------------------------------------------------------------- */

static char *name_site_key(const void *row)
{
    (void)row;
    return str_copy("");
}

static void add_site_key(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct issuer *issuer = row;
    change->issuer_index = issuer->modified_index;
    change->site_key = value;
}

static const struct sealed *find_site_key(const struct change_key_set *change, const void *row)
{
    const struct issuer *issuer = row;
    const bool has =
        change->issuer_index == issuer->modified_index && change->site_key.data.len > 0;
    return has ? &change->site_key : NULL;
}

/* --- addresses of notifiers ------------------------------------------------------------------- */

static char *name_address(const void *row)
{
    return str_copy(((const struct notifier *)row)->name);
}

static void add_address(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct notifier *notifier = row;
    LIST_ADD(change->notifiers) =
        (struct notifier_resealed){notifier->id, notifier->modified_index, value};
}

static const struct sealed *find_address(const struct change_key_set *change, const void *row)
{
    const struct notifier *notifier = row;
    for (size_t i = 0; i < change->notifiers_n; i++) {
        const struct notifier_resealed *r = &change->notifiers[i];
        if (r->notifier_id == notifier->id && r->expected_index == notifier->modified_index)
            return &r->address;
    }
    return NULL;
}

/* --- credentials of git sources --------------------------------------------------------------- */

static char *name_credentials(const void *row)
{
    return str_copy(((const struct git_source *)row)->name);
}

static void add_credentials(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct git_source *source = row;
    struct git_resealed resealed = {.source_id = source->id, .credentials = value};
    bytes_set(&resealed.before, source->credentials.data.data, source->credentials.data.len);
    LIST_ADD(change->git_sources) = resealed;
}

static const struct sealed *find_credentials(const struct change_key_set *change, const void *row)
{
    const struct git_source *source = row;
    for (size_t i = 0; i < change->git_sources_n; i++) {
        const struct git_resealed *r = &change->git_sources[i];
        if (r->source_id == source->id && r->before.len == source->credentials.data.len &&
            memcmp(r->before.data, source->credentials.data.data, r->before.len) == 0)
            return &r->credentials;
    }
    return NULL;
}

static void clear_credentials(void *row)
{
    struct git_source *source = row;
    free(steal(&source->public_key));
    source->has_key = source->has_token = source->has_webhook = false;
}

/* --- access to backup targets ----------------------------------------------------------------- */

static char *name_access(const void *row)
{
    return str_copy(((const struct offsite_target *)row)->name);
}

static void add_access(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct offsite_target *target = row;
    struct offsite_resealed resealed = {.target_id = target->id, .access = value};
    record_copy(&sealed_type, &target->access, &resealed.before);
    LIST_ADD(change->targets) = resealed;
}

static const struct sealed *find_access(const struct change_key_set *change, const void *row)
{
    const struct offsite_target *target = row;
    for (size_t i = 0; i < change->targets_n; i++) {
        const struct offsite_resealed *r = &change->targets[i];
        if (r->target_id == target->id && record_equal(&sealed_type, &r->before, &target->access))
            return &r->access;
    }
    return NULL;
}

/* --- keys of stored projects ------------------------------------------------------------------ */

static char *name_project_key(const void *row)
{
    return str_copy(((const struct stack *)row)->name);
}

static void add_project_key(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct stack *stack = row;
    LIST_ADD(change->projects) = (struct project_key){stack->id, stack->revision, value};
}

static const struct sealed *find_project_key(const struct change_key_set *change, const void *row)
{
    const struct stack *stack = row;
    for (size_t i = 0; i < change->projects_n; i++) {
        const struct project_key *r = &change->projects[i];
        if (r->stack_id == stack->id && r->revision == stack->revision)
            return &r->key;
    }
    return NULL;
}

static void clear_project(void *row)
{
    record_release(&sealed_project_type, &((struct stack *)row)->stored);
}

/* --- keys of the files of recorded deploys ---------------------------------------------------- */

static char *name_record_key(const void *row)
{
    return str_copy(((const struct deploy_record *)row)->stack);
}

static void add_record_key(struct change_key_set *change, const void *row, struct sealed value)
{
    const struct deploy_record *record = row;
    struct record_key resealed = {.key = value};
    record_copy(&sealed_type, &record->files.stored.key, &resealed.before);
    LIST_ADD(change->records) = resealed;
}

static const struct sealed *find_record_key(const struct change_key_set *change, const void *row)
{
    const struct deploy_record *record = row;
    for (size_t i = 0; i < change->records_n; i++) {
        const struct record_key *r = &change->records[i];
        if (record_equal(&sealed_type, &r->before, &record->files.stored.key))
            return &r->key;
    }
    return NULL;
}

static void clear_record_files(void *row)
{
    record_release(&sealed_project_type, &((struct deploy_record *)row)->files.stored);
}

/* --- the table -------------------------------------------------------------------------------- */

/* clang-format off */
const struct sealed_value sealed_values[SEALED_KINDS] = {
    [SEALED_REGISTRY_PASSWORD] = {
        TABLE_REGISTRY, offsetof(struct registry, password), "registry", "registry",
        .remedy = "run 'wherry image registry logout' for it first",
        .name = name_password, .add = add_password, .find = find_password},
    [SEALED_SECRET_KEY] = {
        TABLE_CONTENT, offsetof(struct content, key), "secret key", "secret",
        .is_restored = true, .name = name_secret_key, .add = add_secret_key},
    [SEALED_SITE_KEY] = {
        TABLE_ISSUER, offsetof(struct issuer, key), "site key", "the site key",
        .remedy = "the state is damaged", .is_restored = true,
        .name = name_site_key, .add = add_site_key, .find = find_site_key},
    [SEALED_NOTIFIER_ADDRESS] = {
        TABLE_NOTIFIER, offsetof(struct notifier, address), "notifier", "notifier",
        .rewrites_empty = true, .name = name_address, .add = add_address, .find = find_address},
    [SEALED_GIT_CREDENTIALS] = {
        TABLE_GIT_SOURCE, offsetof(struct git_source, credentials), "git source", "git source",
        .name = name_credentials, .add = add_credentials, .find = find_credentials,
        .clear = clear_credentials},
    [SEALED_TARGET_ACCESS] = {
        TABLE_OFFSITE_TARGET, offsetof(struct offsite_target, access), "backup target",
        "backup target",
        .rewrites_empty = true, .name = name_access, .add = add_access, .find = find_access},
    [SEALED_PROJECT_KEY] = {
        TABLE_STACK, offsetof(struct stack, stored.key), "project key", "stack",
        .is_dispensable = true, .is_restored = true,
        .name = name_project_key, .add = add_project_key, .find = find_project_key,
        .clear = clear_project},
    /* It has the same label, because the migration to records cannot encrypt. */
    [SEALED_RECORD_KEY] = {
        TABLE_DEPLOY_RECORD, offsetof(struct deploy_record, files.stored.key), "project key",
        "stack", .is_dispensable = true, .lists_lost = true, .is_restored = true,
        .name = name_record_key, .add = add_record_key, .find = find_record_key,
        .clear = clear_record_files},
};
/* clang-format on */

struct sealed *sealed_value_of(const struct sealed_value *kind, void *row)
{
    return (struct sealed *)(void *)((char *)row + kind->offset);
}

void sealed_value_drop(const struct sealed_value *kind, void *row)
{
    record_release(&sealed_type, sealed_value_of(kind, row));
    if (kind->clear)
        kind->clear(row);
}
