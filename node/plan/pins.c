/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/pins.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/api/api.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/plan/pin_architectures.h"
#include "node/plan/pin_rules.h"
#include "runtime/common/peers.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"
#include "runtime/image/image_catalog.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/spec/pre_start.h"
#include "store/spec/sidecars.h"

#include <pthread.h>

enum {
    SILENT_MS = 5000, /* a registry that did not answer is left alone so long */
    SILENT_KEPT = 16,
    LEVEL_ARCHITECTURES = 9,
};

/* A question about one image: a job owns it, and the request while it waits. */
struct lookup {
    struct pins *pins; /* loop only; NULL: nobody waits any more */
    struct runtime *runtime;
    const struct runtime_peers *peers;
    const atomic_bool *giving_up;
    char *image;
    enum pin_way way;
    bool members; /* what they have may be used */
    bool ask;
    bool wants_architectures;
    char *pinned;      /* the digest that stays, if all that is asked is whether it is outdated */
    int64_t pinned_ms; /* when the service got its revision */
    bool done;         /* loop only */
    pthread_mutex_t lock; /* for the rest */
    bool hidden;          /* a pushed image counts before a newer one of this member */
    bool has_newer;       /* than @pinned */
    char of_members[72];
    char newer_on[64]; /* a member that has got another image under the tag after this one, or "" */
    char of_registry[72];
    char architectures[IMAGE_ARCHITECTURES_SIZE]; /* of the registry's image */
    struct err err;                               /* the registry's */
};

/* The image of an init container that is being asked about. */
struct step_pin {
    const char *service;
    struct pre_start *step;
    struct lookup *lookup;
};

struct pins {
    struct daemon *daemon;
    struct deploy_request *deploy;
    struct lookup **lookups;
    size_t lookups_n;
    struct lookup **of_service; /* by place in the request; NULL: nothing is asked */
    struct step_pin *steps;
    size_t steps_n;
    char *only_arch; /* see find_only_arch() */
    char **warnings;
    size_t warnings_n;
    struct controller *controller;
    pins_cb cb;
    void *arg;
};

/* --- registries that do not answer ------------------------------------------------------------ */

static struct {
    char source[IMAGE_NAME_MAX + 1]; /* see source_of() */
    int64_t until_ms;
    struct err err;
} silent[SILENT_KEPT]; /* of this process: one daemon a process; loop only */
static size_t silent_next;

static bool registry_of(const char *image, char out[IMAGE_NAME_MAX + 1])
{
    struct image_ref ref;
    if (image_ref_parse(image, &ref, NULL) < 0)
        return false;
    str_fill(out, IMAGE_NAME_MAX + 1, ref.registry);
    return true;
}

/* What a failure to resolve @image holds for: its registry. With mirrors it holds only for the
 * image, because a mirror that lacks it may have others. */
static bool source_of(struct store *store, const char *image, char out[IMAGE_NAME_MAX + 1])
{
    cleanup_of(registry) struct registry row = {0};
    if (!registry_of(image, out))
        return false;
    if (store_find(store, TABLE_REGISTRY, out, &row) == 0 && row.mirrors_n > 0)
        str_fill(out, IMAGE_NAME_MAX + 1, image);
    return true;
}

static bool is_silent(struct store *store, const char *image, struct err *ret_err)
{
    char source[IMAGE_NAME_MAX + 1];
    if (!source_of(store, image, source))
        return false;
    for (size_t i = 0; i < SILENT_KEPT; i++)
        if (silent[i].until_ms > clock_boot_ms() && strcmp(silent[i].source, source) == 0) {
            err_set_from(ret_err, &silent[i].err, silent[i].err.code, "%.120s: %.250s", image,
                         silent[i].err.msg);
            return true;
        }
    return false;
}

