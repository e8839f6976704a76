/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/image_transfer.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/text/part_file.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PIECE_BYTES = 1 << 20,
    SHOWN_EACH_MS = 200,
    FOLLOW_MS = 5000,
    TRIES = 10, /* of one piece, while the connection is lost */
    RETRY_MS = 500,
};

/* --- upload ------------------------------------------------------------------------------------
 */

/* An archive on its way. */
struct sending {
    struct cli *cli;
    int fd;
    char *id; /* NULL before the first piece */
    int64_t offset;
};

/* Send a piece, which may be empty. @last: no other follows. */
static int send_piece(struct sending *s, unsigned char *data, size_t len, bool last,
                      struct err *err)
{
    struct upload_request request = {
        .id = s->id, .offset = s->offset, .data = {.data = data, .len = len}, .beats = !last};
    struct upload_reply reply;
    int rv = cli_call(s->cli, "image.upload", &request, &reply, err);
    if (rv < 0)
        return rv;
    free(s->id);
    s->id = str_copy(reply.id);
    s->offset = reply.offset;
    record_release(&upload_reply_type, &reply);
    return 0;
}

/* Wait for more of the file, saying now and then that we are there. */
static int await_input(struct sending *s, struct err *err)
{
    struct pollfd p = {.fd = s->fd, .events = POLLIN};
    int rv = 0;
    while (rv == 0 && s->id && poll(&p, 1, UPLOAD_BEAT_MS) == 0)
        rv = send_piece(s, NULL, 0, false, err);
    return rv;
}

/* Fill the buffer as far as the file goes. */
static int read_piece(struct sending *s, unsigned char *data, size_t *ret_len, struct err *err)
{
    size_t len = 0;
    while (len < PIECE_BYTES) {
        int rv = await_input(s, err);
        if (rv < 0)
            return rv;
        ssize_t n = read(s->fd, data + len, PIECE_BYTES - len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return err_errno(err, errno, "read");
        if (n == 0)
            break;
        len += (size_t)n;
    }
    *ret_len = len;
    return 0;
}

static void show_transfer(struct progress *progress, const char *what, int64_t sent, int64_t size,
                          int64_t *shown_ms)
{
    char done[UNITS_TEXT];
    char all[UNITS_TEXT];
    int64_t now = clock_boot_ms();
    bool last = size > 0 && sent == size;
    if (!progress->terminal || (!last && now - *shown_ms < SHOWN_EACH_MS))
        return;
    *shown_ms = now;
    cleanup_free char *line =
        size > 0 ? str_printf("%s %s of %s", what, units_size(sent, done), units_size(size, all))
                 : str_printf("%s %s", what, units_size(sent, done));
    progress_show(progress, &line, 1);
}

static int send_all(struct sending *s, int64_t size, struct err *err)
{
    cleanup_free unsigned char *data = mem_alloc(1, PIECE_BYTES);
    struct progress progress;
    int64_t shown_ms = 0;
    size_t len = 1;
    int rv = 0;
    progress_init(&progress, stderr);
    while (rv == 0 && len > 0) {
        rv = read_piece(s, data, &len, err);
        if (rv == 0)
            rv = send_piece(s, data, len, len == 0, err);
        if (rv == 0)
            show_transfer(&progress, "sending", s->offset, size, &shown_ms);
    }
    progress_clear(&progress);
    progress_end(&progress);
    return rv;
}

int image_upload_file(struct cli *cli, int fd, char **ret_upload, struct err *err)
{
    struct stat st;
    struct sending s = {.cli = cli, .fd = fd};
    if (send_all(&s, fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : 0, err) < 0) {
        free(s.id);
        return err->code;
    }
    *ret_upload = s.id;
    return 0;
}

int image_upload(struct cli *cli, const char *path, char **ret_upload, struct err *err)
{
    struct stat st;
    bool standard = strcmp(path, "-") == 0;
    cleanup_close int fd =
        standard ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, errno, "%.150s", path);
    if (S_ISDIR(st.st_mode))
        return err_set(err, ERR_INVALID,
                       "%.100s is a directory, not an archive; pack an OCI layout with 'tar -C DIR "
                       "-cf FILE .'",
                       path);
    if (standard && isatty(fd))
        return err_set(err, ERR_INVALID,
                       "standard input is a terminal: pipe or redirect an archive to it");
    return image_upload_file(cli, fd, ret_upload, err) < 0 ? err_wrap(err, "send %.100s", path) : 0;
}

/* --- jobs --------------------------------------------------------------------------------------
 */

/* The member speaks of its copy of the archive, which is nothing to the user: go on behind it. */
static const char *without_upload(const char *message, const char *upload)
{
    const char *id = upload && *upload ? strstr(message, upload) : NULL;
    const char *colon = id ? strstr(id, ": ") : NULL;
    return colon ? colon + 2 : message;
}

static char *text_for_user(char *text, const char *upload)
{
    static char loading[] = "loading";
    return upload && *upload && strstr(text, upload) ? loading : text;
}

