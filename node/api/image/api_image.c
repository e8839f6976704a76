/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Verbs that change the images of this member by jobs. An archive arrives in pieces (image.upload)
 * in a file of the data folder; loading, pulling, pruning and checking run as jobs whose progress
 * the caller asks for.
 */
#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/local/imagejob.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

enum {
    UPLOAD_PIECE_MAX = 1 << 20,
    UPLOAD_ID_BYTES = 8,
    UPLOADS_MAX = 32,     /* at a time, of all tenants */
    UPLOAD_IDLE_S = 3600, /* without a further piece so long: given up */
    UPLOAD_GONE_MS = 3 * UPLOAD_BEAT_MS,
    UPLOAD_LOOK_MS = 500,
    UPLOAD_LEAVES_FREE = 256 << 20, /* bytes of the disk that uploads do not take */
    PLAIN_HTTP_MAX = 64,
};

/* --- upload ----------------------------------------------------------------------------------- */

static bool upload_id_is_valid(const char *id)
{
    unsigned char raw[UPLOAD_ID_BYTES];
    return hex_decode(str_or_empty(id), raw, sizeof(raw));
}

/* Delete what nobody goes on with (all of it at the start of the daemon). */
static void clean_uploads(const char *dir, bool all)
{
    DIR *d = opendir(dir);
    if (!d)
        return;
    for (struct dirent *e; (e = readdir(d));) {
        struct stat st;
        if (upload_id_is_valid(e->d_name) && fstatat(dirfd(d), e->d_name, &st, 0) == 0 &&
            (all || time(NULL) - st.st_mtime > UPLOAD_IDLE_S))
            unlinkat(dirfd(d), e->d_name, 0);
    }
    closedir(d);
}

/* Who began each upload. A place is free again once its file is gone, whoever has used that up. Of
 * this process; workers only. */
static struct upload_place {
    char id[2 * UPLOAD_ID_BYTES + 1]; /* "" for none */
    struct tenant tenant;
} places[UPLOADS_MAX];
static pthread_mutex_t places_lock = PTHREAD_MUTEX_INITIALIZER;

/* With the lock. Returns NULL if @tenant has its share. */
static struct upload_place *find_place(const char *dir, const struct tenant *tenant)
{
    struct upload_place *vacant = NULL;
    size_t taken = 0, held = 0;
    for (struct upload_place *p = places; p < places + UPLOADS_MAX; p++) {
        cleanup_free char *path = str_printf("%s/%s", dir, p->id);
        if (!*p->id || !file_exists(path)) {
            vacant = p;
            continue;
        }
        taken++;
        held += str_equal(p->tenant.name, tenant->name);
    }
    return fair_share_allows(UPLOADS_MAX, taken, held) ? vacant : NULL;
}

/* Create the empty file of the upload @id, if there is a place for it. */
static int begin_upload(const char *dir, const char *id, const struct tenant *tenant,
                        struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", dir, id);
    clean_uploads(dir, false);
    pthread_mutex_lock(&places_lock);
    struct upload_place *place = find_place(dir, tenant);
    cleanup_close int fd = place ? open(path, O_WRONLY | O_CLOEXEC | O_CREAT | O_EXCL, 0600) : -1;
    const int failure = errno;
    if (fd >= 0) {
        str_fill(place->id, sizeof(place->id), id);
        place->tenant = *tenant;
    }
    pthread_mutex_unlock(&places_lock);
    if (!place)
        return err_set(err, ERR_BUSY,
                       "too many uploads in progress (limit %d per node, at most %d per token); "
                       "try again",
                       UPLOADS_MAX, UPLOADS_MAX / 2);
    return fd < 0 ? err_errno(err, failure, "upload") : 0;
}

/* An upload whose caller says regularly that it is there. */
struct attended {
    char id[2 * UPLOAD_ID_BYTES + 1]; /* "" for none */
    int64_t until_ms;
};

/* Of this process: one daemon a process; loop only. NULL while there are none. */
static struct attendance {
    struct controller *controller;
    struct daemon *daemon;
    struct attended list[UPLOADS_MAX];
} * attendance;

static void step(void *self)
{
    struct attendance *all = self;
    size_t left = 0;
    for (size_t i = 0; i < UPLOADS_MAX; i++) {
        struct attended *a = &all->list[i];
        if (*a->id && a->until_ms < clock_boot_ms()) {
            cleanup_free char *path = str_printf("%s/upload/%s", all->daemon->data_dir, a->id);
            unlink(path);
            *a = (struct attended){0};
        }
        left += *a->id != '\0';
    }
    if (left == 0)
        controller_end(steal(&attendance)->controller);
    else
        controller_wake_in(all->controller, UPLOAD_LOOK_MS);
}

static const struct controller_ops ops = {
    .step = step,
    .release = free,
};

