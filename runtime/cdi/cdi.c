/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cdi/cdi.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/fs/file.h"
#include "runtime/cdi/cdi_file.h"
#include "runtime/common/internal.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <sys/stat.h>

struct entry {
    struct node_device device;
    json_t *edits;  /* its own; may be NULL */
    json_t *shared; /* those of its file; may be NULL */
    size_t dir;     /* index of the directory that it is from */
};

struct registry {
    const struct cdi_observer *observer;
    struct entry *entries;
    size_t entries_n;
    char **errors;
    size_t errors_n;
};

const char *const *cdi_dirs(const struct runtime *rt)
{
    static const char *const defaults[] = {"/etc/cdi", "/var/run/cdi", NULL};
    return rt->cdi_dirs && rt->cdi_dirs[0] ? (const char *const *)rt->cdi_dirs : defaults;
}

static void entry_release(struct entry *entry)
{
    record_release(&node_device_type, &entry->device);
    json_decref(entry->edits);
    json_decref(entry->shared);
}

static void registry_release(struct registry *r)
{
    for (size_t i = 0; i < r->entries_n; i++)
        entry_release(&r->entries[i]);
    for (size_t i = 0; i < r->errors_n; i++)
        free(r->errors[i]);
    free(r->entries);
    free(r->errors);
}

static void add_error(struct registry *r, const char *path, const char *cause)
{
    if (r->errors_n < NODE_CDI_ERRORS_MAX)
        LIST_ADD(r->errors) = str_printf("%s: %s", path, cause);
}

/* Takes @entry. Returns false when there is no room for it. */
static bool add_entry(struct registry *r, struct entry entry)
{
    for (size_t i = 0; i < r->entries_n; i++) {
        struct entry *old = &r->entries[i];
        if (!str_equal(old->device.name, entry.device.name))
            continue;
        if (old->dir == entry.dir) {
            free(entry.device.error);
            entry.device.error =
                str_printf("%s has this device too; remove one of the files", old->device.file);
        }
        entry_release(old);
        *old = entry;
        return true;
    }
    if (r->entries_n == NODE_DEVICES_MAX) {
        entry_release(&entry);
        return false;
    }
    LIST_ADD(r->entries) = entry;
    return true;
}

static void add_devices(struct registry *r, const json_t *file, const char *path, size_t dir)
{
    const json_t *devices = json_object_get(file, "devices");
    json_t *shared = json_object_get(file, "containerEdits");
    struct err shared_err = {0};
    bool fits = true;
    cdi_edits_complete(shared, r->observer, &shared_err);
    for (size_t i = 0; i < json_array_size(devices) && fits; i++) {
        const json_t *device = json_array_get(devices, i);
        struct err err = shared_err;
        struct entry entry = {
            .device.name = str_printf("%s=%s", cdi_text(file, "kind"), cdi_text(device, "name")),
            .device.file = str_copy(path),
            .edits = json_incref(json_object_get(device, "containerEdits")),
            .shared = json_incref(shared),
            .dir = dir};
        if (err.code != 0 || cdi_edits_complete(entry.edits, r->observer, &err) < 0)
            entry.device.error = str_copy(err.msg);
        fits = add_entry(r, entry);
    }
    if (!fits)
        add_error(r, path, "this node has too many devices in its CDI files");
}

static void read_file(struct registry *r, const char *path, size_t dir)
{
    cleanup_free char *target = realpath(path, NULL);
    cleanup_buf struct buf text = BUF_INIT;
    json_auto_t *file = NULL;
    struct stat st;
    struct err err;
    if (target && !str_equal(target, path))
        cdi_observe(r->observer, target, true);
    if (stat(path, &st) < 0)
        err_set(&err, ERR_IO, "%s", strerror(errno));
    else if (!S_ISREG(st.st_mode))
        err_set(&err, ERR_INVALID, "not a regular file");
    else if (file_read(path, CDI_FILE_BYTES_MAX, &text, &err) == 0)
        file = cdi_file_parse(str_or_empty(text.data), text.len, str_ends(path, ".yaml"), &err);
    if (file)
        add_devices(r, file, path, dir);
    else
        add_error(r, path, err.msg);
}

