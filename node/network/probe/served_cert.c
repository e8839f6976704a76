/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/probe/served_cert.h"

#include "base/base.h"

#include <errno.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

static int check_dates(const X509 *cert, int64_t now_ms, struct err *err)
{
    const time_t now = (time_t)(now_ms / 1000);
    if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(cert), now) > 0)
        return err_set(err, ERR_FAILED, "its certificate is not valid yet");
    if (ASN1_TIME_cmp_time_t(X509_get0_notAfter(cert), now) < 0)
        return err_set(err, ERR_FAILED, "its certificate has expired");
    return 0;
}

static int shake_hands(SSL *tls, int fd, const char *host, int64_t now_ms, struct err *err)
{
    cleanup_free char *name =
        *host == '*' ? str_printf("wherry-probe%s", host + 1) : str_copy(host);
    SSL_set_tlsext_host_name(tls, name);
    if (SSL_set_fd(tls, fd) != 1 || SSL_connect(tls) != 1 || !SSL_get0_peer_certificate(tls))
        return err_set(err, ERR_FAILED, "the TLS handshake fails");
    const int rv = check_dates(SSL_get0_peer_certificate(tls), now_ms, err);
    /* HAProxy logs a connection that is reset before it has seen the handshake's end. */
    char byte;
    if (SSL_shutdown(tls) == 0)
        SSL_read(tls, &byte, 1);
    return rv;
}

int served_cert_check(const char *host, int64_t now_ms, struct err *err)
{
    const struct timeval timeout = {.tv_sec = 2};
    const struct sockaddr_in ingress = {
        .sin_family = AF_INET, .sin_port = htons(443), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    cleanup_close int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
        connect(fd, (const struct sockaddr *)&ingress, sizeof(ingress)) < 0)
        return 0; /* the probe of the port decides whether that matters */
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *tls = context ? SSL_new(context) : NULL;
    const int rv = tls ? shake_hands(tls, fd, host, now_ms, err) : 0;
    SSL_free(tls);
    SSL_CTX_free(context);
    ERR_clear_error();
    return rv;
}
