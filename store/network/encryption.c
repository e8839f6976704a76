/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/encryption.h"

#include "base/base.h"

int encryption_parse(const char *text, enum encryption *ret, struct err *err)
{
    for (int i = ENCRYPTION_AUTO; encryption_names[i]; i++)
        if (str_equal(text, encryption_names[i])) {
            *ret = (enum encryption)i;
            return 0;
        }
    return err_set(err, ERR_INVALID,
                   "invalid encryption mode '%.40s': expected auto, on, wan or off", text);
}
