/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/legacy/stop_dependents_first.h"

#include "base/base.h"

struct entry {
    char *name;
    struct service_info info;
    bool placed;
};

static bool depends_on(const struct service_info *dependent, const char *name)
{
    for (size_t i = 0; i < dependent->spec.depends_on_n; i++) {
        cleanup_free char *full = str_printf("%s.%s", str_or_empty(dependent->stack),
                                             str_or_empty(dependent->spec.depends_on[i].service));
        if (str_equal(full, name))
            return true;
    }
    return false;
}

/* Append the dependents of @entry to @next, then @entry. Returns the new end. */
static char **place(struct entry *entries, size_t n, struct entry *entry, char **next)
{
    entry->placed = true;
    for (size_t i = 0; i < n; i++)
        if (!entries[i].placed && depends_on(&entries[i].info, entry->name))
            next = place(entries, n, &entries[i], next);
    *next = entry->name;
    return next + 1;
}

void dependents_first(struct cli *cli, char **names, size_t n)
{
    if (n < 2)
        return;
    cleanup_free struct entry *entries = mem_alloc(n, sizeof(*entries));
    char **next = names;
    for (size_t i = 0; i < n; i++) {
        struct err err;
        entries[i].name = names[i];
        if (cli_call(cli, "service.inspect", &(struct name_request){names[i]}, &entries[i].info,
                     &err) < 0)
            entries[i].info = (struct service_info){0};
    }
    for (size_t i = 0; i < n; i++)
        if (!entries[i].placed)
            next = place(entries, n, &entries[i], next);
    for (size_t i = 0; i < n; i++)
        record_release(&service_info_type, &entries[i].info);
}
