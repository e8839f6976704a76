/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a rollout, as the leader and operators set it.
 *
 *     UPDATING ⇄ PAUSED          UPDATING, PAUSED → DONE
 *     UPDATING, PAUSED → ROLLING_BACK: the stable spec becomes a new revision
 *     ROLLING_BACK ⇄ ROLLBACK_PAUSED     both → ROLLED_BACK
 */
#include "store/apply/apply.h"
#include "store/apply/service/apply_autoscale.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/deploy/apply_rollback.h"
#include "store/apply/network/dns_claims.h"
#include "store/apply/network/route_weights.h"
#include "store/apply/service/apply_sidecars.h"
#include "store/apply/service/deploy_hooks.h"
#include "store/apply/task/evidence.h"
#include "store/level.h"
#include "store/network/egress.h"
#include "store/network/route.h"
#include "store/spec/lifecycle.h"
#include "store/spec/sidecars.h"
#include "store/spec/spec_change.h"

enum {
    ROLLBACK_ADDRESSES_LEVEL = 12, /* before it, a service kept those of the newer revision */
};

static bool may_follow(enum rollout_state from, enum rollout_state to)
{
    switch (to) {
    case ROLLOUT_NONE:
        return false;
    case ROLLOUT_UPDATING:
        return from == ROLLOUT_PAUSED;
    case ROLLOUT_PAUSED:
        return from == ROLLOUT_UPDATING;
    case ROLLOUT_DONE:
    case ROLLOUT_ROLLING_BACK:
        return from == ROLLOUT_UPDATING || from == ROLLOUT_PAUSED ||
               (to == ROLLOUT_ROLLING_BACK && from == ROLLOUT_ROLLBACK_PAUSED);
    case ROLLOUT_ROLLBACK_PAUSED:
        return from == ROLLOUT_ROLLING_BACK;
    case ROLLOUT_ROLLED_BACK:
        return from == ROLLOUT_ROLLING_BACK || from == ROLLOUT_ROLLBACK_PAUSED;
    }
    return false;
}

/* --- a rollback below feature level 12; store/deploy/rollback.h has its successor ----------------
 */

/* A database does not go back to its old password with the image, so generated secrets keep their
 * newest value. A rollback that has nothing else to change is meant to undo a 'secret update', and
 * is the only way back to a value that nobody wrote down. With @always they are kept even then.
 * Returns whether they were. */
static bool keep_generated_secrets(struct apply *apply, const struct service *service, bool always,
                                   struct spec *old)
{
    cleanup_of(spec) struct spec spec;
    record_copy(&spec_type, old, &spec);
    for (size_t i = 0; i < spec.secrets_n; i++) {
        char **source = &spec.secrets[i].source;
        cleanup_free char *base = str_printf("%.*s", (int)strcspn(*source, "@"), *source);
        struct content *versions;
        size_t n;
        contents_versions(apply, CONTENT_SECRET, base, &versions, &n);
        if (n > 0 && versions[n - 1].generate > 0 &&
            str_equal(versions[n - 1].stack, service->stack)) {
            free(*source);
            *source = content_source(&versions[n - 1]);
        }
        record_free_list(&content_type, versions, n);
    }
    if (!always && spec_change_at(store_level(apply->store), &service->spec, &spec) <= SPEC_SCALED)
        return false;
    record_release(&spec_type, old);
    record_copy(&spec_type, &spec, old);
    return true;
}

/* *@keeps_secrets is keep_generated_secrets()'s @always, and then its result. With @renews, the
 * tasks are replaced even if the revision asks for the same ones. */
static int roll_back(struct apply *apply, struct service *service, int64_t revision,
                     const char *message, bool renews, bool *keeps_secrets, struct err *err)
{
    cleanup_of(spec) struct spec spec = {0};
    int rv = revision_spec(apply, service, revision, &spec, err);
    if (rv < 0)
        return rv;
    char cause[64];
    cleanup_free char *title = service_title(service);
    spec.replicas = service->spec.replicas;
    apply_autoscale_keep_count(apply, service, &spec);
    /* The revision's own count replaces the newer tasks too, but keeps those that still run it. */
    if (!renews || spec.restarts == service->spec.restarts)
        spec.restarts = service->spec.restarts + (renews && !spec_replaces(&service->spec, &spec));
    while (spec.lifecycle.awaited_hooks_n > 0) /* they belong to a deploy that is over */
        free(spec.lifecycle.awaited_hooks[--spec.lifecycle.awaited_hooks_n]);
    /* Like the count, it says how the service is scaled now. */
    spec.sidecar = service->spec.sidecar && str_equal(spec.network_of, service->spec.network_of) &&
                   !*str_or_empty(spec.network_stack);
    route_weights_keep(apply, service, &spec);
    *keeps_secrets = keep_generated_secrets(apply, service, *keeps_secrets, &spec);
    snprintf(cause, sizeof(cause), CAUSE_ROLLED_BACK "%" PRId64, revision);
    int64_t before = service->revision;
    cleanup_free char *web_ports = store_web_port_owner(apply->store);
    service_drop_ports(apply, service->id);
    bool changed = service_revise(apply, service, &spec, cause);
    rv = service_claim_ports(apply, service, err);
    if (rv == 0)
        rv = store_level(apply->store) >= ROLLBACK_ADDRESSES_LEVEL
                 ? service_settle_addresses(apply, service, err)
                 : service_settle_name_addresses(apply, service, err);
    if (rv == 0)
        rv = egress_check_services(apply->store, service, 1, err);
    if (rv == 0)
        rv = web_ports_check(apply, web_ports, err);
    if (rv < 0)
        return rv;
    if (!changed || service->revision == before)
        return err_set_reason(err, ERR_INVALID, REASON_REVISION_IS_CURRENT, title,
                              "service %s is already at revision %" PRId64 "", title, revision);
    dns_claims_take(apply, service);
    apply_rollback_mark(apply, service,
                        &(struct deploy_rollback){.message = (char *)(uintptr_t)message});
    return 0;
}

