/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/local/imagecare.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/image/local/fileset_sync.h"
#include "runtime/builder/builder.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"
#include "runtime/image/image_catalog.h"
#include "store/spec/pre_start.h"

enum {
    SOON_MS = 1000,      /* after a change: more may follow it */
    LOOK_MS = 60 * 1000, /* between two looks at the disk */
    TELL_MS = 3600 * 1000,
    MIN_AGE_MS = 60 * 1000, /* who loads an image wants to use it soon */
};

#define NAMING_TABLES                                                                              \
    (TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_REVISION) | TABLE_BIT(TABLE_VOLUME))

struct imagecare {
    struct daemon *daemon;
    imagecare_merge_cb on_merge_failed;
    struct controller *keeper;  /* tells the runtime what to keep */
    struct controller *cleaner; /* makes room */
    bool is_short;              /* the last one could not make enough */
    int64_t pushed_bytes;       /* image_pushed_excess() at that time */
    bool has_files;             /* the state names file sets */
    bool fetching;              /* a job gets those that belong here */
    bool files_again;           /* and they changed meanwhile */
    bool files_failed;          /* the last one did not get all */
    int64_t told_ms;            /* boot time when the log had it that the disk stays short */
};

/* --- what is kept ----------------------------------------------------------------------------- */

struct keep_job {
    struct imagecare *care;
    char **refs; /* NULL-terminated */
    size_t n;
    size_t cap;
    struct fileset_sync files;
    bool fetched;
    struct err err;
};

static void add_ref(struct keep_job *job, char *ref)
{
    if (job->n + 1 >= job->cap) {
        job->cap = job->cap ? 2 * job->cap : 64;
        job->refs = mem_resize(job->refs, job->cap, sizeof(char *));
    }
    job->refs[job->n++] = ref;
    job->refs[job->n] = NULL;
}

/* All that the image of @spec may be called here. */
static void add_image(struct keep_job *job, const struct spec *spec)
{
    struct image_ref ref;
    if (image_ref_parse(str_or_empty(spec->image), &ref, NULL) < 0)
        return;
    add_ref(job, image_ref_format(&ref));
    const char *digest = strstr(str_or_empty(spec->image_digest), "sha256:");
    if (digest && image_digest_valid(digest))
        str_fill(ref.digest, sizeof(ref.digest), digest);
    if (!ref.digest[0])
        return;
    add_ref(job, str_copy(ref.digest));
    add_ref(job, image_ref_format(&ref));
    ref.tag[0] = '\0';
    add_ref(job, image_ref_format(&ref));
    struct image_listing listed; /* its holders know a pushed image without the host */
    if (image_catalog_find(job->care->daemon->runtime, &ref, &listed))
        add_ref(job, image_ref_format(&listed.ref));
}

static void add_spec(struct keep_job *job, const struct spec *spec)
{
    fileset_sync_add_spec(&job->files, spec);
    for (size_t step = 0; step <= spec->pre_start_n; step++) {
        const struct spec used = pre_start_image(spec, step);
        add_image(job, &used);
    }
}

static void add_service(void *job, const void *row)
{
    add_spec(job, &((const struct service *)row)->spec);
}

static void add_revision(void *job, const void *row)
{
    add_spec(job, &((const struct revision *)row)->spec);
}

/* A rollback brings back the services that a deploy has pruned. */
static void add_record(void *job, const void *row)
{
    const struct deploy_record *record = row;
    for (size_t i = 0; i < record->services_n; i++)
        if (!record->services[i].removed)
            add_spec(job, &record->services[i].spec);
}

static void work_keep(void *arg)
{
    struct keep_job *job = arg;
    image_keep(job->care->daemon->runtime, (const char *const *)job->refs, &job->err);
}

static void free_job(struct keep_job *job)
{
    fileset_sync_release(&job->files);
    image_strings_free(job->refs);
    free(job);
}

static void work_files(void *arg)
{
    struct keep_job *job = arg;
    job->fetched = fileset_sync_work(&job->files, job->care->daemon);
}

static void done_files(void *arg)
{
    struct keep_job *job = arg;
    struct imagecare *care = job->care;
    care->fetching = false;
    care->files_failed = !job->fetched;
    for (size_t i = 0; i < job->files.errors_n; i++)
        care->on_merge_failed(care->daemon, &job->files.errors[i]);
    free_job(job);
    if (care->files_again)
        controller_wake_in(care->keeper, 0);
}

