/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/mail.h"

#include "base/base.h"

#include <limits.h>
#include <netdb.h>
#include <strings.h>
#include <unistd.h>

#define PORT_IMPLICIT_TLS "465" /* RFC 8314, section 3.3 */

/* --- the name in EHLO ------------------------------------------------------------------------- */

/* "[192.0.2.7]": our address on the way to @host (RFC 5321, section 4.1.3), or NULL. Connecting a
 * UDP socket picks the route and sends nothing. */
static char *address_literal(const char *host)
{
    struct addrinfo *server;
    struct sockaddr_storage own;
    socklen_t len = sizeof(own);
    char text[NI_MAXHOST];
    char *literal = NULL;
    cleanup_free char *bare =
        str_printf("%.*s", (int)strcspn(host + (*host == '['), "]"), host + (*host == '['));
    if (getaddrinfo(bare, "25", &(struct addrinfo){.ai_socktype = SOCK_DGRAM}, &server) != 0)
        return NULL;
    cleanup_close int fd = socket(server->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, server->ai_addr, server->ai_addrlen) == 0 &&
        getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
        getnameinfo((struct sockaddr *)&own, len, text, sizeof(text), NULL, 0, NI_NUMERICHOST) == 0)
        literal = str_printf("[%s%.*s]", server->ai_family == AF_INET6 ? "IPv6:" : "",
                             (int)strcspn(text, "%"), text);
    freeaddrinfo(server);
    return literal;
}

/* libcurl greets with the URL's path, else with the host name up to its first dot. RFC 5321,
 * section 4.1.4, wants a full name or an address. */
static void set_greeting(CURLU *url, const char *host)
{
    char own[HOST_NAME_MAX + 1] = "";
    gethostname(own, sizeof(own) - 1);
    cleanup_free char *name = strchr(own, '.') ? str_copy(own) : address_literal(host);
    if (name)
        curl_url_set(url, CURLUPART_PATH, name, CURLU_URLENCODE);
}

/* --- the URL ---------------------------------------------------------------------------------- */

/* "" if @url has no such part. The caller frees it. */
static char *part_of(CURLU *url, CURLUPart part)
{
    char *text = NULL;
    curl_url_get(url, part, &text, 0);
    char *copy = str_copy(str_or_empty(text));
    curl_free(text);
    return copy;
}

/* Returns true if the connection starts with TLS. A malformed URL is left to libcurl. */
static bool set_url(CURL *curl, const char *text)
{
    CURLU *url = curl_url();
    bool implicit = str_starts(text, "smtps:");
    if (curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK) {
        cleanup_free char *host = part_of(url, CURLUPART_HOST);
        cleanup_free char *port = part_of(url, CURLUPART_PORT);
        cleanup_free char *path = part_of(url, CURLUPART_PATH);
        implicit |= str_equal(port, PORT_IMPLICIT_TLS);
        curl_url_set(url, CURLUPART_SCHEME, implicit ? "smtps" : "smtp", 0);
        if (strlen(path) <= 1)
            set_greeting(url, host);
        cleanup_free char *whole = part_of(url, CURLUPART_URL);
        curl_easy_setopt(curl, CURLOPT_URL, whole);
    }
    curl_url_cleanup(url);
    return implicit;
}

/* --- the conversation ------------------------------------------------------------------------- */

static void note_reply(struct mail_dialog *dialog, const char *line)
{
    dialog->greeted = true;
    if (*line != '4' && *line != '5')
        return;
    str_fill(dialog->refusal, sizeof(dialog->refusal), line);
    if (!*dialog->recipient)
        return;
    cleanup_free char *all = str_printf("%s%s%s: %s", dialog->refused, *dialog->refused ? "; " : "",
                                        dialog->recipient, line);
    str_fill(dialog->refused, sizeof(dialog->refused), all);
    dialog->recipient[0] = '\0';
}

/* libcurl tells commands and replies only to its debug callback. */
static int on_traffic(CURL *curl, curl_infotype type, char *data, size_t len, void *arg)
{
    static const char rcpt[] = "RCPT TO:<";
    struct mail_dialog *dialog = arg;
    (void)curl;
    if (type != CURLINFO_HEADER_IN && type != CURLINFO_HEADER_OUT)
        return 0;
    cleanup_free char *line = str_printf("%.*s", (int)len, data);
    line[strcspn(line, "\r\n")] = '\0';
    for (char *c = line; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
    if (type == CURLINFO_HEADER_IN) {
        note_reply(dialog, line);
        return 0;
    }
    if (!str_equal(line, "QUIT"))
        dialog->refusal[0] = '\0';
    line[strcspn(line, ">")] = '\0';
    str_fill(dialog->recipient, sizeof(dialog->recipient),
             str_starts(line, rcpt) ? line + strlen(rcpt) : "");
    return 0;
}

void mail_configure(CURL *curl, const char *url, bool plain, bool has_ca,
                    struct mail_dialog *dialog)
{
    /* Where plain text would do, unverified TLS must not be worse (RFC 7435, section 3). */
    dialog->opportunistic = !set_url(curl, url) && plain && !has_ca;
    if (dialog->opportunistic) {
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    curl_easy_setopt(curl, CURLOPT_USE_SSL, (long)(plain ? CURLUSESSL_TRY : CURLUSESSL_ALL));
    curl_easy_setopt(curl, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L); /* its spelling before 8.2 */
    curl_easy_setopt(curl, CURLOPT_DEBUGFUNCTION, on_traffic);
    curl_easy_setopt(curl, CURLOPT_DEBUGDATA, dialog);
    curl_easy_setopt(curl, CURLOPT_VERBOSE, 1L);
}

bool mail_fall_back(CURL *curl, struct mail_dialog *dialog, CURLcode code)
{
    if (!dialog->opportunistic || code != CURLE_SSL_CONNECT_ERROR)
        return false;
    *dialog = (struct mail_dialog){0};
    curl_easy_setopt(curl, CURLOPT_USE_SSL, (long)CURLUSESSL_NONE);
    return true;
}

int mail_explain(const struct mail_dialog *dialog, CURLcode code, const char *why, struct err *err)
{
    if (code == CURLE_SEND_ERROR && *dialog->refused && *dialog->refusal)
        return err_set(err, ERR_UNAVAILABLE, "the server refused %s", dialog->refused);
    if (*dialog->refusal)
        return err_set(err, ERR_UNAVAILABLE, "%.70s; the server said: %s", why, dialog->refusal);
    if (code == CURLE_OPERATION_TIMEDOUT && !dialog->greeted)
        return err_set(err, ERR_UNAVAILABLE,
                       "%.140s; if the server expects TLS from the start, use smtps://", why);
    return err_set(err, ERR_UNAVAILABLE, "%s", why);
}
