/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/checkpoint.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/os/process.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/oci/oci.h"
#include "runtime/image/image.h"

#include <stdio.h>
#include <unistd.h>

enum {
    CHECKPOINT_MS = 300000,
    OUTPUT_MAX = 4096,
    ERRORS_MAX = 20, /* that are logged */
};

/* The last line of what it said, which has the reason. */
static const char *last_line(struct buf *said)
{
    buf_append(said, "", 0);
    while (said->len > 0 && said->data[said->len - 1] == '\n')
        said->data[--said->len] = '\0';
    const char *line = strrchr(said->data, '\n');
    line = line ? line + 1 : said->data;
    return *line ? line : "failed with no output";
}

char *checkpoint_read_error(const char *dir, const char *name)
{
    cleanup_free char *path = str_printf("%s/" CHECKPOINT_WORK "/%s", dir, name);
    cleanup_free char *line = NULL;
    char *error = NULL;
    size_t size = 0;
    FILE *log = fopen(path, "re");
    /* "(00.05) Error (criu/files.c:94): TEXT". Its probes for optional programs fail quietly. */
    for (int logged = 0; log && logged < ERRORS_MAX && getline(&line, &size, log) > 0;) {
        const char *mark = strstr(line, " Error (");
        const char *text = mark ? strstr(mark, "): ") : NULL;
        if (!text || strstr(mark, "criu/util.c"))
            continue;
        log_warn("runtime", "CRIU:%.*s", (int)strcspn(mark, "\n"), mark);
        logged++;
        if (!error)
            error = str_printf("%.*s", (int)strcspn(text + 3, "\n"), text + 3);
    }
    if (log)
        fclose(log);
    return error;
}

/* Neither runc nor crun has options for these. Without cgroup-root, CRIU would restore the
 * processes into the cgroup that they came from, where nobody looks for them. */
int checkpoint_configure(const struct runtime *rt, const char *id, const char *dir,
                         char ***ret_environment, struct err *err)
{
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *work = str_printf("%s/" CHECKPOINT_WORK, dir);
    cleanup_free char *path = str_printf("%s/criu.conf", work);
    cleanup_free char *text = str_printf("tcp-close\nnetwork-lock nftables\n"
                                         "ghost-limit 1G\ncgroup-root %s\n",
                                         group);
    if (file_mkdirs(work, 0700, err) < 0 ||
        file_write_fast(path, text, strlen(text), 0600, err) < 0)
        return err->code;
    char **environment = mem_alloc(3, sizeof(char *));
    environment[0] = str_printf("PATH=%s", getenv("PATH") ?: "/usr/sbin:/usr/bin:/sbin:/bin");
    environment[1] = str_printf("CRIU_CONFIG_FILE=%s", path);
    *ret_environment = environment;
    return 0;
}

static int explain_failure(const struct oci_runtime *oci, const char *dir, struct buf *said,
                           struct err *err)
{
    cleanup_free char *cause = checkpoint_read_error(dir, "dump.log");
    if (cause)
        return err_set(err, ERR_UNSUPPORTED,
                       "CRIU: %.150s (if no task can move, run 'criu check' on the node)", cause);
    return err_set(
        err, ERR_UNSUPPORTED,
        "%.32s cannot checkpoint: %.80s; this requires criu, an OCI runtime with "
        "criu support such as 'runtime: runc', and a kernel with CONFIG_CHECKPOINT_RESTORE",
        oci->version, last_line(said));
}

int checkpoint_dump(struct runtime *rt, const char *id, const char *dir, bool leave_running,
                    int lock_fd, struct err *err)
{
    const struct oci_runtime *oci = oci_of(rt, id);
    cleanup_free char *root = str_printf("%s/oci", rt->run_dir);
    cleanup_free char *images = str_printf("%s/" CHECKPOINT_IMAGES, dir);
    cleanup_free char *work = str_printf("%s/" CHECKPOINT_WORK, dir);
    cleanup_free char *group = container_group(rt, id);
    cleanup_buf struct buf said = BUF_INIT;
    const bool was_frozen = freeze_is_on(rt, group);
    const char *argv[12] = {oci->path,      "--root", root,          "checkpoint",
                            "--image-path", images,   "--work-path", work};
    size_t n = 8;
    if (leave_running)
        argv[n++] = "--leave-running";
    if (!str_equal(oci->name, "runsc")) /* which does not use CRIU */
        argv[n++] = "--file-locks";
    argv[n] = id;
    char **environment = NULL;
    if (file_remove_tree(images, err) < 0 || file_mkdirs(images, 0700, err) < 0 ||
        checkpoint_configure(rt, id, dir, &environment, err) < 0)
        return err->code;
    const struct process p = {.argv = argv,
                              .environment = (const char *const *)environment,
                              .hide = oci->hide,
                              .keep_fds = &lock_fd,
                              .keep_n = lock_fd >= 0};
    const struct process_io io = {.out = &said, .errors = &said, .max_bytes = OUTPUT_MAX};
    const struct process_limits limits = {.timeout_ms = CHECKPOINT_MS, .kill_group = true};
    int rv = process_communicate(&p, &io, &limits, err);
    image_strings_free(environment);
    if (rv > 0)
        rv = explain_failure(oci, dir, &said, err);
    /* What failed half way must not stay frozen. */
    if (rv < 0 && !was_frozen && freeze_is_on(rt, group))
        freeze_thaw(rt, group);
    if (rv == 0 && was_frozen && leave_running && !freeze_is_on(rt, group))
        rv = err_set(err, ERR_UNSUPPORTED, "%.32s has resumed the paused container", oci->version);
    return rv;
}

int container_checkpoint(struct runtime *rt, const char *id, const char *name, bool leave_running,
                         struct err *err)
{
    struct container_state state;
    if (!container_record_id_ok(name))
        return err_set(
            err, ERR_INVALID,
            "invalid checkpoint name '%.40s': expected 1 to 32 characters from a-z, 0-9 and -",
            str_or_empty(name));
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    if (state.status != CONTAINER_RUNNING)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    cleanup_free char *data = container_data_dir(rt, id);
    cleanup_free char *parent = str_printf("%s/checkpoints", data);
    cleanup_free char *dir = str_printf("%s/%s", parent, name);
    if (file_exists(dir))
        return err_set(err, ERR_EXISTS, "container %s already has a checkpoint named %s", id, name);
    rv = checkpoint_dump(rt, id, dir, leave_running, -1, err);
    if (rv == 0)
        rv = file_sync_dir(parent, err);
    if (rv < 0)
        file_remove_tree(dir, NULL);
    return rv;
}
