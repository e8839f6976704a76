/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/oci/oci.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/common/oci_json.h"
#include "runtime/common/systemd.h"
#include "runtime/container/lifecycle/checkpoint.h"
#include "runtime/image/image.h"
#include "runtime/shim/protocol.h"

#include <unistd.h>

enum {
    DELETE_TIMEOUT_MS = 20000,
    UPDATE_TIMEOUT_MS = 20000,
    OUTPUT_MAX = 4096,
    LOG_MAX = 65536,
};

static void add(char ***argv, size_t *n, const char *arg)
{
    *argv = mem_resize(*argv, *n + 2, sizeof(char *));
    (*argv)[(*n)++] = str_copy(arg);
    (*argv)[*n] = NULL;
}

static char **start_argv(const struct runtime *rt, const struct oci_runtime *oci, size_t *n,
                         const char *log)
{
    char **argv = NULL;
    cleanup_free char *root = str_printf("%s/oci", rt->run_dir);
    add(&argv, n, oci->path);
    add(&argv, n, "--root");
    add(&argv, n, root);
    if (oci->vm) {
        add(&argv, n, "--data");
        add(&argv, n, rt->data_dir);
    }
    if (log) {
        add(&argv, n, "--log");
        add(&argv, n, log);
        add(&argv, n, "--log-format");
        add(&argv, n, "json");
    }
    return argv;
}

static char **run_argv(const struct runtime *rt, const struct oci_runtime *oci, const char *id,
                       const char *bundle, const char *checkpoint)
{
    size_t n = 0;
    cleanup_free char *log = str_printf("%s/" SHIM_FILE_OCI_LOG, bundle);
    cleanup_free char *pid_file = str_printf("%s/" SHIM_FILE_PID, bundle);
    char **argv = start_argv(rt, oci, &n, log);
    cleanup_free char *group = container_group(rt, id);
    if (systemd_is_scope(group))
        add(&argv, &n, "--systemd-cgroup");
    add(&argv, &n, checkpoint ? "restore" : "run");
    if (checkpoint) {
        cleanup_free char *images = str_printf("--image-path=%s/" CHECKPOINT_IMAGES, checkpoint);
        cleanup_free char *work = str_printf("--work-path=%s/" CHECKPOINT_WORK, checkpoint);
        add(&argv, &n, images);
        add(&argv, &n, work);
        add(&argv, &n, "--file-locks");
    }
    add(&argv, &n, "--detach");
    add(&argv, &n, "--bundle");
    add(&argv, &n, bundle);
    add(&argv, &n, "--pid-file");
    add(&argv, &n, pid_file);
    add(&argv, &n, id);
    return argv;
}

static char **exec_argv(const struct runtime *rt, const struct oci_runtime *oci, const char *id,
                        const char *pid_file, const char *const *args)
{
    size_t n = 0;
    char **argv = start_argv(rt, oci, &n, NULL);
    add(&argv, &n, "exec");
    add(&argv, &n, "--pid-file");
    add(&argv, &n, pid_file);
    add(&argv, &n, id);
    for (; *args; args++)
        add(&argv, &n, *args);
    return argv;
}

static char **update_argv(const struct runtime *rt, const struct oci_runtime *oci, const char *id,
                          const char *resources)
{
    size_t n = 0;
    char **argv = start_argv(rt, oci, &n, NULL);
    add(&argv, &n, "update");
    add(&argv, &n, "--resources");
    add(&argv, &n, resources);
    add(&argv, &n, id);
    return argv;
}

/* crun and runc keep nothing of a dead container but a folder. */
static bool is_known(const struct oci_runtime *oci)
{
    return oci->version && (str_starts(oci->version, "crun ") || str_starts(oci->version, "runc "));
}

static char *poststop_mark(const struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    return str_printf("%s/poststop", dir);
}

int oci_note_poststop(const struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *mark = poststop_mark(rt, id);
    return file_write_fast(mark, "", 0, 0600, err);
}

static void forget(const struct runtime *rt, const struct oci_runtime *oci, const char *id)
{
    cleanup_free char *state = str_printf("%s/oci/%s", rt->run_dir, id);
    cleanup_free char *mark = poststop_mark(rt, id);
    bool has_hooks = unlink(mark) == 0;
    /* runsc keeps its state in files with other names. */
    if (!file_exists(state) && !str_starts(str_or_empty(oci->version), "runsc "))
        return;
    if (oci->path && !oci->vm && (has_hooks || !is_known(oci))) {
        size_t n = 0;
        char **argv = start_argv(rt, oci, &n, NULL);
        add(&argv, &n, "delete");
        add(&argv, &n, "--force");
        add(&argv, &n, id);
        cleanup_buf struct buf out = BUF_INIT;
        int code;
        process_run((const char *const *)argv, oci->hide, DELETE_TIMEOUT_MS, OUTPUT_MAX, &out,
                    &code, NULL);
        image_strings_free(argv);
    }
    file_remove_tree(state, NULL);
}

const struct oci_ops oci_command_line = {
    .run_argv = run_argv, .exec_argv = exec_argv, .update_argv = update_argv, .forget = forget};

int oci_update(const struct runtime *rt, const char *id, const char *resources, struct err *err)
{
    const struct oci_runtime *oci = oci_of(rt, id);
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/resources.json", dir);
    cleanup_buf struct buf out = BUF_INIT;
    int code = 0;
    int rv = file_write_fast(path, resources, strlen(resources), 0600, err);
    if (rv < 0)
        return rv;
    char **argv = oci->ops->update_argv(rt, oci, id, path);
    buf_append(&out, "", 0);
    rv = process_run((const char *const *)argv, oci->hide, UPDATE_TIMEOUT_MS, OUTPUT_MAX, &out,
                     &code, err);
    image_strings_free(argv);
    if (rv == 0 && code != 0)
        rv = err_set(err, ERR_FAILED, "%s update: %.200s", oci->name, out.data);
    return rv;
}

int oci_log_error(const char *path, const char *fallback, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *msg = NULL;
    if (file_read(path, LOG_MAX, &text, NULL) == 0)
        msg = oci_json_last_error(text.data);
    return err_set(err, ERR_FAILED, "%s", msg ? msg : fallback);
}
