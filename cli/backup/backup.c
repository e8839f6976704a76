/* SPDX-License-Identifier: Apache-2.0 */
/* backup: the state of a cluster into a file, and what is in such a file. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/backup_own.h"
#include "cli/backup/restore_commands.h"
#include "cli/cluster/backup_file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/resource/volume_address.h"
#include "cli/text/confirm.h"
#include "cli/text/part_file.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    TAKE_MS = 120000, /* for the member to make its copy */
    TRIES = 10,       /* of one piece, while the connection is lost */
    RETRY_MS = 500,
    SHOWN_EACH_MS = 200,
};

struct backup_options {
    bool force;
    bool verify;
};

/* --- fetching ----------------------------------------------------------------------------------
 */

static void show(struct progress *progress, int64_t have, int64_t size, int64_t *shown_ms)
{
    char done[UNITS_TEXT];
    char all[UNITS_TEXT];
    int64_t now = clock_boot_ms();
    if (!progress->terminal || (have < size && now - *shown_ms < SHOWN_EACH_MS))
        return;
    *shown_ms = now;
    cleanup_free char *line =
        str_printf("backup: %s of %s", units_size(have, done), units_size(size, all));
    progress_show(progress, &line, 1);
}

/* The member that has the copy may be asked again for the same piece. */
static int fetch_piece(struct cli *cli, const char *id, int64_t offset,
                       struct backup_read_reply *ret, struct err *err)
{
    struct backup_read_request request = {.id = (char *)(uintptr_t)id, .offset = offset};
    int rv = cli_call_within(cli, "backup.read", &request, ret, TAKE_MS, err);
    for (int i = 1; i < TRIES && *id && rv < 0 && cli_may_retry(rv); i++) {
        usleep(RETRY_MS * 1000);
        rv = cli_call_within(cli, "backup.read", &request, ret, TAKE_MS, err);
    }
    return rv;
}

/* Append the pieces to @fd as they come and check them. */
static int fetch(struct cli *cli, int fd, struct progress *progress,
                 struct backup_header *ret_header, int64_t *ret_size, struct err *err)
{
    struct backup_scan *scan = backup_scan_new();
    cleanup_free char *id = str_copy("");
    int64_t offset = 0;
    int64_t size = 1;
    int64_t shown_ms = 0;
    int rv = 0;
    while (rv == 0 && offset < size) {
        struct backup_read_reply piece;
        rv = fetch_piece(cli, id, offset, &piece, err);
        if (rv < 0)
            break;
        cli->stale = true; /* the copy was taken: what comes is of that moment */
        free(id);
        id = str_copy(str_or_empty(piece.id));
        size = piece.size;
        if (piece.data.len == 0 && offset < size)
            rv = err_set(err, ERR_CORRUPT, "the node sent an empty chunk");
        if (rv == 0)
            rv = backup_scan_feed(scan, piece.data.data, piece.data.len, err);
        int written = rv == 0 ? fd_write_all(fd, piece.data.data, piece.data.len) : 0;
        if (written < 0)
            rv = err_errno(err, -written, "write backup");
        offset += (int64_t)piece.data.len;
        record_release(&backup_read_reply_type, &piece);
        if (rv == 0)
            show(progress, offset, size, &shown_ms);
    }
    if (rv == 0)
        rv = backup_scan_end(scan, ret_header, err);
    backup_scan_free(scan);
    if (*id) {
        struct backup_read_request end = {.id = id, .done = true};
        struct backup_read_reply ended;
        struct err ignored;
        if (cli_call(cli, "backup.read", &end, &ended, &ignored) == 0)
            record_release(&backup_read_reply_type, &ended);
    }
    *ret_size = offset;
    return rv;
}

/* --- the file ----------------------------------------------------------------------------------
 */

