/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_pods - build the table from the records, after a clean exit, a crash or a reboot alike.
 */
#include "runtime/cri/pod/cri_pods.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/container/container.h"
#include "runtime/cri/cni/cni_config.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/container/checkpoint_archive.h"
#include "runtime/cri/container/cri_record.h"
#include "runtime/cri/container/status.h"
#include "runtime/cri/pod/sandbox.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/sandbox_record.h"
#include "runtime/cri/pod/table.h"
#include "runtime/cri/pod/watcher.h"
#include "runtime/image/image.h"

#include <dirent.h>
#include <errno.h>
#include <unistd.h>

static int load_sandbox(struct cri_pods *pods, const char *id, struct err *err)
{
    struct sandbox_entry *entry = sandbox_entry_new(pods, id);
    cleanup_sandbox struct cri_sandbox *sandbox = &entry->sandbox;
    int rv = sandbox_record_load(entry, err);
    if (rv == ERR_CORRUPT) {
        log_error("cri", "%s; removing sandbox %.12s, which the kubelet will replace", err->msg,
                  sandbox->id);
        sandbox_guess(entry);
    } else if (rv < 0) {
        return rv;
    }
    entry->phase = !entry->complete                 ? SANDBOX_ABANDONED
                   : sandbox_files_are_ready(entry) ? SANDBOX_READY
                                                    : SANDBOX_NOT_READY;
    table_add_sandbox(entry);
    return 0;
}

static int load_sandboxes(struct cri_pods *pods, struct err *err)
{
    DIR *dir = opendir(pods->records_dir);
    if (!dir)
        return err_errno(err, errno, "list %s", pods->records_dir);
    int rv = 0;
    for (struct dirent *e; rv == 0 && (e = readdir(dir));) {
        cleanup_free char *id = str_printf("%.*s", CRI_ID_LENGTH, e->d_name);
        if (!table_id_is_valid(id))
            continue;
        if (str_equal(e->d_name + CRI_ID_LENGTH, SANDBOX_RECORD_SUFFIX))
            rv = load_sandbox(pods, id, err);
        else if (strstr(e->d_name, ".tmp.")) /* of a write that was cut short */
            unlinkat(dirfd(dir), e->d_name, 0);
    }
    closedir(dir);
    return rv;
}

static int load_container(struct cri_pods *pods, const char *core_id, struct err *err)
{
    /* Whatever else is in this directory is not ours to remove. */
    if (strspn(core_id, "0123456789abcdef") != CRI_CORE_ID_LENGTH)
        return err_set(err, ERR_CONFLICT,
                       "cannot use the data directory %s, because container %s in it belongs to "
                       "another program; give wherry-cri a --data-dir of its "
                       "own",
                       pods->options->data_dir, core_id);
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    if (cri_sandbox_find(pods, core_id, &sandbox, NULL) == 0) /* it holds that sandbox's guest */
        return 0;
    cleanup_container struct cri_container *container = NULL;
    int rv = cri_record_load(pods, core_id, &container, err);
    if (rv == ERR_CORRUPT || rv == ERR_NOTFOUND) {
        /* Unlisted, it would run on beside the one that the kubelet starts in its place. */
        log_error("cri", "removing container %.12s: %s", core_id, err->msg);
        if (container_remove(pods->rt, core_id, err) < 0)
            log_error("cri", "%s", err->msg);
        return 0;
    }
    if (rv < 0)
        return err_wrap(err, "container %s", core_id);
    checkpoint_archive_recover(pods->rt, core_id);
    struct container_entry *entry = container_entry_of(container);
    SCOPED_LOCK(&entry->syncing);
    status_recover(entry);
    table_add_container(entry);
    return 0;
}

static int load_containers(struct cri_pods *pods, struct err *err)
{
    char **ids;
    int rv = container_list(pods->rt, &ids, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; ids[i] && rv == 0; i++)
        rv = load_container(pods, ids[i], err);
    image_strings_free(ids);
    return rv;
}

static struct cri_pods *pods_new(struct cri *cri)
{
    const struct cri_options *options = &cri->options;
    struct cri_pods *pods = mem_alloc(1, sizeof(*pods));
    pods->rt = cri->rt;
    pods->options = options;
    pods->records_dir = str_printf("%s/sandboxes", options->data_dir);
    pods->run_dir = str_printf("%s/sandboxes", options->run_dir);
    pods->netns_dir = options->netns_dir ? str_copy(options->netns_dir)
                                         : str_printf("%s/netns", options->run_dir);
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&pods->exited, &monotonic);
    pthread_condattr_destroy(&monotonic);
    pthread_mutex_init(&pods->lock, NULL);
    return pods;
}

int cri_pods_open(struct cri *cri, struct err *err)
{
    struct cri_pods *pods = cri->pods = pods_new(cri);
    if (file_mkdirs(pods->records_dir, 0700, err) < 0 ||
        file_sync_parent(pods->records_dir, err) < 0 || file_mkdirs(pods->run_dir, 0700, err) < 0 ||
        (cri->options.netns_dir && sandbox_files_share_netns_dir(pods->netns_dir, err) < 0) ||
        load_sandboxes(pods, err) < 0 || load_containers(pods, err) < 0 ||
        watcher_start(pods, &pods->watcher, err) < 0) {
        cri_pods_close(cri);
        return err->code;
    }
    return 0;
}

void cri_pods_close(struct cri *cri)
{
    struct cri_pods *pods = steal(&cri->pods);
    if (!pods)
        return;
    watcher_stop(pods->watcher);
    while (pods->containers_n > 0)
        table_remove_container(pods->containers[0]);
    while (pods->sandboxes_n > 0)
        table_remove_sandbox(pods->sandboxes[0]);
    pthread_cond_destroy(&pods->exited);
    pthread_mutex_destroy(&pods->lock);
    free(pods->containers);
    free(pods->sandboxes);
    free(pods->records_dir);
    free(pods->run_dir);
    free(pods->netns_dir);
    free(pods);
}

int cri_pods_network_ready(struct cri *cri, struct err *err)
{
    json_auto_t *list = cni_config_load(cri->options.cni_conf_dir, cri->options.cni_bin_dirs, err);
    return list ? 0 : ERR_UNAVAILABLE;
}
