/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/bind_homes.h"

#include "base/base.h"
#include "store/level.h"
#include "store/storage/storage.h"
#include "store/store.h"

static bool is_placed_by_user(const struct deploy_request *request, const char *volume)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        for (size_t k = 0; k < spec->mounts_n; k++)
            if (spec->mounts[k].kind == MOUNT_VOLUME && str_equal(spec->mounts[k].source, volume) &&
                (spec->constraints_n > 0 || mode_is_global(spec->mode)))
                return true;
    }
    return false;
}

char *bind_homes_directory(struct store *store, const struct deploy_request *request,
                           const struct deploy_volume *volume)
{
    cleanup_of(volume) struct volume row = {0};
    const struct volume given = {
        .name = volume->name, .options = volume->options, .options_n = volume->options_n};
    cleanup_free char *key = storage_key_of_volume(&given);
    if (!key || *key != '/' || *str_or_empty(volume->folder) ||
        store_level(store) < HOST_PATH_LEVEL)
        return NULL;
    store_find(store, TABLE_VOLUME, str_or_empty(volume->name), &row);
    if (row.home_node_id != 0 || *str_or_empty(row.home_name) ||
        is_placed_by_user(request, volume->name))
        return NULL;
    return steal(&key);
}

bool bind_homes_are_needed(struct store *store, const struct deploy_request *request)
{
    for (size_t i = 0; i < request->own_volumes_n; i++) {
        cleanup_free char *path = bind_homes_directory(store, request, &request->own_volumes[i]);
        if (path)
            return true;
    }
    return false;
}

/* 2: the node has data at @path; 1: an empty directory; 0: nothing usable. */
static int rank(const struct change_path_report *report, const char *path)
{
    for (size_t i = 0; i < report->observations_n; i++)
        if (str_equal(report->observations[i].path, path))
            return report->observations[i].state == PATH_DATA
                       ? 2
                       : report->observations[i].state == PATH_EMPTY;
    return 0;
}

/* Among equals, the node that has most of the stack's other paths keeps the stack together. */
static bool is_better(const struct change_path_report *a, const struct change_path_report *b,
                      const char *path)
{
    int lead = rank(a, path) - rank(b, path);
    if (lead != 0)
        return lead > 0;
    for (size_t i = 0; i < a->observations_n; i++)
        lead += rank(a, a->observations[i].path) - rank(b, a->observations[i].path);
    return lead != 0 ? lead > 0 : a->node_id < b->node_id;
}

/* 0 if no node is better than another. */
static int64_t choose(const struct path_survey *survey, const char *path)
{
    const struct change_path_report *best = survey->reports;
    bool differ = false;
    for (size_t i = 1; i < survey->reports_n; i++) {
        differ |= rank(&survey->reports[i], path) != rank(best, path);
        if (is_better(&survey->reports[i], best, path))
            best = &survey->reports[i];
    }
    return differ ? best->node_id : 0;
}

void bind_homes_choose(struct store *store, const struct path_survey *survey,
                       struct deploy_request *request)
{
    for (size_t i = 0; i < request->own_volumes_n; i++) {
        struct deploy_volume *volume = &request->own_volumes[i];
        cleanup_free char *path = bind_homes_directory(store, request, volume);
        cleanup_of(node) struct node home = {0};
        if (!path || store_get(store, TABLE_NODE, choose(survey, path), &home) < 0)
            continue;
        free(volume->home);
        volume->home = steal(&home.name);
    }
}
