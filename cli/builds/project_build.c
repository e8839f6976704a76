/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/builds/project_build.h"

#include "base/base.h"
#include "cli/builds/build_follow.h"
#include "cli/builds/build_source.h"
#include "cli/common/placeholder_files.h"
#include "cli/text/units.h"

/* One image. Several services may run it. */
struct unit {
    struct compose_build *build;
    struct compose_service *service;
    struct build_found *found;
    bool begun;
    bool done;
    struct build_result result; /* no source: it is not ours; no image: a plan would build it */
};

struct run {
    struct cli *cli;
    struct compose_project *project;
    const struct build_options *options;
    struct plan_reply *report;
    struct unit *units;
    size_t n;
};

static char *short_name(const char *name)
{
    name += str_starts(name, "docker.io/") ? strlen("docker.io/") : 0;
    name += str_starts(name, "library/") ? strlen("library/") : 0;
    size_t len = strlen(name) - (str_ends(name, ":latest") ? strlen(":latest") : 0);
    return str_printf("%.*s", (int)len, name);
}

static struct unit *unit_of(const struct run *run, const char *image)
{
    cleanup_free char *wanted = short_name(str_or_empty(image));
    for (size_t i = 0; i < run->n; i++) {
        cleanup_free char *name = short_name(run->units[i].build->order.image);
        if (str_equal(name, wanted))
            return &run->units[i];
    }
    return NULL;
}

static bool is_asked_for(const struct run *run, const struct compose_build *build)
{
    return !run->options->no_build && (run->options->build || build->always);
}

static void report(struct run *run, const struct unit *u, bool builds, const char *why)
{
    struct plan_reply *plan = run->report;
    if (!plan)
        return;
    LIST_ADD(plan->items) =
        (struct plan_item){.action = str_copy(builds ? "build" : "reuse"),
                           .object = str_printf("%s.%s", run->project->name, u->service->name),
                           .node = builds ? str_copy(u->found->node) : NULL,
                           .detail = str_printf("%s: %s", u->build->order.image, why)};
}

/* The newest result of @source, or with NULL of any. Of one image that was built twice the later
 * entry counts, which is the stack's: its spec then stays as it is. */
static const struct build_result *newest(const struct build_found *found, const char *source)
{
    const struct build_result *best = NULL;
    for (size_t i = 0; i < found->results_n; i++) {
        const struct build_result *r = &found->results[i];
        if (source && !str_equal(r->source, source))
            continue;
        if (!best || r->at_ms > best->at_ms || str_equal(r->image, best->image))
            best = r;
    }
    return best;
}

static void take(struct unit *u, const struct build_result *result)
{
    build_result_cleanup(&u->result);
    record_copy(&build_result_type, result, &u->result);
}

static int build_now(struct run *run, struct unit *u, struct build_source *source, struct err *err)
{
    const char *label = u->service->name;
    if (build_source_send(run->cli, source, label, err) < 0)
        return err->code;
    struct build_start_request request = {.node = u->found->node, .order = u->build->order};
    int rv = build_follow(run->cli, &request, label, source->agent, &u->result, err);
    if (rv != ERR_CONFLICT || request.order.recipe.whole_context)
        return rv;
    u->build->order.recipe.whole_context = true;
    return build_source_scan(source, err) < 0 ? err->code : build_now(run, u, source, err);
}

static int build(struct run *run, struct unit *u, struct build_source *source, struct err *err)
{
    fprintf(stderr, "Building %s on %s\n", u->build->order.image, u->found->node);
    int rv = build_now(run, u, source, err);
    const struct build_result *before = newest(u->found, u->result.source);
    if (rv == 0 && before && str_equal(before->image, u->result.image))
        take(u, before);
    return rv;
}

static void find_lfs_pointers(struct run *run, const struct unit *u,
                              const struct build_source *source)
{
    cleanup_free char *what = str_printf("the build of %s", u->service->name);
    for (size_t i = 0; i < source->scans_n; i++) {
        const char *message = placeholder_files_report_lfs(run->project, &source->scans[i], what);
        if (message)
            cli_warn("%s", message);
    }
}

static int build_if_changed(struct run *run, struct unit *u, struct build_source *source,
                            struct err *err)
{
    const struct build_options *o = run->options;
    struct build_order *order = &u->build->order;
    const struct build_result *last = newest(u->found, NULL);
    char digest[DIGEST_HEX + 1], size[UNITS_TEXT];
    order->recipe.whole_context = last && last->whole_context;
    order->pull |= o->pull;
    order->no_cache |= o->no_cache;
    if (build_source_scan(source, err) < 0)
        return err->code;
    find_lfs_pointers(run, u, source);
    recipe_digest(&order->recipe, digest);
    const struct build_result *same = newest(u->found, digest);
    bool again = o->pull || (is_asked_for(run, u->build) && (order->pull || order->no_cache));
    if (same && !again) {
        take(u, same);
        report(run, u, false, "source unchanged");
        return 0;
    }
    if (!u->found->node)
        return err_set(err, ERR_UNAVAILABLE, "no node can build the image: %s",
                       u->found->problem ? u->found->problem
                                         : "the requested node is unknown or down");
    for (size_t i = 0; i < u->build->warnings_n; i++)
        cli_warn("%s", u->build->warnings[i]);
    const char *cause = order->no_cache ? "cache disabled" : "pulling the latest base images";
    if (!same)
        cause = last ? "source changed" : "new image";
    cleanup_free char *why =
        str_printf("%s; build context %s", cause, units_size(source->scans[0].bytes, size));
    report(run, u, true, why);
    if (!o->dry_run)
        return build(run, u, source, err);
    take(u, &(struct build_result){.source = digest, .platform = u->found->platform});
    return 0;
}

