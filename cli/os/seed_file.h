/* SPDX-License-Identifier: Apache-2.0 */
/*
 * seed_file - wherry.conf, the settings of a machine that boots the OS image.
 *
 * The file has lines of KEY=VALUE, and people edit it with any editor: UTF-16, a byte order mark,
 * CR LF, blanks, quotes around a value and the case of a key make no difference. A '#' after a
 * blank starts a comment, and an empty value is the same as no line. A value that was accepted is
 * safe to put into a configuration file. Pure.
 */
#ifndef WHERRY_CLI_OS_SEED_FILE_H
#define WHERRY_CLI_OS_SEED_FILE_H

#include <stddef.h>

struct buf;
struct err;

enum {
    SEED_FILE_MAX = 1 << 16, /* bytes */
};

enum seed_key {
    SEED_NAME,
    SEED_ADDRESS, /* with its prefix length; none: DHCP */
    SEED_GATEWAY,
    SEED_INTERFACE, /* a name or a MAC address */
    SEED_DNS,
    SEED_NTP,
    SEED_SSH_KEY,
    SEED_OPTIONS, /* of the daemon */
    SEED_INIT,    /* "yes", or none */
    SEED_JOIN,
    SEED_TOKEN,
    SEED_REPLACE, /* "yes", or none */
    SEED_KEYS,
};

/* Zeroed, it is an empty file. */
struct seed_file {
    char *values[SEED_KEYS]; /* NULL: not set. A list has a line for each item */
};

/* Free the values, and wipe the token. */
void seed_file_release(struct seed_file *seed);
#define cleanup_seed_file __attribute__((cleanup(seed_file_release)))

/* Set @key, or add to it if it is a list. A NULL or empty @value does nothing. ERR_INVALID says
 * what is expected, and never quotes a secret. */
int seed_file_set(struct seed_file *seed, enum seed_key key, const char *value, struct err *err);

/* ERR_INVALID if the settings do not fit together. */
int seed_file_check(const struct seed_file *seed, struct err *err);

/* Read and check @len bytes into the empty @seed, which the caller releases, also on failure.
 * Errors begin with @name and the line. */
int seed_file_parse(const char *name, const char *text, size_t len, struct seed_file *seed,
                    struct err *err);

/* Append the file. */
void seed_file_format(const struct seed_file *seed, struct buf *out);

/* Append the network settings as a .network file of systemd-networkd. */
void seed_file_network(const struct seed_file *seed, struct buf *out);

#endif
