/* SPDX-License-Identifier: Apache-2.0 */
/* The API method node.label. */
#include "base/base.h"
#include "node/api/api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "scheduler/placement/filter.h"
#include "store/level.h"
#include "store/node/node_labels.h"

enum {
    EDIT_LEVEL = 10,
};

struct labeling {
    struct api_call *call;
    struct node_label_reply reply;
};

static const char *fate_of(const struct spec *spec)
{
    if (mode_is_global(spec->mode))
        return "it stops, and its data stays on the node";
    if (spec_is_standalone(spec) || mode_is_job(spec->mode))
        return "it keeps running there";
    return "it moves if another node fits and it has no data here; otherwise it keeps running, but "
           "cannot be updated or replaced";
}

static void find_misplaced(struct store *store, const struct node *before, const struct node *after,
                           struct node_label_reply *reply)
{
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_TASK, BY_NODE_ID, before->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(spec) struct spec spec = {0};
        if (tasks[i].desired != DESIRED_RUN || task_is_terminal(tasks[i].state) ||
            store_task_spec(store, &tasks[i], &spec) < 0 || !node_fit_constraints(&spec, before) ||
            node_fit_constraints(&spec, after))
            continue;
        LIST_ADD(reply->warnings) =
            str_printf("%s no longer meets the constraints of %s.%s.%" PRId64 ": %s", before->name,
                       tasks[i].stack, tasks[i].service, tasks[i].slot, fate_of(&spec));
    }
    record_free_list(&task_type, tasks, n);
}

static bool differs_in_case(const char *a, const char *b)
{
    return a && b && strcasecmp(a, b) == 0 && strcmp(a, b) != 0;
}

/* The wrong case in a site has no other symptom than traffic that takes the long way. */
static void warn_about_case(struct store *store, int64_t node_id, const struct pair *label,
                            struct node_label_reply *reply)
{
    struct node *nodes;
    size_t n;
    if (differs_in_case(label->key, NODE_LABEL_SITE))
        LIST_ADD(reply->warnings) = str_printf(
            "labels are case-sensitive: only 'site' sets a node's site, not '%s'", label->key);
    if (!str_equal(label->key, NODE_LABEL_SITE))
        return;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        const char *site = node_labels_site(&nodes[i]);
        if (nodes[i].id == node_id || !differs_in_case(site, label->value))
            continue;
        LIST_ADD(reply->warnings) =
            str_printf("labels are case-sensitive: '%s' is not the site of %s, which is '%s'",
                       label->value, nodes[i].name, site);
        break;
    }
    record_free_list(&node_type, nodes, n);
}

static void on_labeled(void *arg, const struct change_result *result)
{
    struct labeling *labeling = arg;
    if (result->err.code != 0)
        api_fail(labeling->call, &result->err);
    else
        api_reply(labeling->call, &labeling->reply);
    record_release(&node_label_reply_type, &labeling->reply);
    free(labeling);
}

void api_node_label(struct api_call *c, const void *request)
{
    const struct node_label_request *r = request;
    const struct label_edit edit = {
        .add = r->add, .add_n = r->add_n, .remove = r->remove, .remove_n = r->remove_n};
    struct store *store = c->daemon->store;
    cleanup_of(node) struct node before = {0};
    cleanup_of(node) struct node after = {0};
    struct err err;
    if (!api_get_node(c, r->name, &before))
        return;
    record_copy(&node_type, &before, &after);
    if (node_labels_edit(&after, &edit, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct change_node_update change = {.node_id = before.id};
    if (store_level(store) >= EDIT_LEVEL) {
        change.add_labels = r->add;
        change.add_labels_n = r->add_n;
        change.remove_labels = r->remove;
        change.remove_labels_n = r->remove_n;
    } else { /* nodes of 0.9.0 can only replace the whole list */
        change.set_assigned = true;
        change.node.assigned = after.assigned;
        change.node.assigned_n = after.assigned_n;
    }
    if (!api_may_change(c, CHANGE_NODE_UPDATE, &change))
        return;
    struct labeling *labeling = mem_alloc(1, sizeof(*labeling));
    labeling->call = c;
    find_misplaced(store, &before, &after, &labeling->reply);
    for (size_t i = 0; i < r->add_n; i++)
        warn_about_case(store, before.id, &r->add[i], &labeling->reply);
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_NODE_UPDATE, &change,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_labeled, labeling);
}
