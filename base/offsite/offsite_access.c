/* SPDX-License-Identifier: Apache-2.0 */
#include "base/offsite/offsite_access.h"

#include "base/base.h"

static void wipe(char *text)
{
    if (text)
        explicit_bzero(text, strlen(text));
}

void offsite_access_wipe(struct offsite_access *access)
{
    wipe(access->recovery_key);
    wipe(access->secret_access_key);
    wipe(access->ssh_key);
    record_release(&offsite_access_type, access);
}
