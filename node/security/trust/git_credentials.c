/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/git_credentials.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"

static void seal_with(const struct seal_key *key, const char *name,
                      const struct git_credentials *credentials, struct sealed *ret)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&git_credentials_type, credentials, &plain);
    sealing_close(key, SEALED_GIT_CREDENTIALS, str_or_empty(name), plain.data, plain.len, ret);
}

int git_credentials_seal(struct daemon *d, const struct git_credentials *credentials,
                         struct git_source *source, struct err *err)
{
    const struct seal_key *key;
    source->has_token = *str_or_empty(credentials->token);
    source->has_key = *str_or_empty(credentials->ssh_key);
    source->has_webhook = *str_or_empty(credentials->webhook_secret);
    if (!source->has_token && !source->has_key && !source->has_webhook)
        return 0;
    if (keys_current(d->trust->keys, &key, err) < 0)
        return err->code;
    seal_with(key, source->name, credentials, &source->credentials);
    return 0;
}

int git_credentials_open(struct daemon *d, const struct git_source *source,
                         struct git_credentials *ret, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    const struct seal_key *key;
    if (source->credentials.data.len == 0)
        return 0;
    if (keys_current(d->trust->keys, &key, err) < 0 ||
        sealing_open(key, SEALED_GIT_CREDENTIALS, source->name, &source->credentials, &plain, err) <
            0)
        return err_wrap(err, "cannot decrypt the credentials of git source %s", source->name);
    return record_decode(&git_credentials_type, plain.data, plain.len, false, ret, err);
}