static void note_silent(const struct lookup *l, const struct err *err)
{
    struct err before;
    struct store *store = l->pins->daemon->store;
    if (is_silent(store, l->image, &before) ||
        !source_of(store, l->image, silent[silent_next % SILENT_KEPT].source))
        return;
    silent[silent_next % SILENT_KEPT].until_ms = clock_boot_ms() + SILENT_MS;
    /* What the next image is told begins with its own name. */
    size_t name = strlen(l->image);
    bool named = str_starts(err->msg, l->image) && str_starts(err->msg + name, ": ");
    err_set(&silent[silent_next++ % SILENT_KEPT].err, err->code, "%s",
            named ? err->msg + name + 2 : err->msg);
}

static bool is_answer(int code)
{
    return code == 0 || code == ERR_DENIED || code == ERR_NOTFOUND || code == ERR_INVALID;
}

/* --- a question: on a thread ------------------------------------------------------------------ */

static void find_here(struct lookup *l, char digest[72], char newer_on[64])
{
    struct image image = {0};
    struct err err;
    if (image_find(l->runtime, l->image, &image, &err) == 0)
        str_fill(digest, 72, image.digest);
    const int64_t created_ms = image.created_ms;
    image_release(&image);
    cleanup_free char *name = NULL;
    if (!l->peers || image_name_parse(l->image, &name, &err) < 0)
        return;
    if (*digest && l->way == PIN_REGISTRY_FIRST)
        l->peers->find_newer(l->peers->arg, name, digest, created_ms, newer_on);
    else if (!*digest && l->peers->resolve(l->peers->arg, name, digest, &err) < 0)
        digest[0] = '\0';
}

static bool find_pushed(struct lookup *l)
{
    struct image_listing listed;
    if (!image_catalog_lookup(l->runtime, l->image, &listed))
        return false;
    bool hidden = image_catalog_hides(l->runtime, &listed);
    pthread_mutex_lock(&l->lock);
    l->hidden = hidden;
    l->err = (struct err){0};
    str_fill(l->of_registry, sizeof(l->of_registry), listed.ref.digest);
    str_fill(l->architectures, sizeof(l->architectures), listed.architectures);
    pthread_mutex_unlock(&l->lock);
    return true;
}

/* Somebody has pulled, loaded or pushed it since. No registry or other node is asked. */
static bool has_newer(const struct lookup *l)
{
    struct image tagged = {0}, pinned = {0};
    struct image_listing listed;
    struct err ignored;
    if (image_catalog_lookup(l->runtime, l->image, &listed))
        return !str_ends(l->pinned, listed.ref.digest);
    const bool has_pinned = image_find(l->runtime, l->pinned, &pinned, &ignored) == 0;
    const bool is_newer = image_find(l->runtime, l->image, &tagged, &ignored) == 0 &&
                          !str_ends(l->pinned, tagged.digest) &&
                          !str_equal(tagged.digest, pinned.digest) &&
                          tagged.created_ms > (has_pinned ? pinned.created_ms : l->pinned_ms);
    image_release(&tagged);
    image_release(&pinned);
    return is_newer;
}

static void work(void *arg)
{
    struct lookup *l = arg;
    char digest[72] = "", newer_on[64] = "";
    struct err err = {0};
    if (l->pinned) {
        l->has_newer = !atomic_load(l->giving_up) && has_newer(l); /* read once it is done */
        return;
    }
    if (atomic_load(l->giving_up) || find_pushed(l))
        return;
    if (l->members)
        find_here(l, digest, newer_on);
    pthread_mutex_lock(&l->lock);
    str_fill(l->of_members, sizeof(l->of_members), digest);
    str_fill(l->newer_on, sizeof(l->newer_on), newer_on);
    pthread_mutex_unlock(&l->lock);
    if (!l->ask || (l->way == PIN_MEMBERS_FIRST && *digest) || atomic_load(l->giving_up))
        return;
    digest[0] = '\0';
    if (image_resolve(l->runtime, l->image, digest, &err) < 0)
        digest[0] = '\0';
    else if (!image_digest_valid(digest))
        err_set(&err, ERR_CORRUPT, "%.120s: the registry returned an invalid digest", l->image);
    pthread_mutex_lock(&l->lock);
    l->err = err;
    if (err.code == 0)
        str_fill(l->of_registry, sizeof(l->of_registry), digest);
    pthread_mutex_unlock(&l->lock);
    if (err.code != 0 || !l->wants_architectures || atomic_load(l->giving_up))
        return;
    char architectures[IMAGE_ARCHITECTURES_SIZE];
    pin_architectures(l->runtime, l->image, digest, architectures);
    pthread_mutex_lock(&l->lock);
    str_fill(l->architectures, sizeof(l->architectures), architectures);
    pthread_mutex_unlock(&l->lock);
}

