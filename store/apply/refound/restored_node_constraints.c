/* SPDX-License-Identifier: Apache-2.0 */
/* Updates the placement constraints that name nodes of the lost cluster during a restore. */
#include "store/apply/refound/refounding.h"

#include "base/base.h"

#define BY_NAME  "node.hostname"
#define BY_LABEL "node.labels."

struct moves {
    struct name_list moved;
    struct name_list stranded;
    struct name_list labeled;
};

static bool is_new_name(const struct refounding *r, const char *name)
{
    for (size_t i = 0; i < r->offsite->nodes_n; i++)
        if (str_equal(r->offsite->nodes[i], name))
            return true;
    return false;
}

static bool is_old_name(const struct refounding *r, const char *name)
{
    for (size_t i = 0; i < r->nodes_n; i++)
        if (!r->nodes[i].witness && str_equal(r->nodes[i].name, name))
            return true;
    return false;
}

void refounding_match_nodes(struct refounding *r)
{
    const char *from = NULL, *to = NULL;
    size_t missing = 0, added = 0;
    for (size_t i = 0; i < r->nodes_n; i++)
        if (!r->nodes[i].witness && !is_new_name(r, r->nodes[i].name)) {
            from = r->nodes[i].name;
            missing++;
        }
    for (size_t i = 0; i < r->offsite->nodes_n; i++)
        if (!is_old_name(r, r->offsite->nodes[i])) {
            to = r->offsite->nodes[i];
            added++;
        }
    if (missing == 1 && added == 1) {
        r->renamed_from = from;
        r->renamed_to = to;
    }
}

const char *refounding_successor(const struct refounding *r, const char *old)
{
    if (r->offsite->nodes_n == 0 || is_new_name(r, old))
        return old;
    return str_equal(old, r->renamed_from) ? r->renamed_to : NULL;
}

/* True when the label that @c asks for comes back with a node (saved_labels.h). */
static bool label_returns(const struct refounding *r, const struct constraint *c)
{
    for (size_t i = 0; i < r->nodes_n; i++) {
        const struct node *node = &r->nodes[i];
        const char *value = pair_get(node->assigned, node->assigned_n, c->key + strlen(BY_LABEL));
        if (value && str_equal(value, c->value) && refounding_successor(r, node->name))
            return true;
    }
    return false;
}

static void set_text(char **text, const char *value)
{
    char *copy = str_copy(value);
    free(*text);
    *text = copy;
}

/* The IDs start again at 1, so an old one would match some other node. */
static void replace_id(const struct refounding *r, struct constraint *c)
{
    cleanup_free char *name = str_printf("removed-node-%s", str_or_empty(c->value));
    int64_t id = strtoll(str_or_empty(c->value), NULL, 10);
    for (size_t i = 0; i < r->nodes_n; i++)
        if (r->nodes[i].id == id)
            set_text(&name, r->nodes[i].name);
    set_text(&c->key, BY_NAME);
    set_text(&c->value, name);
}

/* A standalone container is pinned by Wherry, not by its user, so any node will do. */
static const char *new_place(const struct refounding *r, const struct spec *spec,
                             const struct constraint *c)
{
    const char *successor = refounding_successor(r, c->value);
    if (successor || c->negated || !is_old_name(r, c->value))
        return successor;
    return r->offsite->nodes_n == 1 || spec_is_standalone(spec) ? r->refound->founder.name : NULL;
}

/* @moves is NULL for a kept revision. Returns true when @spec has changed. */
static bool move_spec(const struct refounding *r, struct spec *spec, const char *title,
                      struct moves *moves)
{
    bool changed = false;
    for (size_t i = 0; i < spec->constraints_n; i++) {
        struct constraint *c = &spec->constraints[i];
        bool by_id = str_equal(c->key, "node.id");
        if (by_id)
            replace_id(r, c);
        const char *place = str_equal(c->key, BY_NAME) ? new_place(r, spec, c) : c->value;
        bool moved = by_id || (place && !str_equal(place, c->value));
        if (place && moved)
            set_text(&c->value, place);
        changed |= moved;
        if (!moves)
            continue;
        cleanup_free char *text =
            str_printf("%s (%s %s %s)", title, c->key, c->negated ? "!=" : "==", c->value);
        bool is_sure = is_new_name(r, c->value) || str_equal(c->value, r->refound->founder.name);
        if (moved && !spec_is_standalone(spec))
            name_list_add(&moves->moved, text);
        if (!c->negated && str_equal(c->key, BY_NAME) && !is_sure)
            name_list_add(&moves->stranded, text);
        if (!c->negated && str_starts(c->key, BY_LABEL) && !label_returns(r, c))
            name_list_add(&moves->labeled, text);
    }
    return changed;
}

static void move_revisions(struct refounding *r)
{
    struct revision *revisions;
    size_t n;
    store_list(r->apply->store, TABLE_REVISION, BY_NONE, 0, &revisions, &n);
    for (size_t i = 0; i < n; i++)
        if (move_spec(r, &revisions[i].spec, "", NULL))
            apply_put(r->apply, TABLE_REVISION, &revisions[i]);
    record_free_list(&revision_type, revisions, n);
}

static void move_records(struct refounding *r)
{
    struct deploy_record *records;
    size_t n;
    store_list(r->apply->store, TABLE_DEPLOY_RECORD, BY_NONE, 0, &records, &n);
    for (size_t i = 0; i < n; i++) {
        bool has_moved = false;
        for (size_t k = 0; k < records[i].services_n; k++)
            has_moved |= move_spec(r, &records[i].services[k].spec, "", NULL);
        if (has_moved)
            apply_put(r->apply, TABLE_DEPLOY_RECORD, &records[i]);
    }
    record_free_list(&deploy_record_type, records, n);
}

void refounding_move_constraints(struct refounding *r)
{
    struct moves moves = {0};
    struct service *services;
    size_t n;
    store_list(r->apply->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *title = service_title(&services[i]);
        if (!services[i].removed && move_spec(r, &services[i].spec, title, &moves))
            apply_put(r->apply, TABLE_SERVICE, &services[i]);
    }
    record_free_list(&service_type, services, n);
    move_revisions(r);
    move_records(r);
    refounding_note_names(r, &moves.moved, "Constraints were changed for the new nodes",
                          "Change them in your Compose files too.");
    refounding_note_names(r, &moves.stranded, "Services need a node of a certain name",
                          "If there is none, add it, or change the constraint and deploy again.");
    refounding_note_names(r, &moves.labeled, "Services need node labels that are not restored",
                          "Set them with 'wherry node label' or 'wherry machine apply'.");
}