/* Show what the job says until it is done: *@ret is the end, which the caller releases. */
static int follow(struct cli *cli, const char *job, const char *node, const char *upload,
                  struct job_progress *ret, struct err *err)
{
    struct progress progress;
    cleanup_free char *seen = NULL;
    bool done = false;
    int rv = 0;
    progress_init(&progress, stderr);
    while (rv == 0 && !done) {
        struct job_request request = {.job = (char *)(uintptr_t)job,
                                      .node = (char *)(uintptr_t)node,
                                      .seen = seen,
                                      .wait_ms = FOLLOW_MS};
        struct job_progress p;
        rv = cli_call(cli, "image.progress", &request, &p, err);
        if (rv < 0)
            break;
        done = p.done;
        if (done)
            progress_clear(&progress);
        else if (*str_or_empty(p.text) && progress.terminal)
            progress_show(&progress, (char *[]){text_for_user(p.text, upload)}, 1);
        if (done && p.code != 0)
            rv = err_from_peer(err, p.code, without_upload(str_or_empty(p.message), upload),
                               p.reason, p.object);
        free(seen);
        seen = str_copy(p.text);
        if (done && rv == 0)
            *ret = p;
        else
            record_release(&job_progress_type, &p);
    }
    progress_end(&progress);
    return rv;
}

int image_await_job(struct cli *cli, const char *job, const char *node, struct job_progress *ret,
                    struct err *err)
{
    return follow(cli, job, node, NULL, ret, err);
}

int image_follow_job(struct cli *cli, const char *job, const char *node, const char *upload,
                     struct err *err)
{
    struct job_progress p;
    int rv = follow(cli, job, node, upload, &p, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < p.names_n; i++)
        puts(p.names[i]);
    record_release(&job_progress_type, &p);
    return 0;
}

/* --- download ----------------------------------------------------------------------------------
 */

/* The member that has the archive ready may be asked again for the same piece. */
static int fetch_piece(struct cli *cli, const struct image_save_request *request,
                       struct image_save_reply *ret, struct err *err)
{
    int rv = cli_call(cli, "image.save", request, ret, err);
    for (int i = 1; i < TRIES && *str_or_empty(request->id) && rv < 0 && cli_may_retry(rv); i++) {
        usleep(RETRY_MS * 1000);
        rv = cli_call(cli, "image.save", request, ret, err);
    }
    return rv;
}

static int fetch_all(struct cli *cli, struct image_save_request *request, int fd,
                     struct progress *progress, struct err *err)
{
    int64_t size = 1;
    int64_t shown_ms = 0;
    int rv = 0;
    while (rv == 0 && request->offset < size) {
        struct image_save_reply piece;
        if ((rv = fetch_piece(cli, request, &piece, err)) < 0)
            break;
        free(request->id);
        request->id = str_copy(piece.id);
        size = piece.size;
        int written = fd_write_all(fd, piece.data.data, piece.data.len);
        if (written < 0)
            rv = err_errno(err, -written, "write archive");
        else if (piece.data.len == 0 && request->offset < size)
            rv = err_set(err, ERR_CORRUPT, "the node sent an empty chunk");
        request->offset += (int64_t)piece.data.len;
        record_release(&image_save_reply_type, &piece);
        show_transfer(progress, "saving", request->offset, size, &shown_ms);
    }
    return rv;
}

static int download(struct cli *cli, char **names, int names_n, const char *node, int fd,
                    struct err *err)
{
    struct progress progress;
    struct image_save_request request = {
        .names = names, .names_n = (size_t)names_n, .node = (char *)(uintptr_t)node};
    progress_init(&progress, stderr);
    int rv = fetch_all(cli, &request, fd, &progress, err);
    progress_clear(&progress);
    progress_end(&progress);
    if (*str_or_empty(request.id)) {
        struct image_save_reply ended;
        struct err ignored;
        request.done = true;
        if (cli_call(cli, "image.save", &request, &ended, &ignored) == 0)
            record_release(&image_save_reply_type, &ended);
    }
    free(request.id);
    return rv;
}

int image_download(struct cli *cli, char **names, int names_n, const char *node, const char *path,
                   bool force, struct err *err)
{
    if (strcmp(path, "-") == 0) {
        if (isatty(STDOUT_FILENO))
            return err_set(err, ERR_INVALID,
                           "standard output is a terminal: use -o FILE or redirect the output");
        return download(cli, names, names_n, node, STDOUT_FILENO, err);
    }
    if (part_file_check_target(path, err) < 0)
        return err->code;
    if (!force && file_exists(path))
        return err_set(err, ERR_EXISTS,
                       "%.150s already exists: choose another name, or use --force", path);
    cleanup_free char *part = str_printf("%s.part", path);
    cleanup_close int fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        return err_errno(err, errno, "%.150s", part);
    int rv = download(cli, names, names_n, node, fd, err);
    if (rv == 0 && fsync(fd) < 0)
        rv = err_errno(err, errno, "sync %.150s", part);
    if (rv == 0 && rename(part, path) < 0)
        rv = err_errno(err, errno, "rename %.100s to %.100s", part, path);
    if (rv == 0)
        rv = file_sync_parent(path, err);
    if (rv < 0)
        unlink(part);
    return rv;
}
