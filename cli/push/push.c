/* SPDX-License-Identifier: Apache-2.0 */
/* image upload: send a local image to the cluster, without the layers that a node already has. */
#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/text/plural.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/image_transfer.h"
#include "cli/push/local_image.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

#include <stdint.h>
#include <unistd.h>

struct sending {
    struct cli *cli;
    int fd;
    int64_t sent_bytes;
    struct push_similar_request similar;
    struct chunk_index old;
    struct chunk_runs runs;
};

static int upload(struct sending *s, int fd, struct push_blob_request *request, struct err *err)
{
    lseek(fd, 0, SEEK_SET);
    if (image_upload_file(s->cli, fd, &request->upload, err) < 0)
        return err->code;
    s->sent_bytes += lseek(fd, 0, SEEK_END);
    int rv = cli_call_within(s->cli, "push.blob", request, &(struct empty){0}, PUSH_STORE_MS, err);
    free(request->upload);
    return rv;
}

/* False: there is no further window. */
static bool index_window(struct sending *s)
{
    cleanup_of(push_similar_reply) struct push_similar_reply reply = {0};
    s->similar.offset = s->old.size;
    if (cli_call(s->cli, "push.similar", &s->similar, &reply, &(struct err){0}) < 0)
        return false;
    if (!s->similar.digest)
        s->similar.digest = steal(&reply.digest);
    return chunk_index_add(&s->old, reply.chunks.data, reply.chunks.len);
}

/* Find the runs, and write the new bytes to @rest. False: that saves too little. */
static bool compare(struct sending *s, int rest)
{
    cleanup_free char *window = mem_alloc(1, CHUNKS_WINDOW);
    int64_t at = 0;
    for (ssize_t n; (n = pread(s->fd, window, CHUNKS_WINDOW, at)) > 0; at += n) {
        cleanup_buf struct buf list = BUF_INIT;
        chunks_list(window, (size_t)n, &list);
        check(chunk_index_match(&s->old, list.data, list.len, n, &s->runs));
    }
    if (s->runs.found < at / 10 || s->runs.n > PUSH_RUNS_MAX)
        return false;
    at = 0;
    for (size_t i = 0; i < s->runs.n; i++) {
        int64_t end = at + s->runs.runs[i].size;
        for (ssize_t n; s->runs.runs[i].from < 0 && at < end; at += n) {
            n = pread(s->fd, window, end - at < CHUNKS_WINDOW ? (size_t)(end - at) : CHUNKS_WINDOW,
                      at);
            if (n <= 0 || fd_write_all(rest, window, (size_t)n) < 0)
                return false;
        }
        at = end;
    }
    return true;
}

static bool send_difference(struct sending *s, const struct push_layer *blob)
{
    cleanup_close int rest = -1;
    struct err err;
    for (bool more = blob->size >= CHUNKS_WORTH; more;)
        more = index_window(s);
    if (s->old.n == 0 || local_image_scratch(&rest, &err) < 0 || !compare(s, rest))
        return false;
    cleanup_free struct push_run *runs = mem_alloc(s->runs.n, sizeof(*runs));
    for (size_t i = 0; i < s->runs.n; i++)
        runs[i] = (struct push_run){s->runs.runs[i].from, s->runs.runs[i].size};
    struct push_blob_request request = {
        .digest = blob->digest, .similar = s->similar.digest, .runs = runs, .runs_n = s->runs.n};
    return upload(s, rest, &request, &err) == 0;
}

/* Upload the file @fd as a blob of the image @name. Sets blob->size, and replaces blob->digest by a
 * new string that @blob owns. The number of bytes sent is added to *@sent_bytes. */
static int push_send(struct cli *cli, const char *name, int fd, struct push_layer *blob,
                     int64_t *sent_bytes, struct err *err)
{
    char digest[DIGEST_TEXT];
    if (digest_file_text(fd, digest, err) < 0)
        return err->code;
    free(blob->digest);
    blob->digest = str_copy(digest);
    blob->size = lseek(fd, 0, SEEK_END);
    struct sending s = {
        .cli = cli, .fd = fd, .similar = {.name = str_copy(name), .size = blob->size}};
    int rv = send_difference(&s, blob)
                 ? 0
                 : upload(&s, fd, &(struct push_blob_request){.digest = digest}, err);
    *sent_bytes += s.sent_bytes;
    push_similar_request_cleanup(&s.similar);
    free(s.old.chunks);
    free(s.runs.runs);
    return rv;
}

#define OCI "application/vnd.oci.image."

struct push_options {
    const char *file;
    const char *name;
};

struct push {
    struct cli *cli;
    struct local_image saved;
    struct push_offer found; /* the cluster's answer, and what was sent since */
    struct push_layer config;
    struct push_manifest_reply stored;
    struct push_result result; /* borrows */
};

static void tell(const struct push *p, const char *what)
{
    if (!p->cli->quiet && progress_is_terminal(stderr))
        fprintf(stderr, "%s: %s\n", p->result.name, what);
}

static int send_blob(struct push *p, int fd, struct push_layer *blob, struct err *err)
{
    return push_send(p->cli, p->result.name, fd, blob, &p->result.sent_bytes, err);
}

