/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/plan_facts.h"

#include "base/base.h"
#include "store/replication/replication.h"
#include "store/storage/host_path.h"

enum {
    NAMES_MAX = 3,
};

void plan_facts_add(struct plan_facts *facts, int64_t node_id, struct survey_reply *survey)
{
    LIST_ADD(facts->disks) = (struct node_disk){node_id, survey->free_bytes};
    LIST_ADD(facts->nodes) = (struct node_facts){node_id, *survey};
    *survey = (struct survey_reply){0};
}

const struct survey_reply *plan_facts_of(const struct plan_facts *facts, int64_t node_id)
{
    for (size_t i = 0; i < facts->nodes_n; i++)
        if (facts->nodes[i].node_id == node_id)
            return &facts->nodes[i].survey;
    return NULL;
}

const char *plan_facts_image_name(const struct spec *spec)
{
    return *str_or_empty(spec->image_digest) ? spec->image_digest : str_or_empty(spec->image);
}

const struct surveyed_image *plan_facts_image(const struct plan_facts *facts,
                                              const struct spec *spec, int64_t node_id)
{
    for (size_t i = 0; i < facts->nodes_n; i++) {
        const struct survey_reply *survey = &facts->nodes[i].survey;
        for (size_t k = 0; k < survey->images_n; k++)
            if ((node_id == 0 || node_id == facts->nodes[i].node_id) &&
                str_equal(survey->images[k].name, plan_facts_image_name(spec)))
                return &survey->images[k];
    }
    return NULL;
}

const struct surveyed_image *plan_facts_any_image(const struct plan_facts *facts,
                                                  const struct spec *spec)
{
    for (size_t i = 0; facts && i < facts->registries.images_n; i++)
        if (str_equal(facts->registries.images[i].name, plan_facts_image_name(spec)))
            return &facts->registries.images[i];
    return facts ? plan_facts_image(facts, spec, 0) : NULL;
}

bool plan_facts_declares(const struct surveyed_image *image, const char *path)
{
    bool found = false;
    for (size_t i = 0; image && i < image->volumes_n && !found; i++) {
        cleanup_free char *own = host_path_clean(str_or_empty(image->volumes[i]));
        found = str_equal(own, path);
    }
    return found;
}

const struct written_files *plan_facts_written(const struct plan_facts *facts,
                                               const struct task *task)
{
    const struct survey_reply *survey = facts ? plan_facts_of(facts, task->node_id) : NULL;
    const struct written_files *files = &task->written;
    for (size_t i = 0; survey && i < survey->layers_n; i++)
        if (survey->layers[i].task_id == task->id &&
            written_files_are_valid(&survey->layers[i].written))
            files = &survey->layers[i].written;
    return files->directories_n > 0 && task->state != TASK_COMPLETE ? files : NULL;
}

/* NULL if @node lacks nothing, or could never hold copies. */
static const char *lack_of(const struct plan_facts *facts, const struct node *node)
{
    const struct survey_reply *survey = plan_facts_of(facts, node->id);
    if (node->witness || node_can_replicate(node))
        return NULL;
    if (!survey)
        return "run 'wherry machine check' there";
    return *str_or_empty(survey->no_copies) ? survey->no_copies : "restart the daemon";
}

void plan_facts_explain_no_copies(const struct plan_facts *facts, const struct view *view,
                                  struct buf *out)
{
    const char *previous = NULL;
    size_t named = 0;
    for (size_t i = 0; i < view->nodes_n && named < NAMES_MAX; i++) {
        const char *lack = lack_of(facts, &view->nodes[i]);
        if (!lack)
            continue;
        if (previous && !str_equal(lack, previous))
            buf_printf(out, ": %s; ", previous);
        else if (previous)
            buf_puts(out, ", ");
        buf_puts(out, view->nodes[i].name);
        previous = lack;
        named++;
    }
    if (previous)
        buf_printf(out, ": %s", previous);
}

void plan_facts_release(struct plan_facts *facts)
{
    for (size_t i = 0; i < facts->nodes_n; i++)
        record_release(&survey_reply_type, &facts->nodes[i].survey);
    record_release(&survey_reply_type, &facts->registries);
    for (size_t i = 0; i < facts->empty_secrets_n; i++)
        free(facts->empty_secrets[i]);
    free(facts->empty_secrets);
    free(facts->nodes);
    free(facts->disks);
    *facts = (struct plan_facts){0};
}
