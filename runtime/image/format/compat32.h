/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compat32 - find out whether this 64-bit machine can run 32-bit binaries.
 *
 * The kernel must be built with 32-bit support and must not have that support disabled
 * (ia32_emulation=0), and an ARM processor must have a 32-bit mode. No file reports all of that, so
 * a tiny test binary is run once.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_COMPAT32_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_COMPAT32_H

/* True if 386 binaries run on amd64, or arm binaries on arm64. The first call runs the test binary,
 * so a process that confines itself must call this beforehand. Any thread. */
bool compat32_is_supported(void);

#endif
