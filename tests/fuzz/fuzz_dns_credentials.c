/* SPDX-License-Identifier: Apache-2.0 */
/* The file of 'wherry ingress set --dns-credentials', and what the built-in providers make of it.
 */
#include "base/base.h"
#include "node/network/acme/dns_credentials.h"
#include "node/network/acme/dns_provider.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_of(site_secrets) struct site_secrets secrets = {0};
    cleanup_free char *text = mem_alloc(size + 1, 1);
    struct err err;
    if (size > 0)
        memcpy(text, data, size);
    if (dns_credentials_read(text, &secrets, &err) < 0)
        return 0;
    dns_rfc2136.validate(&secrets, &err);
    dns_cloudflare.validate(&secrets, &err);
    dns_credentials_hide(&secrets, text);
    return 0;
}
