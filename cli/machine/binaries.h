/* SPDX-License-Identifier: Apache-2.0 */
/*
 * binaries - collect the packages and archives of Wherry to install, and upload to each machine the
 * one for its architecture and distribution.
 *
 * "Programs" in the names below means these binaries, and an offer is one package or archive. To
 * stage it is to upload it without installing it.
 *
 * Call binaries_gather() or binaries_open(), then binaries_stage() for each machine, and
 * binaries_clean() at the end.
 */
#ifndef WHERRY_CLI_MACHINE_BINARIES_H
#define WHERRY_CLI_MACHINE_BINARIES_H

#include "cli/machine/fleet.h"

enum {
    OFFERS_MAX = 16,
};

struct programs_options {
    const char *from;   /* a file, a directory or a URL; NULL: the binaries of this release */
    const char *sha256; /* the expected checksum of the file @from, or NULL */
};

/* The rows for --from and --sha256 in an option table. @type is the struct of the command's
 * options, and must have a member `programs`. */
#define PROGRAMS_OPTIONS(type)                                                                     \
    ARG_OPTION(type, ARG_TEXT, programs.from, 0, "from", "SOURCE",                                 \
               "install from this package, archive, directory or URL (default: this binary)"),     \
        ARG_OPTION(type, ARG_TEXT, programs.sha256, 0, "sha256", "HEX",                            \
                   "checksum of the --from file (required for a URL)")

/* One package or archive that can be installed, as listed in programs/index, which local.sh writes.
 * @kind is "package" or "archive", and @file is its name in programs/. */
struct offer {
    char kind[16], architecture[16], version[64], file[32];
};

/* The collected packages and archives. The struct owns no memory, so it does not have to be
 * released. */
struct binaries {
    /* The directory that contains programs/ and, if it is an unpacked offline bundle, perhaps
     * packages.tar. The string is borrowed. */
    const char *root;
    struct offer offers[OFFERS_MAX];
    size_t n;
};

/* Copy or download the binaries that @options name into @root/programs, and list them in *@ret. */
int binaries_gather(const struct programs_options *options, const char *root, struct binaries *ret,
                    struct err *err);

/* List in *@ret the binaries that are already in @root/programs. */
int binaries_open(const char *root, struct binaries *ret, struct err *err);

/* Upload the matching binaries to @m, with the packages that they need, and check that they run.
 * Nothing is installed. A package is preferred to an archive, but a machine that already has Wherry
 * gets the same kind again. Returns ERR_NOTFOUND if that kind is not available. Sets m->staged and
 * m->current. */
int binaries_stage(const struct binaries *programs, struct machine *m, struct err *err);

/* Remove the uploaded files from all machines, including machines that have failed. */
void binaries_clean(struct fleet *fleet);

#endif
