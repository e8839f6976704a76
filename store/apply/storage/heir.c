/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/storage/heir.h"

#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "store/level.h"
#include "store/storage/storage.h"
#include "store/storage/write_rule.h"

/* Returns the storage that @service has in common with the service @name of its stack, or NULL. */
static char *find_common_storage(struct store *store, const struct service *service,
                                 const char *name)
{
    cleanup_of(service) struct service other = {0};
    if (store_find_service(store, service->stack, name, &other) < 0 || other.removed)
        return NULL;
    return storage_same_written_by_both(volume_finder_of(store), &service->spec, &other.spec);
}

static bool takes_over(struct store *store, const struct deploy_service *given,
                       const struct service *service)
{
    const bool is_idle =
        service->stopped || (service->spec.replicas == 0 && !mode_is_global(service->spec.mode));
    if (!is_idle || spec_shares_storage(&service->spec) || spec_shares_storage(&given->spec))
        return false;
    cleanup_free char *after =
        storage_same_written_by_both(volume_finder_of(store), &service->spec, &given->spec);
    cleanup_free char *before = after ? find_common_storage(store, service, given->name) : NULL;
    return after && !before;
}

/* Forget all heirs of @service, or those that are gone. Returns true if it had any such. */
static bool forget_heirs(struct store *store, struct service *service, bool all)
{
    const size_t had = service->heirs_n;
    service->heirs_n = 0;
    for (size_t i = 0; i < had; i++) {
        cleanup_of(service) struct service heir = {0};
        if (all || store_find_service(store, service->stack, service->heirs[i], &heir) < 0)
            free(service->heirs[i]);
        else
            service->heirs[service->heirs_n++] = service->heirs[i];
    }
    return service->heirs_n < had;
}

void heir_note(struct apply *apply, const struct change_stack_deploy *change, bool is_named,
               struct service *service)
{
    if (store_level(apply->store) < WRITE_RULE_LEVEL)
        return;
    bool is_changed = forget_heirs(apply->store, service, is_named);
    for (size_t i = 0; i < change->services_n && !is_named; i++) {
        const struct deploy_service *given = &change->services[i];
        if (write_rule_is_heir(service, given->name) || !takes_over(apply->store, given, service))
            continue;
        LIST_ADD(service->heirs) = str_copy(given->name);
        is_changed = true;
    }
    if (is_changed)
        apply_put(apply, TABLE_SERVICE, service);
}

int heir_check(struct apply *apply, const struct service *service, struct err *err)
{
    for (size_t i = 0; i < service->heirs_n; i++) {
        cleanup_free char *storage = find_common_storage(apply->store, service, service->heirs[i]);
        if (!storage)
            continue;
        cleanup_free char *title = service_title(service);
        return err_set_reason(err, ERR_INVALID, REASON_SECOND_WRITER, title,
                              "%.30s has taken over %.60s; run 'wherry rm %.70s', or deploy a file "
                              "that has both services",
                              service->heirs[i], storage, title);
    }
    return 0;
}
