/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_file.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/restic/restic_cache.h"
#include "runtime/restic/restic_run.h"
#include "runtime/restic/restic_target.h"

#include <errno.h>
#include <unistd.h>

#define UPLOAD    "upload" /* in the sandbox's working directory */
#define UNUSED_ID "0000000000000000000000000000000000000000000000000000000000000000"

enum {
    STATUS_FORBIDDEN = 403,
    STATUS_NOT_FOUND = 404,
};

void restic_file_id(const struct buf *content, char ret[RESTIC_ID_SIZE])
{
    unsigned char hash[DIGEST_BYTES];
    digest_of(str_or_empty(content->data), content->len, hash);
    hex_encode(hash, sizeof(hash), ret);
}

/* In the functions below, no @content means to delete. */

static int change_directory(const char *repository, const char *name, const struct buf *content,
                            struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", repository, name);
    cleanup_free char *parent = str_printf("%.*s", (int)(basename(path) - path - 1), path);
    if (!content)
        return unlink(path) < 0 ? err_errno(err, errno, "delete %s", path) : 0;
    int rv = file_mkdirs(parent, 0700, err);
    return rv < 0 ? rv : file_write(path, content->data, content->len, 0400, err);
}

/* Both sftp and curl read "text" with backslashes as escapes. */
static void put_quoted(struct buf *out, const char *text)
{
    buf_putc(out, '"');
    for (; *text; text++) {
        if (*text == '"' || *text == '\\')
            buf_putc(out, '\\');
        buf_putc(out, *text);
    }
    buf_puts(out, "\"\n");
}

static int change_sftp(const struct restic *r, const struct offsite_url *url, const char *name,
                       const struct buf *content, struct err *err)
{
    cleanup_buf struct buf batch = BUF_INIT;
    cleanup_free char *directory = str_printf("%s%s", *url->path == '/' ? "" : "./", url->path);
    cleanup_restic_run struct restic_run run;
    buf_puts(&batch, "cd ");
    put_quoted(&batch, directory);
    if (content)
        buf_printf(&batch, "-mkdir %.*s\nput " UPLOAD " %s\n", (int)(basename(name) - name - 1),
                   name, name);
    else
        buf_printf(&batch, "rm %s\n", name);
    restic_run_init(&run, r, RESTIC_WRITES, "-S", "/bin/ssh", "-b", "/batch", RESTIC_SSH_HOST,
                    NULL);
    run.program = "sftp";
    sandbox_write(&run.box, "/batch", batch.data);
    return restic_run(&run, err);
}

/* restic asks the server when it has none. Most servers either have it in their name or ignore it.
 */
static char *guess_region(const struct restic *r, const char *host)
{
    const char *label = host + strlen("s3.");
    if (*str_or_empty(r->access->region))
        return str_copy(r->access->region);
    if (!str_starts(host, "s3.") || !memchr(label, '-', strcspn(label, ".")))
        return str_copy("us-east-1");
    return str_printf("%.*s", (int)strcspn(label, "."), label);
}

static void add_signature(struct restic_run *run, const char *host, const struct buf *content)
{
    cleanup_free char *region = guess_region(run->r, host);
    char hex[RESTIC_ID_SIZE];
    restic_file_id(content ? content : &(struct buf)BUF_INIT, hex);
    restic_run_add(run, "--aws-sigv4");
    restic_run_add(run, "aws:amz:%s:s3", region);
    restic_run_add(run, "-Hx-amz-content-sha256: %s", hex);
}

