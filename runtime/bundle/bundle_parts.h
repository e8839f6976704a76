/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bundle_parts - what the files of bundle.h share. Not for others.
 *
 * Each function gives a new JSON value that the caller owns, or NULL where a string is not UTF-8.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_BUNDLE_PARTS_H
#define WHERRY_RUNTIME_BUNDLE_BUNDLE_PARTS_H

#include "base/record/pair.h"
#include "runtime/bundle/bundle.h"

#include <jansson.h>

/* Stands for the highest unsigned number, which jansson cannot hold, as "hard" or "soft". */
#define BUNDLE_UNLIMITED (-INT64_MAX)

/* "process" (config.md, Process), with @args, which it takes over. @capabilities as capability.h
 * has them. */
json_t *bundle_process(const struct bundle *b, json_t *args, uint64_t capabilities);

/* The program's arguments; empty when neither spec nor image has any. */
json_t *bundle_args(const struct bundle *b);

/* "mounts", in an order in which none hides another that is below it. */
json_t *bundle_mounts(const struct bundle *b);

/* "linux" (config-linux.md). */
json_t *bundle_linux(const struct bundle *b);

/* "linux"."resources" (config-linux.md, Control groups). */
json_t *bundle_resources(const struct bundle *b);

/* Apply the environment, mounts and hooks of the CDI @edits, which may be NULL, to the whole
 * @config. */
void bundle_apply_cdi(json_t *config, const json_t *edits);

/* Make the whole @config that of a container that holds or joins its pod's guest, if @spec says so.
 */
void bundle_apply_guest(json_t *config, const struct container_spec *spec);

/* Add "K=V" to @env, replacing an earlier K. */
void bundle_set_env(json_t *env, const char *entry);

/* @n strings as an array. */
json_t *bundle_strings(const char *const *strings, size_t n);

/* Append @n strings to @array. */
void bundle_append(json_t *array, char *const *strings, size_t n);

/* @n pairs as an object. */
json_t *bundle_pairs(const struct pair *pairs, size_t n);

#endif