/* --- the end ---------------------------------------------------------------------------------- */

static void lookup_free(struct lookup *l)
{
    pthread_mutex_destroy(&l->lock);
    free(l->image);
    free(l->pinned);
    free(l);
}

static void release(void *self)
{
    struct pins *p = self;
    for (size_t i = 0; i < p->warnings_n; i++)
        free(p->warnings[i]);
    free(p->warnings);
    free(p->lookups);
    free(p->of_service);
    free(p->steps);
    free(p->only_arch);
    free(p);
}

static bool find_deployed(struct daemon *d, const char *stack, const char *service,
                          struct service *ret)
{
    if (store_find_service(d->store, stack, service, ret) < 0)
        return false;
    if (!ret->removed || sidecar_is_leaving(d->store, ret))
        return true;
    record_release(&service_type, ret);
    return false;
}

/* The same bits keep what was known of them, so that this alone never changes a service. */
static void set_architectures(struct pins *p, size_t i)
{
    struct spec *spec = &p->deploy->services[i].spec;
    struct lookup *l = p->of_service[i];
    struct service deployed = {0};
    free(steal(&spec->image_architectures)); /* is not the caller's to say */
    if (find_deployed(p->daemon, p->deploy->name, p->deploy->services[i].name, &deployed)) {
        bool same =
            str_equal(deployed.spec.image, spec->image) &&
            str_equal(str_or_empty(deployed.spec.image_digest), str_or_empty(spec->image_digest));
        if (same)
            spec->image_architectures = steal(&deployed.spec.image_architectures);
        record_release(&service_type, &deployed);
        if (same)
            return;
    }
    if (!l)
        return;
    pthread_mutex_lock(&l->lock);
    spec->image_architectures = str_copy(l->architectures);
    pthread_mutex_unlock(&l->lock);
}

static void end(struct pins *p, const struct err *err)
{
    for (size_t i = 0; i < p->deploy->services_n && err->code == 0; i++)
        set_architectures(p, i);
    for (size_t i = 0; i < p->lookups_n; i++) {
        p->lookups[i]->pins = NULL;
        if (p->lookups[i]->done)
            lookup_free(p->lookups[i]);
    }
    p->lookups_n = 0;
    p->cb(p->arg, err, p->warnings, p->warnings_n);
    controller_end(p->controller);
}

/* Said once, for however many services. */
static void add_warning(struct pins *p, char *warning)
{
    for (size_t i = 0; warning && i < p->warnings_n; i++)
        if (strcmp(p->warnings[i], warning) == 0) {
            free(warning);
            return;
        }
    if (!warning)
        return;
    LIST_ADD(p->warnings) = warning;
}

static void take_found(struct lookup *l, struct pin_found *found, struct err *err)
{
    pthread_mutex_lock(&l->lock);
    str_fill(found->members, sizeof(found->members), l->of_members);
    str_fill(found->registry, sizeof(found->registry), l->of_registry);
    *err = l->err;
    pthread_mutex_unlock(&l->lock);
    if (!l->done && !*found->registry)
        err_set(err, ERR_TIMEOUT, "%.150s: the registry did not respond within %d s", l->image,
                PINS_MS / 1000);
    if (l->ask && !is_answer(err->code))
        note_silent(l, err);
    found->refusal = err->code != 0 ? err : NULL;
}

