/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/lego.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/os/process.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/dns_credentials.h"
#include "node/network/acme/dns_provider.h"
#include "node/network/acme/lego_dialect.h"
#include "runtime/restic/restic_sandbox.h"
#include "runtime/runtime.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/pem.h>
#include <unistd.h>

enum {
    RUN_MS = 30 * 60000, /* some providers take a quarter of an hour to publish a record */
    TURN_POLL_MS = 200,
    OUTPUT_MAX = 1 << 20, /* bytes of the pipe, which is read when lego has exited */
    LOGGED_MAX = 600,
    VERSION_MS = 60000,
};

static atomic_flag running = ATOMIC_FLAG_INIT;

static const char *find_program(void)
{
    static const char *const places[] = {"/usr/local/bin/lego", "/usr/bin/lego"};
    for (size_t i = 0; i < ARRAY_SIZE(places); i++)
        if (access(places[i], X_OK) == 0)
            return places[i];
    return NULL;
}

int lego_check_installed(struct err *err)
{
    if (find_program())
        return 0;
    return err_set(err, ERR_INVALID,
                   "providers other than cloudflare and rfc2136 require lego: run 'apt install "
                   "lego' on every node");
}

static int ask_dialect(enum lego_dialect *ret, struct err *err)
{
    const char *const argv[] = {str_or_empty(find_program()), "--version", NULL};
    cleanup_buf struct buf out = BUF_INIT;
    int status;
    if (process_run(argv, NULL, VERSION_MS, LOGGED_MAX, &out, &status, err) < 0)
        return err->code;
    *ret = lego_dialect_of(str_or_empty(out.data));
    return 0;
}

/* --- what it gets ----------------------------------------------------------------------------- */

/* Write what @bio holds to @path, and free it. */
static void put_pem(struct sandbox *box, const char *path, BIO *bio)
{
    char *text;
    check(BIO_write(bio, "", 1) == 1 && BIO_get_mem_data(bio, &text) > 0);
    sandbox_write(box, path, text);
    BIO_free(bio);
}

static void put_account(struct sandbox *box, const struct order *o, enum lego_dialect dialect,
                        const char *account)
{
    const char *ca = acme_url(&o->keys.issuer.acme) + strlen("https://");
    cleanup_free char *folder =
        str_printf("/lego/accounts/%.*s/" LEGO_ACCOUNT, (int)strcspn(ca, "/"), ca);
    for (char *colon; (colon = strchr(folder, ':'));)
        *colon = '_';
    cleanup_free char *json_path = str_printf("%s/account.json", folder);
    cleanup_free char *key_path = str_printf("%s/%s", folder, lego_dialect_key_file(dialect));
    cleanup_free char *text = lego_dialect_account(dialect, &o->keys.issuer.acme, account);
    sandbox_write(box, json_path, str_or_empty(text));
    BIO *in = BIO_new_mem_buf(o->keys.secrets.account_key, -1), *out = BIO_new(BIO_s_secmem());
    EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, NULL, NULL);
    /* lego 4 does not read PKCS #8. */
    check(key && PEM_write_bio_PrivateKey_traditional(out, key, NULL, NULL, 0, NULL, NULL) == 1);
    put_pem(box, key_path, out);
    EVP_PKEY_free(key);
    BIO_free(in);
}

static int put_request(struct sandbox *box, const struct order *o, const char *key, struct err *err)
{
    cleanup_buf struct buf der = BUF_INIT;
    if (site_cert_request(key, o->row.host, &der, err) < 0)
        return err->code;
    BIO *out = BIO_new(BIO_s_mem());
    check(PEM_write_bio(out, PEM_STRING_X509_REQ, "", (unsigned char *)der.data, (long)der.len) >
          0);
    put_pem(box, "/tmp/request.pem", out);
    return 0;
}

static void put_environment(struct sandbox *box, const struct order *o, bool follow_cname)
{
    const struct site_secrets *secrets = &o->keys.secrets;
    for (size_t i = 0; i < secrets->dns_credentials_n; i++) {
        const char *name = secrets->dns_credentials[i].key;
        sandbox_setenv(box, name, dns_credentials_get(secrets, name));
    }
    sandbox_setenv(box, "LEGO_DISABLE_CNAME_SUPPORT", follow_cname ? NULL : "true");
    if (!o->keys.issuer.acme.ca)
        return;
    sandbox_write(box, "/tmp/ca.pem", o->keys.issuer.acme.ca);
    sandbox_setenv(box, "LEGO_CA_CERTIFICATES", "/tmp/ca.pem");
}

/* --- running it ------------------------------------------------------------------------------- */

