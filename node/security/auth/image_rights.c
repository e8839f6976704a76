/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/image_rights.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/name_rights.h"
#include "node/security/auth/rights.h"
#include "runtime/image/format/image_name.h"
#include "store/spec/pre_start.h"

enum {
    SPELLINGS = 3,
};

/* The kept names that cover an image: its repository, that without the registry that it was pushed
 * to, and its tag. */
struct spellings {
    char names[SPELLINGS][3 * IMAGE_NAME_MAX];
    bool is_confined;
};

static struct spellings spell(const char *image)
{
    struct spellings s = {0};
    struct image_ref ref, bare;
    if (image_ref_parse(str_or_empty(image), &ref, NULL) < 0)
        return s;
    snprintf(s.names[0], sizeof(*s.names), "%s/%s", ref.registry, ref.repository);
    if (image_ref_parse(ref.repository, &bare, NULL) == 0)
        snprintf(s.names[1], sizeof(*s.names), "%s/%s", bare.registry, bare.repository);
    snprintf(s.names[2], sizeof(*s.names), "%s/%s:%s", ref.registry, ref.repository, ref.tag);
    s.is_confined = str_starts(s.names[0], CONFINED_IMAGES) && !*ref.digest;
    return s;
}

static int refuse(const char *image, struct err *err)
{
    return err_set_reason(err, ERR_DENIED, REASON_NOT_OWNER, image,
                          "image %.150s belongs to another stack", image);
}

void image_rights_read(struct store *store, const struct caller *caller, const char *stack,
                       struct image_rights *ret)
{
    struct kept_name *rows = NULL;
    size_t n = 0;
    *ret = (struct image_rights){.is_limited = caller_is_limited(caller)};
    if (ret->is_limited)
        store_list(store, TABLE_KEPT_NAME, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (rows[i].kind == OWNED_IMAGE &&
            name_rights_check(store, caller, stack, OWNED_IMAGE, rows[i].name, NULL) < 0)
            LIST_ADD(ret->denied) = steal(&rows[i].name);
    record_free_list(&kept_name_type, rows, n);
}

int image_rights_check(const struct image_rights *rights, const char *image, struct err *err)
{
    const struct spellings s = spell(image);
    bool is_denied = rights->is_limited && s.is_confined;
    for (size_t i = 0; i < rights->denied_n * SPELLINGS; i++)
        is_denied |= str_equal(rights->denied[i / SPELLINGS], s.names[i % SPELLINGS]);
    return is_denied ? refuse(image, err) : 0;
}

static bool has_repository(const struct spec *spec, const char *repository)
{
    for (size_t step = 0; step <= spec->pre_start_n; step++)
        if (str_equal(spell(pre_start_image(spec, step).image).names[0], repository) &&
            !str_starts(str_or_empty(pre_start_image(spec, step).image_digest), CONFINED_IMAGES))
            return true;
    return false;
}

int image_rights_check_spec(struct store *store, const struct caller *caller, const char *stack,
                            const char *service, const struct spec *spec, struct err *err)
{
    cleanup_of(service) struct service deployed = {0};
    int rv = 0;
    if (!caller_is_limited(caller))
        return 0;
    store_find_service(store, stack, service, &deployed);
    for (size_t step = 0; step <= spec->pre_start_n && rv == 0; step++) {
        const struct spec wanted = pre_start_image(spec, step);
        /* The name of what it has built is only a label. */
        const bool is_built = *str_or_empty(wanted.built.source) &&
                              str_starts(str_or_empty(wanted.image_digest), CONFINED_IMAGES) &&
                              !spell(wanted.image_digest).is_confined;
        const struct spellings s = spell(wanted.image);
        if (is_built || !*s.names[0] || has_repository(&deployed.spec, s.names[0]))
            continue;
        rv = s.is_confined ? refuse(wanted.image, err) : 0;
        for (size_t i = 0; i < SPELLINGS && rv == 0; i++)
            rv = name_rights_check(store, caller, stack, OWNED_IMAGE, s.names[i], err);
    }
    return rv < 0 ? err_wrap(err, "service %.63s", service) : 0;
}
