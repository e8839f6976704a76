/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claim (claim.h) that backs up the cluster's state. It first saves the images that
 * the state needs and the repository lacks, so the repository is the only record of which images
 * are saved.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "node/backup/offsite/claim.h"
#include "node/backup/state/offsite_image.h"
#include "node/backup/state/offsite_state.h"
#include "node/common/daemon.h"

struct saving {
    struct offsite_state_copy copy;
    bool written;
    char **tags; /* "image=HEX" of those that are saved */
    size_t tags_n;
    struct err lacking; /* about the first image that is needed and cannot be saved */
};

static void clear_tags(struct saving *s)
{
    for (size_t i = 0; i < s->tags_n; i++)
        free(s->tags[i]);
    free(steal(&s->tags));
    s->tags_n = 0;
}

static bool is_saved(const struct claim *claim, const char *path,
                     const struct restic_snapshot *snapshots, size_t n)
{
    const char *own = claim->repository->cluster;
    for (const struct restic_snapshot *s = snapshots; s && s < snapshots + n; s++)
        if (str_equal(s->path, path) && str_equal(s->cluster, own) &&
            offsite_snapshot_counts(&claim->target, own, s->id, s->cluster, s->time_ms))
            return true;
    return false;
}

/* An image that no node has is no failure if a registry may have it, or no service runs it. */
static void note_lacking(struct saving *s, const struct offsite_image *image, const struct err *why)
{
    bool matters = image->services_n > 0 && (image->is_unique || why->code != ERR_NOTFOUND);
    if (matters && s->lacking.code == 0)
        err_set(&s->lacking, ERR_FAILED,
                "the cluster's state was backed up, but not %s of service %.60s: %s",
                image->is_files ? "the mounted files" : "the image", image->services[0], why->msg);
}

/* Returns 1 when it is saved, 0 when it cannot be read, or the repository's error. */
static int save_image(struct claim *claim, const struct offsite_image *image, const char *path,
                      struct err *err)
{
    struct saving *s = claim->data;
    cleanup_free char *dir = str_printf("%s/image", claim->dir);
    int64_t size_bytes = 0;
    struct err why;
    if (file_remove_tree(dir, err) < 0)
        return err->code;
    if (offsite_image_save(claim->daemon->runtime, image, dir, &claim->repository->cancel,
                           &size_bytes, &why) < 0) {
        note_lacking(s, image, &why);
        return claim->repository->cancel ? err_set(err, ERR_CANCELED, "canceled") : 0;
    }
    cleanup_free char *bytes = str_printf("bytes=%" PRId64, size_bytes);
    const struct restic_backup backup = {.path = path,
                                         .tags = (const char *[]){bytes, NULL},
                                         .sources =
                                             &(struct restic_source){OFFSITE_IMAGE_ENTRY, dir},
                                         .sources_n = 1,
                                         .time_ms = s->copy.header.time_ms,
                                         .force = true};
    int rv = claim_save(claim->jobs, &backup, err);
    free(steal(&claim->jobs->end.run.snapshot));
    return rv < 0 ? rv : 1;
}

static int save_images(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    struct restic_snapshot *snapshots = NULL;
    size_t n = 0;
    const struct offsite_job *row = &claim->jobs->row;
    /* A user who is repairing the target asks for a backup to bring back what it has lost. */
    bool again = row->good.index < offsite_resave_index(&claim->target) ||
                 (claim->target.damaged && offsite_job_is_requested(row));
    int rv = s->copy.images_n > 0 && !again
                 ? restic_snapshots(&claim->repository->restic, NULL, &snapshots, &n, err)
                 : 0;
    claim->jobs->step = "uploading images";
    clear_tags(s);
    for (size_t i = 0; i < s->copy.images_n && rv >= 0; i++) {
        const struct offsite_image *image = &s->copy.images[i];
        cleanup_free char *path = offsite_path(OFFSITE_IMAGE, image->item);
        bool saved = is_saved(claim, path, snapshots, n);
        rv = saved && !image->by_tag ? 1 : save_image(claim, image, path, err);
        if (saved || rv > 0)
            LIST_ADD(s->tags) = str_printf("image=%s", path + strlen("/images/"));
    }
    record_free_list(&restic_snapshot_type, snapshots, n);
    return rv < 0 ? rv : 0;
}

static int work(struct claim *claim, struct err *err)
{
    struct saving *s = claim->data;
    if (save_images(claim, err) < 0 || (!s->written && offsite_state_write(&s->copy, err) < 0))
        return err->code;
    s->written = true;
    cleanup_free char *path = offsite_path(OFFSITE_STATE, "");
    cleanup_free char *bytes = str_printf("bytes=%" PRId64, s->copy.bytes);
    cleanup_free const char **tags = mem_alloc(s->tags_n + 2, sizeof(*tags));
    tags[0] = bytes;
    for (size_t i = 0; i < s->tags_n; i++)
        tags[i + 1] = s->tags[i];
    const struct restic_backup backup = {.path = path,
                                         .tags = tags,
                                         .sources = s->copy.sources,
                                         .sources_n = OFFSITE_STATE_FILES,
                                         .time_ms = s->copy.header.time_ms,
                                         .force = true};
    claim->jobs->step = "uploading";
    if (claim_save(claim->jobs, &backup, err) < 0)
        return err->code;
    /* The snapshot is not rejected: after a disaster, it is better than an older one. */
    if (s->lacking.code != 0)
        *err = s->lacking;
    return s->lacking.code;
}

static void step(struct claim *claim, const struct err *result)
{
    const struct due_query query = claim_query(claim->daemon, &claim->target);
    struct err err;
    if (claim->jobs->ended)
        return;
    if (claim->data) {
        claim_end(claim->jobs, result);
        return;
    }
    struct saving *s = claim->data = mem_alloc(1, sizeof(*s));
    if (claim_is_canceled(claim, &err) || due_jobs_check(&query, &claim->jobs->item, &err) < 0 ||
        offsite_state_copy(claim->daemon, &s->copy, &err) < 0)
        claim_end(claim->jobs, &err);
    else
        claim_run(claim, work);
}

static void release(struct claim *claim)
{
    struct saving *s = claim->data;
    offsite_state_copy_release(&s->copy);
    clear_tags(s);
    free(s);
}

const struct claim_ops save_state_ops = {.step = step, .release = release};
