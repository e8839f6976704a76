/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/container/oci/oci.h"
#include "runtime/shim/protocol.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROBE_PREFIX "probe-"

enum {
    PROBE_TIMEOUT_MS = 20000,
    OUTPUT_MAX = 4096,
};

/* With @rro a folder is mounted by that option; crun 1.8 does not take it for files. */
static void probe_config(const struct runtime *rt, const char *name, bool rro, struct buf *out)
{
    cleanup_free char *shim = str_printf("%s/wherry-shim", rt->program_dir);
    cleanup_free char *group = str_printf("%s/container/%s", rt->cgroup_parent, name);
    buf_puts(out, "{\"ociVersion\":\"1.0.0\",\"process\":{\"user\":{\"uid\":0,\"gid\":0},"
                  "\"args\":[\"/shim\",\"" SHIM_PROBE "\"],\"env\":[],\"cwd\":\"/\"},"
                  "\"root\":{\"path\":\"rootfs\"},"
                  "\"mounts\":[{\"destination\":\"/proc\",\"type\":\"proc\",\"source\":\"proc\"},"
                  "{\"destination\":\"/dev\",\"type\":\"tmpfs\",\"source\":\"tmpfs\"},"
                  "{\"destination\":\"/shim\",\"type\":\"bind\",\"source\":");
    buf_put_json(out, shim);
    buf_puts(out, ",\"options\":[\"bind\",\"ro\"]}");
    if (rro) {
        buf_puts(out, ",{\"destination\":\"/rro\",\"type\":\"bind\",\"source\":");
        buf_put_json(out, rt->program_dir);
        buf_puts(out, ",\"options\":[\"rbind\",\"ro\",\"rro\"]}");
    }
    buf_puts(out, "],\"linux\":{\"cgroupsPath\":");
    buf_put_json(out, group);
    buf_puts(out, ",\"resources\":{\"devices\":[{\"allow\":false,\"access\":\"rwm\"}]");
    if (cgroup_has(rt, "pids"))
        buf_puts(out, ",\"pids\":{\"limit\":64}");
    buf_puts(out, "},\"namespaces\":[{\"type\":\"pid\"},{\"type\":\"mount\"},{\"type\":\"ipc\"},"
                  "{\"type\":\"uts\"},{\"type\":\"network\"}]}}");
}

/* Nothing of the probe @name stays. Its bundle goes last: it is what the next start finds. */
static void clear(const struct runtime *rt, const char *name)
{
    cleanup_free char *bundle = str_printf("%s/%s", rt->run_dir, name);
    cleanup_free char *state = str_printf("%s/oci/%s", rt->run_dir, name);
    cleanup_free char *group = str_printf("%s/container/%s", rt->cgroup_parent, name);
    cgroup_clear(rt, group, 5000, NULL);
    file_remove_tree(state, NULL);
    file_remove_tree(bundle, NULL);
}

/* Have @oci run a container; true when that worked. What it said goes to @said. */
static bool try_run(const struct runtime *rt, const struct oci_runtime *oci, struct buf *said)
{
    cleanup_free char *name = str_printf(PROBE_PREFIX "%d-%s", (int)getpid(), oci->name);
    cleanup_free char *bundle = str_printf("%s/%s", rt->run_dir, name);
    cleanup_free char *rootfs = str_printf("%s/rootfs", bundle);
    cleanup_free char *config = str_printf("%s/config.json", bundle);
    cleanup_free char *group = str_printf("%s/container/%s", rt->cgroup_parent, name);
    cleanup_free char *root = str_printf("%s/oci", rt->run_dir);
    cleanup_buf struct buf json = BUF_INIT;
    probe_config(rt, name, oci->rro, &json);
    struct err err = {0};
    bool works = false;
    int code = -1;
    if (file_mkdirs(rootfs, 0755, &err) < 0 || cgroup_make(rt, group, &err) < 0 ||
        file_write_fast(config, json.data, json.len, 0600, &err) < 0)
        goto out;
    const char *argv[] = {oci->path, "--root", root, "run", "--bundle", bundle, name, NULL};
    if (process_run(argv, oci->hide, PROBE_TIMEOUT_MS, OUTPUT_MAX, said, &code, &err) == 0)
        works = code == 0;
out:
    if (err.code)
        buf_puts(said, err.msg);
    while (said->len > 0 && said->data[said->len - 1] == '\n')
        said->data[--said->len] = '\0';
    clear(rt, name);
    return works;
}

void oci_probe_sweep(const struct runtime *rt)
{
    DIR *dir = opendir(rt->run_dir);
    if (!dir)
        return;
    for (struct dirent *e; (e = readdir(dir));) {
        if (str_starts(e->d_name, PROBE_PREFIX))
            clear(rt, e->d_name);
    }
    closedir(dir);
}

static char *find_program(const char *name)
{
    if (strchr(name, '/'))
        return access(name, X_OK) == 0 ? str_copy(name) : NULL;
    static const char *const dirs[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                       "/usr/bin",        "/sbin",          "/bin"};
    for (size_t i = 0; i < ARRAY_SIZE(dirs); i++) {
        char *path = str_printf("%s/%s", dirs[i], name);
        if (access(path, X_OK) == 0)
            return path;
        free(path);
    }
    return NULL;
}

