/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/image_survey.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/pins.h"
#include "node/plan/plan_facts.h"
#include "node/plan/stack_comparison.h"
#include "runtime/image/image_newer.h"

struct image_survey {
    struct daemon *daemon;
    struct plan_facts *facts;
    struct survey_request request;
    struct survey_reply reply;
    int64_t until_ms;
    void (*cb)(void *arg);
    void *arg;
};

static bool has_written_files(struct store *store, const struct plan_facts *facts,
                              const struct service *service)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= plan_facts_written(facts, &tasks[i]) != NULL;
    record_free_list(&task_type, tasks, n);
    return found;
}

static bool depends_on_volumes(struct store *store, const struct plan_facts *facts,
                               const struct service *old)
{
    const struct surveyed_image *image = plan_facts_any_image(facts, &old->spec);
    return image && (image->volumes_n > 0 || has_written_files(store, facts, old));
}

static void ask_registries(void *arg)
{
    struct image_survey *s = arg;
    for (size_t i = 0; i < s->request.images_n; i++) {
        struct surveyed_image found = {0};
        struct image_ref ref;
        struct err err;
        if (image_ref_parse(s->request.images[i], &ref, &err) < 0 ||
            image_declared_volumes(s->daemon->runtime, &ref, &s->daemon->giving_up, s->until_ms,
                                   &found.volumes, &found.volumes_n, &err) < 0) {
            log_info("image", "cannot read the VOLUMEs of %s: %s", s->request.images[i], err.msg);
            continue;
        }
        found.name = str_copy(s->request.images[i]);
        LIST_ADD(s->reply.images) = found;
    }
}

static void end_image_survey(void *arg)
{
    cleanup_free struct image_survey *s = arg;
    s->facts->registries = s->reply;
    record_release(&survey_request_type, &s->request);
    s->cb(s->arg);
}

void image_survey_run(struct daemon *d, const struct deploy_request *deploy,
                      struct plan_facts *facts, void (*cb)(void *arg), void *arg)
{
    struct image_survey *s = mem_alloc(1, sizeof(*s));
    *s = (struct image_survey){
        .daemon = d, .facts = facts, .until_ms = clock_boot_ms() + PINS_MS, .cb = cb, .arg = arg};
    for (size_t i = 0; i < deploy->services_n && d->runtime && facts->nodes_n > 0; i++) {
        const struct spec *spec = &deploy->services[i].spec;
        const char *name = plan_facts_image_name(spec);
        cleanup_of(service) struct service old = {0};
        if (strchr(name, '@') && !*str_or_empty(spec->built.source) &&
            spec->pull_policy != PULL_NEVER && !plan_facts_any_image(facts, spec) &&
            !names_include(s->request.images, s->request.images_n, name) &&
            store_find_service(d->store, deploy->name, deploy->services[i].name, &old) == 0 &&
            depends_on_volumes(d->store, facts, &old))
            LIST_ADD(s->request.images) = str_copy(name);
    }
    if (s->request.images_n > 0)
        daemon_job(d, POOL_REGISTRIES, ask_registries, end_image_survey, s);
    else
        end_image_survey(s);
}