/* Returns the HTTP status, or an error. */
static int request_file(const struct restic *r, const struct offsite_url *url, const char *method,
                        const char *name, const struct buf *content, struct err *err)
{
    const char *location = strchr(r->access->url, ':') + 1;
    cleanup_free char *user = str_printf("%s:%s", str_or_empty(r->access->access_key_id),
                                         str_or_empty(r->access->secret_access_key));
    cleanup_buf struct buf config = BUF_INIT;
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_WRITES, "--disable", "--silent", "--show-error", "--globoff",
                    "--max-time", "15", "--output", "/dev/null", "--write-out", "%{http_code}",
                    "--config", "/secrets/curl", "--request", method, NULL);
    run.program = "curl";
    if (url->protocol == OFFSITE_S3)
        add_signature(&run, url->host, content);
    /* Not -T: before 8.0, curl signs such an upload as if it were empty. */
    if (content) {
        restic_run_add(&run, "-HContent-Type: application/octet-stream");
        restic_run_add(&run, "--data-binary");
        restic_run_add(&run, "@" UPLOAD);
    }
    restic_run_add(&run, "%s%s%s%s", strstr(location, "://") ? "" : "https://", location,
                   str_ends(location, "/") ? "" : "/", name);
    buf_puts(&config,
             *str_or_empty(r->access->ca) ? "cacert = " RESTIC_CA_FILE "\nuser = " : "user = ");
    put_quoted(&config, user);
    sandbox_write(&run.box, "/secrets/curl", config.data);
    explicit_bzero(user, strlen(user));
    explicit_bzero(config.data, config.len);
    return restic_run(&run, err) < 0 ? err->code
                                     : (int)strtol(str_or_empty(run.out.data), NULL, 10);
}

static int change_http(const struct restic *r, const struct offsite_url *url, const char *name,
                       const struct buf *content, struct err *err)
{
    const char *upload = url->protocol == OFFSITE_S3 ? "PUT" : "POST";
    const int status = request_file(r, url, content ? upload : "DELETE", name, content, err);
    if (status < 0)
        return status;
    return status / 100 == 2
               ? 0
               : err_set(err, ERR_FAILED, "the backup target answered with HTTP status %d", status);
}

static int change(const struct restic *r, const char *name, const struct buf *content,
                  struct err *err)
{
    cleanup_of(offsite_url) struct offsite_url url = {0};
    cleanup_free char *upload = restic_cache_path(r->rt, r->access->url, "tmp/" UPLOAD);
    int rv = offsite_url_parse(r->access->url, &url, err);
    if (rv < 0)
        return rv;
    if (url.protocol == OFFSITE_DIRECTORY)
        return change_directory(url.path, name, content, err);
    int cache_fd = restic_cache_open(r->rt, r->access->url, err);
    if (cache_fd < 0)
        return cache_fd;
    if (content)
        rv = file_write_fast(upload, content->data, content->len, 0600, err);
    if (rv == 0)
        rv =
            (url.protocol == OFFSITE_SFTP ? change_sftp : change_http)(r, &url, name, content, err);
    restic_cache_close(r->rt, r->access->url, cache_fd);
    return rv;
}

int restic_file_put(const struct restic *r, const char *name, const struct buf *content,
                    struct err *err)
{
    return change(r, name, content, err);
}

int restic_file_delete(const struct restic *r, const char *name, struct err *err)
{
    return change(r, name, NULL, err);
}

/* A server also refuses wrong credentials, so one request must get past that. */
enum restic_deletion restic_file_probe_deletion(const struct restic *r)
{
    cleanup_of(offsite_url) struct offsite_url url = {0};
    struct err err;
    if (offsite_url_parse(r->access->url, &url, &err) < 0 ||
        (url.protocol != OFFSITE_S3 && url.protocol != OFFSITE_REST) ||
        request_file(r, &url, "DELETE", "snapshots/" UNUSED_ID, NULL, &err) != STATUS_FORBIDDEN)
        return RESTIC_DELETES_ALL;
    if (request_file(r, &url, "DELETE", "locks/" UNUSED_ID, NULL, &err) != STATUS_FORBIDDEN)
        return RESTIC_DELETES_LOCKS;
    return request_file(r, &url, "GET", "locks/" UNUSED_ID, NULL, &err) == STATUS_NOT_FOUND
               ? RESTIC_DELETES_NOTHING
               : RESTIC_DELETES_ALL;
}
