/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/commit_trailer.h"

#include <string.h>

bool commit_trailer_accepts(const char *message)
{
    static const char line[] = "\n" COMMIT_TRAILER;
    for (const char *at = message; (at = strcasestr(at, line));) {
        at += strlen(line);
        at += strspn(at, " \t\r");
        if (*at == '\n' || *at == '\0')
            return true;
    }
    return false;
}