static int send_layer(struct push *p, size_t i, struct err *err)
{
    cleanup_free char *what = str_printf("sending layer %zu of %zu", i + 1, p->found.layers_n);
    struct push_layer *layer = &p->found.layers[i];
    const char *compression;
    tell(p, what);
    if (local_image_compress(&p->saved.fds[i + 1], &compression, err) < 0)
        return err->code;
    free(layer->compression);
    layer->compression = str_copy(compression);
    p->result.sent_layers++;
    return send_blob(p, p->saved.fds[i + 1], layer, err);
}

static void describe(struct buf *out, const char *type, const struct push_layer *blob)
{
    const char *compression = str_or_empty(blob->compression);
    buf_printf(out, "{\"mediaType\":\"" OCI "%s%s%s\",\"digest\":\"%s\",\"size\":%" PRId64 "}",
               type, *compression ? "+" : "", compression, str_or_empty(blob->digest), blob->size);
}

static int send_manifest(struct push *p, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    buf_puts(&text, "{\"schemaVersion\":2,\"mediaType\":\"" OCI "manifest.v1+json\",\"config\":");
    describe(&text, "config.v1+json", &p->config);
    for (size_t i = 0; i < p->found.layers_n; i++) {
        buf_puts(&text, i == 0 ? ",\"layers\":[" : ",");
        describe(&text, "layer.v1.tar", &p->found.layers[i]);
    }
    buf_puts(&text, "]}");
    const struct push_manifest_request request = {
        .name = p->result.name, .manifest = {(unsigned char *)text.data, text.len}};
    tell(p, "storing the image on the nodes");
    return cli_call_within(p->cli, "push.manifest", &request, &p->stored, 2LL * PUSH_STORE_MS, err);
}

static void report(struct push *p)
{
    struct push_result *r = &p->result;
    char size[UNITS_TEXT];
    r->digest = p->stored.digest;
    r->members = p->stored.members;
    r->members_n = p->stored.members_n;
    r->layers = (int64_t)p->found.layers_n;
    if (*str_or_empty(p->stored.warning))
        cli_warn("%s: %s", r->name, p->stored.warning);
    if (p->cli->json) {
        cli_print_json_one(p->cli, &push_result_type, r);
    } else if (p->cli->quiet) {
        puts(str_or_empty(r->digest));
    } else {
        printf("%s is", r->name);
        for (size_t i = 0; i < r->members_n; i++)
            printf(" %s %s", i ? "and" : "on", r->members[i]);
        printf(": sent %" PRId64 " of %" PRId64 " layer%s, %s\n", r->sent_layers, r->layers,
               plural(r->layers), units_size(r->sent_bytes, size));
    }
}

static int push(struct push *p, const char *image, const char *archive, struct err *err)
{
    /* Saving takes a while: first see that the name and the login are good. */
    p->saved.offer.name = str_copy(p->result.name);
    cleanup_of(push_offer) struct push_offer nothing = {0};
    if (cli_call(p->cli, "push.offer", &p->saved.offer, &nothing, err) < 0)
        return err->code;
    tell(p, "reading the image");
    if (local_image_open(&p->saved, image, archive, err) < 0 ||
        cli_call(p->cli, "push.offer", &p->saved.offer, &p->found, err) < 0)
        return err->code;
    if (p->found.layers_n != p->saved.offer.layers_n)
        return err_set(err, ERR_CORRUPT,
                       "invalid response from the node: it lists a different number of layers than "
                       "the image has");
    for (size_t i = 0; i < p->found.layers_n; i++)
        if (p->found.layers[i].size == 0 && send_layer(p, i, err) < 0)
            return err->code;
    if (send_blob(p, p->saved.fds[0], &p->config, err) < 0 || send_manifest(p, err) < 0)
        return err->code;
    report(p);
    return 0;
}

static int run(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct push_options *o = options;
    struct push p = {.cli = cli, .result.name = o->name ? (char *)(uintptr_t)o->name : words[0]};
    (void)words_n;
    if (strchr(p.result.name, '@') || str_starts(p.result.name, "sha256:"))
        return err_set(err, ERR_INVALID, "the image needs a name and a tag, such as --name shop:2");
    int rv = push(&p, words[0], o->file, err);
    local_image_release(&p.saved);
    push_offer_cleanup(&p.found);
    push_layer_cleanup(&p.config);
    push_manifest_reply_cleanup(&p.stored);
    return rv < 0 ? err_wrap(err, "push %.100s", words[0]) : 0;
}

const struct command command_push = {
    .name = "upload",
    .usage = "[-f FILE] [--name NAME] [--json] [-q] IMAGE",
    .summary = "upload an image from Docker or Podman to the cluster",
    .details = "Only layers that no node has are sent. For a layer that changed since the last\n"
               "upload, only the changes are sent. The command returns once two nodes have stored\n"
               "the image.\n\n"
               "Compose files can then use the image, and no other registry is queried for that\n"
               "tag. After you upload a tag again, run 'wherry deploy --pull' to update the\n"
               "services that use it.\n\n"
               "The image is temporarily unpacked in $TMPDIR (default /var/tmp). To push an\n"
               "image from a node to another registry, use 'wherry image push'.",
    .examples = "  wherry image upload shop:2\n"
                "  wherry image upload --file shop.tar shop:2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct push_options, ARG_TEXT, file, 'f', "file", "FILE",
                       "read the image from this Docker or OCI archive; '-' is standard input"),
            ARG_OPTION(struct push_options, ARG_TEXT, name, 0, "name", "NAME",
                       "name of the image in the cluster (default: IMAGE)"),
            ARG_END,
        },
    .options_size = sizeof(struct push_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run,
};
