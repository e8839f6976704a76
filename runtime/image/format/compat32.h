/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compat32 - does this machine of 64 bits run programs of 32 bits too?
 *
 * That takes a kernel built for it, none of its switches against it (ia32_emulation=0), and on ARM
 * processors that have the mode. No file says all of that, so a tiny program is started, once.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_COMPAT32_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_COMPAT32_H

#include <stdbool.h>

/* True when 386 programs run on amd64, or arm ones on arm64. The first call of a process starts a
 * program: a process that confines itself makes it before. Any thread. */
bool machine_runs_32_bits(void);

#endif
