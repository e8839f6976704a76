/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/task_facts.h"

#include "base/base.h"
#include "node/task/agent/task_container.h"

static void add(struct task_facts *facts, const char *name, char *owned)
{
    struct pair *fact = &LIST_ADD(facts->list);
    fact->key = str_copy(name);
    fact->value = owned;
}

static const char *address_of(const struct task_place *place)
{
    if (place->owner_spec->options.network_host)
        return place->node_address;
    return place->owner->addresses_n > 0 ? place->owner->addresses[0].address : "127.0.0.1";
}

void task_facts_of(const struct task_place *place, struct task_facts *ret_facts)
{
    const struct task *owner = place->owner;
    struct task_facts facts = {0};
    add(&facts, "task.name", task_container_name(place->owner_spec, owner));
    add(&facts, "task.slot", str_printf("%" PRId64, owner->slot));
    add(&facts, "task.index",
        str_printf("%" PRId64, place->owner_spec->stateful.first + owner->slot - 1));
    add(&facts, "task.id", str_printf("%" PRId64, owner->id));
    add(&facts, "task.address", str_copy(address_of(place)));
    add(&facts, "node.name", str_copy(place->node_name));
    add(&facts, "node.address", str_copy(place->node_address));
    add(&facts, "service.name", str_copy(place->task->service));
    add(&facts, "stack.name", str_copy(place->task->stack));
    *ret_facts = facts;
}
