/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/container_data.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "cli/import/docker.h"
#include "cli/import/import_command.h"
#include "store/model.h"

#include <sys/stat.h>
#include <time.h>

/* Return the directory on this machine that has the files of @container, or NULL. */
static char *find_layer(const json_t *container)
{
    const char *upper = inspected_text(container, "GraphDriver/Data/UpperDir");
    const json_int_t pid = json_integer_value(inspected_get(container, "State/Pid"));
    if (file_exists(upper))
        return str_copy(upper);
    return pid > 0 && file_exists(inspected_text(container, "HostnamePath"))
               ? str_printf("/proc/%lld/root", pid)
               : NULL;
}

static time_t created_at(const json_t *container)
{
    struct tm tm = {0};
    return strptime(inspected_text(container, "Created"), "%Y-%m-%dT%H:%M:%S", &tm) ? timegm(&tm)
                                                                                    : 0;
}

/* Docker lists the mount points that it has made, and the directories above them. */
static bool is_mount_point(const json_t *container, const char *path)
{
    json_t *mount;
    JSON_EACH (mount, inspected_get(container, "Mounts"))
        if (fileset_below(inspected_text(mount, "Destination"), path))
            return true;
    return str_ends(path, "/docker-init");
}

/* Without a @layer to look at, whatever was added may be data. */
static struct written_file examine(const char *layer, time_t created, bool is_added,
                                   const char *path)
{
    cleanup_free char *full = layer ? str_printf("%s%s", layer, path) : NULL;
    struct stat st;
    if (!full || lstat(full, &st) < 0)
        return (struct written_file){.path = path, .bytes = 1, .is_regular = !full && is_added};
    return (struct written_file){.path = path,
                                 .bytes = st.st_size,
                                 .is_regular = S_ISREG(st.st_mode),
                                 .is_as_in_image = !is_added && st.st_mtime < created};
}

static const struct mount_spec *innermost_mount(const struct spec *spec, const char *path)
{
    const struct mount_spec *found = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        if (m->step == 0 && fileset_below(path, m->target) &&
            (!found || strlen(m->target) > strlen(found->target)))
            found = m;
    }
    return found;
}

/* Compose copies some configs and secrets into the container. */
static bool is_provided(const struct spec *spec, const char *path)
{
    for (size_t i = 0; i < spec->configs_n + spec->secrets_n; i++)
        if (str_equal(path, i < spec->configs_n ? spec->configs[i].target
                                                : spec->secrets[i - spec->configs_n].target))
            return true;
    return false;
}

int container_data_find(const json_t *container, const struct spec *spec, int64_t *mounted_bytes,
                        struct written_files *unmounted, struct err *err)
{
    cleanup_buf struct buf changes = BUF_INIT;
    cleanup_free char *layer = find_layer(container);
    const time_t created = created_at(container);
    if (inspected_get(container, "State/Dead") == json_true())
        return 0;
    if (import_command_run(STEP("docker", "diff", docker_name_of(container)), &changes, err) < 0)
        return err->code;
    for (char *rest = changes.data, *line; (line = strsep(&rest, "\n"));) {
        if (!str_starts(line, "A /") && !str_starts(line, "C /"))
            continue;
        const char *path = line + 2;
        if (strstr(path, "/../") || !written_path_may_be_data(path) ||
            is_mount_point(container, path) || is_provided(spec, path))
            continue;
        const struct written_file file = examine(layer, created, *line == 'A', path);
        const struct mount_spec *mount = innermost_mount(spec, path);
        if (!written_file_is_data(&file))
            continue;
        if (mount)
            mounted_bytes[mount - spec->mounts] += file.bytes;
        else
            written_files_add(unmounted, &file);
    }
    return 0;
}
