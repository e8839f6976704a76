/* SPDX-License-Identifier: Apache-2.0 */
/*
 * binaries - gather the Wherry binaries to install, and send each machine the ones that fit it.
 *
 * Call binaries_gather() or binaries_open(), then binaries_stage() for each machine, and
 * binaries_clean() at the end.
 */
#ifndef WHERRY_CLI_MACHINE_BINARIES_H
#define WHERRY_CLI_MACHINE_BINARIES_H

#include "cli/machine/parallel_fleet.h"

enum {
    OFFERS_MAX = 16,
};

struct programs_options {
    const char *from; /* a file, a folder or a URL; NULL: this release's own */
    const char *sha256;
};

/* Rows of an option table, for options of @type with a member `programs`. */
#define PROGRAMS_OPTIONS(type)                                                                     \
    ARG_OPTION(type, ARG_TEXT, programs.from, 0, "from", "SOURCE",                                 \
               "install from this package, archive, directory or URL (default: this binary)"),     \
        ARG_OPTION(type, ARG_TEXT, programs.sha256, 0, "sha256", "HEX",                            \
                   "checksum of the --from file (required for a URL)")

/* A line of the index that local.sh writes. */
struct offer {
    char kind[16], architecture[16], version[64], file[32];
};

/* It owns no memory, so it does not have to be released. */
struct binaries {
    const char *root; /* has programs/, and from a bundle perhaps packages.tar; borrowed */
    struct offer offers[OFFERS_MAX];
    size_t n;
};

/* Put what @options name into @root/programs, and open that. */
int binaries_gather(const struct programs_options *options, const char *root, struct binaries *ret,
                    struct err *err);

/* Open what was gathered earlier. */
int binaries_open(const char *root, struct binaries *ret, struct err *err);

/* Send @m the binaries that fit it, with the packages they need, and check that they run. Nothing
 * is installed. Packages are preferred to archives, but a machine keeps the kind it has
 * (ERR_NOTFOUND if that is not offered). Sets m->staged and m->current. */
int binaries_stage(const struct binaries *programs, struct machine *m, struct err *err);

/* Remove what was sent, also from machines that failed. */
void binaries_clean(struct fleet *fleet);

#endif
