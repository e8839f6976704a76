/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_key_file.h"

#include "base/base.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/digest.h"
#include "runtime/restic/restic_crypto.h"
#include "runtime/restic/restic_files.h"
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
static void remove_other_key(const struct restic *r, const char *id)
{
    cleanup_restic_run struct restic_run list;
    cleanup_restic_run struct restic_run removal;
    struct err ignored;
    restic_run_init(&list, r, RESTIC_READS | RESTIC_BRIEF, "list", "keys", "--key-hint", id, NULL);
    restic_run_init(&removal, r, RESTIC_BRIEF, "key", "remove", "--key-hint", id, NULL);
    if (restic_run(&list, &ignored) < 0)
        return;
    for (char *rest = list.out.data, *other; (other = strsep(&rest, "\n"));) {
        if (restic_is_id(other) && !str_equal(other, id)) {
            restic_run_add(&removal, "%s", other);
            restic_run(&removal, &ignored);
            return;
        }
    }
}

void restic_key_file_set_cost(const struct restic *r)
{
    cleanup_buf struct buf file = BUF_INIT;
    char id[RESTIC_ID_SIZE];
    struct err ignored;
    const bool generated = fnmatch(GENERATED_KEY, r->access->recovery_key, 0) == 0;
    if (!make_key_file(r, generated ? generated_cost : password_cost, &file))
        return;
    restic_file_id(&file, id);
    cleanup_free char *name = str_printf("keys/%s", id);
    if (restic_file_put(r, name, &file, &ignored) == 0)
        remove_other_key(r, id);
    else
        restic_file_delete(r, name, &ignored);
}