int service_roll_back(struct apply *apply, struct service *service, int64_t revision,
                      const char *message, struct err *err)
{
    struct sidecars sidecars = sidecars_of(apply->store, service);
    cleanup_free int64_t *revisions = mem_alloc(sidecars.n, sizeof(*revisions));
    bool renews = false;
    for (size_t i = 0; i < sidecars.n; i++) {
        const struct service *sidecar = &sidecars.items[i];
        cleanup_of(spec) struct spec spec = {0};
        struct err ignored;
        revisions[i] = sidecar_revision_with(apply->store, sidecar, service, revision);
        renews |= spec_needs_sidecar(&service->spec, sidecar->name) &&
                  revision_spec(apply, sidecar, revisions[i], &spec, &ignored) == 0 &&
                  spec_replaces(&sidecar->spec, &spec);
    }
    bool keeps_secrets = false;
    int rv = roll_back(apply, service, revision, message, renews, &keeps_secrets, err);
    for (size_t i = 0; i < sidecars.n && rv == 0; i++) {
        bool keeps = keeps_secrets;
        struct err why = {0};
        if (revisions[i] != 0 &&
            roll_back(apply, &sidecars.items[i], revisions[i], message, false, &keeps, &why) < 0 &&
            why.reason != REASON_REVISION_IS_CURRENT)
            rv = err_set_from(err, &why, why.code, "%s", why.msg);
    }
    if (rv == 0) /* the revision may have other limits for autoscaling */
        apply_sidecars_follow_count(apply, service);
    if (rv == 0) {
        depends_on_rollback(apply, service);
        deploy_hooks_on_rollback(apply, service);
    }
    sidecars_release(&sidecars);
    return rv;
}

/* --- the state of a rollout ------------------------------------------------------------------- */

static int set_rollout(struct apply *apply, struct service *service,
                       const struct change_rollout_set *change, struct err *err)
{
    cleanup_free char *title = service_title(service);
    const char *message = str_or_empty(change->message);
    if (service->removed)
        return err_set(err, ERR_NOTFOUND, "service %s is being removed", title);
    if (service->revision != change->revision)
        return err_set(err, ERR_CONFLICT, "service %s is at revision %" PRId64 ", not %" PRId64,
                       title, service->revision, change->revision);
    if (!may_follow(service->rollout, change->state))
        return err_set(err, ERR_CONFLICT, "service %s: its rollout is %s and cannot be %s", title,
                       rollout_state_names[service->rollout], rollout_state_names[change->state]);
    bool back =
        change->state == ROLLOUT_ROLLING_BACK && service->rollout != ROLLOUT_ROLLBACK_PAUSED;
    cleanup_free char *refusal = NULL;
    struct err why;
    if (back && store_level(apply->store) < DEPLOY_RECORD_LEVEL)
        return service_roll_back(apply, service, service->stable_revision, message, err);
    if (back && apply_rollback_automatic(apply, service, message, &why) == 0)
        return 0;
    if (back) /* or the leader would ask for it again and again */
        message = refusal = str_printf("%s; it cannot be rolled back: %s", message, why.msg);
    service->rollout = back ? ROLLOUT_PAUSED : change->state;
    service->rollout_ms = apply_clock_ms(apply);
    bool over = change->state == ROLLOUT_ROLLED_BACK || change->state == ROLLOUT_DONE;
    if (over)
        evidence_on_rolled_out(apply, service);
    if (!over || *message) {
        free(service->rollout_message);
        service->rollout_message = str_copy(message);
    }
    apply_put(apply, TABLE_SERVICE, service);
    apply_event_as(apply,
                   service->rollout == ROLLOUT_PAUSED || service->rollout == ROLLOUT_ROLLBACK_PAUSED
                       ? EVENT_WARNING
                       : EVENT_INFO,
                   "service", title, "rollout of revision %" PRId64 ": %s%s%.150s",
                   service->revision, rollout_state_names[service->rollout], *message ? ": " : "",
                   message);
    return 0;
}

int apply_rollout_set(struct apply *apply, const struct change_rollout_set *change, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (store_get(apply->store, TABLE_SERVICE, change->service_id, &service) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, NULL,
                              "service %" PRId64 " does not exist", change->service_id);
    apply->made = service.id;
    return set_rollout(apply, &service, change, err);
}
