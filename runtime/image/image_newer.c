/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_newer.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_catalog.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/registry_settings.h"

#include <pthread.h>
#include <time.h>

enum {
    ASK_MS = 120000,
    REMEMBERED = 128,
    MANIFESTS_BYTES = 32 << 10,      /* of the lines about one image */
    DATED_FROM_S = 11 * 365 * 86400, /* reproducible builds say 1970 or 1980 */
};

/* Registries count the reading of a manifest as a pull, so each is read once. */
static struct {
    char digest[IMAGE_DIGEST_SIZE];
    int64_t created_s;
} dates[REMEMBERED];
static size_t dates_next;
static struct {
    char digest[IMAGE_DIGEST_SIZE];
    char *lines; /* see struct question */
} indexes[REMEMBERED];
static size_t indexes_next;
static struct {
    char digest[IMAGE_DIGEST_SIZE];
    char *lines; /* see struct question */
} declared[REMEMBERED];
static size_t declared_next;
static pthread_mutex_t dates_lock = PTHREAD_MUTEX_INITIALIZER;

void image_candidates_add(struct image_candidates *candidates, const char *current, const char *tag)
{
    enum image_step step = image_tag_step(current, tag);
    if (step == IMAGE_STEP_NONE)
        return;
    char(*tags)[IMAGE_TAG_MAX + 1] = candidates->tags[step];
    size_t at = 0;
    while (at < IMAGE_CANDIDATES_MAX && *tags[at] && image_tag_compare(tags[at], tag) > 0)
        at++;
    if (at == IMAGE_CANDIDATES_MAX || str_equal(tags[at], tag))
        return;
    memmove(tags + at + 1, tags + at, (IMAGE_CANDIDATES_MAX - 1 - at) * sizeof(*tags));
    str_fill(tags[at], sizeof(*tags), tag);
}

/* Seconds since 1970 of an RFC 3339 time; 0: it is none, or not a real date. */
static int64_t parse_created(const char *text)
{
    struct tm tm = {0}, zone = {0};
    const char *rest = strptime(str_or_empty(text), "%Y-%m-%dT%H:%M:%S", &tm);
    if (!rest || !strptime(rest + strspn(rest, ".0123456789"), "%z", &zone))
        return 0;
    int64_t seconds = timegm(&tm) - zone.tm_gmtoff;
    return seconds >= DATED_FROM_S ? seconds : 0;
}

struct question {
    const struct image_ref *ref;
    const atomic_bool *cancel;
    int64_t until_ms;
    struct image_candidates *candidates;
    int64_t created_s;
    char digest[IMAGE_DIGEST_SIZE];
    struct buf *manifests; /* a line "ARCHITECTURE@DIGEST" for each */
    struct buf *volumes;   /* a line for each */
};

static int on_line(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                   struct err *err)
{
    struct question *q = arg;
    *ret_answer = IMAGE_ANSWER_NONE;
    if (n == 2 && str_equal(words[0], "tag") && q->candidates && image_helper_decode(words[1]))
        image_candidates_add(q->candidates, q->ref->tag, words[1]);
    else if (n == 2 && str_equal(words[0], "created") && image_helper_decode(words[1]))
        q->created_s = parse_created(words[1]);
    else if (n == 2 && str_equal(words[0], "digest") && image_digest_valid(words[1]))
        str_fill(q->digest, sizeof(q->digest), words[1]);
    else if (n == 2 && str_equal(words[0], "manifest") && q->manifests &&
             image_helper_decode(words[1]) && q->manifests->len < MANIFESTS_BYTES)
        buf_printf(q->manifests, "%s\n", words[1]);
    else if (n == 2 && str_equal(words[0], "volume") && q->volumes &&
             image_helper_decode(words[1]) && q->volumes->len < MANIFESTS_BYTES)
        buf_printf(q->volumes, "%s\n", words[1]);
    else
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    return 0;
}

static int on_tick(void *arg, struct err *err)
{
    struct question *q = arg;
    if (atomic_load(q->cancel))
        return err_set(err, ERR_CANCELED, "this node is stopping");
    if (clock_boot_ms() > q->until_ms)
        return err_set(err, ERR_TIMEOUT, "registry %.100s timed out", q->ref->registry);
    return 0;
}

static int ask(struct runtime *rt, const char *mode, struct question *q, struct err *err)
{
    const struct image_ref *ref = q->ref;
    cleanup_close int fd = -1;
    cleanup_free char *folder = str_printf("%s/images/ingest/pull", rt->data_dir);
    cleanup_free char *name = image_ref_format(ref);
    struct registry_wish wish = {.registry = ref->registry, .mirrors = true};
    q->until_ms = q->volumes ? q->until_ms : clock_boot_ms() + ASK_MS;
    if (on_tick(q, err) < 0 || file_mkdirs(folder, 0700, err) < 0 ||
        registry_settings(rt, &wish, &fd, err) < 0)
        return err->code;
    struct image_helper_job job = {.argv = (const char *[]){mode, folder, "0", name, NULL},
                                   .input_fd = fd,
                                   .online = true,
                                   .label = name,
                                   .on_line = on_line,
                                   .on_tick = on_tick,
                                   .arg = q};
    return image_helper_run(rt, &job, err);
}

