/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_options - the command line of wherry-cri.
 */
#ifndef WHERRY_RUNTIME_CRI_CRI_OPTIONS_H
#define WHERRY_RUNTIME_CRI_CRI_OPTIONS_H

#include "base/log.h"
#include "runtime/cri/common/cri.h"

struct arena;
struct err;

struct cri_command_line {
    struct cri_options options;
    enum log_level log_level;
    enum log_format log_format;
    bool help, version;
    char **words; /* the arguments that are no options; NULL-terminated */
};

/* Read @argv, and fill in the defaults. The result points into @argv and @arena. ERR_INVALID. */
int cri_options_parse(struct arena *arena, int argc, char **argv, struct cri_command_line *ret_line,
                      struct err *err);

/* Print the help on stdout. */
void cri_options_help(void);

#endif
