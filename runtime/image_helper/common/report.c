/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/common/report.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/err.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    PROGRESS_EACH_MS = 100,
};

/* One line, and its answer, at a time: several threads pull. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

/* The runtime is gone when its pipe is: then so are we. */
static void send_line(struct buf *line)
{
    buf_putc(line, '\n');
    if (fd_write_all(STDOUT_FILENO, line->data, line->len) < 0)
        _exit(1);
}

static void put_encoded(struct buf *line, const char *s)
{
    for (; *s; s++) {
        unsigned char c = (unsigned char)*s;
        if (c <= ' ' || c == '%' || c >= 0x7f)
            buf_printf(line, "%%%02x", c);
        else
            buf_putc(line, (char)c);
    }
}

/* Send a line about progress, unless the last one was a moment ago. */
static void send_progress(struct buf *line)
{
    static int64_t last_ms;
    int64_t now_ms = clock_boot_ms();
    pthread_mutex_lock(&lock);
    if (now_ms - last_ms >= PROGRESS_EACH_MS) {
        last_ms = now_ms;
        send_line(line);
    }
    pthread_mutex_unlock(&lock);
}

void report_progress(int64_t done, int64_t total)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "progress %lld %lld", (long long)done, (long long)total);
    send_progress(&line);
}

void report_transfer(int64_t done, int64_t total, unsigned layers_done, unsigned layers,
                     int64_t speed)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "progress %lld %lld %u %u %lld", (long long)done, (long long)total,
               layers_done, layers, (long long)speed);
    send_progress(&line);
}

void report_digest(const char *digest)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "digest %s", digest);
    send_line(&line);
}

void report_busy(int64_t seconds)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "busy %lld", (long long)seconds);
    send_line(&line);
}

/* As read(2) of the answers. A descriptor that comes with them takes the place of *@fd. */
static ssize_t read_answer(void *to, size_t len, int *fd)
{
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    struct msghdr message = {.msg_iov = &(struct iovec){to, len},
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    ssize_t n = recvmsg(STDIN_FILENO, &message, MSG_CMSG_CLOEXEC);
    if (n < 0 && errno == ENOTSOCK)
        return read(STDIN_FILENO, to, len);
    const struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    if (c && c->cmsg_type == SCM_RIGHTS && c->cmsg_len == CMSG_LEN(sizeof(int))) {
        cleanup_close_fn(fd);
        memcpy(fd, CMSG_DATA(c), sizeof(int));
    }
    return n;
}

/* Send a question and wait for what the runtime says. @ret_fd may be NULL. */
static bool ask(struct buf *line, int *ret_fd)
{
    cleanup_close int fd = -1;
    char answer[2];
    pthread_mutex_lock(&lock);
    send_line(line);
    for (size_t got = 0; got < sizeof(answer);) {
        ssize_t n = read_answer(answer + got, sizeof(answer) - got, &fd);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            _exit(1);
        got += (size_t)n;
    }
    pthread_mutex_unlock(&lock);
    if (ret_fd)
        *ret_fd = steal_fd(&fd);
    return answer[0] == 'y';
}

bool report_have_similar(const char *digest, int64_t size, int *ret_similar_fd)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "have %s %lld", digest, (long long)size);
    return ask(&line, ret_similar_fd);
}

bool report_have(const char *digest, int64_t size)
{
    return report_have_similar(digest, size, NULL);
}

int report_blob(const char *digest, int64_t size, const char *file, struct err *err)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "blob %s %lld %s", digest, (long long)size, file);
    return ask(&line, NULL) ? 0 : err_set(err, ERR_FAILED, "blob %s was not accepted", digest);
}

void report_image(const char *digest, const char *name)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "image %s ", digest);
    put_encoded(&line, name ? name : "-");
    send_line(&line);
}

void report_path(const char *kind, const char *path)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "%s ", kind);
    put_encoded(&line, path);
    send_line(&line);
}

bool report_ask(const char *kind, const char *path)
{
    cleanup_buf struct buf line = BUF_INIT;
    buf_printf(&line, "%s ", kind);
    put_encoded(&line, path);
    return ask(&line, NULL);
}

void report_end(const struct err *err)
{
    cleanup_buf struct buf line = BUF_INIT;
    if (err) {
        buf_printf(&line, "error %d ", -err->code);
        for (const char *s = err->msg; *s; s++)
            buf_putc(&line, (unsigned char)*s < ' ' ? ' ' : *s);
        if (err->reason != REASON_NONE)
            buf_printf(&line, "\t%s", reason_name(err->reason));
    } else {
        buf_puts(&line, "done");
    }
    send_line(&line);
}
