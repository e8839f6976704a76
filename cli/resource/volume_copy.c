/* SPDX-License-Identifier: Apache-2.0 */
/* volume backup, restore, move. */
#include "cli/resource/volume_copy.h"
#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/container.h"
#include "cli/container/container_job.h"
#include "cli/container/pieces.h"
#include "cli/resource/volume_cluster.h"
#include "cli/resource/volume_replicated.h"
#include "cli/service/hand.h"
#include "cli/text/part_file.h"
#include "cli/text/units.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    WAIT_MS = 120000,
    PIECE = 1 << 16,
};

struct copy_options {
    const char *node;
    const char *snapshot;
    bool force;
    int64_t timeout_ms;
};

/* The archive of a volume to @fd, a file, checked; *@ret_size are its bytes. */
static int pack(struct cli *cli, const char *node, char *volume, const char *snapshot, int fd,
                int64_t *ret_size, struct err *err)
{
    struct volume_copy_request request = {
        .node = TEXT(node), .volume = volume, .snapshot = TEXT(snapshot)};
    struct container_job_reply reply;
    char digest[DIGEST_TEXT];
    int rv = container_job_run(cli, "volume.pack", &request, &reply, err);
    if (rv < 0)
        return rv;
    rv = pieces_fetch(cli, node, NULL, reply.upload, fd, err);
    if (rv == 0)
        rv = digest_file_text(fd, digest, err);
    if (rv == 0 && !str_equal(digest, reply.digest))
        rv = err_set(err, ERR_CORRUPT, "the archive was corrupted in transit: try again");
    *ret_size = reply.size;
    record_release(&container_job_reply_type, &reply);
    return rv;
}

static int unpack(struct cli *cli, const char *node, char *volume, int fd, bool replace,
                  struct err *err)
{
    cleanup_free char *upload = NULL;
    struct container_job_reply reply;
    char digest[DIGEST_TEXT] = "";
    /* Of a pipe it cannot be told before. */
    int rv = lseek(fd, 0, SEEK_CUR) < 0 ? 0 : digest_file_text(fd, digest, err);
    if (rv == 0)
        rv = pieces_send(cli, node, NULL, fd, &upload, err);
    if (rv < 0)
        return rv;
    struct volume_copy_request request = {.node = TEXT(node),
                                          .volume = volume,
                                          .upload = upload,
                                          .digest = digest,
                                          .replace = replace};
    rv = container_job_run(cli, "volume.unpack", &request, &reply, err);
    if (rv == 0)
        record_release(&container_job_reply_type, &reply);
    return rv;
}

/* --- backup ------------------------------------------------------------------------------------
 */

static int backup_to(struct cli *cli, const struct copy_options *o, char *volume, const char *path,
                     int64_t *ret_size, struct err *err)
{
    struct part_file file;
    int rv = part_file_begin(&file, path, o->force, err);
    if (rv < 0)
        return rv;
    return part_file_end(&file, pack(cli, o->node, volume, o->snapshot, file.fd, ret_size, err),
                         err);
}

static int backup_out(struct cli *cli, const struct copy_options *o, char *volume, struct err *err)
{
    cleanup_close int fd = -1;
    char piece[PIECE];
    int64_t size;
    ssize_t n;
    if (isatty(STDOUT_FILENO))
        return err_set(err, ERR_INVALID,
                       "standard output is a terminal: redirect the archive to a file");
    int rv = pieces_temporary(&fd, err);
    if (rv == 0)
        rv = pack(cli, o->node, volume, o->snapshot, fd, &size, err);
    while (rv == 0 && (n = read(fd, piece, sizeof(piece))) > 0)
        if (fwrite(piece, 1, (size_t)n, stdout) != (size_t)n)
            rv = err_errno(err, errno, "write the archive");
    if (rv == 0 && fflush(stdout) != 0)
        rv = err_errno(err, errno, "write the archive");
    return rv;
}

static int run_backup(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    struct copy_options routed = *(const struct copy_options *)options;
    cleanup_free char *node = volume_node(cli, routed.node, words[0]);
    const struct copy_options *o = &routed;
    routed.node = node;
    char size[UNITS_TEXT];
    int64_t bytes;
    (void)words_n;
    if (strcmp(words[1], "-") == 0)
        return backup_out(cli, o, words[0], err);
    int rv = backup_to(cli, o, words[0], words[1], &bytes, err);
    if (rv == 0)
        printf("%s: volume %s, %s\n", words[1], words[0], units_size(bytes, size));
    if (rv == 0 &&
        (str_ends(words[1], ".gz") || str_ends(words[1], ".tgz") || str_ends(words[1], ".zst")))
        cli_warn("the archive is not compressed, despite its name; to compress it, pass - as the "
                 "file and pipe the output to gzip or zstd");
    return rv;
}

