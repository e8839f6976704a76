/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/rescue.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/target_encryption.h"

static char *name_of(const struct claim *claim)
{
    return str_printf("%.50s-rescue", claim->target.name);
}

bool rescue_is_possible(const struct claim *claim)
{
    struct store *store = claim->daemon->store;
    cleanup_of(offsite_target) struct offsite_target other = {0};
    cleanup_free char *name = name_of(claim);
    cleanup_free char *url = offsite_rescue_url(&claim->target);
    return url && !claim->target.damage.rescued && !offsite_has_rescue(store, &claim->target) &&
           store_count(store, TABLE_OFFSITE_TARGET) < OFFSITE_TARGETS_MAX &&
           store_find(store, TABLE_OFFSITE_TARGET, name, &other) < 0;
}

int rescue_create(const struct claim *claim, char ret_id[RESTIC_ID_SIZE], struct err *err)
{
    cleanup_free char *url = offsite_rescue_url(&claim->target);
    struct restic r = claim->repository->restic;
    struct offsite_access access = *r.access; /* borrows */
    bool created;
    access.url = url;
    r.access = &access;
    return restic_open(&r, ret_id, &created, err);
}

static void on_added(void *arg, const struct change_result *result)
{
    (void)arg;
    if (result->err.code != 0)
        log_warn("backup", "cannot add a rescue target: %s", result->err.msg);
}

void rescue_add(const struct claim *claim, const char *id)
{
    struct daemon *d = claim->daemon;
    cleanup_of(change_offsite_set) struct change_offsite_set change = {0};
    struct offsite_target *target = &change.target;
    struct offsite_access access = *claim->repository->restic.access; /* borrows */
    const struct seal_key *key;
    struct change_result refused = {0};
    if (!rescue_is_possible(claim)) /* a user has added a target meanwhile */
        return;
    if (keys_current(d->trust->keys, &key, &refused.err) < 0) {
        on_added(NULL, &refused);
        return;
    }
    target->name = name_of(claim);
    target->url = access.url = offsite_rescue_url(&claim->target);
    target->repository_id = str_copy(id);
    record_copy(&offsite_settings_type, &claim->target.settings, &target->settings);
    target_encryption_seal(key, target->name, &access, &target->access);
    propose_change(d->member->propose, CHANGE_OFFSITE_SET, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_added, NULL);
}
