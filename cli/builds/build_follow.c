/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/builds/build_follow.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/text/table.h"

#include <arpa/inet.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Of the SSH agent protocol (draft-miller-ssh-agent). */
enum {
    AGENT_FAILURE = 5,
    AGENT_LIST = 11,
    AGENT_SIGN = 13,
    AGENT_ANSWER_MAX = 256 << 10,
};

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
    (void)number;
    interrupted = 1;
}

static void ask_agent(const char *path, const struct bytes *request, struct bytes *answer)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    uint32_t len = htonl((uint32_t)(request->len - sizeof(len)));
    bytes_set(answer, (unsigned char[]){0, 0, 0, 1, AGENT_FAILURE}, 5);
    /* Exactly one message, and none that adds keys or loads a library into the agent. */
    if (!path || request->len <= sizeof(len) || memcmp(request->data, &len, sizeof(len)) != 0 ||
        (request->data[4] != AGENT_LIST && request->data[4] != AGENT_SIGN))
        return;
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    str_fill(address.sun_path, sizeof(address.sun_path), path);
    if (connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        send(fd, request->data, request->len, MSG_NOSIGNAL) != (ssize_t)request->len ||
        recv(fd, &len, sizeof(len), MSG_WAITALL) != sizeof(len) || ntohl(len) > AGENT_ANSWER_MAX)
        return;
    size_t size = ntohl(len);
    cleanup_free unsigned char *message = mem_alloc(sizeof(len) + size, 1);
    memcpy(message, &len, sizeof(len));
    if (recv(fd, message + sizeof(len), size, MSG_WAITALL) == (ssize_t)size)
        bytes_set(answer, message, sizeof(len) + size);
}

/* Many tools colour their output even in a pipe. */
static void strip_colours(char *line)
{
    char *to = line;
    while (*line) {
        if (str_starts(line, "\033[")) {
            line += 2 + strspn(line + 2, "0123456789;?");
            line += *line != '\0';
        } else if ((*to++ = *line++) == '\t') {
            to[-1] = ' ';
        }
    }
    *to = '\0';
}

static void show(const char *label, char *lines)
{
    cleanup_buf struct buf out = BUF_INIT;
    for (char *line; (line = strsep(&lines, "\n")) && lines;) {
        strip_colours(line);
        buf_printf(&out, "%s | ", label);
        text_clean(line, &out);
        buf_putc(&out, '\n');
    }
    fputs(str_or_empty(out.data), stderr);
}

/* A build outlasts a connection that breaks for a moment. */
static int read_more(struct cli *cli, struct build_read_request *request,
                     struct build_read_reply *ret, struct err *err)
{
    int64_t end_ms = clock_boot_ms() + BUILD_SILENT_MS / 2;
    for (;;) {
        request->cancel = interrupted;
        int rv = cli_call(cli, "build.read", request, ret, err);
        bool lost = cli_may_retry(rv) || rv == ERR_UNKNOWN;
        if (!lost || request->cancel || clock_boot_ms() > end_ms)
            return rv;
        usleep(BUILD_WAIT_MS * 1000);
    }
}

static int follow(struct cli *cli, struct build_read_request *request, const char *label,
                  const char *agent, struct build_result *ret, struct err *err)
{
    for (;;) {
        cleanup_of(build_read_reply) struct build_read_reply reply = {0};
        if (read_more(cli, request, &reply, err) < 0)
            return err->code;
        show(label, reply.lines);
        if (request->cancel)
            return err_set(err, ERR_CANCELED, "the build was canceled");
        if (reply.code)
            return err_from_peer(err, reply.code, reply.message, reply.reason, reply.object);
        if (reply.done) {
            record_copy(&build_result_type, &reply.result, ret);
            return 0;
        }
        request->offset = reply.offset;
        request->agent_number = reply.agent_number;
        if (reply.agent_number)
            ask_agent(agent, &reply.agent_request, &request->agent_answer);
    }
}

int build_follow(struct cli *cli, const struct build_start_request *request, const char *label,
                 const char *agent, struct build_result *ret, struct err *err)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND | SA_RESTART};
    struct sigaction before[ARRAY_SIZE(signals)];
    struct build_start_reply started;
    if (cli_call(cli, "build.start", request, &started, err) < 0)
        return err->code;
    cleanup_of(build_read_request) struct build_read_request read = {
        .node = str_copy(request->node), .id = started.id};
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        if (sigaction(signals[i], NULL, &before[i]) == 0 && before[i].sa_handler != SIG_IGN)
            sigaction(signals[i], &action, NULL);
    int rv = follow(cli, &read, label, agent, ret, err);
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigaction(signals[i], &before[i], NULL);
    return rv == 0 && interrupted ? err_set(err, ERR_CANCELED, "the build was canceled") : rv;
}
