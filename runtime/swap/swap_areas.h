/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap_areas - the files and devices that the kernel swaps to, from /proc/swaps (proc(5)).
 *
 * Reading them does not wait for a disk. Any thread.
 */
#ifndef WHERRY_RUNTIME_SWAP_SWAP_AREAS_H
#define WHERRY_RUNTIME_SWAP_SWAP_AREAS_H

#include <stddef.h>
#include <stdint.h>

/* poll(2) gives POLLPRI on this file when an area is turned on or off. */
#define SWAP_AREAS_PATH "/proc/swaps"

struct swap_area {
    char *path;
    int64_t bytes;
    int64_t used_bytes;
};

struct swap_areas {
    struct swap_area *list;
    size_t list_n;
    int64_t bytes, used_bytes; /* the totals of all areas */
    int64_t zram_bytes;        /* the part of @bytes that is compressed memory */
};

/* Parse @text, the content of /proc/swaps. Lines of another form are skipped. */
void swap_areas_parse(const char *text, struct swap_areas *ret_areas);

/* Read this machine's swap areas. A kernel without swap support has none. */
void swap_areas_read(struct swap_areas *ret_areas);

/* Return the area whose real path is @path, or NULL if no such area is turned on. The result points
 * into @areas. */
const struct swap_area *swap_areas_find(const struct swap_areas *areas, const char *path);

/* Free what @areas holds. */
void swap_areas_release(struct swap_areas *areas);

#define cleanup_swap_areas __attribute__((cleanup(swap_areas_release)))

#endif
