/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_key_scrypt_cost.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "base/time/clock.h"
#include "runtime/restic/restic_crypto.h"
#include "runtime/restic/restic_repository_files.h"
#include "runtime/restic/restic_run.h"

#include <fnmatch.h>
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
    restic_seal(&key, &master.out, &sealed);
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

void restic_key_file_set_cost(const struct restic *r)
{
    cleanup_buf struct buf file = BUF_INIT;
    char id[RESTIC_ID_SIZE], old_id[RESTIC_ID_SIZE];
    struct err ignored;
    const bool generated = fnmatch(GENERATED_KEY, r->access->recovery_key, 0) == 0;
    if (restic_files_probe_deletion(r) != RESTIC_DELETES_ALL || !find_only_key(r, old_id) ||
        !make_key_file(r, generated ? generated_cost : password_cost, &file))
        return;
    restic_file_id(&file, id);
    cleanup_free char *name = str_printf("keys/%s", id);
    if (restic_file_put(r, name, &file, &ignored) == 0)
        remove_key(r, old_id, id);
    else
        restic_file_delete(r, name, &ignored);
}