static int backup_to_file(struct cli *cli, const char *path, bool force, struct progress *progress,
                          struct backup_header *ret_header, int64_t *ret_size, struct err *err)
{
    struct part_file file;
    int rv = part_file_begin(&file, path, force, err);
    if (rv < 0)
        return rv;
    bool fetched = (rv = fetch(cli, file.fd, progress, ret_header, ret_size, err)) == 0;
    rv = part_file_end(&file, rv, err);
    if (rv < 0 && fetched)
        record_release(&backup_header_type, ret_header);
    return rv;
}

static int verify(struct cli *cli, const char *path, struct err *err)
{
    struct backup_header header;
    int rv = backup_file_check(path, &header, err);
    if (rv < 0)
        return rv;
    if (cli->json)
        cli_print_json_one(cli, &backup_header_type, &header);
    else
        printf("%s is valid: cluster %s at index %" PRId64 ".\n", path, header.cluster,
               header.index);
    record_release(&backup_header_type, &header);
    return 0;
}

/* Return "stack", "service" or "volume" if the cluster has one that is called @word, or NULL. Set
 * *@ret_subject to the name that 'backup now' takes for it, which the caller frees. */
static const char *find_namesake(struct cli *cli, const char *word, char **ret_subject)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    cleanup_of(volume_info) struct volume_info volume = {0};
    cleanup_free char *name = NULL;
    struct err ignored; /* the backup itself reports a cluster that does not answer */
    if (resolve_name(cli, word, RESOLVE_STACK_OR_SERVICE, &name, &ignored) == 0 &&
        cli_brief(cli, "service.list", &(struct filter_request){name}, &list, &ignored) == 0) {
        *ret_subject = str_printf("%.*s", (int)strcspn(name, "."), name);
        return strchr(name, '.') ? "service" : "stack";
    }
    if (cli_may_retry(ignored.code) || !volume_address_locate(cli, word, &volume))
        return NULL;
    *ret_subject = str_copy(word);
    return "volume";
}

/* Return a new warning if @word was probably not meant as a file, or NULL. */
static char *explain_mistaken_word(struct cli *cli, const char *word)
{
    if (strchr(word, '/'))
        return NULL;
    cleanup_free char *subject = NULL;
    const char *kind = find_namesake(cli, word, &subject);
    if (kind)
        return str_printf("this does not back up the %s %s; for that, run 'wherry backup now %s'",
                          kind, word, subject);
    if (strchr(word, '.'))
        return NULL;
    return str_printf("'%.60s' is not a backup command; 'wherry backup now' backs up volumes, and "
                      "'wherry backup ls' lists the backups",
                      word);
}

static int run_backup(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct backup_options *o = options;
    struct backup_header header;
    struct progress progress;
    int64_t size = 0;
    bool standard = strcmp(words[0], "-") == 0;
    (void)words_n;
    if (o->verify)
        return verify(cli, words[0], err);
    if (standard && isatty(STDOUT_FILENO))
        return err_set(err, ERR_INVALID,
                       "refusing to write a backup to a terminal: redirect it to a file");
    /* Scripts cannot be asked, and those of earlier releases rely on getting their file. */
    const bool is_old_spelling = cli->command == &command_backup;
    cleanup_free char *mistake =
        is_old_spelling && !standard ? explain_mistaken_word(cli, words[0]) : NULL;
    if (mistake && !cli->json && confirm_is_possible()) {
        cleanup_free char *warning = str_printf(
            "No volume would be saved: %s.\nThe file ./%s would get only the cluster state.",
            mistake, words[0]);
        if (confirm(warning, "write that file", err) < 0)
            return err->code;
    }
    progress_init(&progress, stderr);
    int rv = standard ? fetch(cli, STDOUT_FILENO, &progress, &header, &size, err)
                      : backup_to_file(cli, words[0], o->force, &progress, &header, &size, err);
    progress_clear(&progress);
    progress_end(&progress);
    if (mistake)
        cli_warn("no volume was saved: %s", mistake);
    if (rv < 0)
        return rv;
    char text[UNITS_TEXT];
    if (!standard && cli->json)
        cli_print_json_one(cli, &backup_header_type, &header);
    else if (!standard)
        printf("%s: cluster %s at index %" PRId64 ", %" PRId64 " service%s, %s.\n", words[0],
               header.cluster, header.index, header.services, plural(header.services),
               units_size(size, text));
    if (mistake)
        cli_warn("wrote the file ./%s, which has no volume data, but has the environment variables "
                 "of all services in clear; delete it if you did not want it",
                 words[0]);
    else if (is_old_spelling && !standard)
        cli_warn(
            "no volume was saved, only the cluster state; 'wherry backup now' backs up volumes");
    record_release(&backup_header_type, &header);
    return 0;
}

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct backup_header header;
    (void)options;
    (void)words_n;
    int rv = backup_file_check(words[0], &header, err);
    if (rv < 0)
        return rv;
    if (cli->json)
        cli_print_json_one(cli, &backup_header_type, &header);
    else
        backup_file_print(&header);
    record_release(&backup_header_type, &header);
    return 0;
}

