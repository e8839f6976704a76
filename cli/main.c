/* SPDX-License-Identifier: Apache-2.0 */
/* wherry - the commands (command_table.c), with the daemon behind those that need it. */
#include "base/err.h"
#include "base/mem.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/swap_options.h"
#include "cli/machine/daemon_paths.h"
#include "node/host/hostcheck.h"
#include "node/node.h"
#include "node/storage/copies/copies.h"
#include "node/storage/disk/recover.h"
#include "node/uninstall.h"
#include "runtime/database/sqlite_helper.h"

static int run_daemon(const struct daemon_options *options, struct err *err)
{
    int64_t swap_bytes = 0;
    if (options->swap && swap_options_parse_size(options->swap, &swap_bytes, err) < 0)
        return err->code;
    if (options->witness && swap_bytes > 0)
        return err_set(err, ERR_INVALID, "--swap cannot be used on a witness, which runs no tasks");
    return node_run(
        &(struct node_options){.name = options->name,
                               .data_dir = options->data_dir,
                               .run_dir = options->run_dir,
                               .address = options->address,
                               .advertise = options->advertise,
                               .labels = options->labels.items,
                               .labels_n = options->labels.n,
                               .resources = options->resources.items,
                               .resources_n = options->resources.n,
                               .oci_runtimes = options->oci_runtimes.items,
                               .oci_runtimes_n = options->oci_runtimes.n,
                               .seccomp_profile = options->seccomp_profile,
                               .cdi_dirs = options->cdi_dirs.items,
                               .cdi_dirs_n = options->cdi_dirs.n,
                               .http = options->http,
                               .http_names = options->http_names.items,
                               .http_names_n = options->http_names.n,
                               .http_cert = options->http_cert,
                               .http_key = options->http_key,
                               .catalog = options->catalog,
                               .docker_tls = options->docker_tls,
                               .cgroup_parent = options->cgroup_parent,
                               .log_json = str_equal(options->log_format, "json"),
                               .witness = options->witness,
                               .no_discovery = options->no_discovery,
                               .plain_http = options->plain_http.items,
                               .plain_http_n = options->plain_http.n,
                               .swap_bytes = swap_bytes,
                               .drain_ms = options->drain_ms,
                               .certificate_s = options->certificate_ms / 1000,
                               .snapshot_entries = (unsigned)options->snapshot_entries.value},
        err);
}

static int recover(const char *data_dir, bool act, struct recover_report *ret, struct err *err)
{
    cleanup_daemon_paths struct daemon_paths paths = {0};
    if (daemon_paths_find(data_dir, &paths, err) < 0)
        return err->code;
    return act ? recover_act(paths.data_dir, ret, err) : recover_look(paths.data_dir, ret, err);
}

static int uninstall_machine(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                             bool keep_volumes, struct err *err)
{
    return uninstall(&(struct uninstall_options){.data_dir = data_dir,
                                                 .run_dir = run_dir,
                                                 .cgroup_parent = cgroup_parent,
                                                 .keep_volumes = keep_volumes},
                     err);
}

int main(int argc, char **argv)
{
    if (argc == 2 && str_equal(argv[0], SQLITE_HELPER))
        sqlite_helper_main(argv[1]);
    return cli_main(&(struct program){.version = WHERRY_VERSION,
                                      .commands = all_commands,
                                      .help = command_overview,
                                      .old_spellings = old_spellings,
                                      .run_daemon = run_daemon,
                                      .recover = recover,
                                      .check_host = hostcheck,
                                      .release_copies = copies_guard,
                                      .uninstall = uninstall_machine},
                    argc, argv);
}