#define COPY_NODE                                                                                  \
    ARG_OPTION(struct copy_options, ARG_TEXT, node, 0, "node", "NAME",                             \
               "node that has the volume (default: its home)")

const struct command command_volume_backup = {
    .name = "backup",
    .usage = "[--node NAME] [--snapshot NAME] [--force] VOLUME FILE|-",
    .summary = "back up a volume to a tar archive",
    .details = "Write the contents of a volume to a tar archive, including owners, modes, links\n"
               "and extended attributes. Files that are in use may change while they are read.\n"
               "For a consistent backup, use --snapshot, stop the service first with\n"
               "'wherry stop', or use the application's own dump tool. The archive is kept only\n"
               "if it is complete and its checksum matches.",
    .examples = "  wherry volume backup --node n2 shop_data data.tar\n"
                "  wherry volume backup shop_data - | zstd >data.tar.zst\n",
    .options = (const struct arg_option[]){ARG_OPTION(struct copy_options, ARG_FLAG, force, 'f',
                                                      "force", NULL, "overwrite an existing file"),
                                           ARG_OPTION(struct copy_options, ARG_TEXT, snapshot, 0,
                                                      "snapshot", "NAME",
                                                      "back up this snapshot of the volume"),
                                           COPY_NODE, ARG_END},
    .options_size = sizeof(struct copy_options),
    .words_min = 2,
    .words_max = 2,
    .run = run_backup,
};

/* --- restore -----------------------------------------------------------------------------------
 */

/* Services have the volume as it is on another member. */
static bool is_copy(struct cli *cli, const struct copy_options *o, char *volume)
{
    struct volume_request request = {.node = TEXT(o->node), .volume = volume};
    struct volume_list_reply reply;
    struct err err;
    if (cli_call_within(cli, "volume.inspect", &request, &reply, WAIT_MS, &err) < 0)
        return false;
    bool copy = reply.volumes_n == 1 && !reply.volumes[0].home;
    record_release(&volume_list_reply_type, &reply);
    return copy;
}

/* A volume that lost its home, or never had one, has it where it was restored. */
static int give_home(struct cli *cli, const struct copy_options *o, char *volume, struct err *err)
{
    struct volume_home_request home = {.volume = volume, .to = TEXT(o->node)};
    struct empty reply;
    int rv = cli_call(cli, "volume.home", &home, &reply, err);
    if (rv == ERR_CONFLICT && is_copy(cli, o, volume))
        cli_warn("services use volume %s on another node: this is only a copy", volume);
    /* A machine in no cluster has no state that could know. */
    return rv == ERR_CONFLICT || rv == ERR_NOTFOUND || rv == ERR_UNAVAILABLE ? 0 : rv;
}

/* The volume stays bound to a node that is down, until that node is removed. */
static int explain_down_home(const struct volume_info *volume, struct err *err)
{
    return err_set_reason(err, ERR_TIMEOUT, REASON_VOLUME_UNAVAILABLE, volume->name,
                          "volume %.60s is on %.30s, which is down; if that node is permanently "
                          "lost, run 'wherry node rm %.30s' and restore again",
                          volume->name, volume->node, volume->node);
}

/* The node knows only the container that has the volume. */
static void name_services(const struct volume_info *volume)
{
    cleanup_buf struct buf names = BUF_INIT;
    for (size_t i = 0; i < volume->services_n; i++)
        buf_printf(&names, " %s", volume->services[i]);
    if (names.len > 0)
        cli_warn("to stop the services that use this volume, run 'wherry stop%s'", names.data);
}

/* Before the volume is created, so that swapped arguments leave nothing behind. */
static int check_archive(const char *volume, const char *path, struct err *err)
{
    struct stat st;
    bool missing = stat(path, &st) < 0, directory = !missing && S_ISDIR(st.st_mode);
    if (!missing && !directory)
        return 0;
    if (stat(volume, &st) == 0 && S_ISREG(st.st_mode))
        return err_set(err, missing ? ERR_NOTFOUND : ERR_INVALID,
                       "%.50s is not an archive; did you mean 'wherry volume restore %.50s %.50s'?",
                       path, path, volume);
    return directory ? err_set(err, ERR_INVALID, "%.150s is a directory, not a tar archive", path)
                     : 0;
}

