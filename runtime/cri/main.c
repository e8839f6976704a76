/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wherry-cri - the runtime core as the container runtime of a Kubernetes node.
 *
 * A call comes in through grpc/, and cri_service.c hands it to its handler. Begin with
 * common/cri_call.h.
 */
#include "base/base.h"
#include "base/log.h"
#include "base/os/sd_notify.h"
#include "node/node.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/cri_options.h"
#include "runtime/cri/cri_service.h"
#include "runtime/cri/grpc/grpc_server.h"
#include "runtime/cri/grpc/grpc_socket.h"
#include "runtime/cri/image/cri_image.h"
#include "runtime/cri/image/cri_import.h"
#include "runtime/cri/pod/cgroup_driver.h"
#include "runtime/cri/pod/cri_pods.h"
#include "runtime/cri/stats/cadvisor_labels.h"
#include "runtime/cri/stats/cri_history.h"
#include "runtime/cri/stream/cri_streams.h"
#include "runtime/runtime.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FILES_WANTED = 65536, /* each call in progress has a few */
};

static int open_parts(struct cri *cri, struct err *err)
{
    const struct cri_options *options = &cri->options;
    struct runtime_config config = {
        .data_dir = options->data_dir,
        .run_dir = options->run_dir,
        .cgroup_parent = options->cgroup_parent,
        .program_dir = options->program_dir,
        .oci_runtime = options->oci_runtime,
        .oci_runtimes = (const char *const *)options->runtime_classes,
        .plain_http = (const char *const *)options->insecure_registries,
    };
    cri->history = cri_history_new();
    int rv = runtime_open(&config, &cri->rt, err);
    if (rv == 0 && str_equal(options->cgroup_driver, "systemd"))
        rv = cgroup_driver_check_systemd(cri->rt, err);
    if (rv == 0)
        rv = cri_images_open(cri, err);
    if (rv == 0)
        rv = cri_pods_open(cri, err);
    if (rv == 0)
        rv = cri_streams_open(cri, err);
    if (rv == 0)
        cri->labels = cadvisor_labels_start(cri);
    return rv;
}

/* Also after open_parts() has failed halfway. */
static void close_parts(struct cri *cri)
{
    cadvisor_labels_stop(cri->labels);
    cri_streams_close(cri);
    cri_pods_close(cri);
    cri_history_free(cri->history);
    runtime_close(cri->rt);
}

/* Before any thread starts. Returns a descriptor that is readable when it is time to stop. */
static int prepare_process(const struct cri_command_line *line)
{
    mem_tune();
    mallopt(M_ARENA_MAX, 2); /* each arena keeps memory after its threads have exited */
    umask(0022);
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < FILES_WANTED) {
        files.rlim_cur = files.rlim_max < FILES_WANTED ? files.rlim_max : FILES_WANTED;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    sd_notify_take();
    log_open(line->log_format);
    log_set_level(line->log_level);
    log_never_block();
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

static int serve(const struct cri_command_line *line, struct err *err)
{
    if (geteuid() != 0)
        return err_set(err, ERR_DENIED, "the server must run as root: try 'sudo wherry-cri'");
    cleanup_close int stop_fd = prepare_process(line);
    if (stop_fd < 0)
        return err_errno(err, errno, "signalfd");
    struct cri cri = {.options = line->options};
    struct grpc_socket listener;
    int rv = grpc_socket_bind(&listener, cri.options.socket, err);
    if (rv < 0)
        return rv;
    rv = open_parts(&cri, err);
    if (rv == 0 && listen(listener.fd, SOMAXCONN) < 0)
        rv = err_errno(err, errno, "listen on %s", listener.path);
    if (rv == 0) {
        log_info("cri", "wherry-cri " WHERRY_VERSION " listens on %s (%s, cgroups %s)",
                 listener.path, runtime_oci_version(cri.rt), runtime_cgroup_mode(cri.rt));
        sd_notify_send("READY=1\n");
        struct grpc_service service = cri_service(&cri);
        bool idle = grpc_server_run(&service, listener.fd, stop_fd) && cri_streams_close(&cri);
        log_info("cri", "stopping%s; containers keep running",
                 idle ? "" : " with calls still in progress");
        if (!idle) { /* they use the parts, and the next start cleans up after them */
            grpc_socket_release(&listener);
            _exit(0);
        }
    }
    close_parts(&cri);
    grpc_socket_release(&listener);
    return rv;
}

static int run(const struct cri_command_line *line, struct err *err)
{
    if (line->help)
        cri_options_help();
    else if (line->version)
        puts("wherry-cri " WHERRY_VERSION);
    else if (!line->words[0])
        return serve(line, err);
    else if (str_equal(line->words[0], "import"))
        return cri_import_command(line->options.socket, line->words + 1, err);
    else
        return err_set(err, ERR_INVALID, "unknown command '%.60s'; see 'wherry-cri --help'",
                       line->words[0]);
    return 0;
}

int main(int argc, char **argv)
{
    cleanup_arena struct arena arena = {0};
    struct cri_command_line line;
    struct err err;
    signal(SIGPIPE, SIG_IGN);
    int rv = cri_options_parse(&arena, argc, argv, &line, &err);
    if (rv == 0)
        rv = run(&line, &err);
    if (rv < 0)
        fprintf(stderr, "wherry-cri: %s\n", err.msg);
    return err_exit_status(rv);
}
