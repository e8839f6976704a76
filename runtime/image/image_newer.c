/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_newer.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/file.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_catalog.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/registry_settings.h"

#include <ctype.h>

enum {
    NUMBERS_MAX = 4,
    DIGITS_MAX = 14,
    ASK_MS = 120000,
};

struct version {
    bool v;
    int64_t numbers[NUMBERS_MAX];
    int n;
    const char *variant;
};

static bool parse(const char *tag, struct version *ret)
{
    *ret = (struct version){.v = *tag == 'v'};
    for (tag += ret->v;; tag++) {
        size_t digits = strspn(tag, "0123456789");
        if (digits == 0 || digits > DIGITS_MAX || ret->n == NUMBERS_MAX)
            return false;
        ret->numbers[ret->n++] = strtoll(tag, NULL, 10);
        tag += digits;
        if (*tag != '.' || !isdigit((unsigned char)tag[1]))
            break;
    }
    ret->variant = tag;
    return !isalpha((unsigned char)*tag) || ret->n > 1; /* "3f2a91c" is a commit */
}

/* The place of the number that makes @tag newer than @current; -1: it is not. */
static int newer_at(const char *current, const char *tag)
{
    struct version a, b;
    if (!parse(current, &a) || !parse(tag, &b) || a.v != b.v || a.n != b.n ||
        !str_equal(a.variant, b.variant))
        return -1;
    if (b.numbers[0] > 100 + 10 * a.numbers[0]) /* a date beside versions: 3 and 20240606 */
        return -1;
    for (int i = 0; i < a.n; i++)
        if (a.numbers[i] != b.numbers[i])
            return b.numbers[i] > a.numbers[i] ? i : -1;
    return -1;
}

void image_versions_add(struct image_versions *versions, const char *current, const char *tag)
{
    int at = strlen(tag) <= IMAGE_TAG_MAX ? newer_at(current, tag) : -1;
    char *best = at == 0 ? versions->major : at == 1 ? versions->minor : versions->patch;
    if (at >= 0 && (!*best || newer_at(best, tag) >= 0))
        str_fill(best, IMAGE_TAG_MAX + 1, tag);
}

struct question {
    const struct image_ref *ref;
    const atomic_bool *cancel;
    int64_t until_ms;
    struct image_versions versions;
    char digest[IMAGE_DIGEST_SIZE];
};

static int on_line(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                   struct err *err)
{
    struct question *q = arg;
    *ret_answer = IMAGE_ANSWER_NONE;
    if (n == 2 && str_equal(words[0], "tag") && image_helper_decode(words[1]))
        image_versions_add(&q->versions, q->ref->tag, words[1]);
    else if (n == 2 && str_equal(words[0], "digest") && image_digest_valid(words[1]))
        str_fill(q->digest, sizeof(q->digest), words[1]);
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
    q->until_ms = clock_boot_ms() + ASK_MS;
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

int image_newer_versions(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                         struct image_versions *ret, struct err *err)
{
    struct question q = {.ref = ref, .cancel = cancel};
    struct version version;
    struct image_listing listed;
    if (was_pushed(rt, ref, &listed))
        image_catalog_versions(rt, &listed, &q.versions);
    else if (parse(ref->tag, &version) && ask(rt, "tags", &q, err) < 0)
        return err->code;
    *ret = q.versions;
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
        return err_set(err, ERR_INTERNAL, "wherry-image returned no digest");
    str_fill(ret, IMAGE_DIGEST_SIZE, q.digest);
    return 0;
}
