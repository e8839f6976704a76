/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/git_credentials.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_parts.h"
#include "node/security/trust/keys.h"

#define SEAL_KIND "git source"

static void seal_with(const struct seal_key *key, const char *name,
                      const struct git_credentials *credentials, struct sealed *ret)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&git_credentials_type, credentials, &plain);
    seal_close(key, SEAL_KIND, str_or_empty(name), plain.data, plain.len, ret);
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
        seal_open(key, SEAL_KIND, source->name, &source->credentials, &plain, err) < 0)
        return err_wrap(err, "cannot decrypt the credentials of git source %s", source->name);
    return record_decode(&git_credentials_type, plain.data, plain.len, false, ret, err);
}

int git_credentials_reseal(struct daemon *d, const struct seal_key *fresh,
                           struct change_key_set *change, struct err *err)
{
    struct git_source *rows;
    size_t n;
    int rv = 0;
    store_list(d->store, TABLE_GIT_SOURCE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        cleanup_of(git_credentials) struct git_credentials credentials = {0};
        const struct bytes *before = &rows[i].credentials.data;
        if (before->len == 0 || (rv = git_credentials_open(d, &rows[i], &credentials, err)) < 0)
            continue;
        struct git_resealed *to = &LIST_ADD(change->git_sources);
        *to = (struct git_resealed){.source_id = rows[i].id};
        bytes_set(&to->before, before->data, before->len);
        seal_with(fresh, rows[i].name, &credentials, &to->credentials);
    }
    record_free_list(&git_source_type, rows, n);
    return rv;
}