static void done_keep(void *arg)
{
    struct keep_job *job = arg;
    struct imagecare *care = job->care;
    if (job->err.code != 0)
        log_warn("image", "cannot record which images services need: %s", job->err.msg);
    care->files_again = care->fetching;
    if (care->has_files && !care->fetching && !controller_is_stopped(care->keeper)) {
        care->fetching = true;
        daemon_job(care->daemon, POOL_IMAGES, work_files, done_files, job);
    } else {
        free_job(job);
    }
}

static void keep(void *self)
{
    struct imagecare *care = self;
    struct daemon *d = care->daemon;
    struct keep_job *job = mem_alloc(1, sizeof(*job));
    job->care = care;
    store_each(d->store, TABLE_SERVICE, add_service, job);
    store_each(d->store, TABLE_REVISION, add_revision, job);
    store_each(d->store, TABLE_DEPLOY_RECORD, add_record, job);
    fileset_sync_plan(&job->files, d);
    for (size_t i = 0; i < job->files.digests_n; i++)
        add_ref(job, str_copy(job->files.digests[i]));
    care->has_files = job->files.digests_n > 0;
    controller_job(care->keeper, POOL_GENERAL, work_keep, done_keep, job);
}

/* --- the disk --------------------------------------------------------------------------------- */

struct room_job {
    struct imagecare *care;
    struct image_pruned pruned;
    bool still_short;
    int64_t pushed_bytes;
    struct err err;
};

static void work_room(void *arg)
{
    struct room_job *job = arg;
    struct runtime *rt = job->care->daemon->runtime;
    if (image_disk_is_short(rt))
        builder_prune(rt, false);
    if (image_disk_is_short(rt) &&
        image_make_room(rt, MIN_AGE_MS, false, &job->pruned, &job->err) == 0)
        job->still_short = image_disk_is_short(rt);
    if (job->still_short)
        job->pushed_bytes = image_pushed_excess(rt);
}

static void done_room(void *arg)
{
    struct room_job *job = arg;
    struct imagecare *care = job->care;
    int64_t now = clock_boot_ms();
    care->is_short = job->still_short;
    care->pushed_bytes = job->pushed_bytes;
    if (job->pruned.n > 0)
        log_info("image", "low disk space: removed %zu unused images, freeing %lld MB",
                 job->pruned.n, (long long)(job->pruned.bytes / 1000000));
    if (job->err.code != 0)
        log_warn("image", "disk space is low and cannot be freed: %s", job->err.msg);
    if (job->still_short && (!care->told_ms || now - care->told_ms > TELL_MS)) {
        log_warn("image", "low disk space in %s, and no unused images are left to remove",
                 care->daemon->data_dir);
        care->told_ms = now;
    }
    image_pruned_release(&job->pruned);
    free(job);
}

static void make_room(void *self)
{
    struct imagecare *care = self;
    if (care->has_files && care->files_failed)
        controller_wake_in(care->keeper, 0);
    controller_wake_in(care->cleaner, LOOK_MS);
    struct room_job *job = mem_alloc(1, sizeof(*job));
    job->care = care;
    controller_job(care->cleaner, POOL_IMAGES, work_room, done_room, job);
}

bool imagecare_is_short(const struct imagecare *care)
{
    return care && care->is_short;
}

int64_t imagecare_pushed_bytes(const struct imagecare *care)
{
    return care ? care->pushed_bytes : 0;
}

/* --- begin and end ---------------------------------------------------------------------------- */

static void on_change(void *self, uint64_t tables)
{
    struct imagecare *care = self;
    /* Who is up says who keeps the file sets. */
    if (tables & NAMING_TABLES || care->has_files)
        controller_wake(care->keeper);
}

static const struct controller_ops keeper_ops = {
    .flags = CONTROLLER_SERIAL | CONTROLLER_YIELDS,
    .tables = NAMING_TABLES | TABLE_BIT(TABLE_NODE),
    .gather_ms = SOON_MS,
    .step = keep,
    .on_change = on_change,
    .release = free,
};

static const struct controller_ops cleaner_ops = {
    .flags = CONTROLLER_SERIAL,
    .step = make_room,
};

void imagecare_start(struct daemon *d, imagecare_merge_cb on_merge_failed)
{
    struct imagecare *care = d->images->imagecare = mem_alloc(1, sizeof(*care));
    care->daemon = d;
    care->on_merge_failed = on_merge_failed;
    care->keeper = controller_new(d, &keeper_ops, care);
    care->cleaner = controller_new(d, &cleaner_ops, care);
    controller_wake(care->keeper);
    controller_wake_in(care->cleaner, SOON_MS);
}
