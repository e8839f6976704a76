/* SPDX-License-Identifier: Apache-2.0 */
/* The registry's manifests. The state says which there are; their bytes are blobs. */
#include "node/frontend/oci_registry/oci_internal.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/common/daemon.h"
#include "runtime/image/format/image_json.h"

#include <ctype.h>

static char *full_name(const struct oci_request *q)
{
    return str_printf("%s%c%s", q->repository, strchr(q->last, ':') ? '@' : ':', q->last);
}

static void work_read(struct oci_request *q)
{
    holders_document(q->daemon, q->rows->digest, &q->data, &q->err);
}

static void on_read(struct oci_request *q)
{
    http_add_header(q->http, "Docker-Content-Digest", q->rows->digest);
    oci_answer(q, 200, str_or_empty(q->rows->media_type));
}

void oci_manifest_get(struct oci_request *q)
{
    cleanup_free char *name = full_name(q);
    struct pushed row;
    if (store_find(q->daemon->store, TABLE_PUSHED, name, &row) < 0) {
        oci_refuse(q, 404, q->unknown, "%s%.130s has not been pushed to this cluster", q->name,
                   name + strlen(q->repository));
        return;
    }
    q->rows = mem_copy(&row, sizeof(row));
    q->rows_n = 1;
    oci_work(q, work_read, on_read);
}

static void on_stored(struct oci_request *q)
{
    cleanup_of(push_manifest_reply) struct push_manifest_reply reply = {0};
    check(record_decode(&push_manifest_reply_type, q->data.data, q->data.len, false, &reply,
                        &q->err) == 0);
    oci_header(q, "Location", "/v2/%s/manifests/%s", q->name, reply.digest);
    http_add_header(q->http, "Docker-Content-Digest", reply.digest);
    if (*str_or_empty(reply.subject))
        http_add_header(q->http, "OCI-Subject", reply.subject);
    for (char *c = reply.warning; c && *c; c++)
        if (*c == '"' || *c == '\\' || !isprint((unsigned char)*c))
            *c = '?';
    if (*str_or_empty(reply.warning))
        oci_header(q, "Warning", "299 - \"%s\"", reply.warning);
    oci_answer(q, 201, NULL);
}

static void receive_more(struct oci_request *q)
{
    if (q->in.len > IMAGE_DOCUMENT_MAX) {
        oci_refuse(q, 413, "SIZE_INVALID", "the manifest is too large (limit 4 MiB)");
    } else if (q->whole) {
        cleanup_free char *name = full_name(q);
        cleanup_free char *host = str_copy(http_header(q->http, "Host"));
        oci_call(
            q, "push.manifest",
            &(struct push_manifest_request){name, {(unsigned char *)q->in.data, q->in.len}, host},
            on_stored);
    }
}

void oci_manifest_put(struct oci_request *q)
{
    if (strchr(q->last, ':') && !oci_take_digest(q, q->last))
        return;
    q->invalid = "MANIFEST_INVALID";
    q->on_client = receive_more;
    http_pause(q->http, false);
}

static void on_deleted(struct oci_request *q)
{
    oci_answer(q, 202, NULL);
}

void oci_manifest_delete(struct oci_request *q)
{
    cleanup_free char *name = full_name(q);
    oci_call(q, "push.remove", &(struct name_request){.name = name}, on_deleted);
}
