/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/deployed_files.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "cli/compose/compose_source.h"

/* The spec of one service: edited, before the edit, and deployed. The last two may be empty. */
struct versions {
    const char *name;
    struct spec *edited;
    const struct spec *before;
    const struct spec *deployed;
};

static const struct spec no_spec;

static const struct spec *spec_before(const struct compose_project *before, const char *name)
{
    for (size_t i = 0; i < before->services_n; i++)
        if (str_equal(before->services[i].name, name))
            return &before->services[i].spec;
    return &no_spec;
}

static const struct spec *spec_deployed(const struct service_list_reply *deployed,
                                        const char *stack, const char *name)
{
    cleanup_free char *title = str_printf("%s.%s", stack, name);
    for (size_t i = 0; i < deployed->services_n; i++)
        if (str_equal(deployed->services[i].name, title) && !deployed->services[i].removed)
            return &deployed->services[i].spec;
    return &no_spec;
}

/* --- built images ----------------------------------------------------------------------------- */

static const struct compose_build *build_of(const struct compose_project *project,
                                            const char *image)
{
    for (size_t i = 0; i < project->builds_n; i++)
        if (str_equal(project->builds[i].order.image, image))
            return &project->builds[i];
    return NULL;
}

/* Messages have line numbers, which any edit moves. */
static struct compose_build without_place(struct compose_build build)
{
    build.service = 0;
    build.mistake = NULL;
    build.warnings_n = 0;
    return build;
}

static int check_builds(const struct compose_project *edited, const struct compose_project *before,
                        struct err *err)
{
    for (size_t i = 0; i < edited->builds_n; i++) {
        const struct compose_build build = without_place(edited->builds[i]);
        bool known = false;
        for (size_t k = 0; k < before->builds_n && !known; k++) {
            const struct compose_build old = without_place(before->builds[k]);
            known = record_equal(&compose_build_type, &build, &old);
        }
        if (!known)
            return err_set(err, ERR_UNSUPPORTED,
                           "the build settings of %.63s are new or changed, but the web UI cannot "
                           "build images",
                           edited->services[edited->builds[i].service].name);
    }
    return 0;
}

static bool runs_build(const struct spec *spec, const char *image)
{
    return str_equal(spec->image, image) && *str_or_empty(spec->built.source);
}

static int keep_image(const struct versions *v, const struct compose_project *edited,
                      const struct compose_project *before,
                      const struct service_list_reply *deployed, struct err *err)
{
    struct spec *spec = v->edited;
    const struct compose_build *build = build_of(edited, spec->image);
    if (edited->builds_n == 0 || (!build && build_of(before, spec->image)))
        return 0; /* it is pulled now */
    const struct spec *built = runs_build(v->deployed, spec->image) ? v->deployed : NULL;
    for (size_t i = 0; i < deployed->services_n && !built; i++)
        if (runs_build(&deployed->services[i].spec, spec->image))
            built = &deployed->services[i].spec;
    /* A build with image: is skipped if that image exists, and then nothing was built. */
    if (!built && build && !(build->named && str_equal(v->deployed->image, spec->image)))
        return err_set(err, ERR_UNSUPPORTED,
                       "%.63s needs an image that no deployed service runs, but the web UI cannot "
                       "build images",
                       v->name);
    if (!built)
        return 0;
    free(spec->image_digest);
    spec->image_digest = str_copy(built->image_digest);
    record_copy(&built_image_type, &built->built, &spec->built);
    if (!*str_or_empty(spec->platform)) {
        free(spec->platform);
        spec->platform = str_copy(built->platform);
    }
    return 0;
}

/* --- mounted files ---------------------------------------------------------------------------- */

static const struct mount_spec *mount_at(const struct spec *spec, const struct mount_spec *like)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (str_equal(spec->mounts[i].target, like->target) && spec->mounts[i].step == like->step)
            return &spec->mounts[i];
    return NULL;
}

/* A deploy mounts the volume of "./site/uploads" into every mount of "./site". */
static void keep_inner_volumes(const struct versions *v, const char *outer)
{
    for (size_t i = 0; i < v->deployed->mounts_n; i++) {
        const struct mount_spec *m = &v->deployed->mounts[i];
        if (m->kind == MOUNT_VOLUME && fileset_below(m->target, outer) && !mount_at(v->before, m) &&
            !mount_at(v->edited, m))
            record_copy(&mount_spec_type, m, &LIST_ADD(v->edited->mounts));
    }
}

static bool has_constraint(const struct spec *spec, const struct constraint *constraint)
{
    for (size_t i = 0; i < spec->constraints_n; i++)
        if (record_equal(&constraint_type, &spec->constraints[i], constraint))
            return true;
    return false;
}

/* A service that mounts a node's own directory was tied to that node. */
static void keep_node(const struct versions *v)
{
    for (size_t i = 0; i < v->deployed->constraints_n; i++) {
        const struct constraint *c = &v->deployed->constraints[i];
        if (str_equal(c->key, "node.hostname") && !c->negated && !has_constraint(v->edited, c))
            record_copy(&constraint_type, c, &LIST_ADD(v->edited->constraints));
    }
}

static int keep_mount(const struct versions *v, size_t index, const char *directory,
                      struct err *err)
{
    struct mount_spec *m = &v->edited->mounts[index];
    const struct mount_spec *before = mount_at(v->before, m);
    const struct mount_spec *deployed = mount_at(v->deployed, m);
    if (m->kind != MOUNT_FILES && m->kind != MOUNT_BIND)
        return 0;
    if (!before || !deployed || !record_equal(&mount_spec_type, m, before)) {
        cleanup_free char *path = compose_source_path(directory, m->source);
        /* An absolute path may have been uploaded too, or turned into a volume. */
        bool was_local = before && deployed && str_equal(before->source, m->source) &&
                         !str_equal(deployed->source, m->source);
        if (m->kind == MOUNT_BIND && !was_local && !fileset_below(path, directory))
            return 0;
        return err_set(
            err, ERR_UNSUPPORTED,
            "the web UI cannot upload files for %.63s, whose mount of %.80s is new or changed",
            v->name, m->source);
    }
    const bool relative = m->kind == MOUNT_FILES;
    record_release(&mount_spec_type, m);
    record_copy(&mount_spec_type, deployed, m);
    v->edited->no_rebalance |= mount_travels(deployed) && !deployed->read_only;
    if (relative && deployed->kind == MOUNT_BIND && !mount_travels(deployed))
        keep_node(v);
    keep_inner_volumes(v, deployed->target);
    return 0;
}

int deployed_files_reuse(struct compose_project *edited, const struct compose_project *before,
                         const struct service_list_reply *deployed, struct err *err)
{
    cleanup_free char *directory = compose_source_path(edited->file, "..");
    int rv = check_builds(edited, before, err);
    for (size_t i = 0; i < edited->services_n && rv == 0; i++) {
        const char *name = edited->services[i].name;
        const struct versions v = {name, &edited->services[i].spec, spec_before(before, name),
                                   spec_deployed(deployed, edited->name, name)};
        const size_t mounts_n = v.edited->mounts_n;
        rv = keep_image(&v, edited, before, deployed, err);
        for (size_t k = 0; k < mounts_n && rv == 0; k++)
            rv = keep_mount(&v, k, directory, err);
    }
    return rv;
}
