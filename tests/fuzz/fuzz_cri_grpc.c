/* SPDX-License-Identifier: Apache-2.0 */
/* What a client sends to wherry-cri. An even first byte: HTTP/2 frames after the greeting, with
 * calls that finish late. An odd one: a request's message, whose type that byte chooses. */
#include "base/base.h"
#include "base/container/registry_login.h"
#include "runtime/cri/common/cri_message.h"
#include "runtime/cri/grpc/grpc_connection.h"
#include "runtime/cri/grpc/grpc_status.h"
#include "runtime/cri/image/cri_credentials.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct grpc_method *find(const char *path)
{
    static const struct grpc_method method = {.path = "/"};
    return str_equal(path, method.path) ? &method : NULL;
}

static int on_call(void *arg, struct grpc_call *call, struct err *err)
{
    struct grpc_call **running = arg;
    check(call->request.len == GRPC_PREFIX_BYTES + grpc_prefix_length(call->request.data));
    if (call->request.len % 7 == 0)
        return err_set(err, ERR_TOOBIG, "full");
    call->next = *running;
    *running = call;
    return 0;
}

static void finish_calls(struct grpc_call **running)
{
    while (*running) {
        struct grpc_call *call = *running;
        *running = call->next;
        if (call->request.len % 3 == 0)
            err_set(&call->err, ERR_FAILED, "%s", call->request.data + GRPC_PREFIX_BYTES);
        else
            buf_append(&call->response, call->request.data, call->request.len);
        grpc_connection_finish(call);
    }
}

static void feed_frames(const uint8_t *data, size_t size, size_t step)
{
    static const char greeting[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
    static const struct grpc_service service = {.find = find};
    struct grpc_call *running = NULL;
    cleanup_buf struct buf out = BUF_INIT;
    struct grpc_connection *connection = grpc_connection_new(&service, on_call, &running);
    bool open = grpc_connection_receive(connection, greeting, sizeof(greeting) - 1);
    for (size_t at = 0, round = 1; open && at < size; at += step, round++) {
        open = grpc_connection_receive(connection, data + at, size - at < step ? size - at : step);
        if (open && round % 3 == 0)
            finish_calls(&running);
        if (open && round % 5 == 0)
            grpc_connection_expire(connection, INT64_MAX);
        buf_reset(&out);
        open = open && grpc_connection_output(connection, &out);
    }
    if (open && size % 2) {
        grpc_connection_shut_down(connection);
        grpc_connection_output(connection, &out);
    }
    grpc_connection_free(connection);
    finish_calls(&running);
}

static void feed_message(const uint8_t *data, size_t size, unsigned choice)
{
    const ProtobufCServiceDescriptor *runtime = &runtime__v1__runtime_service__descriptor;
    const ProtobufCMessageDescriptor *descriptor = choice < runtime->n_methods
                                                       ? runtime->methods[choice].input
                                                       : CRI_DESCRIPTOR(PullImageRequest);
    cleanup_arena struct arena arena = {0};
    ProtobufCMessage *message = cri_message_unpack(&arena, descriptor, data, size, NULL);
    if (!message)
        return;
    struct registry_login login;
    if (choice >= runtime->n_methods)
        cri_credentials(&arena, ((CRI(PullImageRequest) *)message)->auth, "docker.io", &login,
                        NULL);
    cleanup_buf struct buf first = BUF_INIT;
    cleanup_buf struct buf second = BUF_INIT;
    cri_message_fix_text(&arena, message);
    cri_message_pack(message, &first);
    cri_message_pack(CRI_CLONE(&arena, message), &second);
    check(first.len == second.len && memcmp(first.data, second.data, first.len) == 0);
    /* Records on disk are read back this way. */
    check(cri_message_unpack(&arena, descriptor, first.data, first.len, NULL));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 0 && data[0] % 2 == 0)
        feed_frames(data + 1, size - 1, (size_t)data[0] + 1);
    else if (size > 0)
        feed_message(data + 1, size - 1, data[0] / 2U % 36);
    return 0;
}
