/* SPDX-License-Identifier: Apache-2.0 */
/* What came with which level. The next release that adds to the state begins here. */
#include "store/level.h"

const unsigned short LEVEL_KNOWN = 9;

const struct schema_addition schema_additions[] = {
    {0},
};

int change_kind_level(int kind)
{
    return kind <= CHANGE_DNS_REMOVE ? LEVEL_FIRST : 9;
}