static void begin_attendance(struct daemon *d)
{
    attendance = mem_alloc(1, sizeof(*attendance));
    attendance->daemon = d;
    attendance->controller = controller_new(d, &ops, attendance);
    controller_wake_in(attendance->controller, UPLOAD_LOOK_MS);
}

/* The caller of upload @id is there; with @beats it will say so again. */
static void attend(struct daemon *d, const char *id, bool beats)
{
    struct attended *place = NULL;
    if (!attendance && beats)
        begin_attendance(d);
    for (size_t i = 0; attendance && i < UPLOADS_MAX; i++) {
        struct attended *a = &attendance->list[i];
        if (strcmp(a->id, id) == 0)
            *a = (struct attended){0};
        if (!*a->id)
            place = a;
    }
    if (!beats || !place)
        return;
    str_fill(place->id, sizeof(place->id), id);
    place->until_ms = clock_boot_ms() + UPLOAD_GONE_MS;
}

void api_clean_uploads(struct daemon *d)
{
    cleanup_free char *dir = str_printf("%s/upload", d->data_dir);
    clean_uploads(dir, true);
}

static int check_room(const char *dir, int64_t received, struct err *err)
{
    struct statvfs fs;
    if (statvfs(dir, &fs) < 0)
        return err_errno(err, errno, "stat %s", dir);
    if ((uint64_t)fs.f_bavail * fs.f_frsize < UPLOAD_LEAVES_FREE)
        return err_set(err, ERR_NOSPACE,
                       "not enough space in %.100s for the upload: it needs the archive's size "
                       "plus %d MB, and %" PRId64 " MB were free (see 'wherry image rm')",
                       dir, UPLOAD_LEAVES_FREE >> 20,
                       ((int64_t)(fs.f_bavail * fs.f_frsize) + received) >> 20);
    return 0;
}

static int write_piece(const char *path, const struct upload_request *r, struct err *err)
{
    cleanup_close int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    struct stat st;
    if (fd < 0 && errno == ENOENT)
        return err_set(err, ERR_NOTFOUND,
                       "the upload expired because the client was idle; start again");
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, errno, "upload");
    if (r->offset != st.st_size)
        return err_set(
            err, ERR_CONFLICT,
            "upload offset mismatch: %lld bytes received, but the next chunk starts at %lld",
            (long long)st.st_size, (long long)r->offset);
    if (lseek(fd, 0, SEEK_END) < 0)
        return err_errno(err, errno, "upload");
    int rv = fd_write_all(fd, r->data.data, r->data.len);
    if (rv < 0 && ftruncate(fd, st.st_size) < 0)
        unlink(path); /* neither whole nor as it was */
    return rv < 0 ? err_errno(err, -rv, "write %s", path) : 0;
}

struct piece {
    struct api_call *call;
    struct upload_request request;
    char id[2 * UPLOAD_ID_BYTES + 1];
    bool first;
    struct tenant tenant; /* if it is the first */
    struct err err;
};

static void work_piece(void *arg)
{
    struct piece *p = arg;
    cleanup_free char *dir = str_printf("%s/upload", p->call->daemon->data_dir);
    cleanup_free char *path = str_printf("%s/%s", dir, p->id);
    struct stat st;
    const int64_t received = stat(path, &st) == 0 ? st.st_size : 0;
    if (file_mkdirs(dir, 0700, &p->err) == 0 && check_room(dir, received, &p->err) == 0 &&
        (!p->first || begin_upload(dir, p->id, &p->tenant, &p->err) == 0))
        write_piece(path, &p->request, &p->err);
    /* No client goes on after this, and the part would keep the disk full for an hour. */
    if (p->err.code == ERR_NOSPACE)
        unlink(path);
}

static void done_piece(void *arg)
{
    cleanup_free struct piece *p = arg;
    struct daemon *d = p->call->daemon;
    struct upload_reply reply = {.id = p->id,
                                 .offset = p->request.offset + (int64_t)p->request.data.len};
    if (!d->stopping && (p->err.code == 0 || !p->first))
        attend(d, p->id, p->request.beats);
    if (p->err.code != 0)
        api_fail(p->call, &p->err);
    else
        api_reply(p->call, &reply);
    record_release(&upload_request_type, &p->request);
}

void api_upload(struct api_call *c, const void *request)
{
    const struct upload_request *r = request;
    bool first = !*str_or_empty(r->id);
    unsigned char raw[UPLOAD_ID_BYTES];
    if (r->data.len > UPLOAD_PIECE_MAX || (!first && !upload_id_is_valid(r->id)) ||
        (first && r->offset != 0)) {
        api_fail_with(c, ERR_INVALID, "invalid upload chunk");
        return;
    }
    struct piece *p = mem_alloc(1, sizeof(*p));
    *p = (struct piece){.call = c, .first = first};
    record_copy(&upload_request_type, r, &p->request);
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), p->id);
    if (first)
        p->tenant = tenant_of_token(c->daemon->store, &c->caller.token);
    else
        str_fill(p->id, sizeof(p->id), r->id);
    attend(c->daemon, p->id, false); /* the caller cannot beat while it waits for the disk */
    daemon_job(c->daemon, POOL_CALLS, work_piece, done_piece, p);
}

