/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/format/platform.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "runtime/image/format/compat32.h"

#include <sys/utsname.h>

/* How well something suits: another variant of the architecture adds its number, of which the
 * highest is 9. */
enum {
    RANK_32_BITS = 1,
    RANK_NEWER = RANK_32_BITS + 10, /* for newer processors than named, which may be had */
    RANK_SAME = RANK_NEWER + 1,
    RANK_EXACT = 100,
};

static void settle_architecture(struct image_platform *p)
{
    const char *variant;
    const char *architecture = architecture_of(p->architecture, &variant);
    if (architecture != p->architecture)
        str_fill(p->architecture, sizeof(p->architecture), architecture);
    if (!p->variant[0])
        str_fill(p->variant, sizeof(p->variant), variant);
}

void image_platform_host(struct image_platform *ret)
{
    struct utsname u;
    struct image_platform p = {.os = "linux", .host = true};
    check(uname(&u) == 0);
    str_fill(p.architecture, sizeof(p.architecture), u.machine);
    settle_architecture(&p);
    p.runs_32_bits = compat32_is_supported();
    *ret = p;
}

static bool is_word(const char *s)
{
    return s[0] && s[strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789_-.")] == '\0';
}

int image_platform_parse(const char *text, struct image_platform *ret, struct err *err)
{
    struct image_platform p = {0};
    char rest[3 * IMAGE_PLATFORM_TEXT];
    char *words[4] = {0};
    size_t n = 0;
    if (!text || !*text) {
        image_platform_host(ret);
        return 0;
    }
    bool whole = str_fill(rest, sizeof(rest), text);
    char *at = rest;
    for (char *word; n < ARRAY_SIZE(words) && (word = strsep(&at, "/"));)
        words[n++] = word;
    if (!whole || n < 2 || n > 3 || !is_word(words[0]) || !is_word(words[1]) ||
        (n == 3 && !is_word(words[2])) || !str_fill(p.os, sizeof(p.os), words[0]) ||
        !str_fill(p.architecture, sizeof(p.architecture), words[1]) ||
        !str_fill(p.variant, sizeof(p.variant), str_or_empty(words[2])))
        return err_set(err, ERR_INVALID,
                       "invalid platform '%.60s': expected OS/ARCHITECTURE or "
                       "OS/ARCHITECTURE/VARIANT, such as linux/arm64 or linux/arm/v7",
                       text);
    if (strcmp(p.os, "linux") != 0)
        return err_set(err, ERR_UNSUPPORTED, "platform '%.60s': only linux is supported", text);
    settle_architecture(&p);
    *ret = p;
    return 0;
}

char *image_platform_format(const struct image_platform *p)
{
    return str_printf("%s/%s%s%s", p->os, p->architecture, p->variant[0] ? "/" : "", p->variant);
}

/* The number of "v7" or "7"; -1 for something else. Without a variant it is the architecture's
 * usual one, as all tools take it. */
static int variant_number(const char *architecture, const char *variant)
{
    if (!variant[0])
        variant = architecture_usual_variant(architecture);
    if (!variant[0])
        return 1;
    variant += variant[0] == 'v';
    return variant[0] >= '1' && variant[0] <= '9' && variant[1] == '\0' ? variant[0] - '0' : -1;
}

/* What a machine of 64 bits runs of its older kin. ARM's 32 bits go up to v8. */
static int rank_32_bits(const struct image_platform *wanted, const struct image_platform *image)
{
    const char *kin = architecture_in_32_bits(wanted->architecture);
    if (!wanted->host || !wanted->runs_32_bits || !kin || strcmp(kin, image->architecture) != 0)
        return 0;
    int number = variant_number(image->architecture, image->variant);
    return number > 0 && number <= 8 ? RANK_32_BITS + number : 0;
}

int image_platform_rank(const struct image_platform *wanted, const char *os,
                        const char *architecture, const char *variant)
{
    struct image_platform image = {0};
    if (strcmp(os, wanted->os) != 0 ||
        !str_fill(image.architecture, sizeof(image.architecture), architecture) ||
        !str_fill(image.variant, sizeof(image.variant), variant))
        return 0;
    settle_architecture(&image);
    if (strcmp(image.architecture, wanted->architecture) != 0)
        return rank_32_bits(wanted, &image);
    if (strcmp(image.variant, wanted->variant) == 0)
        return RANK_EXACT;
    int want = variant_number(wanted->architecture, wanted->variant);
    int have = variant_number(image.architecture, image.variant);
    if (want < 0 || have < 0)
        return 0;
    if (have <= want)
        return RANK_SAME + have;
    return wanted->host && strcmp(image.architecture, "amd64") == 0 ? RANK_NEWER : 0;
}