int volume_restore_archive(struct cli *cli, const char *on_node, bool force, char **words,
                           struct err *err)
{
    struct copy_options routed = {.node = on_node, .force = force};
    cleanup_free char *node = volume_node(cli, routed.node, words[0]);
    const struct copy_options *o = &routed;
    routed.node = node;
    cleanup_close int opened = -1;
    int fd = STDIN_FILENO;
    struct volume_request create = {.node = TEXT(o->node), .volume = words[0]};
    struct empty reply;
    if (strcmp(words[1], "-") != 0) {
        if (check_archive(words[0], words[1], err) < 0)
            return err->code;
        fd = opened = open(words[1], O_RDONLY | O_CLOEXEC);
        if (fd < 0)
            return err_errno(err, errno, "open %s", words[1]);
    }
    cleanup_of(volume_info) struct volume_info known = {0};
    cleanup_free char *meant = NULL;
    bool is_new = !volume_locate(cli, words[0], &known) && volume_is_new(cli, words[0], &meant);
    bool home_down = known.home && str_equal(known.status, VOLUME_NODE_DOWN);
    if (home_down && str_equal(node, known.node))
        return explain_down_home(&known, err);
    /* The state is told of it, too. */
    int rv = cli_call(cli, "volume.create", &create, &reply, err);
    if (rv == 0 && (rv = unpack(cli, o->node, words[0], fd, o->force, err)) < 0 &&
        err->reason == REASON_IN_USE)
        name_services(&known);
    if (rv == 0)
        rv = give_home(cli, o, words[0], err);
    if (rv < 0)
        return rv;
    printf("%s\n", words[0]);
    if (is_new && meant)
        cli_warn("created volume %s, which no service uses (did you mean '%s'?)", words[0], meant);
    if (home_down)
        cli_warn(
            "if %s is permanently lost, run 'wherry node rm %s' and restore again with --force",
            known.node, known.node);
    return 0;
}

/* --- move --------------------------------------------------------------------------------------
 */

int volume_find_home(struct cli *cli, char *volume, struct volume_info *ret, struct err *err)
{
    struct node_list_reply nodes;
    cleanup_free char *silent = NULL;
    bool found = false;
    if (cli_call(cli, "node.list", &(struct empty){0}, &nodes, err) < 0)
        return err->code;
    for (size_t i = 0; i < nodes.nodes_n && !found; i++) {
        struct volume_request request = {.node = nodes.nodes[i].name, .volume = volume};
        struct volume_list_reply reply;
        struct err failed;
        if (str_equal(nodes.nodes[i].role, "witness"))
            continue;
        if (!str_equal(nodes.nodes[i].status, "up")) {
            free(silent);
            silent = str_copy(nodes.nodes[i].name);
            continue;
        }
        if (cli_call_within(cli, "volume.inspect", &request, &reply, WAIT_MS, &failed) < 0)
            continue;
        if (reply.volumes_n == 1 && reply.volumes[0].home) {
            *ret = reply.volumes[0];
            reply.volumes[0] = (struct volume_info){0};
            found = true;
        }
        record_release(&volume_list_reply_type, &reply);
    }
    record_release(&node_list_reply_type, &nodes);
    if (found)
        return 0;
    return err_set_reason(
        err, ERR_NOTFOUND, silent ? REASON_VOLUME_UNAVAILABLE : REASON_NO_SUCH_VOLUME, volume,
        silent ? "volume '%.100s' has no home node among the nodes that are up; %.60s is down"
               : "volume '%.100s' not found, or it has no home node",
        volume, str_or_empty(silent));
}

/* Services, by name. */
struct names {
    char **list;
    size_t n;
};

/* Enter @name unless its service is stopped already, and the one that it runs beside: where the
 * volume goes both go. */
static int note_running(struct cli *cli, char *name, struct names *running, struct err *err)
{
    struct service_info service;
    for (size_t i = 0; i < running->n; i++)
        if (str_equal(running->list[i], name))
            return 0;
    int rv = cli_call(cli, "service.inspect", &(struct name_request){.name = name}, &service, err);
    if (rv < 0)
        return rv;
    if (!service.stopped) {
        ARRAY_ADD(running->list, running->n) = str_copy(name);
    }
    const char *host = spec_beside(&service.spec);
    cleanup_free char *full =
        *host ? str_printf("%s.%s", spec_network_stack(&service.spec, service.stack), host) : NULL;
    record_release(&service_info_type, &service);
    return full ? note_running(cli, full, running, err) : 0;
}

/* Those of its services that run are stopped, and are in @stopped then. */
static int stop_services(struct cli *cli, const struct copy_options *o,
                         const struct volume_info *volume, struct names *stopped, struct err *err)
{
    for (size_t i = 0; i < volume->services_n; i++)
        if (note_running(cli, volume->services[i], stopped, err) < 0)
            return err->code;
    return stopped->n
               ? hand_services(cli, "stop-for-move", stopped->list, stopped->n, o->timeout_ms, err)
               : 0;
}

