/* SPDX-License-Identifier: Apache-2.0 */
/*
 * variable_template - a text in which some "$(NAME)" are left for the task's node to replace.
 *
 * In a template every literal '$' is doubled, so a single one always starts such a reference. The
 * notation is Kubernetes', and that of x-wherry.expand. Pure; any thread.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_VARIABLE_TEMPLATE_H
#define WHERRY_CLI_KUBE_WORKLOAD_VARIABLE_TEMPLATE_H

#include <stdbool.h>
#include <stddef.h>

struct buf;

/* The template that variable @name stands for, or NULL if there is no such variable. */
typedef const char *(*template_lookup_cb)(void *data, const char *name);

/* Append the template for the literal @text. */
void template_quote(struct buf *out, const char *text);

/* Append the template for @text of a manifest, with its references replaced as the kubelet does.
 * False if @out grows beyond @max bytes. */
bool template_expand(struct buf *out, const char *text, template_lookup_cb lookup, void *data,
                     size_t max);

/* True if @template has a reference. */
bool template_has_reference(const char *template);

/* @template as the value of a service that @expands, or else as plain text. The caller frees it. */
char *template_text(const char *template, bool expands);

#endif
