/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mail - what SMTP needs beyond libcurl's defaults, for request.h.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_MAIL_H
#define WHERRY_RUNTIME_IMAGE_HELPER_MAIL_H

#include <curl/curl.h>

struct err;

/* The state of the conversation with the SMTP server. Initialize it with zeros. */
struct mail_dialog {
    bool opportunistic;  /* TLS is used if it works */
    bool greeted;        /* the server has answered at all */
    char recipient[128]; /* the address in the RCPT command that awaits its reply, or "" */
    char refusal[160];   /* the last reply that was an error */
    char refused[200];   /* the rejected recipients: "a@example.com: 550 no such user; ..." */
};

/* Set the URL and the TLS options of @curl, and make libcurl fill in @dialog, which must outlive
 * @curl. With
 * @plain the mail may go without TLS; then a certificate is verified only if @has_ca. May look up
 * the server's name. */
void mail_configure(CURL *curl, const char *url, bool plain, bool has_ca,
                    struct mail_dialog *dialog);

/* True if @code is a failure of optional TLS; @curl is then set up to try again without it. */
bool mail_fall_back(CURL *curl, struct mail_dialog *dialog, CURLcode code);

/* Set @err to ERR_UNAVAILABLE for a mail that was not accepted, and return that code. The message
 * quotes the server's reply if there is one, and otherwise libcurl's error text @why. */
int mail_explain(const struct mail_dialog *dialog, CURLcode code, const char *why, struct err *err);

#endif
