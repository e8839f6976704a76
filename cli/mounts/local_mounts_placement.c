/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Services that the called node cannot run, for lack of a GPU, a label or a host path.
 *
 * A writable directory that is deployed on a node stays on that node, and such a service would wait
 * for ever. If another node can run it, the directory is sent as from a remote client instead.
 */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/mounts/local_mounts_internal.h"

struct spec *local_mounts_requirements(const struct compose_project *project)
{
    struct spec *specs = mem_alloc(project->services_n, sizeof(*specs));
    for (size_t i = 0; i < project->services_n; i++) {
        const struct spec *spec = &project->services[i].spec;
        specs[i] = (struct spec){.platform = spec->platform,
                                 .constraints = spec->constraints,
                                 .constraints_n = spec->constraints_n,
                                 .resources = spec->resources,
                                 .resources_n = spec->resources_n,
                                 .options = {.runtime = spec->options.runtime,
                                             .device_requests = spec->options.device_requests,
                                             .device_requests_n = spec->options.device_requests_n}};
    }
    return specs;
}

/* A node that does not answer may have the path, unless @must_answer. */
static bool has_paths(const struct local_mounts *b, const struct spec *spec, const char *node,
                      bool must_answer)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < uses.n; i++) {
        const struct files_path_request request = {.node = (char *)(uintptr_t)node,
                                                   .path = uses.list[i].path};
        struct files_path_reply reply;
        struct err why;
        if (!uses.list[i].create &&
            (cli_call(b->cli, "files.path", &request, &reply, &why) == 0 ? reply.missing
                                                                         : must_answer))
            return false;
    }
    return true;
}

/* Can service @index run on the called node if @here, else on any other? */
static bool can_run(const struct local_mounts *b, size_t index, bool here)
{
    const struct files_suitable *suitable = &b->look.suitable[index];
    for (size_t i = 0; i < suitable->nodes_n; i++)
        if (str_equal(suitable->nodes[i], b->look.node) == here &&
            has_paths(b, &b->project->services[index].spec, suitable->nodes[i], !here))
            return true;
    return false;
}

static struct source *source_of(const struct local_mounts *b, const struct mount_spec *mount)
{
    return mount->kind == MOUNT_FILES ? local_mounts_source(b, mount->source) : NULL;
}

static void follow_service(struct local_mounts *b, size_t index)
{
    const struct compose_service *service = &b->project->services[index];
    bool may_be_tied = false;
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct source *s = source_of(b, &service->spec.mounts[i]);
        may_be_tied |= s && !s->elsewhere;
    }
    if (!may_be_tied || can_run(b, index, true))
        return;
    const bool elsewhere = can_run(b, index, false);
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        struct source *s = source_of(b, &service->spec.mounts[i]);
        if (!s)
            continue;
        s->elsewhere |= elsewhere;
        if (s->root) {
            s->root->elsewhere |= elsewhere;
            s->root->unsuited = service->name;
        }
    }
}

void local_mounts_follow_services(struct local_mounts *b)
{
    if (!b->look.here || b->look.members_all < 2 || b->look.suitable_n != b->project->services_n)
        return;
    for (size_t i = 0; i < b->project->services_n; i++)
        follow_service(b, i);
}

void local_mounts_warn_of_placement(struct local_mounts *b)
{
    const char *stack = b->project->name, *node = b->look.node;
    for (const struct source *s = b->sources; s && s < b->sources + b->n; s++) {
        if (s->unsuited && s->in_place)
            buf_printf(&b->warnings,
                       "%s keeps %s on %s, which lacks a device, path or label that it needs; to "
                       "use another node, run 'wherry rm %s' and 'wherry volume rm %s', which "
                       "keeps the directory, and deploy again\n",
                       s->name, s->unsuited, node, stack, s->volume);
        else if (s->unsuited && !s->known)
            buf_printf(&b->warnings,
                       "%s is copied into a volume, because %s cannot run on %s; the directory "
                       "here will not show what it writes\n",
                       s->name, s->unsuited, node);
    }
}
