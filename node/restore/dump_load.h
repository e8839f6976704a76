/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump_load - restores load a dump with the code that drills use.
 */
#ifndef WHERRY_NODE_RESTORE_DUMP_LOAD_H
#define WHERRY_NODE_RESTORE_DUMP_LOAD_H

#include "node/offsite/dump_load.h"

#endif
