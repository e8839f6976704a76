/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/load_names.h"

#include "base/base.h"
#include "runtime/common/peers.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image/image_fetch.h"

#include <ctype.h>

enum {
    INDEX_DEPTH_MAX = 4, /* indexes in indexes */
};

static bool is_tag(const struct image_fetched *image)
{
    return image->name && image->name[0] == ':';
}

/* Is there another name for the same bits? */
static bool has_better(const struct image_fetch *f, const struct image_fetched *image)
{
    for (size_t i = 0; i < f->n; i++) {
        const struct image_fetched *other = &f->images[i];
        if (other->name && !is_tag(other) && strcmp(other->digest, image->digest) == 0)
            return true;
    }
    return false;
}

/* Keep those that @wanted says. */
static void keep(struct image_fetch *f,
                 bool (*wanted)(const struct image_fetch *f, const struct image_fetched *image))
{
    size_t n = 0;
    for (size_t i = 0; i < f->n; i++) {
        if (wanted(f, &f->images[i])) {
            struct image_fetched image = f->images[i];
            f->images[i] = f->images[n];
            f->images[n++] = image;
        }
    }
    while (f->n > n)
        free(f->images[--f->n].name);
}

static bool is_named(const struct image_fetch *f, const struct image_fetched *image)
{
    (void)f;
    return image->name;
}

static bool is_no_needless_tag(const struct image_fetch *f, const struct image_fetched *image)
{
    return !is_tag(image) || !has_better(f, image);
}

static bool has_several(const struct image_fetch *f)
{
    bool several = false;
    for (size_t i = 1; i < f->n; i++)
        several |= strcmp(f->images[0].digest, f->images[i].digest) != 0;
    return several;
}

/* "App 1.0.tar.gz" becomes "app-1.0": letters and digits, joined by single '.', '_' or '-'. The
 * caller frees it; "" when nothing is left. */
static char *repository_of(const char *archive)
{
    static const char *const endings[] = {".gz",  ".xz",  ".bz2", ".zst", ".tgz",
                                          ".txz", ".tbz", ".tar", ".oci"};
    struct buf out = BUF_INIT;
    cleanup_free char *stem = str_copy(archive);
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++) { /* in the order in which they are put on */
        size_t len = strlen(stem), end = strlen(endings[i]);
        if (len > end && strcasecmp(stem + len - end, endings[i]) == 0)
            stem[len - end] = '\0';
    }
    char between = '\0';
    for (const char *p = stem; *p; p++) {
        char c = (char)tolower((unsigned char)*p);
        if ((c < 'a' || c > 'z') && (c < '0' || c > '9')) {
            bool kept = !between && strchr("._-", c);
            between = '-';
            if (kept)
                between = c;
            continue;
        }
        if (between && out.len)
            buf_putc(&out, between);
        between = '\0';
        buf_putc(&out, c);
    }
    return buf_take(&out);
}

/* Put @repository before the images' tags. */
static void complete_tags(struct image_fetch *f, const char *repository)
{
    for (size_t i = 0; i < f->n; i++) {
        if (!is_tag(&f->images[i]))
            continue;
        char *whole = str_printf("%s%s", repository, f->images[i].name);
        free(f->images[i].name);
        f->images[i].name = whole;
    }
}

/* Call what is there @name. One without a tag takes those of the archive as well: it may then stand
 * for several images. */
static int give_name(struct image_fetch *f, const char *name, struct err *err)
{
    const char *slash = strrchr(name, '/');
    bool tags = !strchr(slash ? slash : name, ':') && !strchr(name, '@');
    bool named = false;
    for (size_t i = 0; i < f->n; i++)
        named |= f->images[i].name != NULL;
    if (named)
        keep(f, is_named);
    for (size_t i = 0; i < f->n; i++)
        tags &= is_tag(&f->images[i]);
    if (tags)
        complete_tags(f, name);
    if (has_several(f))
        return tags ? 0
                    : err_set(err, ERR_INVALID,
                              "cannot give one name to the multiple images in the archive; omit "
                              "--name to keep their own names");
    struct image_fetched given = f->images[0];
    given.name = str_copy(name);
    for (size_t i = 0; !tags && i < f->n; i++)
        free(f->images[i].name);
    f->n = tags ? f->n : 0;
    ARRAY_ADD(f->images, f->n) = given;
    return 0;
}

/* Is @digest in the index @index, or in one that this names? */
static bool leads_to(struct runtime *rt, const char *index, const char *digest, int depth)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct image_index parsed;
    bool found = false;
    if (strcmp(index, digest) == 0)
        return true;
    if (depth == INDEX_DEPTH_MAX || image_blob_size(rt, index) < 0 ||
        image_blob_size(rt, index) > IMAGE_DOCUMENT_MAX ||
        image_store_read(rt, index, &text, NULL) < 0 ||
        image_index_parse(str_or_empty(text.data), text.len, &parsed, NULL) < 0)
        return false;
    for (size_t i = 0; !found && i < parsed.n; i++)
        found = leads_to(rt, parsed.entries[i].blob.digest, digest, depth + 1);
    image_index_release(&parsed);
    return found;
}

static int normalize(struct runtime *rt, struct image_fetched *image, struct err *err)
{
    struct image_ref ref;
    int rv = image_ref_parse(image->name, &ref, err);
    if (rv < 0)
        return rv;
    if (ref.digest[0] && !leads_to(rt, ref.digest, image->digest, 0))
        return err_set(err, ERR_CORRUPT,
                       "image %.80s in the archive does not match the digest in its name",
                       image->name);
    if (ref.digest[0]) /* as after a pull: the tag says nothing more */
        ref.tag[0] = '\0';
    free(image->name);
    image->name = image_ref_format(&ref);
    return 0;
}

static bool is_no_repetition(const struct image_fetch *f, const struct image_fetched *image)
{
    for (const struct image_fetched *before = f->images; before < image; before++)
        if (str_equal(before->name, image->name))
            return false;
    return true;
}

int load_names_settle(struct image_fetch *f, const char *name, const char *archive, struct err *err)
{
    if (f->n == 0)
        return err_set(err, ERR_INVALID, "the archive contains no images");
    keep(f, is_no_needless_tag);
    int rv = name ? give_name(f, name, err) : 0;
    cleanup_free char *repository = repository_of(archive);
    bool several = has_several(f);
    for (size_t i = 0; rv == 0 && i < f->n; i++) {
        struct image_fetched *image = &f->images[i];
        if (is_tag(image) && !*repository)
            return err_set(
                err, ERR_INVALID,
                "the image in the archive has the tag '%.60s' but no name; set one with --name",
                image->name + 1);
        if (!image->name && !several)
            return err_set(err, ERR_INVALID,
                           "the image in the archive has no name; set one with --name");
        if (!image->name)
            image->name = str_printf("untagged@%s", image->digest);
    }
    if (rv == 0)
        complete_tags(f, repository);
    for (size_t i = 0; rv == 0 && i < f->n; i++)
        rv = normalize(f->rt, &f->images[i], err);
    if (rv == 0)
        keep(f, is_no_repetition);
    return rv;
}