/* By its tag; or by its digest, since a removed tag must not lead to a stranger's image. */
static bool was_pushed(struct runtime *rt, const struct image_ref *ref, struct image_listing *ret)
{
    struct image_ref tag = *ref;
    tag.digest[0] = '\0';
    return image_catalog_find(rt, &tag, ret) || image_catalog_find(rt, ref, ret);
}

static bool recall_date(const char *digest, int64_t *ret_s)
{
    size_t i = 0;
    pthread_mutex_lock(&dates_lock);
    while (i < REMEMBERED && !str_equal(dates[i].digest, digest))
        i++;
    if (i < REMEMBERED)
        *ret_s = dates[i].created_s;
    pthread_mutex_unlock(&dates_lock);
    return i < REMEMBERED;
}

static void remember_date(const char *digest, int64_t created_s)
{
    pthread_mutex_lock(&dates_lock);
    str_fill(dates[dates_next].digest, IMAGE_DIGEST_SIZE, digest);
    dates[dates_next].created_s = created_s;
    dates_next = (dates_next + 1) % REMEMBERED;
    pthread_mutex_unlock(&dates_lock);
}

static bool local_date(struct runtime *rt, const struct image_ref *ref, int64_t *ret_s)
{
    cleanup_free char *name = image_ref_key(ref);
    struct image_details details = {0};
    struct err ignored;
    if (image_details(rt, name, &details, &ignored) < 0 &&
        image_details(rt, ref->digest, &details, &ignored) < 0)
        return false;
    *ret_s = parse_created(details.created);
    image_details_release(&details);
    return true;
}

/* When the image with the digest of @ref was created; 0: it does not say, or it was pushed to
 * other nodes only. */
static int date_of(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                   int64_t *ret_s, struct err *err)
{
    struct question q = {.ref = ref, .cancel = cancel};
    struct image_listing listed;
    *ret_s = 0;
    if (recall_date(ref->digest, ret_s) || local_date(rt, ref, ret_s) ||
        was_pushed(rt, ref, &listed))
        return 0;
    int rv = ask(rt, "created", &q, err);
    if (rv < 0)
        return rv;
    remember_date(ref->digest, q.created_s);
    *ret_s = q.created_s;
    return 0;
}

static int date_of_tag(struct runtime *rt, const struct image_ref *repository, const char *tag,
                       const atomic_bool *cancel, int64_t *ret_s, struct err *err)
{
    struct image_ref ref = *repository;
    char digest[IMAGE_DIGEST_SIZE];
    str_fill(ref.tag, sizeof(ref.tag), tag);
    ref.digest[0] = '\0';
    int rv = image_newer_digest(rt, &ref, cancel, digest, err);
    if (rv < 0)
        return rv;
    str_fill(ref.digest, sizeof(ref.digest), digest);
    return date_of(rt, &ref, cancel, ret_s, err);
}

/* Append the lines of the image @digest in the repository of @ref: none if it does not say what it
 * is for, or was pushed to the cluster. */
static int manifests_of(struct runtime *rt, const struct image_ref *repository, const char *digest,
                        const atomic_bool *cancel, struct buf *out, struct err *err)
{
    struct image_ref ref = *repository;
    struct question q = {.ref = &ref, .cancel = cancel, .manifests = out};
    struct image_listing listed;
    size_t i = 0;
    str_fill(ref.digest, sizeof(ref.digest), digest);
    pthread_mutex_lock(&dates_lock);
    while (i < REMEMBERED && !str_equal(indexes[i].digest, digest))
        i++;
    buf_puts(out, i < REMEMBERED ? indexes[i].lines : "");
    pthread_mutex_unlock(&dates_lock);
    if (i < REMEMBERED || was_pushed(rt, &ref, &listed))
        return 0;
    int rv = ask(rt, "manifests", &q, err);
    if (rv < 0)
        return rv;
    pthread_mutex_lock(&dates_lock);
    str_fill(indexes[indexes_next].digest, IMAGE_DIGEST_SIZE, digest);
    free(indexes[indexes_next].lines);
    indexes[indexes_next].lines = str_copy(str_or_empty(out->data));
    indexes_next = (indexes_next + 1) % REMEMBERED;
    pthread_mutex_unlock(&dates_lock);
    return 0;
}