static int settle(struct run *run, struct unit *u, struct err *err);

/* Their digests become part of the recipe, so a new base means a new build. */
static int settle_bases(struct run *run, struct unit *u, const struct dockerfile *file,
                        struct err *err)
{
    struct recipe *recipe = &u->build->order.recipe;
    for (size_t i = 0; i < file->inputs_n; i++) {
        const char *name = file->inputs[i].name;
        const char *image = pair_get(recipe->images, recipe->images_n, name);
        struct unit *base = unit_of(run, image ? image : name);
        if (!base || base == u)
            continue;
        if (base->begun && !base->done)
            return dockerfile_error(file, file->inputs[i].line, err,
                                    "circular build dependency between %s and %s", u->service->name,
                                    base->service->name);
        if (settle(run, base, err) < 0)
            return err->code;
        if (base->result.source)
            recipe_set(&recipe->images, &recipe->images_n, name, base->result.image);
    }
    return 0;
}

static int from_source(struct run *run, struct unit *u, struct err *err)
{
    struct build_source source = {.build = u->build};
    struct recipe *recipe = &u->build->order.recipe;
    const struct build_result *last = newest(u->found, NULL);
    const char *platform = u->found->platform || !last ? u->found->platform : last->platform;
    if (u->build->mistake)
        return err_set(err, ERR_INVALID, "%s", u->build->mistake);
    for (size_t i = 0; i < run->options->args.n; i++) {
        cleanup_free char *name = str_copy(run->options->args.items[i]);
        char *value = name;
        strsep(&value, "=");
        if (value || getenv(name))
            recipe_set(&recipe->args, &recipe->args_n, name, value ? value : getenv(name));
    }
    int rv = build_source_open(&source, str_or_empty(platform), err);
    int bases = rv < 0 ? 0 : settle_bases(run, u, &source.file, err);
    if (rv == 0 && bases == 0)
        rv = build_if_changed(run, u, &source, err);
    build_source_release(&source);
    return rv < 0 ? err_wrap(err, "build %s", u->service->name) : bases;
}

/* The tag of an image that CI builds has the commit, or is pulled at each deploy. */
static void warn_of_skipped(const struct run *run, const struct unit *u)
{
    cleanup_free char *commit = str_printf("%.7s", str_or_empty(run->options->commit));
    if (*commit && build_source_exists(u->build) && !strstr(u->build->order.image, commit) &&
        u->service->spec.pull_policy != PULL_ALWAYS)
        cli_warn("%s was not built, because image %s exists; set 'pull_policy: build' to build "
                 "each commit, or 'pull_policy: always' if CI pushes it",
                 u->service->name, u->build->order.image);
}

static int decide(struct run *run, struct unit *u, struct err *err)
{
    const struct build_result *last = newest(u->found, NULL);
    bool optional = u->build->named && !is_asked_for(run, u->build);
    if (u->found->foreign) {
        if (build_source_exists(u->build) && !run->options->no_build)
            report(run, u, false, "image already exists; use --build to build it from source");
        warn_of_skipped(run, u);
        return 0;
    }
    if (optional && !last && !u->found->node) {
        if (build_source_exists(u->build))
            cli_warn("not building %s: %s", u->build->order.image, str_or_empty(u->found->problem));
        return 0;
    }
    if (!run->options->no_build && (!optional || build_source_exists(u->build)))
        return from_source(run, u, err);
    if (last) {
        take(u, last);
        report(run, u, false, "using the last build");
    } else if (!optional) {
        return err_set(err, ERR_NOTFOUND,
                       "%s has not been built; run 'wherry image build', or omit --no-build",
                       u->build->order.image);
    }
    return 0;
}

static int settle(struct run *run, struct unit *u, struct err *err)
{
    if (u->begun)
        return 0;
    check(u->found);
    u->begun = true;
    int rv = decide(run, u, err);
    u->done = true;
    return rv;
}

static void add_unit(struct run *run, struct compose_build *build)
{
    struct compose_service *service = &run->project->services[build->service];
    const struct unit *first = unit_of(run, build->order.image);
    if (!first && !strchr(build->order.image, '@'))
        run->units[run->n++] = (struct unit){.build = build, .service = service};
    else if (first &&
             (!str_equal(first->build->context, build->context) ||
              !str_equal(first->build->dockerfile, build->dockerfile) ||
              !record_equal(&recipe_type, &first->build->order.recipe, &build->order.recipe)))
        cli_warn("services %s and %s have different build settings for image %s; using those of "
                 "the first service",
                 first->service->name, service->name, build->order.image);
}