/* "crun version 1.8.1\n…" → "crun 1.8.1" */
static char *ask_version(const char *path)
{
    const char *argv[] = {path, "--version", NULL};
    const char *slash = strrchr(path, '/');
    cleanup_buf struct buf out = BUF_INIT;
    buf_append(&out, "", 0);
    process_communicate(&(struct process){.argv = argv},
                        &(struct process_io){.out = &out, .max_bytes = OUTPUT_MAX},
                        &(struct process_limits){.timeout_ms = PROBE_TIMEOUT_MS}, NULL);
    out.data[strcspn(out.data, "\n")] = '\0';
    char name[32], version[64];
    if (sscanf(out.data, "%31s version %63s", name, version) == 2)
        return str_printf("%s %s", name, version);
    return str_printf("%s", slash ? slash + 1 : path);
}

/* The second hierarchy of hybrid cgroups, which crun does not want to see. */
static const char *second_hierarchy(const struct runtime *rt)
{
    for (size_t i = 0; rt->cgroup_mode == CGROUP_HYBRID && i < rt->cgroup_mounts_n; i++) {
        if (rt->cgroup_mounts[i].v2)
            return rt->cgroup_mounts[i].path;
    }
    return NULL;
}

/* As try_run(), if need be with the second hierarchy hidden. */
static bool try_hidden(const struct runtime *rt, struct oci_runtime *oci, struct buf *said)
{
    oci->hide = NULL;
    if (try_run(rt, oci, said))
        return true;
    oci->hide = second_hierarchy(rt);
    if (!oci->hide)
        return false;
    buf_reset(said);
    return try_run(rt, oci, said);
}

/* A boot would hold up the daemon's start for seconds, so it is only asked. */
static int probe_vm(const struct runtime *rt, struct oci_runtime *oci)
{
    const char *argv[] = {oci->path, "--data", rt->data_dir, "check", NULL};
    cleanup_buf struct buf said = BUF_INIT;
    int code = -1;
    oci->vm = true;
    if (process_run(argv, NULL, PROBE_TIMEOUT_MS, OUTPUT_MAX, &said, &code, NULL) < 0 ||
        code != 0) {
        const char *text = said.len ? said.data : "failed with no output";
        oci->reason = str_printf("%.200s", text);
        oci->reason[strcspn(oci->reason, "\n")] = '\0';
        return ERR_UNAVAILABLE;
    }
    oci->hide = second_hierarchy(rt);
    oci->version = ask_version(oci->path);
    return 0;
}

/* A trial's result holds until the next boot, or until a program that took part changes. */

static char *note_path(const struct runtime *rt, const struct oci_runtime *oci)
{
    return str_printf("%s/tried-%s", rt->run_dir, oci->name);
}

static void put_file(struct buf *out, const char *path)
{
    struct stat st = {0};
    stat(path, &st);
    buf_printf(out, "%s %llu %lld.%ld\n", path, (unsigned long long)st.st_ino,
               (long long)st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
}

/* The note begins with this. The version is asked for anew: it shows that the program still starts,
 * and what a script calls. */
static void put_conditions(const struct runtime *rt, const struct oci_runtime *oci,
                           const char *version, struct buf *out)
{
    cleanup_free char *shim = str_printf("%s/wherry-shim", rt->program_dir);
    buf_printf(out, "%s %d %s %s\n", rt->boot_id, (int)rt->cgroup_mode, rt->cgroup_parent, version);
    put_file(out, oci->path);
    put_file(out, shim);
}

static bool recall(const struct runtime *rt, struct oci_runtime *oci, const struct buf *conditions)
{
    cleanup_free char *path = note_path(rt, oci);
    cleanup_buf struct buf note = BUF_INIT;
    if (file_read(path, OUTPUT_MAX, &note, NULL) < 0 || note.len != conditions->len + 2 ||
        !str_starts(note.data, conditions->data))
        return false;
    oci->rro = note.data[conditions->len] == 'r';
    oci->hide = note.data[conditions->len + 1] == 'h' ? second_hierarchy(rt) : NULL;
    return true;
}

static void remember(const struct runtime *rt, const struct oci_runtime *oci,
                     const struct buf *conditions)
{
    cleanup_free char *path = note_path(rt, oci);
    cleanup_free char *note =
        str_printf("%s%c%c", conditions->data, oci->rro ? 'r' : '-', oci->hide ? 'h' : '-');
    file_write_fast(path, note, strlen(note), 0600, NULL);
}

/* With mounts that are read-only all the way down, else without. */
static bool try_all(const struct runtime *rt, struct oci_runtime *oci, struct buf *said)
{
    oci->rro = true;
    if (try_hidden(rt, oci, said))
        return true;
    oci->rro = false;
    buf_reset(said);
    return try_hidden(rt, oci, said);
}

int oci_probe(const struct runtime *rt, struct oci_runtime *oci)
{
    oci->path = find_program(oci->wanted);
    if (!oci->path) {
        oci->reason = str_copy("not installed");
        return ERR_NOTFOUND;
    }
    if (str_ends(oci->path, "/wherry-vm"))
        return probe_vm(rt, oci);
    cleanup_buf struct buf said = BUF_INIT;
    cleanup_buf struct buf conditions = BUF_INIT;
    cleanup_free char *version = ask_version(oci->path);
    put_conditions(rt, oci, version, &conditions);
    if (!recall(rt, oci, &conditions)) {
        if (!try_all(rt, oci, &said)) {
            oci->hide = NULL;
            oci->reason = str_copy(said.len ? said.data : "failed with no output");
            return ERR_UNAVAILABLE;
        }
        remember(rt, oci, &conditions);
    }
    if (!oci->rro)
        log_info("container", "with %s, mounts nested under a read-only volume remain writable",
                 oci->name);
    oci->version = steal(&version);
    return 0;
}