/* Append those of @lines that are about @architectures. False: one of these has none. */
static bool select_manifests(const struct buf *lines, const char *architectures, struct buf *out)
{
    cleanup_free char *list = str_copy(architectures);
    bool all = true;
    for (char *rest = list, *name; (name = strsep(&rest, ",")) && *name;) {
        size_t before = out->len;
        for (const char *at = str_or_empty(lines->data); *at; at += strcspn(at, "\n") + 1)
            if (str_starts(at, name) && at[strlen(name)] == '@')
                buf_append(out, at, strcspn(at, "\n") + 1);
        all = all && out->len > before;
    }
    return all;
}

static bool has_required(const struct buf *lines, const struct architecture_needs *usage)
{
    cleanup_buf struct buf ignored = BUF_INIT;
    return lines->len == 0 || select_manifests(lines, usage->required, &ignored);
}

int image_newer_is_update(struct runtime *rt, const struct image_ref *ref, const char *digest,
                          const struct architecture_needs *usage, const atomic_bool *cancel,
                          bool *ret, struct err *err)
{
    cleanup_buf struct buf moved = BUF_INIT, running = BUF_INIT, after = BUF_INIT,
                           before = BUF_INIT;
    struct err why = {0};
    int rv = manifests_of(rt, ref, digest, cancel, &moved, &why);
    if (rv == 0 && *ref->digest) {
        rv = manifests_of(rt, ref, ref->digest, cancel, &running, &why);
        rv = rv == ERR_NOTFOUND ? 0 : rv; /* many registries delete what has lost its tag */
    }
    if (rv < 0)
        return err_set_from(err, &why, rv, "cannot read the image's platforms: %s", why.msg);
    select_manifests(&moved, usage->possible, &after);
    select_manifests(&running, usage->possible, &before);
    *ret = has_required(&moved, usage) && (after.len == 0 || !str_equal(after.data, before.data));
    return 0;
}

/* Of the image that runs or, if that is not to be had, of its tag. */
static int running_date(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                        int64_t *ret_s, struct err *err)
{
    struct err why = {0};
    int rv = *ref->digest ? date_of(rt, ref, cancel, ret_s, &why) : ERR_NOTFOUND;
    if (rv == ERR_NOTFOUND)
        rv = date_of_tag(rt, ref, ref->tag, cancel, ret_s, &why);
    return rv < 0 ? err_set_from(err, &why, rv, "cannot read the image's date: %s", why.msg) : 0;
}

/* ERR_NOTFOUND unless the image of @tag suits @usage, and is not older than @running_s. */
static int check_candidate(struct runtime *rt, const struct image_ref *repository, const char *tag,
                           const struct architecture_needs *usage, const atomic_bool *cancel,
                           int64_t running_s, struct err *err)
{
    cleanup_buf struct buf lines = BUF_INIT;
    struct image_ref ref = *repository;
    char digest[IMAGE_DIGEST_SIZE];
    int64_t created_s = 0;
    str_fill(ref.tag, sizeof(ref.tag), tag);
    ref.digest[0] = '\0';
    int rv = image_newer_digest(rt, &ref, cancel, digest, err);
    if (rv < 0)
        return rv;
    str_fill(ref.digest, sizeof(ref.digest), digest);
    if (running_s && (rv = date_of(rt, &ref, cancel, &created_s, err)) < 0)
        return rv;
    if (created_s > 0 && created_s < running_s)
        return ERR_NOTFOUND;
    rv = manifests_of(rt, &ref, digest, cancel, &lines, err);
    return rv == ERR_UNSUPPORTED || (rv == 0 && !has_required(&lines, usage)) ? ERR_NOTFOUND : rv;
}

/* The first of @tags that passes check_candidate(). */
static int choose(struct runtime *rt, const struct image_ref *ref,
                  const struct architecture_needs *usage, const atomic_bool *cancel,
                  char (*tags)[IMAGE_TAG_MAX + 1], int64_t running_s, char *ret_tag,
                  bool *ret_undecided, struct err *err)
{
    for (size_t i = 0; i < IMAGE_CANDIDATES_MAX; i++) {
        struct err why = {0};
        int rv = *tags[i] ? check_candidate(rt, ref, tags[i], usage, cancel, running_s, &why) : 0;
        if (rv < 0 && rv != ERR_NOTFOUND)
            return err_set_from(err, &why, rv, "cannot check the newer tag %.60s: %s", tags[i],
                                why.msg);
        if (rv == 0) {
            str_fill(ret_tag, IMAGE_TAG_MAX + 1, tags[i]);
            return 0;
        }
    }
    *ret_undecided = true;
    return 0;
}

