/* SPDX-License-Identifier: Apache-2.0 */
/* docker enable, disable and cert: how Docker's tools reach the cluster. */
#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"

#include <openssl/pem.h>

#define DOCKER_SOCKET "/var/run/docker.sock"

struct access_options {
    const char *path, *out, *role;
    struct arg_texts stacks;
    int64_t ttl_ms;
};

static int run_enable(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct access_options *o = options;
    cleanup_free char *path = str_copy(*str_or_empty(o->path) ? o->path : DOCKER_SOCKET);
    (void)words_n;
    (void)words;
    if (cli_call(cli, "docker.link", &(struct docker_link_request){path}, &(struct empty){0}, err) <
        0)
        return err->code;
    printf("Docker tools can now reach the cluster at %s. Try 'docker ps'.\n", path);
    printf("For 'docker build', set DOCKER_BUILDKIT=0: the cluster has no BuildKit.\n");
    return 0;
}

static int run_disable(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    (void)options;
    (void)words_n;
    (void)words;
    return cli_call(cli, "docker.link", &(struct docker_link_request){0}, &(struct empty){0}, err);
}

/* @pem is taken. */
static int write_pem(const char *folder, const char *name, BIO *pem, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    char *data;
    long len = BIO_get_mem_data(pem, &data);
    int rv = file_write(path, data, (size_t)len, 0600, err);
    BIO_free(pem);
    return rv;
}

/* It is self-signed and never expires (RFC 5280, 4.1.2.5): the node checks the token in it. */
static int write_identity(const char *folder, const char *token, struct err *err)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509 *cert = X509_new();
    BIO *cert_pem = BIO_new(BIO_s_mem()), *key_pem = BIO_new(BIO_s_mem());
    check(key && cert && cert_pem && key_pem);
    X509_NAME *name = X509_get_subject_name(cert);
    check(X509_NAME_add_entry_by_NID(name, NID_description, MBSTRING_ASC,
                                     (const unsigned char *)token, -1, -1, 0));
    check(X509_set_version(cert, X509_VERSION_3) && X509_set_issuer_name(cert, name));
    check(ASN1_INTEGER_set(X509_get_serialNumber(cert), 1));
    check(X509_gmtime_adj(X509_getm_notBefore(cert), 0));
    check(ASN1_TIME_set_string(X509_getm_notAfter(cert), "99991231235959Z"));
    check(X509_set_pubkey(cert, key) && X509_sign(cert, key, EVP_sha256()));
    check(PEM_write_bio_X509(cert_pem, cert));
    check(PEM_write_bio_PrivateKey(key_pem, key, NULL, NULL, 0, NULL, NULL));
    X509_free(cert);
    EVP_PKEY_free(key);
    int rv = write_pem(folder, "key.pem", key_pem, err);
    return write_pem(folder, "cert.pem", cert_pem, err) < 0 ? err->code : rv;
}

static int make_folder(const char *folder, struct err *err)
{
    static const char *const names[] = {"ca.pem", "cert.pem", "key.pem"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        cleanup_free char *path = str_printf("%s/%s", folder, names[i]);
        if (file_exists(path))
            return err_set(err, ERR_EXISTS,
                           "%.150s already exists: choose another directory with --out", path);
    }
    return file_mkdirs(folder, 0700, err);
}

static int run_cert(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct access_options *o = options;
    const char *folder = o->out ? o->out : words[0];
    cleanup_of(docker_access) struct docker_access access = {0};
    cleanup_of(token_reply) struct token_reply token = {0};
    struct token_request request = {.kind = TOKEN_CALL,
                                    .name = words[0],
                                    .ttl_ms = o->ttl_ms,
                                    .stacks = (char **)(uintptr_t)o->stacks.items,
                                    .stacks_n = o->stacks.n};
    (void)words_n;
    while (token_role_names[request.role] && !str_equal(token_role_names[request.role], o->role))
        request.role++;
    if (!token_role_names[request.role])
        return err_set(err, ERR_INVALID, "--role must be admin, deployer or viewer");
    if (cli_call(cli, "docker.inspect", &(struct empty){0}, &access, err) < 0 ||
        make_folder(folder, err) < 0 || cli_call(cli, "token.create", &request, &token, err) < 0)
        return err->code;
    if (write_pem(folder, "ca.pem", BIO_new_mem_buf(str_or_empty(access.ca), -1), err) < 0 ||
        write_identity(folder, str_or_empty(token.token), err) < 0)
        return err_wrap(err, "created token %s, but could not write its files", words[0]);
    if (!*str_or_empty(access.address))
        cli_warn("this node does not serve the Docker API over TLS: start it with --docker-tls "
                 "0.0.0.0:2376");
    cleanup_free char *whole = realpath(folder, NULL);
    printf("Keep both cert.pem and key.pem secret. To revoke them, run 'wherry token rm %s'.\n\n"
           "  export DOCKER_HOST=tcp://%s DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH='%s'\n",
           words[0], *str_or_empty(access.address) ? access.address : "NODE:2376",
           whole ? whole : folder);
    return 0;
}

static const struct command enable = {
    .name = "enable",
    .usage = "[--path PATH]",
    .summary = "serve the Docker API at " DOCKER_SOCKET " on this node",
    .details = "Link Docker's socket path to this node's Docker API socket, now and after every\n"
               "reboot. An existing socket is left untouched.",
    .examples = "  wherry docker enable\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct access_options, ARG_TEXT, path, 0, "path", "PATH",
                       "create the link at this path instead"),
            ARG_END,
        },
    .options_size = sizeof(struct access_options),
    .run = run_enable,
};

static const struct command disable = {
    .name = "disable",
    .usage = "",
    .summary = "remove the link created by 'enable'",
    .examples = "  wherry docker disable\n",
    .run = run_disable,
};

static const struct command cert = {
    .name = "cert",
    .usage = "--role ROLE [--out FOLDER] NAME",
    .summary = "create a client certificate for remote Docker tools",
    .details = "Write ca.pem, cert.pem and key.pem, which work with every node started with\n"
               "--docker-tls. The certificate contains a new token called NAME and has that\n"
               "token's permissions.",
    .examples = "  wherry docker cert --role admin laptop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct access_options, ARG_TEXT, role, 0, "role", "ROLE",
                       "admin, deployer or viewer"),
            ARG_OPTION(struct access_options, ARG_TEXTS, stacks, 0, "stack", "STACK",
                       "limit access to this stack (repeatable)"),
            ARG_OPTION(struct access_options, ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                       "how long the certificate is valid (default: forever)"),
            ARG_OPTION(struct access_options, ARG_TEXT, out, 0, "out", "FOLDER",
                       "output directory (default ./NAME)"),
            ARG_END,
        },
    .options_size = sizeof(struct access_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_cert,
};

const struct command command_docker = {
    .name = "docker",
    .usage = "",
    .summary = "use Docker tools with the cluster",
    .details = "Every node serves the Docker API at docker.sock in its runtime directory.",
    .examples = "  wherry docker enable\n",
    .subcommands = (const struct command *const[]){&enable, &disable, &cert, NULL},
};
