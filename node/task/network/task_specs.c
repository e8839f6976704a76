/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/task_specs.h"

#include "base/base.h"
#include "store/store.h"

const struct spec *task_specs_earlier(struct task_specs *specs, struct store *store,
                                      int64_t revision, const struct task *task)
{
    struct revision row = {.service_id = task->service_id, .revision = task->revision};
    if (task->revision == revision)
        return NULL;
    for (size_t i = specs->n; i-- > 0;)
        if (specs->items[i]->service_id == row.service_id &&
            specs->items[i]->revision == row.revision)
            return &specs->items[i]->spec;
    if (store_task_spec(store, task, &row.spec) < 0)
        return NULL;
    ARRAY_ADD(specs->items, specs->n) = mem_copy(&row, sizeof(row));
    return &specs->items[specs->n - 1]->spec;
}

const struct service_port *task_specs_service_ports(const struct spec *spec,
                                                    const struct service_name *name, size_t *ret_n)
{
    for (size_t i = 0; name && i < spec->names_n; i++)
        if (str_equal(spec->names[i].name, name->name))
            name = &spec->names[i];
    const bool has_own = name && name->ports_n > 0;
    *ret_n = has_own ? name->ports_n : spec->service_ports_n;
    return has_own ? name->ports : spec->service_ports;
}

void task_specs_release(struct task_specs *specs)
{
    for (size_t i = 0; i < specs->n; i++)
        record_free_list(&revision_type, specs->items[i], 1);
    free(specs->items);
    *specs = (struct task_specs){0};
}
