/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gpus_option - parse the value of --gpus as Docker's command line does. Pure.
 *
 * The value is one line of CSV, such as all, 2, device=0, "device=0,1", or count=2,driver=nvidia.
 */
#ifndef WHERRY_CLI_CONTAINER_GPUS_OPTION_H
#define WHERRY_CLI_CONTAINER_GPUS_OPTION_H

#include "base/container/container_options.h"

/* Parse @text and add its GPU request to @options. A count of 0 adds no request. Returns
 * ERR_INVALID if @text is invalid, with the reason in @err. */
int gpus_option_read(const char *text, struct container_options *options, struct err *err);

#endif
