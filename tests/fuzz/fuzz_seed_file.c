/* SPDX-License-Identifier: Apache-2.0 */
/* wherry.conf of the OS image. */
#include "base/base.h"
#include "cli/os/seed_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_seed_file struct seed_file seed = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    if (seed_file_parse("wherry.conf", size ? (const char *)data : "", size, &seed, &err) < 0)
        return 0;
    seed_file_format(&seed, &out);
    seed_file_network(&seed, &out);
    return 0;
}
