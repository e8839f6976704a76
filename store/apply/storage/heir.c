/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/storage/heir.h"

#include "base/base.h"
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

static const char *find_heir(struct store *store, const struct change_stack_deploy *change,
                             const struct service *service)
{
    const bool is_idle =
        service->stopped || (service->spec.replicas == 0 && !mode_is_global(service->spec.mode));
    for (size_t i = 0; i < change->services_n && is_idle; i++) {
        const struct deploy_service *given = &change->services[i];
        if (spec_shares_storage(&service->spec) || spec_shares_storage(&given->spec))
            continue;
        cleanup_free char *after =
            storage_same_written_by_both(volume_finder_of(store), &service->spec, &given->spec);
        cleanup_free char *before = after ? find_common_storage(store, service, given->name) : NULL;
        if (after && !before)
            return given->name;
    }
    return service->heir;
}

void heir_note(struct apply *apply, const struct change_stack_deploy *change, bool is_named,
               struct service *service)
{
    if (store_level(apply->store) < WRITE_RULE_LEVEL)
        return;
    const char *heir = is_named ? NULL : find_heir(apply->store, change, service);
    if (str_equal(str_or_empty(heir), str_or_empty(service->heir)))
        return;
    cleanup_free char *former = service->heir;
    service->heir = str_copy(heir);
    apply_put(apply, TABLE_SERVICE, service);
}

int heir_check(struct apply *apply, const struct service *service, struct err *err)
{
    cleanup_free char *storage = *str_or_empty(service->heir)
                                     ? find_common_storage(apply->store, service, service->heir)
                                     : NULL;
    if (!storage)
        return 0;
    cleanup_free char *title = service_title(service);
    return err_set_reason(err, ERR_INVALID, REASON_SECOND_WRITER, title,
                          "%.30s has taken over %.60s; run 'wherry rm %.70s', or deploy a file "
                          "that has both services",
                          service->heir, storage, title);
}
