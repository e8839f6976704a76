/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "browser TOKEN METHOD JSON..." submits a dialog of the web UI (node/frontend/ui/app/actions.jsx):
 * it posts each request in turn, until one fails. The daemon's HTTP server is real. It listens on a
 * Unix socket, because TCP's timing would vary, and a call with a token has the same rights there.
 *
 * "browser TOKEN deploy STACK" pastes ./compose.yaml, and deploys it as draft.js does.
 */
#include "world.h"

#include "base/digest.h"
#include "base/fs/file.h"
#include "base/text/json_path.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    KEY_BYTES = 16,
    ANSWER_POLL_MS = 20,
    FETCH_MAX_MS = 40000, /* as in api.js */
};

/* What call() in api.js sends, and the headers by which the daemon knows a browser. */
static char *format_post(const char *token, const char *method, const char *json)
{
    unsigned char bytes[KEY_BYTES];
    char key[2 * KEY_BYTES + 1];
    random_bytes(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), key);
    return str_printf("POST /v1/%s?stale=1&short=1 HTTP/1.1\r\n"
                      "Host: localhost:7480\r\n"
                      "Origin: http://localhost:7480\r\n"
                      "Sec-Fetch-Site: same-origin\r\n"
                      "Sec-Fetch-Mode: cors\r\n"
                      "Accept-Language: en\r\n"
                      "Authorization: Bearer %s\r\n"
                      "Idempotency-Key: %s\r\n"
                      "Content-Type: application/json\r\n"
                      "Content-Length: %zu\r\n"
                      "Connection: close\r\n\r\n%s",
                      method, token, key, strlen(json), json);
}

static void read_until_closed(int fd, int timeout_ms, struct buf *out)
{
    for (const int64_t end_ms = world->now_ms + timeout_ms; world->now_ms < end_ms;) {
        char piece[4096];
        const ssize_t n = read(fd, piece, sizeof(piece));
        if (n == 0 || (n < 0 && errno != EAGAIN))
            return;
        if (n < 0) {
            fiber_sleep(ANSWER_POLL_MS);
            continue;
        }
        buf_append(out, piece, (size_t)n);
        world->processes[me->machine].poked = true; /* it may be waiting to write more */
    }
}

bool browser_exchange(const char *path, const char *request, int timeout_ms, struct buf *out)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    str_fill(address.sun_path, sizeof(address.sun_path), path);
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
        return false;
    check(send(fd, request, strlen(request), MSG_NOSIGNAL) == (ssize_t)strlen(request));
    world->processes[me->machine].poked = true;
    read_until_closed(fd, timeout_ms, out);
    return true;
}

static int code_of_refusal(const json_t *reply)
{
    const char *name = json_string_value(json_path_get(reply, "error.code", 0, NULL));
#define X(code, number, status, text) code,
    static const int codes[] = {ERR_CODES(X)};
#undef X
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++)
        if (str_equal(name, err_name(codes[i])))
            return codes[i];
    return ERR_INTERNAL;
}

/* The caller frees *@ret_reply, which is set only on success. */
static int post(const char *token, const char *method, const char *json, json_t **ret_reply)
{
    cleanup_free char *request = format_post(token, method, json);
    cleanup_buf struct buf answer = BUF_INIT;
    if (!browser_exchange(HTTP_SOCKET, request, FETCH_MAX_MS, &answer))
        return ERR_UNAVAILABLE;

    const char *gap = strstr(str_or_empty(answer.data), "\r\n\r\n");
    json_t *reply = gap ? json_loads(gap, 0, NULL) : NULL;
    if (!reply)
        return ERR_UNKNOWN;
    fputs(gap + strlen("\r\n\r\n"), stdout);
    const int code = str_starts(answer.data, "HTTP/1.1 2") ? 0 : code_of_refusal(reply);
    if (code == 0)
        *ret_reply = reply;
    else
        json_decref(reply);
    return code;
}

/* This takes @request. */
static int post_object(const char *token, const char *method, json_t *request, json_t **ret_reply)
{
    cleanup_free char *json = json_dumps(request, JSON_COMPACT);
    json_decref(request);
    return post(token, method, json, ret_reply);
}

/* Returns an exit status. */
static int deploy(const char *token, const char *stack)
{
    cleanup_buf struct buf text = BUF_INIT;
    json_auto_t *started = NULL;
    check(file_read("compose.yaml", ROWS_MAX, &text, NULL) == 0);
    int code = post_object(token, "compose.start",
                           json_pack("{ss,ss,sb,sb,sb}", "text", text.data, "stack", stack,
                                     "deploy", 1, "adopt", 1, "yes", 1),
                           &started);
    while (code == 0) {
        json_auto_t *progress = NULL;
        code = post_object(
            token, "compose.progress",
            json_pack("{sO,si}", "job", json_object_get(started, "job"), "wait_ms", 1000),
            &progress);
        if (json_is_true(json_object_get(progress, "done")))
            return (int)json_integer_value(json_object_get(progress, "status"));
    }
    return err_exit_status(started ? ERR_UNKNOWN : code);
}

int browser_main(int argc, char **argv)
{
    int code = 0;
    check(argc >= 4);
    if (str_equal(argv[2], "deploy"))
        return deploy(argv[1], argv[3]);
    for (int i = 3; i < argc && code == 0; i++) {
        json_auto_t *reply = NULL;
        code = post(argv[1], argv[2], argv[i], &reply);
    }
    return err_exit_status(code);
}
