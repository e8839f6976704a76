/* SPDX-License-Identifier: Apache-2.0 */
/* The commands 'backup files' and 'backup get'. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/path_name.h"
#include "base/time/clock.h"
#include "cli/backup/restore_commands.h"
#include "cli/common/backup_time.h"
#include "cli/common/restore_follow.h"
#include "cli/container/container.h"
#include "cli/text/part_file.h"
#include "cli/text/progress.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <poll.h>
#include <time.h>
#include <unistd.h>

enum {
    TRIES = 5, /* for one piece */
    RETRY_MS = 2000,
};

struct files_options {
    const char *at, *target, *output;
    bool dump, force;
};

#define OPTION(...) ARG_OPTION(struct files_options, __VA_ARGS__)
#define CHOICE_OPTIONS                                                                             \
    OPTION(ARG_TEXT, at, 0, "at", "TIME", BACKUP_TIME_HELP),                                       \
        OPTION(ARG_TEXT, target, 0, "target", "NAME", "read from this backup target")

static int call(struct cli *cli, const char *method, const struct files_options *o, int words_n,
                char **words, void *ret_reply, struct err *err)
{
    struct backup_files_request request = {.backup.target = TEXT(o->target),
                                           .volume = words[0],
                                           .path = words_n > 1 ? words[1] : NULL,
                                           .dump = o->dump};
    /* The backup of a project file, STACK:./FILE, is a directory that has only that file. */
    const char *colon = strchr(words[0], ':');
    if (!request.path && !o->dump && colon && str_equal(method, "offsite.download"))
        request.path = (char *)(uintptr_t)path_name(colon + 1);
    if (backup_time_parse(o->at, clock_wall_ms(), &request.backup, err) < 0)
        return err->code;
    return cli_call_within(cli, method, &request, ret_reply, RESTORE_CALL_MS, err);
}

/* --- files ------------------------------------------------------------------------------------ */

static void add_line(struct table *table, const struct backup_file_info *file)
{
    char text[UNITS_TEXT] = "";
    struct tm tm;
    table_addf(table, "%s%s", file->name, str_equal(file->type, "dir") ? "/" : "");
    if (str_equal(file->type, "file"))
        table_add(table, units_size(file->size_bytes, text));
    else
        table_add(table, str_equal(file->type, "dir") ? "" : file->type);
    if (localtime_r(&(time_t){file->modified_ms / 1000}, &tm))
        strftime(text, sizeof(text), "%F %T", &tm);
    table_add(table, text);
}

static int run_files(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    cleanup_of(backup_files_reply) struct backup_files_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (call(cli, "offsite.files", options, words_n, words, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &backup_file_info_type, reply.files, reply.files_n);
        return 0;
    }
    cleanup_free char *backup = backup_time_describe(&reply.backup, clock_wall_ms());
    table_init(&table, (const char *[]){"NAME", "SIZE", "MODIFIED", NULL});
    for (size_t i = 0; i < reply.files_n; i++)
        add_line(&table, &reply.files[i]);
    table_print(&table, &out);
    table_release(&table);
    printf("From %s:\n%s", backup, str_or_empty(out.data));
    return 0;
}

const struct command command_backup_files = {
    .name = "files",
    .usage = "[--at TIME] VOLUME [PATH]",
    .summary = "list the files in an off-site backup of a volume",
    .examples = "  wherry backup files shop_uploads\n"
                "  wherry backup files --at yesterday shop_uploads 2026/11\n",
    .options = (const struct arg_option[]){CHOICE_OPTIONS, ARG_END},
    .options_size = sizeof(struct files_options),
    .words_min = 1,
    .words_max = 2,
    .json = true,
    .run = run_files,
};

/* --- get -------------------------------------------------------------------------------------- */

static int read_piece(struct cli *cli, const struct backup_piece_request *request,
                      struct backup_piece_reply *ret, struct err *err)
{
    struct err first = {0};
    for (int i = 0; i < TRIES; i++, poll(NULL, 0, RETRY_MS)) {
        struct err why = {0};
        if (cli_call(cli, "offsite.read", request, ret, &why) == 0)
            return 0;
        if (i == 0)
            first = why; /* if the node has given up, it says why only once */
        if (!cli_may_retry(why.code))
            break;
    }
    *err = first;
    return first.code;
}

static void show(struct progress *progress, int64_t done_bytes, int64_t total_bytes)
{
    char done[UNITS_TEXT], total[UNITS_TEXT];
    cleanup_free char *line =
        str_printf("%s%s%s", units_size(done_bytes, done), total_bytes ? " of " : "",
                   total_bytes ? units_size(total_bytes, total) : "");
    if (progress->terminal)
        progress_show(progress, &line, 1);
}