const struct command command_backup_inspect = {
    .name = "inspect",
    .usage = "FILE",
    .summary = "verify a backup and show its contents (no daemon needed)",
    .examples = "  wherry cluster backup inspect cluster.backup\n",
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .local = true,
    .run = run_inspect,
};

static const struct command state_save = {
    .name = "save",
    .usage = "[--force] FILE|-",
    .summary = "write the cluster state to a file",
    .details = "Write a consistent snapshot of the cluster state to FILE, or with - to standard\n"
               "output. It has every acknowledged change, but no volume data and not the\n"
               "cluster's keys. Use 'wherry cluster restore' to create a new cluster from it.",
    .examples = "  wherry cluster backup save cluster.backup\n"
                "  wherry cluster backup save - | ssh vault 'cat > cluster.backup'\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct backup_options, ARG_FLAG, force, 'f', "force", NULL,
                       "overwrite FILE if it exists"),
            ARG_END,
        },
    .options_size = sizeof(struct backup_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_backup,
};

const struct command command_cluster_backup = {
    .name = "backup",
    .usage = "",
    .summary = "save the cluster state, without any volume data, to files",
    .details = "These files have the stacks and settings, but no data. To back up everything,\n"
               "use 'wherry backup'.",
    .subcommands = (const struct command *const[]){&state_save, &command_backup_inspect,
                                                   &command_backup_schedule, NULL},
};

const struct command command_backup = {
    .name = "backup",
    .usage = "[--force] FILE|-",
    .summary = "back up the whole cluster off site, and restore stacks",
    .details = "Off-site backups have the cluster state, volumes, secrets and images. To turn\n"
               "them on, or to change their schedule, use 'wherry backup target set'. To get a\n"
               "volume back, use 'wherry volume restore', and for a lost cluster 'wherry\n"
               "cluster restore'.\n\n"
               "Any other word is taken as a file, as by 'wherry cluster backup save'. That saves\n"
               "no volume, even if the word is the name of a stack, service or volume.",
    .examples = "  wherry backup target set s3:https://s3.example.com/backups\n"
                "  wherry backup now\n"
                "  wherry backup restore shop\n",
    .bare_is_old = true,
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct backup_options, ARG_FLAG, force, 'f', "force", NULL,
                       "overwrite FILE if it exists"),
            ARG_OPTION(struct backup_options, ARG_FLAG, verify, 0, "verify", NULL,
                       "verify FILE instead of writing it (no daemon needed)"),
            ARG_END,
        },
    .options_size = sizeof(struct backup_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_backup,
    .subcommands =
        (const struct command *const[]){&command_backup_target, &command_backup_now,
                                        &command_backup_verify, &command_backup_prune,
                                        &command_backup_files, &command_backup_get,
                                        &command_backup_restore, &command_backup_restores,
                                        &command_backup_cancel, &command_backup_ls, NULL},
};
