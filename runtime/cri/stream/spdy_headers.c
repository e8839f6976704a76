/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/spdy_headers.h"

#include "base/base.h"
#include "runtime/cri/stream/mux.h"

#include <arpa/inet.h>
#include <strings.h>

#define ZLIB_CONST
#include <zlib.h>

enum {
    /* Our blocks are empty, so the smallest window that holds the dictionary will do. */
    DEFLATE_WINDOW_BITS = 11,
    DEFLATE_MEMORY_LEVEL = 1,
    EMPTY_BLOCK_MAX = 64,
};

struct spdy_headers {
    z_stream in, out;
};

/* The dictionary is a constant of the protocol: SPDY_dictionary_txt in section 2.6.10.1 of the
 * draft. It is these words, each behind its length in four bytes, and then this text: 1,423 bytes
 * with the Adler-32 checksum e3c6a7c2. */
static const char dictionary_words[] =
    "options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,"
    "accept-ranges,age,allow,authorization,cache-control,connection,content-base,content-encoding,"
    "content-language,content-length,content-location,content-md5,content-range,content-type,date,"
    "etag,expect,expires,from,host,if-match,if-modified-since,if-none-match,if-range,"
    "if-unmodified-since,last-modified,location,max-forwards,pragma,proxy-authenticate,"
    "proxy-authorization,range,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,"
    "user-agent,vary,via,warning,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,"
    "public,set-cookie,keep-alive,origin,";
static const char dictionary_text[] =
    "100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505"
    "203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request"
    "401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented"
    "503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 "
    "Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,"
    "application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age="
    "gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.";

void spdy_headers_dictionary(struct buf *out)
{
    for (const char *word = dictionary_words; *word;) {
        size_t len = strcspn(word, ",");
        buf_append(out, &(uint32_t){htonl((uint32_t)len)}, 4);
        buf_append(out, word, len);
        word += len + 1;
    }
    buf_puts(out, dictionary_text);
}

struct spdy_headers *spdy_headers_new(void)
{
    struct spdy_headers *headers = mem_alloc(1, sizeof(*headers));
    cleanup_buf struct buf dictionary = BUF_INIT;
    spdy_headers_dictionary(&dictionary);
    check(inflateInit(&headers->in) == Z_OK);
    check(deflateInit2(&headers->out, Z_BEST_SPEED, Z_DEFLATED, DEFLATE_WINDOW_BITS,
                       DEFLATE_MEMORY_LEVEL, Z_DEFAULT_STRATEGY) == Z_OK);
    check(deflateSetDictionary(&headers->out, (Bytef *)dictionary.data, (uInt)dictionary.len) ==
          Z_OK);
    return headers;
}

void spdy_headers_free(struct spdy_headers *headers)
{
    if (!headers)
        return;
    inflateEnd(&headers->in);
    deflateEnd(&headers->out);
    free(headers);
}

void spdy_headers_write_empty(struct spdy_headers *headers, struct buf *out)
{
    static const unsigned char count[4] = {0};
    unsigned char block[EMPTY_BLOCK_MAX];
    z_stream *z = &headers->out;
    z->next_in = count;
    z->avail_in = sizeof(count);
    z->next_out = block;
    z->avail_out = sizeof(block);
    check(deflate(z, Z_SYNC_FLUSH) == Z_OK && z->avail_out > 0);
    buf_append(out, block, sizeof(block) - z->avail_out);
}

/* --- reading ---------------------------------------------------------------------------------- */

struct span {
    const char *data;
    size_t len;
};

static bool take_number(struct span *rest, uint32_t *ret)
{
    if (rest->len < sizeof(*ret))
        return false;
    memcpy(ret, rest->data, sizeof(*ret));
    *ret = ntohl(*ret);
    *rest = (struct span){rest->data + sizeof(*ret), rest->len - sizeof(*ret)};
    return true;
}

static bool take_string(struct span *rest, struct span *ret)
{
    uint32_t len;
    if (!take_number(rest, &len) || len > rest->len)
        return false;
    *ret = (struct span){rest->data, len};
    *rest = (struct span){rest->data + len, rest->len - len};
    return true;
}

static bool is_name(struct span name, const char *wanted)
{
    return name.len == strlen(wanted) && strncasecmp(name.data, wanted, name.len) == 0;
}

static int parse(struct span rest, struct mux_headers *ret, struct err *err)
{
    struct mux_headers found = {0};
    uint32_t count;
    bool ok = take_number(&rest, &count);
    for (uint32_t i = 0; ok && i < count; i++) {
        struct span name, value;
        if (!(ok = take_string(&rest, &name) && take_string(&rest, &value)))
            break;
        char *to = is_name(name, "streamtype")  ? found.type
                   : is_name(name, "port")      ? found.port
                   : is_name(name, "requestid") ? found.request_id
                                                : NULL;
        if (!to)
            continue;
        if (value.len >= MUX_VALUE_MAX)
            return err_set(err, ERR_TOOBIG, "SPDY header '%.*s' is too long", (int)name.len,
                           name.data);
        memcpy(to, value.data, value.len); /* a 0 separates values, so the first one counts */
        to[value.len] = '\0';
    }
    if (!ok || rest.len > 0)
        return err_set(err, ERR_INVALID, "invalid SPDY header block");
    *ret = found;
    return 0;
}

int spdy_headers_read(struct spdy_headers *headers, const void *block, size_t len,
                      struct mux_headers *ret, struct err *err)
{
    unsigned char plain[SPDY_CONTROL_MAX + 1];
    z_stream *z = &headers->in;
    z->next_in = block;
    z->avail_in = (uInt)len;
    z->next_out = plain;
    z->avail_out = sizeof(plain);
    int rv = inflate(z, Z_SYNC_FLUSH);
    if (rv == Z_NEED_DICT) {
        cleanup_buf struct buf dictionary = BUF_INIT;
        spdy_headers_dictionary(&dictionary);
        if ((rv = inflateSetDictionary(z, (Bytef *)dictionary.data, (uInt)dictionary.len)) == Z_OK)
            rv = inflate(z, Z_SYNC_FLUSH);
    }
    if (z->avail_out == 0)
        return err_set(err, ERR_TOOBIG, "SPDY headers are larger than %d bytes", SPDY_CONTROL_MAX);
    if (rv != Z_OK || z->avail_in > 0)
        return err_set(err, ERR_INVALID, "cannot decompress SPDY headers");
    return parse((struct span){(char *)plain, sizeof(plain) - z->avail_out}, ret, err);
}