/* A service runs only where all its volumes are. */
static void warn_of_siblings(struct cli *cli, char *name, const char *moved, const char *to)
{
    cleanup_of(service_info) struct service_info service = {0};
    struct err ignored;
    if (cli_call(cli, "service.inspect", &(struct name_request){.name = name}, &service, &ignored) <
            0 ||
        mode_is_global(service.spec.mode))
        return;
    for (size_t i = 0; i < service.spec.mounts_n; i++) {
        const struct mount_spec *mount = &service.spec.mounts[i];
        cleanup_of(volume_info) struct volume_info other = {0};
        if (mount->kind == MOUNT_VOLUME && !str_equal(mount->source, moved) &&
            volume_locate(cli, str_or_empty(mount->source), &other) && other.home &&
            !str_equal(other.node, to))
            cli_warn("%s also mounts volume %s, which is on %s, and cannot start until you run "
                     "'wherry volume move %s %s'",
                     name, other.name, other.node, other.name, to);
    }
}

static int carry(struct cli *cli, const struct copy_options *o, const struct volume_info *volume,
                 char *to, struct err *err)
{
    cleanup_close int fd = -1;
    int64_t size;
    int rv = pieces_temporary(&fd, err);
    if (rv == 0)
        rv = pack(cli, volume->node, volume->name, NULL, fd, &size, err);
    if (rv == 0)
        rv = unpack(cli, to, volume->name, fd, o->force, err);
    struct volume_home_request home = {.volume = volume->name, .from = volume->node, .to = to};
    struct empty reply;
    return rv == 0 ? cli_call(cli, "volume.home", &home, &reply, err) : rv;
}

static int run_move(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct copy_options *o = options;
    struct volume_info volume = {0};
    struct names stopped = {0};
    struct err later;
    cleanup_of(volume_info) struct volume_info known = {0};
    (void)words_n;
    if (volume_locate(cli, words[0], &known) && *str_or_empty(known.copies.state))
        return volume_switch(cli, &known, words[1], o->timeout_ms, err);
    int rv = volume_find_home(cli, words[0], &volume, err);
    if (rv < 0)
        return rv;
    if (*str_or_empty(volume.slot))
        rv = err_set(err, ERR_INVALID, "this volume moves with its task: run 'wherry move %s %s'",
                     volume.slot, words[1]);
    else if (str_equal(volume.node, words[1]))
        rv = err_set(err, ERR_INVALID, "volume %s is already on %s", words[0], words[1]);
    for (size_t i = 0; rv == 0 && i < volume.services_n; i++)
        warn_of_siblings(cli, volume.services[i], volume.name, words[1]);
    if (rv == 0)
        rv = stop_services(cli, o, &volume, &stopped, err);
    if (rv == 0)
        rv = carry(cli, o, &volume, words[1], err);
    /* Whatever became of it they run again, where its home is. */
    if (stopped.n > 0 &&
        hand_services(cli, "start", stopped.list, stopped.n, o->timeout_ms,
                      rv == 0 ? err : &later) < 0 &&
        rv == 0)
        rv = err->code;
    if (rv == 0)
        printf("Volume %s is now on %s. The old copy is still on %s: run 'wherry volume rm --node "
               "%s %s' to remove it.\n",
               words[0], words[1], volume.node, volume.node, words[0]);
    for (size_t i = 0; i < stopped.n; i++)
        free(stopped.list[i]);
    free(stopped.list);
    record_release(&volume_info_type, &volume);
    return rv;
}

const struct command command_volume_move = {
    .name = "move",
    .usage = "[--force] [--timeout DURATION] VOLUME NODE",
    .summary = "move a volume and its data to another node",
    .details = "Stop the services that mount the volume, copy it to NODE, verify checksums, make\n"
               "NODE its home node, and start the services there. If any step fails, the volume\n"
               "stays on its original node and the services start there. The old copy is kept\n"
               "until you remove it manually.\n\n"
               "A volume with two copies switches to its second copy without copying. If that is\n"
               "not on NODE, NODE gets a new copy first, while the services keep running.",
    .examples = "  wherry volume move shop_data n3\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct copy_options, ARG_FLAG, force, 'f', "force", NULL,
                       "overwrite a volume with the same name on the target node"),
            ARG_OPTION(struct copy_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                       "how long to wait for services (default 5m)"),
            ARG_END,
        },
    .options_size = sizeof(struct copy_options),
    .words_min = 2,
    .words_max = 2,
    .run = run_move,
};