static int refuse(const char *service, const char *image, const struct err *why, struct err *err)
{
    char registry[IMAGE_NAME_MAX + 1] = "";
    if (why->code == ERR_INVALID || !registry_of(image, registry))
        return err_set_from(err, why, why->code, "service %.63s: %.160s", str_or_empty(service),
                            why->msg);
    return pin_refuse(str_or_empty(service), image, registry, why, err);
}

/* The clocks of two nodes do not say which image is meant, so the choice is left to the user. */
static void warn_of_newer(struct pins *p, struct lookup *l)
{
    pthread_mutex_lock(&l->lock);
    if (*l->newer_on)
        add_warning(p, str_printf("%s has a newer image under the tag %.120s than %s, whose image "
                                  "is used; to use the newer one, deploy through %s (-H ADDRESS)",
                                  l->newer_on, l->image, p->daemon->name, l->newer_on));
    pthread_mutex_unlock(&l->lock);
}

static int conclude_one(struct pins *p, const char *service, struct lookup *l, char **ret_name,
                        struct err *err)
{
    struct pin_found found;
    struct err asked;
    struct err why = {0};
    char digest[72];
    char *warning;
    take_found(l, &found, &asked);
    int rv = pin_conclude(l->image, l->way, &found, digest, &warning, &why);
    if (rv < 0)
        return refuse(service, l->image, &why, err);
    add_warning(p, warning);
    if (!*found.registry)
        warn_of_newer(p, l);
    if (l->done && l->hidden)
        add_warning(p, str_printf("%s: using the pushed image, not the one loaded later; remove "
                                  "the pushed tag with 'wherry image rm --pushed'",
                                  l->image));
    if (*digest)
        rv = pin_name(l->image, digest, ret_name, &why);
    return rv < 0 ? refuse(service, l->image, &why, err) : 0;
}

static void conclude(struct pins *p)
{
    struct err err = {0};
    if (p->daemon->stopping)
        err_set(&err, ERR_CANCELED, "this node is shutting down");
    for (size_t i = 0; i < p->deploy->services_n && err.code == 0; i++)
        if (p->of_service[i] && p->of_service[i]->way != PIN_STAYS)
            conclude_one(p, p->deploy->services[i].name, p->of_service[i],
                         &p->deploy->services[i].spec.image_digest, &err);
    for (size_t i = 0; i < p->steps_n && err.code == 0; i++)
        conclude_one(p, p->steps[i].service, p->steps[i].lookup, &p->steps[i].step->image_digest,
                     &err);
    for (size_t i = 0; i < p->lookups_n; i++)
        if (p->lookups[i]->done && p->lookups[i]->has_newer)
            add_warning(p, str_printf("%s has a newer image under the tag %.120s than the stack "
                                      "runs; to use it, %s",
                                      p->daemon->name, p->lookups[i]->image,
                                      str_starts(str_or_empty(p->deploy->project), "git:")
                                          ? "set 'pull_policy: always'"
                                          : "run 'wherry deploy --pull'"));
    end(p, &err);
}

static void on_answer(void *arg)
{
    struct lookup *l = arg;
    struct pins *p = l->pins;
    l->done = true;
    if (!p) {
        lookup_free(l);
        return;
    }
    for (size_t i = 0; i < p->lookups_n; i++)
        if (!p->lookups[i]->done)
            return;
    conclude(p);
}

static void on_deadline(void *self)
{
    conclude(self);
}

/* --- the beginning ---------------------------------------------------------------------------- */

