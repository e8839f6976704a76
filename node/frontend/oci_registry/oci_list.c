/* SPDX-License-Identifier: Apache-2.0 */
/* The registry's lists: repositories, tags, and the manifests that refer to another. */
#include "node/frontend/oci_registry/oci_internal.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "runtime/image/format/image_json.h"

enum {
    REFERRERS_PAGE_BYTES = 1 << 20,
};

void oci_read_rows(struct oci_request *q, char mark)
{
    cleanup_free char *prefix = str_printf("%s%c", q->repository, mark);
    record_free_list(&pushed_type, q->rows, q->rows_n);
    pushed_list(q->daemon->store, prefix, &q->rows, &q->rows_n);
}

/* By bytes, as other registries sort and as clients expect it when they ask for the next page. */
static int compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* End the JSON in q->data with the page of @words, one for each row, that was asked for. */
static void answer_page(struct oci_request *q, const char **words)
{
    const char *last = str_or_empty(http_query(q->http, "last")), *n = http_query(q->http, "n");
    int64_t max = n ? oci_number(&n) : INT64_MAX, given = 0;
    if (max < 0 || (n && *n)) {
        oci_refuse(q, 400, "UNSUPPORTED", "n must be a number");
        return;
    }
    qsort(words, q->rows_n, sizeof(*words), compare);
    for (size_t i = 0; i < q->rows_n && max > 0; i++) {
        if (strcmp(words[i], last) <= 0)
            continue;
        if (given == max) {
            oci_header(q, "Link", "<%s?n=%" PRId64 "&last=%s>; rel=\"next\"", http_path(q->http),
                       max, last);
            break;
        }
        buf_puts(&q->data, given++ ? "," : "");
        last = words[i];
        buf_put_json(&q->data, last);
    }
    buf_puts(&q->data, "]}\n");
    oci_answer(q, 200, "application/json");
}

void oci_tags(struct oci_request *q)
{
    oci_read_rows(q, '@');
    if (q->rows_n == 0) {
        oci_refuse(q, 404, q->unknown, "nothing has been pushed to %s", q->name);
        return;
    }
    oci_read_rows(q, ':');
    cleanup_free const char **tags = mem_alloc(q->rows_n, sizeof(*tags));
    for (size_t i = 0; i < q->rows_n; i++)
        tags[i] = q->rows[i].name + strlen(q->repository) + 1;
    buf_reset(&q->data);
    buf_printf(&q->data, "{\"name\":\"%s\",\"tags\":[", q->name);
    answer_page(q, tags);
}

void oci_catalog(struct oci_request *q)
{
    pushed_list(q->daemon->store, "", &q->rows, &q->rows_n);
    cleanup_free const char **names = mem_alloc(q->rows_n, sizeof(*names));
    for (size_t i = 0; i < q->rows_n; i++) {
        char *rest = q->rows[i].name, *name = strsep(&rest, "@");
        name += str_starts(name, "docker.io/") ? strlen("docker.io/") : 0;
        if (str_starts(name, "library/") && !strchr(name + strlen("library/"), '/'))
            name += strlen("library/");
        names[i] = rest && !strchr(name, ':') ? name : ""; /* which no page has */
    }
    buf_reset(&q->data);
    buf_puts(&q->data, "{\"repositories\":[");
    answer_page(q, names);
}

/* --- referrers -------------------------------------------------------------------------------- */

/* The descriptor of @row as JSON. NULL: it is filtered out, or was pruned. */
static char *describe(struct oci_request *q, const struct pushed *row)
{
    cleanup_buf struct buf text = BUF_INIT;
    json_t *root;
    if (holders_document(q->daemon, row->digest, &text, NULL) < 0 ||
        image_json_load("manifest", text.data, text.len, &root, NULL) < 0)
        return NULL;
    const char *type = json_string_value(json_object_get(root, "artifactType"));
    if (!*str_or_empty(type))
        type = json_string_value(json_object_get(json_object_get(root, "config"), "mediaType"));
    json_t *descriptor = json_pack("{sssssIss*sO*}", "mediaType", row->media_type, "digest",
                                   row->digest, "size", (json_int_t)text.len, "artifactType", type,
                                   "annotations", json_object_get(root, "annotations"));
    char *json =
        !*q->filter || str_equal(type, q->filter) ? json_dumps(descriptor, JSON_COMPACT) : NULL;
    json_decref(descriptor);
    json_decref(root);
    return json;
}

static void work_referrers(struct oci_request *q)
{
    size_t given = 0;
    buf_reset(&q->data);
    buf_puts(&q->data,
             "{\"schemaVersion\":2,\"mediaType\":\"" IMAGE_TYPE_OCI_INDEX "\",\"manifests\":[");
    while ((size_t)q->offset < q->rows_n && q->data.len < REFERRERS_PAGE_BYTES) {
        const struct pushed *row = &q->rows[q->offset++];
        cleanup_free char *json = str_equal(row->subject, q->last) ? describe(q, row) : NULL;
        if (json)
            buf_printf(&q->data, "%s%s", given++ ? "," : "", json);
    }
    buf_puts(&q->data, "]}\n");
}

static void on_referrers(struct oci_request *q)
{
    cleanup_buf struct buf filter = BUF_INIT;
    for (const char *c = q->filter; *c; c++)
        buf_printf(&filter, "%%%02X", (unsigned char)*c);
    if (*q->filter)
        http_add_header(q->http, "OCI-Filters-Applied", "artifactType");
    if ((size_t)q->offset < q->rows_n)
        oci_header(q, "Link", "<%s?last=%s&artifactType=%s>; rel=\"next\"", http_path(q->http),
                   q->rows[q->offset - 1].digest, str_or_empty(filter.data));
    oci_answer(q, 200, IMAGE_TYPE_OCI_INDEX);
}

void oci_referrers(struct oci_request *q)
{
    const char *last = str_or_empty(http_query(q->http, "last"));
    if (!oci_take_digest(q, q->last))
        return;
    q->filter = str_copy(str_or_empty(http_query(q->http, "artifactType")));
    for (char *c = q->filter; (c = strchr(c, ' '));) /* a "+json" that was not escaped */
        *c = '+';
    oci_read_rows(q, '@');
    while ((size_t)q->offset < q->rows_n && strcmp(q->rows[q->offset].digest, last) <= 0)
        q->offset++;
    oci_work(q, work_referrers, on_referrers);
}
