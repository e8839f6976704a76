/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/step_select.h"

#include "base/base.h"
#include "base/dockerfile/staging.h"
#include "runtime/image/format/run_step_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>

int step_select_run(const char *request, struct err *err)
{
    json_auto_t *json = json_loads(request, 0, NULL);
    const json_t *sources = json_object_get(json, "sources");
    cleanup_close int top = open(BUILD_SELECT_FROM, O_PATH | O_CLOEXEC);
    if (top < 0)
        return err_errno(err, errno, "open the stage");
    struct dockerignore excluded = {0};
    struct staging staging = {.top = top,
                              .path = BUILD_SELECT_TO,
                              .excluded = &excluded,
                              .mode = json_string_value(json_object_get(json, "mode")),
                              .parents = json_is_true(json_object_get(json, "parents")),
                              .of_stage = true};
    int rv = 0;
    dockerignore_parse(&excluded,
                       str_or_empty(json_string_value(json_object_get(json, "exclude"))));
    for (size_t i = 0; i < json_array_size(sources) && rv == 0; i++)
        rv =
            staging_add(&staging, str_or_empty(json_string_value(json_array_get(sources, i))), err);
    dockerignore_release(&excluded);
    if (rv == 0 && staging.count == 0)
        return err_set(err, ERR_NOTFOUND,
                       "COPY --from: no file of the stage or image matches the source paths");
    return rv;
}
