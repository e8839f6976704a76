/* SPDX-License-Identifier: Apache-2.0 */
/*
 * working_set - prefetch the few pages that a sleeping container needs for its first request.
 *
 * Reading them from swap one page fault at a time takes most of a wake-up. So they are noted just
 * after a wake-up, when nothing else is mapped yet, and read back as soon as the container has been
 * swapped out again. They then wait in the swap cache, which the kernel can drop without writing.
 * The same goes for its program files, which other containers of the image may be using too.
 *
 * The pages are not known before the first wake-up. So the container's memory is written in the
 * order of its addresses, which lets that wake-up read all of it back with few large requests.
 *
 * It uses /proc/PID/pagemap and process_madvise(2). All of it is only a hint, so nothing here
 * fails. Everything blocks; any thread.
 */
#ifndef WHERRY_RUNTIME_SWAP_WORKING_SET_H
#define WHERRY_RUNTIME_SWAP_WORKING_SET_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct cached_programs;
struct runtime;

/* Note which anonymous pages container @id has mapped now. */
void working_set_note(const struct runtime *rt, const char *id);

/* Begin to read up to @bytes of the noted pages from swap. Returns false if none are noted. */
bool working_set_prefetch(const struct runtime *rt, const char *id, int64_t bytes);

/* Begin to write the pages that no two processes share to swap, until *@cancel is set. */
void working_set_page_out(const struct runtime *rt, const char *id, const atomic_bool *cancel);

/* Begin to read all private memory from swap. */
void working_set_prefetch_all(const struct runtime *rt, const char *id);

/*
 * Record which pages of the programs and libraries of container @id are in the page cache now. Free
 * the result, which is never NULL, with cached_programs_free().
 */
struct cached_programs *cached_programs_read(const struct runtime *rt, const char *id);

/* Begin to read them again. They are charged to this process then, so that they stay when a
 * container is swapped out. */
void cached_programs_restore(const struct cached_programs *programs);

/* Free it. NULL is fine. */
void cached_programs_free(struct cached_programs *programs);

#endif
