/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/ssh.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/hostport.h"
#include "cli/machine/script.h"
#include "cli/text/secret_input.h"

#include <ctype.h>
#include <errno.h>
#include <netinet/in.h>
#include <unistd.h>

enum {
    SSH_FAILED = 255, /* ssh's own status */
    COMMAND_NOT_FOUND = 127,
    ARGUMENTS_MAX = 40,
    HOST_MAX = 255,
    FILE_MAX = 1 << 29,
    PASSWORD_MAX = 1024,
    PASSWORD_TRIES = 3,
};

/* What follows the user in [USER@]HOST[:PORT]. */
static const char *without_user(const char *host)
{
    const char *at = strrchr(host, '@');
    return at ? at + 1 : host;
}

int ssh_check_host(const char *host, struct err *err)
{
    char name[HOSTPORT_HOST_MAX];
    const char *rest = without_user(host);
    hostport_host(rest, name);
    bool good = *name && *name != '-' && *host != '-' && *host != '@' && strlen(host) <= HOST_MAX &&
                hostport_port(rest) >= 0;
    for (const char *c = host; c < rest; c++)
        good &= isalnum((unsigned char)*c) || strchr("@.-_", *c);
    for (const char *c = name; *c; c++)
        good &= isalnum((unsigned char)*c) || strchr(".-_:", *c);
    return good ? 0
                : err_set(
                      err, ERR_INVALID,
                      "invalid host '%.80s': expected [USER@]HOST[:PORT], such as root@192.0.2.1",
                      host);
}

static void append(const char **argv, const char *const *words)
{
    while (*argv)
        argv++;
    while (*words)
        *argv++ = *words++;
}

/* Say in one line what ssh says in many. */
static int explain(const struct machine *m, const char *said, struct err *err)
{
    if (strstr(said, "IDENTIFICATION HAS CHANGED"))
        return err_set(err, ERR_CONFLICT,
                       "the host key has changed; if the machine was reinstalled, remove the old "
                       "key with 'ssh-keygen -R HOST'");
    if (strstr(said, "Host key verification failed"))
        return err_set(err, ERR_DENIED, "unknown host key: verify it once with 'ssh %.100s'",
                       m->host);
    if (strstr(said, "Permission denied (") || strstr(said, "Too many authentication failures"))
        return err_set(err, ERR_DENIED,
                       "none of your ssh keys was accepted: check the user, specify a key with -i, "
                       "or run 'ssh-copy-id %.100s'",
                       m->host);
    err->code = ERR_UNAVAILABLE;
    return err_wrap(err, m->connected ? "connection lost" : "the machine is not responding");
}

/* Of two values for an option ssh takes the first, so @first goes over ours. */
static int run(struct machine *m, const char *const *first, const char *command,
               struct subprocess *child, struct err *err)
{
    const struct fleet_options *o = &m->fleet->options;
    const char *argv[ARGUMENTS_MAX] = {"ssh"}, *rest = without_user(m->host);
    char name[HOSTPORT_HOST_MAX];
    cleanup_free char *host =
        str_printf("%.*s%s", (int)(rest - m->host), m->host, hostport_host(rest, name));
    cleanup_free char *port =
        hostport_port(rest) > 0 ? str_printf("%d", hostport_port(rest)) : NULL;
    if (ssh_check_host(m->host, err) < 0)
        return err->code;
    append(argv, first);
    append(argv,
           LIST("-T", "-a", "-x", "-S", m->control, "-oControlMaster=auto", "-oControlPersist=2h",
                "-oBatchMode=yes", "-oConnectTimeout=15", "-oServerAliveInterval=15",
                "-oRemoteCommand=none", "-oClearAllForwardings=yes"));
    if (o->config)
        append(argv, LIST("-F", o->config));
    if (o->identity)
        append(argv, LIST("-i", o->identity));
    if (port)
        append(argv, LIST("-p", port));
    append(argv, LIST("--", host, command));
    child->argv = argv;
    int rv = subprocess_run(child, err);
    if (rv == 0) {
        script_drop_greeting(&child->errors);
        rv = script_outcome(child, &m->notes, err);
    }
    child->argv = NULL;
    return child->status == SSH_FAILED ? explain(m, str_or_empty(child->errors.data), err) : rv;
}

