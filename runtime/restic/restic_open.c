/* SPDX-License-Identifier: Apache-2.0 */
/* Opening and creating a repository. */
#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "base/text/base64.h"
#include "base/time/clock.h"
#include "runtime/restic/restic_file.h"
#include "runtime/restic/restic_key.h"
#include "runtime/restic/restic_run.h"

#include <fnmatch.h>
#include <jansson.h>
#include <openssl/evp.h>

#define HEX4          "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define GROUP         "-" HEX4 HEX4
#define GENERATED_KEY "WHRK" GROUP GROUP GROUP GROUP GROUP

enum {
    SCRYPT_R = 8,
    SCRYPT_MEMORY_MAX = 64 << 20,
    SALT_BYTES = 64,
};

struct cost {
    unsigned n, p;
};

static const struct cost generated_cost = {.n = 1024, .p = 1};
/* Three passes over 32 MiB. */
static const struct cost password_cost = {.n = 32768, .p = 3};

static bool make_key_file(const struct restic *r, struct cost cost, struct buf *ret)
{
    const char *password = r->access->recovery_key;
    cleanup_restic_run struct restic_run master;
    cleanup_buf struct buf sealed = BUF_INIT;
    unsigned char salt[SALT_BYTES];
    struct restic_key key;
    struct err ignored;
    char now[64];
    random_bytes(salt, sizeof(salt));
    restic_run_init(&master, r, RESTIC_READS | RESTIC_BRIEF, "cat", "masterkey", NULL);
    if (restic_run(&master, &ignored) < 0 || !restic_key_parse(str_or_empty(master.out.data), &key))
        return false;
    check(EVP_PBE_scrypt(password, strlen(password), salt, sizeof(salt), cost.n, SCRYPT_R, cost.p,
                         SCRYPT_MEMORY_MAX, (unsigned char *)&key, sizeof(key)) == 1);
    restic_key_seal(&key, &master.out, &sealed);
    explicit_bzero(&key, sizeof(key));
    cleanup_free char *salt_text = base64_encode(salt, sizeof(salt));
    cleanup_free char *data_text = base64_encode(sealed.data, sealed.len);
    clock_format(clock_wall_ms(), now, sizeof(now));
    buf_printf(
        ret,
        "{\"created\":\"%s\",\"username\":\"root\",\"hostname\":\"wherry\",\"kdf\":\"scrypt\","
        "\"N\":%u,\"r\":%d,\"p\":%u,\"salt\":\"%s\",\"data\":\"%s\"}",
        now, cost.n, SCRYPT_R, cost.p, salt_text, data_text);
    return true;
}

/* restic refuses to remove the key that it opened the repository with, so this fails unless the new
 * one works. */
static void remove_key(const struct restic *r, const char *old_id, const char *new_id)
{
    cleanup_restic_run struct restic_run run;
    struct err ignored;
    restic_run_init(&run, r, RESTIC_BRIEF, "key", "remove", "--key-hint", new_id, old_id, NULL);
    restic_run(&run, &ignored);
}

/* A second key may be that of an older repository, whose config was only out of reach. */
static bool find_only_key(const struct restic *r, char ret_id[RESTIC_ID_SIZE])
{
    cleanup_buf struct buf ids = BUF_INIT;
    struct err ignored;
    if (restic_list_files(r, "keys", &ids, &ignored) < 0 || ids.len != RESTIC_ID_SIZE)
        return false;
    str_fill(ret_id, RESTIC_ID_SIZE, ids.data);
    return true;
}

/* Replace the key file of the repository, which must be new, by one with a fixed scrypt cost: low
 * for a generated recovery key, high for any other. The old key file stays after a failure, on an
 * append-only target, or if the repository has several key files.
 *
 * restic stretches its password with scrypt at every start, at a cost that took half a second when
 * the repository was created. A recovery key that Wherry generated has 160 random bits, and gains
 * nothing from that. A guessable password needs a high cost. But restic runs at the lowest
 * priority, so on a busy node its own calibration would choose too low a cost. */
static void restic_key_file_set_cost(const struct restic *r)
{
    cleanup_buf struct buf file = BUF_INIT;
    char id[RESTIC_ID_SIZE], old_id[RESTIC_ID_SIZE];
    struct err ignored;
    const bool generated = fnmatch(GENERATED_KEY, r->access->recovery_key, 0) == 0;
    if (restic_file_probe_deletion(r) != RESTIC_DELETES_ALL || !find_only_key(r, old_id) ||
        !make_key_file(r, generated ? generated_cost : password_cost, &file))
        return;
    restic_file_id(&file, id);
    cleanup_free char *name = str_printf("keys/%s", id);
    if (restic_file_put(r, name, &file, &ignored) == 0)
        remove_key(r, old_id, id);
    else
        restic_file_delete(r, name, &ignored);
}

static int read_id(const struct restic *r, unsigned flags, char ret_id[RESTIC_ID_SIZE],
                   struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, flags | RESTIC_BRIEF | RESTIC_UNCACHED, "cat", "config", NULL);
    int rv = restic_run(&run, err);
    if (rv < 0)
        return rv;
    json_t *config = json_loads(str_or_empty(run.out.data), 0, NULL);
    const char *id = json_string_value(json_object_get(config, "id"));
    if (restic_is_id(id))
        str_fill(ret_id, RESTIC_ID_SIZE, id);
    else
        rv = err_set(
            err, ERR_CORRUPT,
            "cannot identify the backup repository: restic did not print the repository's ID");
    json_decref(config);
    return rv;
}

static int create(const struct restic *r, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_CREATES, "init", "--repository-version=2", NULL);
    int rv = restic_run(&run, err);
    if (rv == 0)
        restic_key_file_set_cost(r);
    return rv;
}

int restic_open(const struct restic *r, char ret_id[RESTIC_ID_SIZE], bool *ret_created,
                struct err *err)
{
    struct err cause;
    if (!ret_created)
        return read_id(r, RESTIC_READS, ret_id, err);
    /* Taking a lock shows that the target can be written. */
    int rv = read_id(r, RESTIC_WRITES, ret_id, &cause);
    bool missing = rv < 0 && cause.reason == REASON_NO_REPOSITORY;
    if (missing && (rv = create(r, err)) < 0)
        return rv;
    if (missing || (rv < 0 && cause.reason == REASON_TARGET_LOCKED))
        rv = read_id(r, RESTIC_READS, ret_id, &cause);
    if (rv < 0)
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    *ret_created = missing;
    return 0;
}
