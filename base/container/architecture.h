/* SPDX-License-Identifier: Apache-2.0 */
/*
 * architecture - translate CPU architecture names to the names that container images use, which are
 * those of Go's GOARCH ("amd64", "arm"). Kernels ("aarch64"), distributions ("armhf") and Docker's
 * official images ("arm32v7") use other names. Pure functions; any thread.
 */
#ifndef WHERRY_BASE_CONTAINER_ARCHITECTURE_H
#define WHERRY_BASE_CONTAINER_ARCHITECTURE_H

/* Return the name that images use for @name, or @name itself if it is not a known alias.
 * *@ret_variant gets the variant that @name implies ("v7"), or "". Do not free either. */
const char *architecture_of(const char *name, const char **ret_variant);

/* Return the default variant of @architecture: "v7" for arm, "v8" for arm64, else "". */
const char *architecture_usual_variant(const char *architecture);

/* Return the 32-bit architecture that some machines of @architecture can also run, or NULL: "386"
 * for amd64, "arm" for arm64. */
const char *architecture_in_32_bits(const char *architecture);

#endif
