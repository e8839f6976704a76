/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/legacy/rollback_choice.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/task/run_once.h"

#include <sys/param.h>

static const struct revision_info *newest_of(const struct history_reply *history)
{
    return &history->revisions[history->revisions_n - 1];
}

/* The revision that the service had just before @at_ms, or NULL. */
static const struct revision_info *find_before(const struct history_reply *history, int64_t at_ms)
{
    const struct revision_info *found = NULL;
    for (size_t i = 0; i < history->revisions_n; i++)
        if (history->revisions[i].made_ms < at_ms)
            found = &history->revisions[i];
    return found;
}

/* The number of the revision that @revision is a copy of, directly or not, or else its own. */
static int64_t origin_of(const struct history_reply *history, const struct revision_info *revision)
{
    int64_t number = revision->revision;
    for (const struct revision_info *r = revision + 1; r-- > history->revisions;)
        if (r->revision == number && cause_rollback_target(r->cause) != 0)
            number = cause_rollback_target(r->cause);
    return number;
}

/* When the last deploy before @at_ms changed the service; 0: never. */
static int64_t last_deploy_ms(const struct history_reply *history, int64_t at_ms)
{
    int64_t last_ms = 0;
    for (size_t i = 0; i < history->revisions_n; i++)
        if (history->revisions[i].made_ms < at_ms &&
            str_equal(history->revisions[i].cause, CAUSE_DEPLOYED))
            last_ms = history->revisions[i].made_ms;
    return last_ms;
}

/* True if @failed was rolled back before @at_ms. A restart only tries the same release again. */
static bool was_undone(const struct history_reply *history, const struct revision_info *failed,
                       int64_t at_ms)
{
    for (const struct revision_info *r = failed + 1; r <= newest_of(history); r++)
        if (r->made_ms < at_ms && cause_rollback_target(r->cause) != 0)
            return true;
    return false;
}

/* When the service last got a revision that did not work, if it was still affected by that just
 * before @at_ms. Otherwise @at_ms. An automatic rollback does not make its deploy one that worked.
 * Where a person has rolled back a migration, the services that waited for it have the say. */
static int64_t failure_before(const struct history_reply *history, bool is_migration, int64_t at_ms,
                              int64_t deploy_ms)
{
    const struct revision_info *r = find_before(history, at_ms);
    if (r && r->unfinished && r->made_ms > 0)
        return r->made_ms;
    const struct revision_info *deployed = find_before(history, deploy_ms + 1);
    const bool has_failed = deployed && deployed->made_ms == deploy_ms && deployed->unfinished &&
                            !is_migration && was_undone(history, deployed, at_ms);
    return has_failed && deploy_ms > 0 ? deploy_ms : at_ms;
}

/* The moment just before which the services that go back last worked together. One that has been
 * broken for weeks, and that none of these deploys has changed, must not undo all that came since.
 */
static int64_t find_moment(const struct history_reply *histories, const struct service *services,
                           size_t n)
{
    int64_t at_ms = 0, before_ms;
    for (size_t i = 0; i < n; i++)
        at_ms = MAX(at_ms, last_deploy_ms(&histories[i], INT64_MAX));
    do {
        int64_t deploy_ms = 0;
        before_ms = at_ms;
        for (size_t i = 0; i < n; i++)
            deploy_ms = MAX(deploy_ms, last_deploy_ms(&histories[i], before_ms));
        for (size_t i = 0; i < n; i++)
            if (last_deploy_ms(&histories[i], INT64_MAX) >= before_ms)
                at_ms = MIN(at_ms, failure_before(&histories[i],
                                                  service_is_migration(&services[i], services, n),
                                                  before_ms, deploy_ms));
    } while (at_ms < before_ms);
    return at_ms;
}

/* The revision of the deploy that @revision goes back to, through rollbacks, restarts and the like.
 * NULL if that is no longer kept. */
static const struct revision_info *deploy_of(const struct history_reply *history,
                                             const struct revision_info *revision)
{
    int64_t number = revision->revision;
    for (size_t i = history->revisions_n; i-- > 0;) {
        const struct revision_info *r = &history->revisions[i];
        if (r->revision != number || number < 1)
            continue;
        if (str_equal(r->cause, CAUSE_DEPLOYED))
            return r;
        number = cause_rollback_target(r->cause) ?: number - 1;
    }
    return NULL;
}

/* Compare each of the @results, of which NULL ones do not count, with what the newest deploy among
 * them has left that service at. */
static void find_misfits(const struct history_reply *histories, size_t n,
                         const struct revision_info *const *results,
                         struct rollback_choice *choices)
{
    int64_t deploy_ms = 0;
    for (size_t i = 0; i < n; i++) {
        const struct revision_info *deployed =
            results[i] ? deploy_of(&histories[i], results[i]) : NULL;
        if (deployed && deployed->made_ms < INT64_MAX)
            deploy_ms = MAX(deploy_ms, deployed->made_ms);
    }
    for (size_t i = 0; i < n; i++) {
        const struct history_reply *history = &histories[i];
        const struct revision_info *then = find_before(history, deploy_ms + 1);
        if (!results[i])
            continue;
        if (str_ends(str_or_empty(results[i]->state), "paused"))
            choices[i].fit = ROLLBACK_STAYS_PAUSED;
        else if (then && deploy_of(history, then) != deploy_of(history, results[i]))
            choices[i].fit = ROLLBACK_OTHER_DEPLOY;
    }
}

/* As much of their rows as store/task/run_once.h reads. The new array borrows from @histories. */
static struct service *services_of(const struct history_reply *histories, size_t n)
{
    struct service *services = mem_alloc(n, sizeof(*services));
    for (size_t i = 0; i < n; i++) {
        char *dot = strchr(histories[i].name, '.');
        services[i].name = dot ? dot + 1 : histories[i].name;
        services[i].spec = newest_of(&histories[i])->spec;
    }
    return services;
}

int rollback_choice_make(const struct history_reply *histories, size_t n,
                         struct rollback_choice *ret_choices, struct err *err)
{
    for (size_t i = 0; i < n; i++)
        if (histories[i].revisions_n == 0 || !histories[i].name)
            return err_set(err, ERR_CORRUPT,
                           "cannot roll back: the node sent an empty history for a service");
    cleanup_free struct service *services = services_of(histories, n);
    const int64_t at_ms = find_moment(histories, services, n);
    cleanup_free const struct revision_info **results =
        mem_alloc(n, sizeof(struct revision_info *));
    for (size_t i = 0; i < n; i++) {
        const struct history_reply *history = &histories[i];
        const struct revision_info *then = find_before(history, at_ms);
        ret_choices[i] = (struct rollback_choice){0};
        if (run_once_applies_to_service(&services[i], &services[i].spec, services, n) ||
            (then && then->completed && spec_may_be_one_shot(&services[i].spec)))
            continue;
        if (last_deploy_ms(history, INT64_MAX) < at_ms ||
            (then && origin_of(history, then) == origin_of(history, newest_of(history)))) {
            results[i] = newest_of(history);
        } else if (then) {
            results[i] = then;
            ret_choices[i].revision = then->revision;
        } else if (history->revisions[0].revision <= 1) {
            ret_choices[i].fit = ROLLBACK_ADDED_LATER;
        } else {
            return err_set_reason(
                err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, history->name,
                "cannot roll back: the last deploy that worked is no longer in the history of "
                "%.100s; deploy the file that you want instead",
                history->name);
        }
    }
    find_misfits(histories, n, results, ret_choices);
    return 0;
}
