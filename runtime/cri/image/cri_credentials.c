/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/image/cri_credentials.h"

#include "base/base.h"
#include "base/container/registry_login.h"
#include "base/text/base64.h"

#include <strings.h>

/* The host in @address, which is written as the keys of Docker's config.json are:
 * "registry.example:5000", "https://index.docker.io/v1/". */
static const char *host_of(struct arena *arena, const char *address)
{
    const char *scheme_end = strstr(address, "://");
    const char *start = scheme_end ? scheme_end + 3 : address;
    char *host = arena_copy(arena, start, strcspn(start, "/"));
    if (str_ends(host, ":443"))
        *strrchr(host, ':') = '\0';
    bool hub = str_equal(host, "index.docker.io") || str_equal(host, "registry-1.docker.io");
    return hub ? "docker.io" : host;
}

static int decode_pair(struct arena *arena, const char *text, struct registry_login *login,
                       struct err *err)
{
    cleanup_buf struct buf pair = BUF_INIT;
    bool valid = base64_decode(text, &pair) && strlen(pair.data) == pair.len;
    char *copy = arena_copy(arena, pair.data, pair.len);
    explicit_bzero(pair.data, pair.len);
    char *colon = strchr(copy, ':');
    if (!valid || !colon)
        return err_set(err, ERR_INVALID,
                       "invalid credentials: 'auth' must be USER:PASSWORD in base64");
    *colon = '\0';
    login->username = *copy ? copy : NULL;
    login->password = colon + 1;
    return 0;
}

int cri_credentials(struct arena *arena, const CRI(AuthConfig) *auth, const char *registry,
                    struct registry_login *ret_login, struct err *err)
{
    struct registry_login login = {.registry = arena_string(arena, registry)};
    if (!auth || (*auth->server_address && strcasecmp(host_of(arena, auth->server_address),
                                                      host_of(arena, registry)) != 0)) {
        /* none for this registry */
    } else if (*auth->username && *auth->password) {
        login.username = arena_string(arena, auth->username);
        login.password = arena_string(arena, auth->password);
    } else if (*auth->identity_token) {
        login.username = arena_string(arena, "<token>");
        login.password = arena_string(arena, auth->identity_token);
    } else if (*auth->auth) {
        if (decode_pair(arena, auth->auth, &login, err) < 0)
            return ERR_INVALID;
    } else if (*auth->registry_token) {
        login.password = arena_string(arena, auth->registry_token);
    }
    /* A token goes into an HTTP header as it is. */
    if (!login.username && login.password && strpbrk(login.password, "\r\n"))
        return err_set(err, ERR_INVALID, "invalid credentials: the token contains a line break");
    *ret_login = login;
    return 0;
}
