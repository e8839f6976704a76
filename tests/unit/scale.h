/* SPDX-License-Identifier: Apache-2.0 */
/* scale - how much of a large or random test runs. */
#ifndef WHERRY_TESTS_UNIT_SCALE_H
#define WHERRY_TESTS_UNIT_SCALE_H

/* Returns @all, or @few with sanitizers, which make a test about five times as slow. "make check"
 * and the long part "sim" run without them. */
#ifdef __SANITIZE_ADDRESS__
#define SCALE(all, few) (few)
#else
#define SCALE(all, few) (all)
#endif

#endif