/* The architecture of all members, as a new string; NULL when they differ. */
static char *find_only_arch(struct daemon *d)
{
    cleanup_of(node) struct node self = {0};
    struct node *nodes;
    size_t n;
    if (store_get(d->store, TABLE_NODE, d->id, &self) < 0)
        return NULL;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    bool one = pin_arch_is_one(nodes, n, str_or_empty(self.arch));
    record_free_list(&node_type, nodes, n);
    return one ? str_copy(str_or_empty(self.arch)) : NULL;
}

/* The members' own is of their architecture, and no other is wanted. */
static bool members_will_do(const struct pins *p, const struct spec *spec)
{
    const char *platform = str_or_empty(spec->platform);
    return p->only_arch && (!*platform || (str_starts(platform, "linux/") &&
                                           strcmp(platform + strlen("linux/"), p->only_arch) == 0));
}

static struct lookup *ask(struct pins *p, const struct spec *spec, enum pin_way way, bool may_ask)
{
    struct daemon *d = p->daemon;
    bool members = members_will_do(p, spec);
    for (size_t i = 0; i < p->lookups_n; i++) {
        struct lookup *l = p->lookups[i];
        if (!l->pinned && str_equal(l->image, spec->image) && l->way == way &&
            l->members == members)
            return l;
    }
    struct lookup *l = mem_alloc(1, sizeof(*l));
    *l = (struct lookup){.pins = p,
                         .runtime = d->runtime,
                         .peers = d->image_peers,
                         .giving_up = &d->giving_up,
                         .image = str_copy(spec->image),
                         .way = way,
                         .members = members,
                         .wants_architectures = store_level(d->store) >= LEVEL_ARCHITECTURES,
                         .ask = may_ask && way != PIN_MEMBERS};
    check(pthread_mutex_init(&l->lock, NULL) == 0);
    if (l->ask && is_silent(d->store, l->image, &l->err))
        l->ask = false;
    else if (!may_ask && way != PIN_MEMBERS)
        err_set(&l->err, ERR_UNAVAILABLE,
                "%.120s: querying the registry requires permission to deploy", l->image);
    LIST_ADD(p->lookups) = l;
    return l;
}

static void ask_for_newer(struct pins *p, const struct spec *spec, int64_t pinned_ms)
{
    for (size_t i = 0; i < p->lookups_n; i++)
        if (str_equal(p->lookups[i]->pinned, spec->image_digest) &&
            str_equal(p->lookups[i]->image, spec->image))
            return;
    struct lookup *l = mem_alloc(1, sizeof(*l));
    *l = (struct lookup){.pins = p,
                         .runtime = p->daemon->runtime,
                         .giving_up = &p->daemon->giving_up,
                         .image = str_copy(spec->image),
                         .pinned = str_copy(spec->image_digest),
                         .pinned_ms = pinned_ms};
    check(pthread_mutex_init(&l->lock, NULL) == 0);
    LIST_ADD(p->lookups) = l;
}

/* Deploying the same file again must not undo an automatic update. @deployed may be NULL. */
static void keep_update(struct pins *p, struct spec *spec, const struct spec *deployed)
{
    free(steal(&spec->auto_update.base)); /* is not the caller's to say */
    if (!deployed || !*str_or_empty(spec->image) ||
        !str_equal(deployed->auto_update.base, spec->image))
        return;
    if (!*str_or_empty(spec->auto_update.schedule)) {
        add_warning(p, str_printf("%s reverts to %s because x-wherry.update is off; to keep it, "
                                  "set it in the Compose file",
                                  deployed->image, spec->image));
        return;
    }
    add_warning(p, str_printf("%s was updated automatically and stays at %s", spec->image,
                              deployed->image));
    spec->auto_update.base = spec->image;
    spec->image = str_copy(deployed->image);
}

