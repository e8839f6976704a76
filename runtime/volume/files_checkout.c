/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/files_checkout.h"

#include "base/base.h"

static bool has(const struct fileset *set, const struct fileset_entry *entry)
{
    const struct fileset_entry *found = set->n > 0 ? fileset_find(set, entry->path) : NULL;
    return found && found->kind == entry->kind;
}

void files_checkout_split(struct fileset *old, const struct fileset *sent,
                          const struct fileset *new, struct fileset *ret_kept)
{
    size_t n = 0;
    *ret_kept = (struct fileset){0};
    for (size_t i = 0; i < old->n; i++) {
        if (has(new, &old->entries[i]) || has(sent, &old->entries[i]))
            old->entries[n++] = old->entries[i];
        else
            fileset_add(ret_kept, &old->entries[i]);
    }
    old->n = n;
}

static void add_copy(struct fileset *set, const struct fileset_entry *entry)
{
    struct fileset_entry copy = *entry;
    copy.path = str_copy(entry->path);
    copy.content = str_copy(entry->content);
    fileset_add(set, &copy);
}

static bool fits(const struct fileset *new, const struct fileset *kept)
{
    int64_t bytes = 0;
    for (size_t i = 0; i < new->n + kept->n; i++)
        bytes += i < new->n ? new->entries[i].size : kept->entries[i - new->n].size;
    return new->n + kept->n <= FILESET_ENTRIES_MAX &&bytes <= FILESET_BYTES_MAX;
}

void files_checkout_join(const struct fileset *new, const struct fileset *kept, struct fileset *ret)
{
    size_t kept_n = fits(new, kept) ? kept->n : 0;
    *ret = (struct fileset){0};
    /* Both are sorted, so a directory is in *@ret before its content. */
    for (size_t i = 0, k = 0; i < new->n || k < kept_n;) {
        int order = k == kept_n   ? -1
                    : i == new->n ? 1
                                  : strcmp(new->entries[i].path, kept->entries[k].path);
        const struct fileset_entry *parent =
            order > 0 ? fileset_parent(ret, &kept->entries[k]) : NULL;
        if (order <= 0)
            add_copy(ret, &new->entries[i++]);
        else if (parent && parent->kind == FILESET_FOLDER)
            add_copy(ret, &kept->entries[k]);
        k += order >= 0;
    }
}
