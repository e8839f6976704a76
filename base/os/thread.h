/* SPDX-License-Identifier: Apache-2.0 */
/*
 * thread - a thread that nobody waits for.
 */
#ifndef WHERRY_BASE_OS_THREAD_H
#define WHERRY_BASE_OS_THREAD_H

#include <stdbool.h>

/* Call @run(@arg) on a new, detached thread that takes no signals. False when the system has no
 * thread to give. */
bool thread_start(void *(*run)(void *arg), void *arg);

#endif
