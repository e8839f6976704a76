/* SPDX-License-Identifier: Apache-2.0 */
/* Hidden commands that the OS image's own scripts run. */
#include "base/base.h"
#include "base/fs/file.h"
#include "cli/os/os.h"
#include "cli/os/seed_file.h"
#include "store/level.h"

static int put(const char *directory, const char *name, const char *text, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", directory, name);
    cleanup_free char *lines =
        str_printf("%s%s", str_or_empty(text), text && !str_ends(text, "\n") ? "\n" : "");
    return file_write_fast(path, lines, strlen(lines), 0600, err);
}

/* FILE DIRECTORY: check a wherry.conf, and write its parts as files, empty ones if they are not
 * set. */
static int run_configure(struct cli *cli, const void *options, int words_n, char **words,
                         struct err *err)
{
    static const char *const files[SEED_KEYS] = {
        [SEED_NAME] = "name",       [SEED_SSH_KEY] = "authorized_keys",
        [SEED_OPTIONS] = "options", [SEED_INIT] = "init",
        [SEED_JOIN] = "join",       [SEED_TOKEN] = "token",
        [SEED_REPLACE] = "replace"};
    cleanup_seed_file struct seed_file seed = {0};
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf network = BUF_INIT;
    cleanup_buf struct buf rest = BUF_INIT;
    (void)cli;
    (void)options;
    (void)words_n;
    if (file_read(words[0], SEED_FILE_MAX, &text, err) < 0 ||
        seed_file_parse(words[0], str_or_empty(text.data), text.len, &seed, err) < 0)
        return err->code;
    for (size_t key = 0; key < SEED_KEYS; key++)
        if (files[key] && put(words[1], files[key], seed.values[key], err) < 0)
            return err->code;
    seed_file_network(&seed, &network);
    free(steal(&seed.values[SEED_TOKEN]));
    free(steal(&seed.values[SEED_REPLACE]));
    seed_file_format(&seed, &rest);
    if (put(words[1], "network", network.data, err) < 0)
        return err->code;
    return put(words[1], "without-token", rest.data, err);
}

const struct command os_configure = {
    .name = "configure",
    .usage = "FILE DIRECTORY",
    .words_min = 2,
    .words_max = 2,
    .local = true,
    .run = run_configure,
};

/* The lines of /usr/lib/wherry-os/release that describe the binaries. */
static int run_release(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    (void)options;
    (void)words_n;
    (void)words;
    (void)err;
    printf("WHERRY=%s\nLEVEL=%d\n", cli->program->version, LEVEL_KNOWN);
    return 0;
}

const struct command os_release = {
    .name = "release",
    .usage = "",
    .local = true,
    .run = run_release,
};