/* With -k sudo always reads the password, so it never reaches the command. */
static const char *become_root(const struct machine *m, struct buf *input)
{
    if (m->password)
        buf_printf(input, "%s\n", m->password);
    return m->password ? "sudo -k -S -p '' " : m->sudo ? "sudo -n " : "";
}

static int exchange(struct machine *m, const char *const *step, const char *file, const void *data,
                    size_t len, struct buf *out, struct err *err)
{
    cleanup_subprocess struct subprocess child = {0};
    const char *sudo = become_root(m, &child.input);
    cleanup_free char *reader = script_remote(step, &child.input);
    cleanup_free char *command = str_printf("%s%s", sudo, reader);
    if (len > 0)
        buf_append(&child.input, data, len);
    if ((file && file_read(file, FILE_MAX, &child.input, err) < 0) ||
        run(m, LIST(NULL), command, &child, err) < 0)
        return err->code;
    if (!script_drop_greeting(&child.out))
        return err_set(err, ERR_UNSUPPORTED,
                       "this user's shell does not run commands from ssh: check its startup files, "
                       "such as .bashrc, and any forced command in authorized_keys");
    if (out)
        buf_puts(out, str_or_empty(child.out.data));
    return 0;
}

int ssh_exchange(struct machine *m, const char *const *step, const char *file, struct buf *out,
                 struct err *err)
{
    return exchange(m, step, file, NULL, 0, out, err);
}

int ssh_send(struct machine *m, const char *const *step, const void *data, size_t len,
             struct err *err)
{
    return exchange(m, step, NULL, data, len, NULL, err);
}

int ssh_step(struct machine *m, const char *const *step, struct err *err)
{
    return ssh_exchange(m, step, NULL, NULL, err);
}

int ssh_probe(struct machine *m, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (ssh_exchange(m, LIST("probe"), NULL, &out, err) < 0)
        return err->code;
    machine_facts_cleanup(&m->facts);
    for (size_t i = 0; i < machine_facts_type.fields_n; i++) {
        const struct field *f = &machine_facts_type.fields[i];
        *(char **)(void *)((char *)&m->facts + f->offset) = script_value(&out, f->name);
    }
    if (!str_equal(m->facts.system, "Linux"))
        return err_set(err, ERR_UNSUPPORTED,
                       "the machine is not running Linux, or this user has no shell on it");
    return 0;
}

/* --- logging in ------------------------------------------------------------------------------- */

static int try_sudo(struct machine *m, struct err *err)
{
    cleanup_subprocess struct subprocess child = {0};
    cleanup_free char *command =
        str_printf("env LC_ALL=C %ssh -c true", become_root(m, &child.input));
    if (run(m, LIST(NULL), command, &child, err) == 0)
        return 0;
    if (err->code == ERR_FAILED && child.status == COMMAND_NOT_FOUND)
        return err_set(err, ERR_FAILED,
                       "the user is not root, and sudo is not installed: log in as root");
    /* sudo and sudo-rs word their refusals differently, so any refusal is worth one password. */
    const char *said = str_or_empty(child.errors.data);
    bool about_password = strcasestr(said, "password") || strcasestr(said, "authenticat");
    if (err->code == ERR_FAILED && about_password)
        return err_set(err, ERR_DENIED,
                       m->password
                           ? "sudo rejected the password"
                           : "sudo requires a password: run this in a terminal, or log in as root");
    if (err->code == ERR_FAILED && !m->password)
        err->code = ERR_DENIED;
    return err_wrap(err, "the user is not root, and sudo failed");
}

