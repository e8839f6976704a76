/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_stream.h"

#include "base/base.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    SKIP_BYTES = 64 << 10,
    WAIT_MS = 200,
    /* The download rests until the reader needs its next part. */
    REST_MAX_MS = 24 * 3600 * 1000,
};

struct restic_stream {
    struct restic restic;
    const struct restic_snapshot *snapshot;
    char *entry;
    const atomic_bool *abort, *cancel;
    /* The download; read_fd is -1 if there is none. */
    pthread_t thread;
    int read_fd, write_fd;
    atomic_bool stops;
    struct err result;
    int64_t offset;
};

struct restic_stream *restic_stream_new(const struct restic *r,
                                        const struct restic_snapshot *snapshot, const char *entry,
                                        const atomic_bool *abort)
{
    struct restic_stream *stream = mem_alloc(1, sizeof(*stream));
    stream->restic = *r;
    stream->restic.cancel = &stream->stops;
    stream->restic.progress = NULL;
    stream->restic.stall_ms = REST_MAX_MS;
    stream->snapshot = snapshot;
    stream->entry = str_copy(entry);
    stream->abort = abort;
    stream->cancel = r->cancel ?: abort;
    stream->read_fd = -1;
    return stream;
}

static void *download_entry(void *arg)
{
    struct restic_stream *stream = arg;
    if (restic_dump(&stream->restic, stream->snapshot, stream->entry, stream->write_fd,
                    &stream->result) == 0)
        err_set(&stream->result, ERR_CORRUPT, "the target has less of it than was sent");
    close(stream->write_fd);
    return NULL;
}

static int start_download(struct restic_stream *stream, struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create a pipe");
    stream->write_fd = ends[1];
    stream->stops = false;
    stream->offset = 0;
    const int errnum = pthread_create(&stream->thread, NULL, download_entry, stream);
    if (errnum == 0) {
        stream->read_fd = ends[0];
        return 0;
    }
    close(ends[0]);
    close(ends[1]);
    return err_errno(err, errnum, "start a thread");
}

static void stop_download(struct restic_stream *stream)
{
    if (stream->read_fd < 0)
        return;
    stream->stops = true;
    close(steal_fd(&stream->read_fd));
    check(pthread_join(stream->thread, NULL) == 0);
}

/* Read at least one and at most @len bytes, and return their number. */
static int64_t read_some(struct restic_stream *stream, char *ret, size_t len, struct err *err)
{
    while (poll(&(struct pollfd){.fd = stream->read_fd, .events = POLLIN}, 1, WAIT_MS) <= 0)
        if (*stream->abort || *stream->cancel)
            return err_set(err, ERR_CANCELED, "canceled");
    const ssize_t n = TEMP_FAILURE_RETRY(read(stream->read_fd, ret, len));
    if (n > 0 && !*stream->abort && !*stream->cancel) {
        stream->offset += n;
        return n;
    }
    stop_download(stream);
    if (n != 0)
        return err_set(err, ERR_CANCELED, "canceled");
    *err = stream->result;
    return err->code;
}

int restic_stream_read(struct restic_stream *stream, char *ret, size_t len, int64_t offset,
                       struct err *err)
{
    char skipped[SKIP_BYTES];
    if (offset < stream->offset)
        stop_download(stream);
    if (stream->read_fd < 0 && start_download(stream, err) < 0)
        return err->code;
    while (stream->offset < offset)
        if (read_some(stream, skipped, (size_t)MIN(offset - stream->offset, SKIP_BYTES), err) < 0)
            return err->code;
    for (size_t done = 0; done < len; done = (size_t)(stream->offset - offset))
        if (read_some(stream, ret + done, len - done, err) < 0)
            return err->code;
    return 0;
}

void restic_stream_free(struct restic_stream *stream)
{
    stop_download(stream);
    free(stream->entry);
    free(stream);
}
