/* SPDX-License-Identifier: Apache-2.0 */
/*
 * seed_file - read and write wherry.conf (the "seed"), which has the settings of a machine that
 * boots Wherry's OS image.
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
    SEED_ADDRESS, /* with a prefix length; if it is not set, DHCP is used */
    SEED_GATEWAY,
    SEED_INTERFACE, /* a name or a MAC address */
    SEED_DNS,
    SEED_NTP,
    SEED_SSH_KEY,
    SEED_OPTIONS, /* command-line options for the daemon */
    SEED_INIT,    /* "yes" to create a new cluster, or not set */
    SEED_JOIN,    /* addresses of nodes of the cluster to join */
    SEED_TOKEN,   /* the join token */
    SEED_REPLACE, /* "yes" to replace a node of the same name that is down, or not set */
    SEED_KEYS,    /* the number of keys */
};

/* The parsed file. A zeroed struct stands for an empty file. */
struct seed_file {
    char *values[SEED_KEYS]; /* NULL if the key is not set. A list has one item per line. */
};

/* Free the values, and wipe the token. */
void seed_file_release(struct seed_file *seed);
#define cleanup_seed_file __attribute__((cleanup(seed_file_release)))

/* Set @key to @value, or append @value if the key takes a list. A NULL or empty @value does
 * nothing. An invalid value gives ERR_INVALID, with a message that says what is expected and never
 * quotes a secret. */
int seed_file_set(struct seed_file *seed, enum seed_key key, const char *value, struct err *err);

/* Fail with ERR_INVALID if the settings do not fit together, such as an ADDRESS without a GATEWAY.
 */
int seed_file_check(const struct seed_file *seed, struct err *err);

/* Parse and check the @len bytes at @text, and fill the zeroed @seed. The caller releases @seed,
 * even after a failure. Error messages begin with the file name @name and the line number. */
int seed_file_parse(const char *name, const char *text, size_t len, struct seed_file *seed,
                    struct err *err);

/* Append @seed to @out in the format of wherry.conf. */
void seed_file_format(const struct seed_file *seed, struct buf *out);

/* Append the network settings as a .network file of systemd-networkd. */
void seed_file_network(const struct seed_file *seed, struct buf *out);

#endif
