/* SPDX-License-Identifier: Apache-2.0 */
#include "store/node/node_fit.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "base/container/device_request.h"
#include "store/node/node_labels.h"

/* Is @word one of @list, "crun,runc"? */
static bool is_listed(const char *list, const char *word)
{
    size_t len = strlen(word);
    for (const char *at = list; *at; at += strspn(at, ",")) {
        size_t n = strcspn(at, ",");
        if (n == len && strncmp(at, word, len) == 0)
            return true;
        at += n;
    }
    return false;
}

bool node_fit_platform(const char *platform, const struct node *node)
{
    const char *variant;
    if (!platform || !*platform)
        return true;
    const char *os = str_or_empty(node->os);
    size_t os_len = strlen(os);
    if (strncmp(platform, os, os_len) != 0 || platform[os_len] != '/')
        return false;
    const char *rest = platform + os_len + 1;
    cleanup_free char *given = str_printf("%.*s", (int)strcspn(rest, "/"), rest);
    const char *arch = architecture_of(given, &variant);
    const char *more = pair_get(node->labels, node->labels_n, NODE_LABEL_RUNS_TOO);
    return *arch && (str_equal(node->arch, arch) || is_listed(str_or_empty(more), arch));
}

/* Does @node run one of @architectures, "amd64,arm64"? None are named where they are not known. */
static bool runs_one_of(const char *architectures, const struct node *node)
{
    if (!*str_or_empty(architectures) || is_listed(architectures, str_or_empty(node->arch)))
        return true;
    const char *more = pair_get(node->labels, node->labels_n, NODE_LABEL_RUNS_TOO);
    return more && is_listed(architectures, more);
}

bool node_fit_image(const struct spec *spec, const struct node *node)
{
    return *str_or_empty(spec->platform) ? node_fit_platform(spec->platform, node)
                                         : runs_one_of(spec->image_architectures, node);
}

bool node_fit_runtime(const char *runtime, const struct node *node)
{
    const char *list = pair_get(node->labels, node->labels_n, NODE_LABEL_RUNTIMES);
    return !runtime || !*runtime || !list || is_listed(list, runtime);
}

static const struct constraint *find_unmet(const struct spec *spec, const struct node *node)
{
    for (size_t i = 0; i < spec->constraints_n; i++)
        if (!node_labels_match(&spec->constraints[i], node))
            return &spec->constraints[i];
    return NULL;
}

bool node_fit_constraints(const struct spec *spec, const struct node *node)
{
    return !find_unmet(spec, node);
}

char *node_fit_unmet_constraint(const struct spec *spec, const struct node *node)
{
    const struct constraint *c = find_unmet(spec, node);
    return c ? str_printf("does not meet constraint %.100s %s %.100s", str_or_empty(c->key),
                          c->negated ? "!=" : "==", str_or_empty(c->value))
             : NULL;
}

char *node_fit_obstacle(const struct spec *spec, const struct node *node)
{
    const char *runtime = spec->options.runtime;
    if (node->availability != AVAILABLE_ACTIVE)
        return str_copy(node->availability == AVAILABLE_PAUSE ? "is paused" : "is drained");
    if (!node_fit_image(spec, node))
        return str_copy("is of another platform");
    /* A CDI file may stand in for this runtime. */
    if (!node_fit_runtime(runtime, node) && !str_equal(runtime, NVIDIA_RUNTIME))
        return str_printf("lacks the runtime %.40s", runtime);
    return node_fit_unmet_constraint(spec, node);
}
