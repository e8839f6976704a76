/* SPDX-License-Identifier: Apache-2.0 */
/*
 * working_set - prefetch the few pages that a sleeping container needs for its first request.
 *
 * A sleeping container is frozen and swapped out until a request arrives. Reading its pages from
 * swap one page fault at a time takes most of the wake-up time. So the pages in use are recorded
 * just after a wake-up, when nothing else is mapped yet, and read back as soon as the container has
 * been swapped out again. They then wait in the swap cache, which the kernel can drop without
 * writing. The cached pages of the container's program files are also read back, since other
 * containers of the image may be using them too.
 *
 * The pages are not known before the first wake-up. So the container's memory is written in the
 * order of its addresses, which lets that wake-up read all of it back with few large requests.
 *
 * It uses /proc/PID/pagemap and process_madvise(2). All requests to the kernel are only hints, so
 * nothing here fails. Everything blocks; any thread.
 */
#ifndef WHERRY_RUNTIME_SWAP_WORKING_SET_H
#define WHERRY_RUNTIME_SWAP_WORKING_SET_H

#include <stdatomic.h>
#include <stdint.h>

struct cached_programs;
struct runtime;

/* Record the anonymous pages that container @id has mapped now as its working set. */
void working_set_note(const struct runtime *rt, const char *id);

/* Start reading up to @bytes of the working set of container @id from swap. Returns false if no
 * working set has been recorded. */
bool working_set_prefetch(const struct runtime *rt, const char *id, int64_t bytes);

/* Start writing the pages of container @id to swap, except for pages that several processes share.
 * Stops early if *@cancel is set. */
void working_set_page_out(const struct runtime *rt, const char *id, const atomic_bool *cancel);

/* Start reading all private memory of container @id from swap. */
void working_set_prefetch_all(const struct runtime *rt, const char *id);

/*
 * Record which pages of the programs and libraries of container @id are in the page cache now. Free
 * the result, which is never NULL, with cached_programs_free().
 */
struct cached_programs *cached_programs_read(const struct runtime *rt, const char *id);

/* Start reading the pages recorded in @programs back into the page cache. They are then charged to
 * this process's cgroup, so they stay cached when a container is swapped out. */
void cached_programs_restore(const struct cached_programs *programs);

/* Free @programs, which may be NULL. */
void cached_programs_free(struct cached_programs *programs);

#endif