/* On success, download->size_bytes is what was written. */
static int receive(struct cli *cli, struct backup_download_reply *download, int fd, struct err *err)
{
    struct backup_piece_request request = {.id = download->id};
    struct progress progress;
    int rv = 0;
    progress_init(&progress, stderr);
    for (bool end = false; !end && rv == 0;) {
        cleanup_of(backup_piece_reply) struct backup_piece_reply piece = {0};
        rv = read_piece(cli, &request, &piece, err);
        const int failure = rv < 0 ? 0 : fd_write_all(fd, piece.data.data, piece.data.len);
        if (failure < 0)
            rv = err_errno(err, -failure, "write the file");
        request.offset += (int64_t)piece.data.len;
        end = piece.end;
        if (!isatty(fd))
            show(&progress, request.offset, download->size_bytes);
    }
    progress_clear(&progress);
    progress_end(&progress);
    if (rv == 0 && !download->is_directory && request.offset != download->size_bytes)
        return err_set(err, ERR_CORRUPT, "the download is incomplete: try again");
    download->size_bytes = request.offset;
    return rv;
}

static char *default_name(const struct files_options *o, int words_n, char **words,
                          bool is_directory)
{
    cleanup_free char *path = host_path_clean(words_n > 1 ? words[1] : "");
    const char *name = path_name(path);
    if (!*name || str_equal(name, "."))
        name = path_name(words[0]);
    return str_printf("%s%s", name, o->dump ? ".dump" : is_directory ? ".tar" : "");
}

static int save(struct cli *cli, const struct files_options *o, const char *path,
                struct backup_download_reply *download, struct err *err)
{
    struct part_file file;
    if (!str_equal(path, "-")) {
        if (part_file_begin(&file, path, o->force, err) < 0)
            return err->code;
        return part_file_end(&file, receive(cli, download, file.fd, err), err);
    }
    if (download->is_directory && isatty(STDOUT_FILENO))
        return err_set(err, ERR_INVALID,
                       "standard output is a terminal: redirect the archive to a file");
    return receive(cli, download, STDOUT_FILENO, err);
}

static int run_get(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct files_options *o = options;
    cleanup_of(backup_download_reply) struct backup_download_reply download = {0};
    char size[UNITS_TEXT];
    if (o->dump && words_n > 1)
        return err_set(err, ERR_INVALID, "--dump cannot be used with a path");
    if (cli->json && str_equal(o->output, "-"))
        return err_set(err, ERR_INVALID, "--json cannot be used with '-o -'");
    if (call(cli, "offsite.download", o, words_n, words, &download, err) < 0)
        return err->code;
    cleanup_free char *path =
        o->output ? str_copy(o->output) : default_name(o, words_n, words, download.is_directory);
    if (save(cli, o, path, &download, err) < 0) {
        cleanup_of(backup_piece_reply) struct backup_piece_reply ignored = {0};
        cli_call(cli, "offsite.read",
                 &(struct backup_piece_request){.id = download.id, .close = true}, &ignored,
                 &(struct err){0});
        return err->code;
    }
    cleanup_free char *backup = backup_time_describe(&download.backup, clock_wall_ms());
    if (cli->json)
        cli_print_json_one(cli, &backup_download_reply_type, &download);
    else if (!str_equal(path, "-"))
        printf("Wrote %s (%s%s) from %s.\n", path, download.is_directory ? "a tar archive, " : "",
               units_size(download.size_bytes, size), backup);
    return 0;
}

const struct command command_backup_get = {
    .name = "get",
    .usage = "[OPTIONS] VOLUME [PATH]",
    .summary = "download a file, directory or dump from an off-site backup",
    .details = "Write a file from a volume's backup to this machine. A directory, or the whole\n"
               "volume, comes as a tar archive whose names start with volumes/VOLUME/data/. The\n"
               "file is kept only if it is complete. The volume is not changed.",
    .examples = "  wherry backup get shop_uploads 2026/logo.png\n"
                "  wherry backup get shop_uploads --at \"2 hours ago\" -o uploads.tar\n"
                "  wherry backup get shop_db --dump -o - | grep orders\n",
    .options =
        (const struct arg_option[]){
            CHOICE_OPTIONS, OPTION(ARG_FLAG, dump, 0, "dump", NULL, "get the database's dump"),
            OPTION(ARG_TEXT, output, 'o', "output", "FILE",
                   "write to this file, or - for stdout (default: its own name)"),
            OPTION(ARG_FLAG, force, 'f', "force", NULL, "overwrite an existing file"), ARG_END},
    .options_size = sizeof(struct files_options),
    .words_min = 1,
    .words_max = 2,
    .json = true,
    .run = run_get,
};
