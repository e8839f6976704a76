/* SPDX-License-Identifier: Apache-2.0 */
/*
 * thread - start a detached thread.
 */
#ifndef WHERRY_BASE_OS_THREAD_H
#define WHERRY_BASE_OS_THREAD_H

/* Call @run(@arg) on a new, detached thread that has all signals blocked. Returns false if the
 * thread cannot be created. */
bool thread_start(void *(*run)(void *arg), void *arg);

#endif