int image_newer_versions(struct runtime *rt, const struct image_ref *ref, enum image_step largest,
                         const struct architecture_needs *usage, const atomic_bool *cancel,
                         struct image_versions *ret, struct err *err)
{
    cleanup_free struct image_candidates *candidates = mem_alloc(1, sizeof(*candidates));
    struct question q = {.ref = ref, .cancel = cancel, .candidates = candidates};
    struct image_versions versions = {0};
    char *chosen[] = {[IMAGE_STEP_MAJOR] = versions.major,
                      [IMAGE_STEP_MINOR] = versions.minor,
                      [IMAGE_STEP_PATCH] = versions.patch};
    struct image_listing listed;
    int64_t running_s = -1;
    if (was_pushed(rt, ref, &listed))
        image_catalog_versions(rt, &listed, candidates);
    else if (image_tag_is_version(ref->tag) && ask(rt, "tags", &q, err) < 0)
        return err->code;
    for (size_t step = largest; step < ARRAY_SIZE(chosen); step++) {
        if (!*candidates->tags[step][0])
            continue;
        if ((running_s < 0 && running_date(rt, ref, cancel, &running_s, err) < 0) ||
            choose(rt, ref, usage, cancel, candidates->tags[step], running_s, chosen[step],
                   &versions.undecided, err) < 0)
            return err->code;
    }
    *ret = versions;
    return 0;
}

int image_newer_check_moved(struct runtime *rt, const struct image_ref *ref, const char *digest,
                            const atomic_bool *cancel, struct err *err)
{
    struct image_ref moved = *ref;
    int64_t running_s = 0, moved_s = 0;
    struct err why = {0};
    str_fill(moved.digest, sizeof(moved.digest), digest);
    int rv = *ref->digest ? date_of(rt, ref, cancel, &running_s, &why) : 0;
    if (rv == ERR_NOTFOUND) /* many registries delete what has lost its tag */
        return 0;
    if (rv == 0 && running_s > 0)
        rv = date_of(rt, &moved, cancel, &moved_s, &why);
    if (rv < 0)
        return err_set_from(err, &why, rv, "cannot read the image's date: %s", why.msg);
    if (moved_s > 0 && moved_s < running_s)
        return err_set(
            err, ERR_CONFLICT,
            "tag %.60s now points to an older image; to use it anyway, run 'wherry deploy --pull'",
            ref->tag);
    return 0;
}

int image_newer_digest(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                       char ret[IMAGE_DIGEST_SIZE], struct err *err)
{
    struct question q = {.ref = ref, .cancel = cancel};
    struct image_listing listed;
    if (was_pushed(rt, ref, &listed))
        str_fill(q.digest, sizeof(q.digest), listed.ref.digest);
    else if (ask(rt, "moved", &q, err) < 0)
        return err->code;
    if (!*q.digest)
        return err_set(
            err, ERR_INTERNAL,
            "cannot tell which image the tag points to: wherry-image returned no digest");
    str_fill(ret, IMAGE_DIGEST_SIZE, q.digest);
    return 0;
}

static bool recall_volumes(const char *digest, struct buf *out)
{
    size_t i = 0;
    pthread_mutex_lock(&dates_lock);
    while (i < REMEMBERED && !str_equal(declared[i].digest, digest))
        i++;
    if (i < REMEMBERED)
        buf_puts(out, declared[i].lines);
    pthread_mutex_unlock(&dates_lock);
    return i < REMEMBERED;
}

static void remember_volumes(const char *digest, const char *lines)
{
    pthread_mutex_lock(&dates_lock);
    str_fill(declared[declared_next].digest, IMAGE_DIGEST_SIZE, digest);
    free(declared[declared_next].lines);
    declared[declared_next].lines = str_copy(lines);
    declared_next = (declared_next + 1) % REMEMBERED;
    pthread_mutex_unlock(&dates_lock);
}

int image_declared_volumes(struct runtime *rt, const struct image_ref *ref,
                           const atomic_bool *cancel, int64_t until_ms, char ***ret_paths,
                           size_t *ret_n, struct err *err)
{
    cleanup_buf struct buf lines = BUF_INIT;
    struct question q = {.ref = ref, .cancel = cancel, .until_ms = until_ms, .volumes = &lines};
    struct image_listing listed;
    if (!*ref->digest || was_pushed(rt, ref, &listed))
        return err_set(err, ERR_NOTFOUND, "it is not in a registry");
    if (!recall_volumes(ref->digest, &lines)) {
        if (ask(rt, "volumes", &q, err) < 0)
            return err->code;
        remember_volumes(ref->digest, str_or_empty(lines.data));
    }
    *ret_paths = NULL;
    *ret_n = 0;
    for (char *rest = lines.data, *line; (line = strsep(&rest, "\n"));)
        if (*line)
            ARRAY_ADD(*ret_paths, *ret_n) = str_copy(line);
    return 0;
}