/* One command may connect to a host twice, for a tunnel and for its work, and asks only once. */
static int ask_sudo(struct machine *m, struct err *err)
{
    static struct pair known[FLEET_MAX];
    static size_t known_n;
    m->password = str_copy(pair_get(known, known_n, m->host));
    if (m->password)
        return try_sudo(m, err);
    cleanup_free char *prompt = str_printf("Password for sudo on %s", m->host);
    int rv = ERR_DENIED;
    for (int i = 0; i < PASSWORD_TRIES && rv == ERR_DENIED; i++) {
        secret_free(steal(&m->password));
        rv = secret_read(prompt, PASSWORD_MAX, &m->password, err);
        if (rv == 0)
            rv = try_sudo(m, err);
    }
    if (rv == 0 && known_n < FLEET_MAX)
        known[known_n++] = (struct pair){str_copy(m->host), str_copy(m->password)};
    return rv;
}

static int log_in(struct machine *m, bool ask, struct err *err)
{
    cleanup_subprocess struct subprocess child = {0};
    if (run(m, LIST(ask ? "-oBatchMode=no" : NULL),
            "sh -c 'set -- $SSH_CONNECTION; echo; echo address=$3; echo user=$(id -u)'", &child,
            err) < 0)
        return child.status > 0 && child.status != SSH_FAILED
                   ? err_wrap(err, "this user cannot run commands on the machine")
                   : err->code;
    cleanup_free char *user = script_value(&child.out, "user");
    free(m->address);
    m->address = script_value(&child.out, "address");
    m->sudo = !str_equal(user, "0");
    int rv = m->sudo ? try_sudo(m, err) : 0;
    if (rv == ERR_DENIED && ask)
        rv = ask_sudo(m, err);
    if (rv < 0 || ssh_probe(m, err) < 0)
        return err->code;
    m->connected = true;
    machine_say(m, "connected");
    return 0;
}

static int connect_silently(struct machine *m, void *arg, struct err *err)
{
    (void)arg;
    if (m->connected)
        return 0;
    machine_say(m, "connecting");
    int rv = log_in(m, false, err);
    return rv == ERR_DENIED && isatty(STDIN_FILENO) ? 0 : rv;
}

static int connect_asking(struct machine *m, void *arg, struct err *err)
{
    (void)arg;
    if (m->connected)
        return 0;
    progress_clear(&m->fleet->progress);
    return log_in(m, true, err);
}

void ssh_connect(struct fleet *fleet)
{
    fleet_each(fleet, connect_silently, NULL);
    for (size_t i = 0; i < fleet->n; i++)
        machine_do(fleet->machines[i], connect_asking, NULL);
}

void ssh_disconnect(struct machine *m)
{
    cleanup_subprocess struct subprocess child = {0};
    struct err ignored; /* it was closed already */
    run(m, LIST("-O", "exit"), NULL, &child, &ignored);
    /* The old connection removes its socket a moment later, so the next one gets another. */
    char *control = str_printf("%s+", m->control);
    free(m->control);
    m->control = control;
}

/* --- the way to a node's port ----------------------------------------------------------------- */

char *ssh_direct_name(struct machine *m)
{
    static const char key[] = "\nhostname ";
    cleanup_subprocess struct subprocess child = {0};
    struct err ignored;
    if (run(m, LIST("-G"), NULL, &child, &ignored) < 0)
        return NULL;
    const char *config = str_or_empty(child.out.data), *at = strstr(config, key);
    if (!at || strstr(config, "\nproxyjump ") || strstr(config, "\nproxycommand "))
        return NULL;
    at += strlen(key);
    return str_printf("%.*s", (int)strcspn(at, "\n"), at);
}

int ssh_forward(struct machine *m, const char *target, char **ret, struct err *err)
{
    cleanup_subprocess struct subprocess child = {0};
    struct sockaddr_in unused = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(unused);
    cleanup_close int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&unused, len) < 0 ||
        getsockname(fd, (struct sockaddr *)&unused, &len) < 0)
        return err_errno(err, errno, "find a free port");
    close(steal_fd(&fd));
    cleanup_free char *ours = str_printf("127.0.0.1:%d", ntohs(unused.sin_port));
    cleanup_free char *way = str_printf("%s:%s", ours, target);
    if (run(m, LIST("-oClearAllForwardings=no", "-O", "forward", "-L", way), NULL, &child, err) < 0)
        return err->code;
    *ret = steal(&ours);
    return 0;
}
