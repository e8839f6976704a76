/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a sops file, with and without its key, and as an age file. */
#include "base/text/base64.h"
#include "tests/unit/cli/sops_key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const unsigned char no_key[AGE_KEY_BYTES] = {1};
    cleanup_sops_file struct sops_file read = {0};
    cleanup_sops_file struct sops_file unread = {0};
    cleanup_buf struct buf text = BUF_INIT, plain = BUF_INIT;
    struct err err;
    buf_append(&text, data, size);
    buf_putc(&text, '\0');
    if (sops_is_encrypted(text.data, size)) {
        sops_decrypt(SOPS_BINARY, text.data, size, test_unwrap, NULL, &read, &err);
        sops_decrypt(SOPS_JSON, text.data, size, NULL, NULL, &unread, &err);
    }
    cleanup_free char *encoded = base64_encode(text.data, size);
    cleanup_free char *armored = str_printf(
        "-----BEGIN AGE ENCRYPTED FILE-----\n%s\n-----END AGE ENCRYPTED FILE-----\n", encoded);
    check(age_decrypt(no_key, armored, &plain, &err) < 0);
    return 0;
}
