/* SPDX-License-Identifier: Apache-2.0 */
/* Volumes as archives: volume export and volume import. */
#include "cli/resource/volume_copy.h"
#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/container.h"
#include "cli/container/container_job.h"
#include "cli/container/pieces.h"
#include "cli/resource/volume_address.h"
#include "cli/resource/volume_replacement.h"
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
    const struct volume_replace_request by_cluster = {
        .node = TEXT(node), .volume = volume, .upload = upload, .digest = digest, .force = replace};
    if (volume_replacement_request(cli, &by_cluster, &rv, err))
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
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(cli, routed.node, words[0]);
    const struct copy_options *o = &routed;
    routed.node = volume.node;
    char size[UNITS_TEXT];
    int64_t bytes;
    (void)words_n;
    if (strcmp(words[1], "-") == 0)
        return backup_out(cli, o, volume.name, err);
    int rv = backup_to(cli, o, volume.name, words[1], &bytes, err);
    if (rv == 0)
        printf("%s: volume %s, %s\n", words[1], volume.name, units_size(bytes, size));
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
    .name = "export",
    .usage = "[--node NAME] [--snapshot NAME] [--force] VOLUME FILE|-",
    .summary = "write a volume to a tar archive",
    .details = "Write the contents of a volume to a tar archive, including owners, modes, links\n"
               "and extended attributes. Files that are in use may change while they are read.\n"
               "For a consistent backup, use --snapshot, stop the service first with\n"
               "'wherry stop', or use the application's own dump tool. The archive is kept only\n"
               "if it is complete and its checksum matches.",
    .examples = "  wherry volume export --node n2 shop_data data.tar\n"
                "  wherry volume export shop_data - | zstd >data.tar.zst\n",
    .options = (const struct arg_option[]){ARG_OPTION(struct copy_options, ARG_FLAG, force, 'f',
                                                      "force", NULL, "overwrite an existing file"),
                                           ARG_OPTION(struct copy_options, ARG_TEXT, snapshot, 0,
                                                      "snapshot", "NAME",
                                                      "export this snapshot of the volume"),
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

/* Before the volume is created, so that swapped arguments leave nothing behind. */
static int check_archive(const char *volume, const char *path, struct err *err)
{
    struct stat st;
    bool missing = stat(path, &st) < 0, directory = !missing && S_ISDIR(st.st_mode);
    if (!missing && !directory)
        return 0;
    if (stat(volume, &st) == 0 && S_ISREG(st.st_mode))
        return err_set(err, missing ? ERR_NOTFOUND : ERR_INVALID,
                       "%.50s is not an archive; did you mean 'wherry volume import %.50s %.50s'?",
                       path, path, volume);
    return directory ? err_set(err, ERR_INVALID, "%.150s is a directory, not a tar archive", path)
                     : 0;
}

int volume_restore_archive(struct cli *cli, const char *on_node, bool force, char **words,
                           struct err *err)
{
    struct copy_options routed = {.node = on_node, .force = force};
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(cli, routed.node, words[0]);
    const struct copy_options *o = &routed;
    routed.node = volume.node;
    cleanup_close int opened = -1;
    int fd = STDIN_FILENO;
    struct volume_request create = {.node = volume.node, .volume = volume.name};
    struct empty reply;
    if (strcmp(words[1], "-") != 0) {
        if (check_archive(words[0], words[1], err) < 0)
            return err->code;
        fd = opened = open(words[1], O_RDONLY | O_CLOEXEC);
        if (fd < 0)
            return err_errno(err, errno, "open %s", words[1]);
    }
    const struct volume_info *known = &volume.known;
    cleanup_free char *meant = NULL;
    bool is_new = !known->name && volume_address_is_new(cli, words[0], &meant);
    bool home_down = known->home && str_equal(known->status, VOLUME_NODE_DOWN);
    if (home_down && str_equal(volume.node, known->node))
        return explain_down_home(known, err);
    if (*str_or_empty(known->slot) && str_equal(known->status, VOLUME_NODE_GONE))
        return err_set_reason(err, ERR_CONFLICT, REASON_VOLUME_UNAVAILABLE, known->name,
                              "this volume was on %.40s, which was removed; run 'wherry volume "
                              "abandon %.80s', and restore again once that task has started",
                              known->node, known->slot);
    /* The state is told of it, too. */
    int rv = cli_call(cli, "volume.create", &create, &reply, err);
    if (rv == 0)
        rv = unpack(cli, o->node, volume.name, fd, o->force, err);
    if (rv == 0)
        rv = give_home(cli, o, volume.name, err);
    if (rv < 0)
        return rv;
    printf("%s\n", volume.name);
    if (is_new && meant)
        cli_warn("created volume %s, which no service uses (did you mean '%s'?)", words[0], meant);
    if (home_down)
        cli_warn(
            "if %s is permanently lost, run 'wherry node rm %s' and restore again with --force",
            known->node, known->node);
    return 0;
}

static int run_import(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct copy_options *o = options;
    (void)words_n;
    return volume_restore_archive(cli, o->node, o->force, words, err);
}

const struct command command_volume_import = {
    .name = "import",
    .usage = "[--node NAME] [--force] VOLUME FILE|-",
    .summary = "fill a volume from a tar archive",
    .details = "Extract a tar archive (uncompressed, gzip or zstd) into a volume, with its\n"
               "owners. The volume is created if it does not exist. If its node is permanently\n"
               "lost, remove that with 'wherry node rm' first.\n\n"
               "The volume's services stop only while the files are replaced, and the old files\n"
               "are kept. Ctrl-C during the upload changes nothing. After that, use 'wherry\n"
               "volume cancel' to stop the import.",
    .examples = "  wherry volume import --node n2 shop_data data.tar\n"
                "  wherry volume import --force shop_data - <data.tar.zst\n",
    .options =
        (const struct arg_option[]){ARG_OPTION(struct copy_options, ARG_FLAG, force, 'f', "force",
                                               NULL, "replace a volume that is not empty"),
                                    ARG_OPTION(struct copy_options, ARG_TEXT, node, 0, "node",
                                               "NAME",
                                               "node that gets the volume (default: its home)"),
                                    ARG_END},
    .options_size = sizeof(struct copy_options),
    .words_min = 2,
    .words_max = 2,
    .run = run_import,
};

/* --- for other commands ----------------------------------------------------------------------- */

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

int volume_copy_through_client(struct cli *cli, const struct volume_info *volume, const char *to,
                               bool force, struct err *err)
{
    cleanup_close int fd = -1;
    int64_t size;
    if (pieces_temporary(&fd, err) < 0 ||
        pack(cli, volume->node, volume->name, NULL, fd, &size, err) < 0)
        return err->code;
    return unpack(cli, to, volume->name, fd, force, err);
}