/* Returns its exit status, and appends what it printed to @said. */
static int run(struct sandbox *box, const struct order *o, enum lego_dialect dialect,
               struct buf *said, struct err *err)
{
    const char *argv[LEGO_ARGS_MAX];
    int ends[2];
    lego_dialect_command(dialect, &o->keys.issuer.acme, argv);
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0)
        return err_errno(err, errno, "start lego");
    cleanup_close int reader = ends[0], writer = ends[1];
    cleanup_close int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    fcntl(reader, F_SETPIPE_SZ, OUTPUT_MAX);
    pid_t pid = restic_sandbox_start(box, o->runtime, (char *const *)(uintptr_t)argv,
                                     (int[]){null, writer, writer},
                                     (struct sandbox_rights){.calls = SANDBOX_CALLS_INTERNET}, err);
    if (pid < 0)
        return pid;
    int rv =
        process_wait(&(struct process){.argv = argv}, pid,
                     &(struct process_limits){.timeout_ms = RUN_MS, .cancel = &o->cancel}, err);
    char piece[4096];
    for (ssize_t len; (len = read(reader, piece, sizeof(piece))) > 0;)
        buf_append(said, piece, (size_t)len);
    return rv;
}

/* Viewers see the problem, and lego's words may hold a token in a spelling that we do not know. */
static int explain(const struct order *o, int status, struct buf *said, struct err *err)
{
    static const char missing[] = "some credentials information are missing: ";
    const char *provider = dns_provider_of_lego(&o->keys.issuer.acme);
    buf_puts(said, "");
    dns_credentials_hide(&o->keys.secrets, said->data);
    buf_consume(said, said->len > LOGGED_MAX ? said->len - LOGGED_MAX : 0);
    log_warn("acme", "lego's output for %s: %s", o->row.host, said->data);
    const char *names = strstr(said->data, missing);
    if (names) {
        names += strlen(missing);
        return err_set(
            err, ERR_FAILED,
            "the ACME client lego needs settings that are missing from --dns-credentials: %.*s",
            (int)strspn(names, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_,"), names);
    }
    if (strstr(said->data, "unrecognized DNS provider"))
        return err_set(err, ERR_FAILED,
                       "the leader's lego has no DNS provider '%.40s': check the name, or install "
                       "a newer lego",
                       provider);
    /* Debian's build does not tell its version, so this cannot be checked before. */
    if (strstr(said->data, "flag provided but not defined: -profile"))
        return err_set(err, ERR_FAILED,
                       "an ACME profile requires lego 4.22 or newer: install it in /usr/local/bin "
                       "on every node");
    return err_set(err, ERR_FAILED, "lego exited with status %d; its output is in the leader's log",
                   status);
}

/* lego could have made it a link or a pipe. */
static int read_chain(const char *folder, struct buf *out, struct err *err)
{
    cleanup_free char *path = str_printf("%s/site.crt", folder);
    cleanup_close int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    char chain[CERTIFICATE_PEM_MAX];
    ssize_t len = fd < 0 ? -1 : read(fd, chain, sizeof(chain));
    if (len <= 0)
        return err_set(err, ERR_FAILED, "the ACME client lego succeeded, but wrote no certificate");
    buf_append(out, chain, (size_t)len);
    return 0;
}

static int order_in(const char *folder, const struct order *o, const struct lego_request *request,
                    struct buf *out, struct err *err)
{
    cleanup_sandbox struct sandbox box;
    cleanup_secret struct buf said = BUF_INIT;
    restic_sandbox_init(&box, "lego");
    box.host_name = "lego";
    sandbox_mount(&box, str_or_empty(find_program()), "/bin/lego", SANDBOX_EXECUTE);
    sandbox_mount(&box, folder, "/lego/certificates", SANDBOX_WRITE);
    /* With its own --dns.resolvers, it would still ask the machine's for the zone's servers. */
    sandbox_add_internet(&box, o->keys.issuer.acme.resolver);
    enum lego_dialect dialect = LEGO_4;
    if (ask_dialect(&dialect, err) < 0)
        return err_wrap(err, "lego");
    put_account(&box, o, dialect, request->account);
    put_environment(&box, o, request->follow_cname);
    if (put_request(&box, o, request->key, err) < 0)
        return err->code;
    int status = run(&box, o, dialect, &said, err);
    if (status < 0)
        return err_wrap(err, "lego");
    return status == 0 ? read_chain(folder, out, err) : explain(o, status, &said, err);
}

int lego_order(const struct order *order, const struct lego_request *request, struct buf *out,
               struct err *err)
{
    cleanup_free char *folder = str_printf("%s/lego", runtime_run_dir(order->runtime));
    if (lego_check_installed(err) < 0)
        return err->code;
    while (atomic_flag_test_and_set(&running))
        if (!order_sleep(order, TURN_POLL_MS))
            return err_set(err, ERR_CANCELED,
                           "the order was canceled before a certificate was issued");
    int rv = file_remove_tree(folder, err);
    if (rv == 0)
        rv = file_mkdirs(folder, 0700, err);
    if (rv == 0)
        rv = order_in(folder, order, request, out, err);
    file_remove_tree(folder, &(struct err){0});
    atomic_flag_clear(&running);
    return rv;
}
