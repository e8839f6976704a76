/* SPDX-License-Identifier: Apache-2.0 */
/* How much room the files of a snapshot take once they are restored. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "runtime/restic/restic_layout.h"
#include "runtime/restic/restic_program.h"

#include <jansson.h>
#include <search.h>
#include <sys/param.h>

enum {
    LINKED_MIN_BYTES = 1 << 20,
    LINKED_FILES_MAX = 1 << 20,
};
#define MEASURE_MAX_BYTES (INT64_MAX / 4)

struct measuring {
    int64_t bytes;
    void *seen; /* "SIZE CHANGE-TIME" of large files, for tsearch(3) */
    size_t seen_n;
    bool has_node;
};

static int compare_stamps(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* restic lists no inode numbers, but the names of one file have the same size and change time. */
static bool is_another_name(struct measuring *m, int64_t size, const char *changed)
{
    if (size < LINKED_MIN_BYTES || m->seen_n == LINKED_FILES_MAX)
        return false;
    char *stamp = str_printf("%" PRId64 " %.40s", size, str_or_empty(changed));
    char **found = tsearch(stamp, &m->seen, compare_stamps);
    check(found);
    if (*found != stamp) {
        free(stamp);
        return true;
    }
    m->seen_n++;
    return false;
}

static bool on_measured_node(void *arg, const char *line)
{
    struct measuring *m = arg;
    json_t *json = json_loads(line, 0, NULL);
    const int64_t size = json_integer_value(json_object_get(json, "size"));
    m->has_node |= json_object_get(json, "path") != NULL;
    if (size > 0 && !is_another_name(m, size, json_string_value(json_object_get(json, "ctime"))))
        m->bytes += MIN(size, MEASURE_MAX_BYTES - m->bytes);
    json_decref(json);
    return true;
}

int restic_measure(const struct restic *r, const struct restic_snapshot *snapshot,
                   const char *entry, struct restic_size *ret, struct err *err)
{
    cleanup_free char *path = restic_layout_path(snapshot, entry, err);
    struct measuring measuring = {0};
    if (!path)
        return ERR_INVALID;
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS, "ls", "--json", "--recursive", snapshot->id, path, NULL);
    run.on_output = on_measured_node;
    run.arg = &measuring;
    const int rv = restic_run(&run, err);
    tdestroy(measuring.seen, free);
    if (rv == 0)
        *ret = (struct restic_size){measuring.bytes, restic_program_is_at_least("0.15"),
                                    !measuring.has_node};
    return rv;
}
