/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mail - what SMTP needs beyond libcurl's defaults, for http_or_mail_request.h.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_MAIL_H
#define WHERRY_RUNTIME_IMAGE_HELPER_MAIL_H

#include <curl/curl.h>
#include <stdbool.h>

struct err;

/* What is remembered of the conversation with the server. Starts zeroed. */
struct mail_dialog {
    bool opportunistic;  /* TLS is used if it works */
    bool greeted;        /* the server has answered at all */
    char recipient[128]; /* of the command that awaits its reply; "": that is no RCPT */
    char refusal[160];   /* the last reply that was an error */
    char refused[200];   /* "a@example.com: 550 no such user; ..." */
};

/* Set the URL and the TLS options of @curl, and have it fill @dialog, which must outlive it. With
 * @plain the mail may go without TLS; then a certificate is verified only if @has_ca. May look up
 * the server's name. */
void mail_configure(CURL *curl, const char *url, bool plain, bool has_ca,
                    struct mail_dialog *dialog);

/* True if @code is a failure of optional TLS; @curl is then set up to try again without it. */
bool mail_fall_back(CURL *curl, struct mail_dialog *dialog, CURLcode code);

/* ERR_UNAVAILABLE for a mail that was not accepted. The message is the server's reply if there is
 * one, and otherwise libcurl's @why. */
int mail_explain(const struct mail_dialog *dialog, CURLcode code, const char *why, struct err *err);

#endif
