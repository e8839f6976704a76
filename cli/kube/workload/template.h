/* SPDX-License-Identifier: Apache-2.0 */
/*
 * template - build templates: strings with "$(NAME)" references that the node replaces
 * when it starts the container.
 *
 * In a template every literal '$' is doubled, so a single '$' always starts a reference. Kubernetes
 * and x-wherry.expand use the same notation. Pure; any thread.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_TEMPLATE_H
#define WHERRY_CLI_KUBE_WORKLOAD_TEMPLATE_H

#include <stddef.h>

struct buf;

/* Return the value of the variable @name as a template, or NULL if there is no such variable. */
typedef const char *(*template_lookup_cb)(void *data, const char *name);

/* Append the literal @text to @out as a template, by doubling each '$'. */
void template_quote(struct buf *out, const char *text);

/* Append @text from a manifest to @out as a template. References that @lookup knows are replaced,
 * as the kubelet does, and the others become literal text. Returns false if @out grows beyond @max
 * bytes. */
bool template_expand(struct buf *out, const char *text, template_lookup_cb lookup, void *data,
                     size_t max);

/* True if @template has a reference. */
bool template_has_reference(const char *template);

/* Convert @template to a value for a Compose service. If the service @expands references
 * (x-wherry.expand), a '$' stays doubled where it would be ambiguous. Otherwise the result is plain
 * text. The caller frees it. */
char *template_text(const char *template, bool expands);

#endif