/* --- load and pull ---------------------------------------------------------------------------- */

static void answer_job(struct api_call *c, int rv, char *job, const struct err *err)
{
    struct job_reply reply = {.job = job};
    if (rv < 0)
        api_fail(c, err);
    else
        api_reply(c, &reply);
}

void api_image_load(struct api_call *c, const void *request)
{
    const struct image_load_request *r = request;
    const bool downloads = *str_or_empty(r->url);
    unsigned char raw[UPLOAD_ID_BYTES];
    char id[2 * UPLOAD_ID_BYTES + 1];
    if (downloads && (*str_or_empty(r->upload) || !*str_or_empty(r->config))) {
        api_fail_with(c, ERR_INVALID, "a URL requires a config, and cannot be used with an upload");
        return;
    }
    if (!downloads && !upload_id_is_valid(r->upload)) {
        api_fail_with(c, ERR_INVALID, "invalid upload ID");
        return;
    }
    /* The node reaches what the caller may not, such as its own loopback. */
    if (downloads && !c->caller.trusted && c->caller.token.role != TOKEN_ADMIN) {
        api_fail_with(
            c, ERR_DENIED,
            "importing from a URL requires the admin role: run 'curl URL | docker import -'");
        return;
    }
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), id);
    cleanup_free char *path =
        str_printf("%s/upload/%s", c->daemon->data_dir, downloads ? id : r->upload);
    char job[IMAGE_JOB_ID];
    struct err err;
    int rv;
    if (!*str_or_empty(r->config))
        rv = image_job_load(c->daemon, path, r->file, r->name,
                            rights_reserved_images(c->daemon->store, &c->caller), job, &err);
    else if ((rv = rights_check_image_name(c->daemon->store, &c->caller, r->name, &err)) == 0)
        rv = image_job_import(c->daemon, path, r, job, &err);
    answer_job(c, rv, job, &err);
}

static void begin_transfer(struct api_call *c, const struct image_transfer *transfer)
{
    char job[IMAGE_JOB_ID];
    struct err err;
    int rv = transfer->plain_http_n > PLAIN_HTTP_MAX
                 ? err_set(&err, ERR_INVALID, "too many registries (limit %d)", PLAIN_HTTP_MAX)
                 : image_job_transfer(c->daemon, transfer, job, &err);
    answer_job(c, rv, job, &err);
}

void api_image_pull(struct api_call *c, const void *request)
{
    const struct image_pull_request *r = request;
    if (call_elsewhere(c, r->node, r, 0))
        return;
    struct image_transfer transfer = {.name = str_or_empty(r->name),
                                      .plain_http = r->plain_http,
                                      .plain_http_n = r->plain_http_n,
                                      .members_only = r->members_only,
                                      .login = &r->login,
                                      .platform = r->platform};
    begin_transfer(c, &transfer);
}

void api_image_push(struct api_call *c, const void *request)
{
    const struct image_push_request *r = request;
    struct err err;
    if (rights_check_push(c->daemon->store, &c->caller, r->name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (call_elsewhere(c, r->node, r, 0))
        return;
    struct image_transfer transfer = {.push = true,
                                      .login = &r->login,
                                      .name = str_or_empty(r->name),
                                      .plain_http = r->plain_http,
                                      .plain_http_n = r->plain_http_n};
    begin_transfer(c, &transfer);
}

void api_image_progress(struct api_call *c, const void *request)
{
    const struct job_request *r = request;
    int64_t wait_ms = r->wait_ms < IMAGE_JOB_WAIT_MS ? r->wait_ms : IMAGE_JOB_WAIT_MS;
    if (!call_elsewhere(c, r->node, r, wait_ms))
        image_job_progress(c, request);
}

/* --- prune and check -------------------------------------------------------------------------- */

void api_image_prune(struct api_call *c, const void *request)
{
    const struct image_prune_request *r = request;
    char job[IMAGE_JOB_ID];
    struct err err;
    if (call_elsewhere(c, r->node, r, 0))
        return;
    int rv = image_job_prune(c->daemon, r, job, &err);
    answer_job(c, rv, job, &err);
}

void api_image_check(struct api_call *c, const void *request)
{
    const struct image_check_request *r = request;
    char job[IMAGE_JOB_ID];
    struct err err;
    if (call_elsewhere(c, r->node, r, 0))
        return;
    int rv = image_job_check(c->daemon, r->repair, job, &err);
    answer_job(c, rv, job, &err);
}