/* It takes no cluster to say that a Dockerfile is missing. */
static int check_source(const struct run *run, const struct unit *u, struct err *err)
{
    struct build_source source = {.build = u->build};
    if (u->build->named || run->options->no_build || run->options->services_n > 0 ||
        build_source_exists(u->build))
        return 0;
    int rv = build_source_open(&source, "", err);
    build_source_release(&source);
    return rv < 0 ? err_wrap(err, "build %s", u->service->name) : 0;
}

static int find(struct run *run, struct build_find_reply *ret, struct err *err)
{
    cleanup_free struct build_wish *wishes = mem_alloc(run->n, sizeof(*wishes));
    cleanup_free char *node = str_copy(run->options->node);
    bool optional = true;
    for (size_t i = 0; i < run->n; i++) {
        const struct unit *u = &run->units[i];
        const struct build_order *order = &u->build->order;
        if (check_source(run, u, err) < 0)
            return err->code;
        bool no_source = run->options->no_build || !build_source_exists(u->build);
        wishes[i] = (struct build_wish){
            .image = order->image,
            .service = u->service->name,
            .platforms = order->recipe.platforms,
            .platforms_n = order->recipe.platforms_n,
            .may_pull = run->options->no_build || (u->build->named && !is_asked_for(run, u->build)),
            .no_registry = no_source || u->service->spec.pull_policy == PULL_NEVER};
        optional &= wishes[i].may_pull && u->build->named;
    }
    struct build_find_request request = {run->project->name, wishes, run->n, .node = node};
    int rv = cli_call_within(run->cli, "build.find", &request, ret, BUILD_FIND_MS, err);
    if (rv == ERR_UNSUPPORTED && optional) { /* nodes of release 0.8.0 */
        run->n = 0;
        return 0;
    }
    if (rv == ERR_UNSUPPORTED)
        return err_set(err, rv, "builds require release 0.9 on all nodes; upgrade them first");
    if (rv < 0)
        return rv;
    if (ret->found_n != run->n)
        return err_set(
            err, ERR_CORRUPT,
            "incomplete build information from the node: cannot tell which images need building");
    for (size_t i = 0; i < run->n; i++)
        run->units[i].found = &ret->found[i];
    return 0;
}

static int settle_service(struct run *run, const char *name, struct err *err)
{
    for (size_t i = 0; i < run->project->services_n; i++) {
        const struct compose_service *service = &run->project->services[i];
        struct unit *u = unit_of(run, service->spec.image);
        if (u && str_equal(service->name, name))
            return settle(run, u, err);
    }
    return err_set(err, ERR_NOTFOUND,
                   "the Compose file has no service '%.63s' with a build: section", name);
}

static void use_image(struct spec *spec, const struct build_result *result)
{
    spec->image_digest = str_copy(result->image);
    spec->built =
        (struct built_image){str_copy(result->source), result->at_ms, result->whole_context};
    if (!*str_or_empty(spec->platform)) {
        free(spec->platform);
        spec->platform = str_copy(result->platform);
    }
}

int project_build(struct cli *cli, struct compose_project *project,
                  const struct build_options *options, struct plan_reply *items, struct err *err)
{
    cleanup_free struct unit *units = mem_alloc(project->builds_n, sizeof(*units));
    cleanup_of(build_find_reply) struct build_find_reply reply = {0};
    struct run run = {cli, project, options, items, .units = units};
    if (options->build && options->no_build)
        return err_set(err, ERR_INVALID, "--build and --no-build cannot be used together");
    for (size_t i = 0; i < project->builds_n; i++)
        add_unit(&run, &project->builds[i]);
    int rv = run.n > 0 ? find(&run, &reply, err) : 0;
    for (size_t i = 0; i < options->services_n && rv == 0; i++)
        rv = settle_service(&run, options->services[i], err);
    for (size_t i = 0; i < run.n && options->services_n == 0 && rv == 0; i++)
        rv = settle(&run, &units[i], err);
    for (size_t i = 0; i < project->services_n && rv == 0; i++) {
        const struct unit *u = unit_of(&run, project->services[i].spec.image);
        if (u && u->result.source)
            use_image(&project->services[i].spec, &u->result);
    }
    for (size_t i = 0; i < run.n; i++)
        build_result_cleanup(&units[i].result);
    return rv;
}

void project_build_report(struct plan_reply *items, struct plan_reply *plan)
{
    size_t size = sizeof(*plan->items);
    if (items->items_n == 0)
        return;
    plan->items = mem_resize(plan->items, plan->items_n + items->items_n, size);
    memmove(plan->items + items->items_n, plan->items, plan->items_n * size);
    memcpy(plan->items, items->items, items->items_n * size);
    plan->items_n += items->items_n;
    items->items_n = 0;
}
