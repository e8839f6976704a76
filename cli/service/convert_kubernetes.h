/* SPDX-License-Identifier: Apache-2.0 */
/*
 * convert_kubernetes - what 'wherry convert --json' prints.
 */
#ifndef WHERRY_CLI_SERVICE_CONVERT_KUBERNETES_H
#define WHERRY_CLI_SERVICE_CONVERT_KUBERNETES_H

#include "store/model.h"

struct conversion {
    char *stack;
    char *compose; /* the text of the Compose file */
    char **files;  /* the paths of the secret and config files that @compose refers to */
    size_t files_n;
} RECORD(conversion);

#endif