/* A step keeps the digest of a deployed step with the same image, wherever that is in the list. */
static void begin_step(struct pins *p, struct deploy_spec *service, size_t step,
                       const struct spec *deployed, bool may_ask)
{
    struct pre_start *own = &service->spec.pre_start[step - 1];
    free(steal(&own->image_digest)); /* is not the caller's to say */
    const struct spec wanted = pre_start_image(&service->spec, step);
    struct spec before = {0};
    if (!wanted.image)
        return;
    for (size_t i = 1; deployed && i <= deployed->pre_start_n; i++)
        if (str_equal(pre_start_image(deployed, i).image, wanted.image))
            before = pre_start_image(deployed, i);
    enum pin_way way =
        pin_decide(&wanted, before.image ? &before : NULL, p->deploy->pull, &own->image_digest);
    if (way != PIN_STAYS && p->daemon->runtime)
        LIST_ADD(p->steps) = (struct step_pin){service->name, own, ask(p, &wanted, way, may_ask)};
}

/* What service @i needs, which may be nothing. */
static void begin_one(struct pins *p, size_t i, bool may_ask)
{
    struct daemon *d = p->daemon;
    struct deploy_spec *service = &p->deploy->services[i];
    struct spec *spec = &service->spec;
    struct service deployed;
    char *digest;
    if (!spec->image) /* the request is checked only after its images are resolved */
        spec->image = str_copy("");
    bool known = find_deployed(d, p->deploy->name, service->name, &deployed);
    keep_update(p, spec, known ? &deployed.spec : NULL);
    const bool pull = p->deploy->pull || git_spec_follows_tag(spec, p->deploy->pulls_latest);
    enum pin_way way = pin_decide(spec, known ? &deployed.spec : NULL, pull, &digest);
    free(spec->image_digest); /* is not the caller's to say */
    spec->image_digest = digest;
    /* A name with a digest needs no registry, unless it matters which members can run it. */
    if (way == PIN_STAYS && !digest && d->runtime && strchr(str_or_empty(spec->image), '@') &&
        spec->pull_policy != PULL_NEVER &&
        !(known && str_equal(deployed.spec.image, spec->image)) && !members_will_do(p, spec))
        p->of_service[i] = ask(p, spec, way, may_ask);
    if (known && *str_or_empty(digest) && !*str_or_empty(spec->built.source) && d->runtime)
        ask_for_newer(p, spec, deployed.revision_ms);
    for (size_t step = 1; step <= spec->pre_start_n; step++)
        begin_step(p, service, step, known ? &deployed.spec : NULL, may_ask);
    if (known)
        record_release(&service_type, &deployed);
    if (digest && !*digest)
        add_warning(p, str_printf("%.120s: replicas are not pinned to a digest and may differ; run "
                                  "'wherry deploy --pull' to pin them",
                                  str_or_empty(spec->image)));
    if (way != PIN_STAYS && d->runtime)
        p->of_service[i] = ask(p, spec, way, may_ask);
    else if (way != PIN_STAYS)
        add_warning(p,
                    str_printf("%.120s: the tag is not pinned, so nodes may run different images: "
                               "%s is a witness; deploy through another node (-H ADDRESS)",
                               str_or_empty(spec->image), d->name));
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = on_deadline,
    .release = release,
};

void pins_resolve(struct daemon *d, struct deploy_request *deploy, bool may_ask, pins_cb cb,
                  void *arg)
{
    struct pins *p = mem_alloc(1, sizeof(*p));
    struct err none = {0};
    *p = (struct pins){.daemon = d, .deploy = deploy, .cb = cb, .arg = arg};
    p->of_service = mem_alloc(deploy->services_n, sizeof(struct lookup *));
    p->only_arch = find_only_arch(d);
    p->controller = controller_new(d, &ops, p);
    for (size_t i = 0; i < deploy->services_n; i++)
        begin_one(p, i, may_ask);
    if (p->lookups_n == 0) {
        end(p, &none);
        return;
    }
    controller_wake_in(p->controller, PINS_MS);
    for (size_t i = 0; i < p->lookups_n; i++)
        daemon_job(d, POOL_REGISTRIES, work, on_answer, p->lookups[i]);
}