static void read_dir(struct registry *r, const char *dir, size_t index)
{
    cleanup_free char *pattern = str_printf("%s/*.*", dir);
    struct dirent **names = NULL;
    cdi_observe(r->observer, pattern, true);
    int n = scandir(dir, &names, NULL, alphasort);
    if (n < 0 && errno != ENOENT)
        add_error(r, dir, strerror(errno));
    for (int i = 0; i < n; i++) {
        cleanup_free char *path = str_printf("%s/%s", dir, names[i]->d_name);
        if (str_ends(path, ".json") || str_ends(path, ".yaml"))
            read_file(r, path, index);
        else if (str_ends(path, ".yml"))
            add_error(r, path, "the file is ignored, because its name must end in .yaml or .json");
        free(names[i]);
    }
    free(names);
}

static void add_device_files(struct registry *r)
{
    static const char *const patterns[] = {
        "/dev/accel/*", "/dev/apex_*",  "/dev/dri/card*",    "/dev/dri/renderD*",
        "/dev/hailo*",  "/dev/kfd",     "/dev/nvidia[0-9]*", "/dev/serial/by-id/*",
        "/dev/ttyACM*", "/dev/ttyUSB*", "/dev/video*"};
    for (size_t k = 0; k < ARRAY_SIZE(patterns); k++) {
        glob_t found = {0};
        cdi_observe(r->observer, patterns[k], false);
        glob(patterns[k], GLOB_NOSORT, NULL, &found);
        for (size_t i = 0; i < found.gl_pathc; i++)
            add_entry(r, (struct entry){.device.name = str_copy(found.gl_pathv[i])});
        globfree(&found);
    }
}

/* GPU 2 comes before GPU 10. */
static int compare_entries(const void *a, const void *b)
{
    return strverscmp(((const struct entry *)a)->device.name,
                      ((const struct entry *)b)->device.name);
}

/* The inventory has the devices in the order of r->entries, and takes the errors. */
static void registry_read(struct registry *r, const char *const *dirs, bool with_files,
                          struct device_inventory *ret_inventory)
{
    struct device_inventory inventory = {0};
    for (size_t i = 0; dirs[i]; i++)
        read_dir(r, dirs[i], i);
    if (with_files)
        add_device_files(r);
    if (r->entries)
        qsort(r->entries, r->entries_n, sizeof(*r->entries), compare_entries);
    for (size_t i = 0; i < r->entries_n; i++)
        record_copy(&node_device_type, &r->entries[i].device, &LIST_ADD(inventory.devices));
    for (size_t i = 0; i < r->errors_n; i++)
        LIST_ADD(inventory.cdi_errors) = steal(&r->errors[i]);
    *ret_inventory = inventory;
}

void cdi_inventory(const char *const *dirs, const struct cdi_observer *observer,
                   struct device_inventory *ret_inventory)
{
    struct registry r = {.observer = observer};
    registry_read(&r, dirs, true, ret_inventory);
    registry_release(&r);
}

/* The edits of a file come once, before those of its first device. */
static json_t *merge(const struct registry *r, const bool *chosen)
{
    json_t *edits = json_object();
    for (size_t i = 0; i < r->entries_n; i++) {
        bool first = true;
        if (!chosen[i])
            continue;
        for (size_t k = 0; k < i; k++)
            first &= !chosen[k] || r->entries[k].shared != r->entries[i].shared;
        if (first)
            cdi_edits_append(edits, r->entries[i].shared);
        cdi_edits_append(edits, r->entries[i].edits);
    }
    return edits;
}

json_t *cdi_resolve(const char *const *dirs, const struct device_request *requests, size_t n,
                    struct err *err)
{
    cleanup_of(device_inventory) struct device_inventory inventory = {0};
    struct registry r = {0};
    int rv = 0;
    registry_read(&r, dirs, false, &inventory);
    cleanup_free bool *chosen = mem_alloc(r.entries_n, sizeof(bool));
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = device_request_select(&requests[i], &inventory, chosen, err);
    json_t *edits = rv == 0 ? merge(&r, chosen) : NULL;
    registry_release(&r);
    return edits;
}
