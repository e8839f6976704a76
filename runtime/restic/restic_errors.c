/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_errors.h"

#include "base/base.h"
#include "base/reason.h"

/* The first row whose phrases are all in a line, in any case. Paths are those of the sandbox. */
static const struct {
    enum restic_fault fault;
    const char *phrase, *also;
} phrases[] = {
    {RESTIC_FAULT_LOCAL_FULL, "no space left", " /restore/"},
    {RESTIC_FAULT_LOCAL_FULL, "no space left", " /tmp/"},
    {RESTIC_FAULT_LOCAL_FULL, "no space left", " /cache/"},
    {RESTIC_FAULT_LOCAL_FULL, "no space left", " /dev/stdout"},
    {RESTIC_FAULT_LOCAL_FULL, "quota exceeded", " /restore/"},
    {RESTIC_FAULT_OTHER, " /restore/", ""},
    {RESTIC_FAULT_OTHER, " /dev/stdout", ""},
    {RESTIC_FAULT_NO_ENTRY, "cannot dump file", "not found in snapshot"},
    {RESTIC_FAULT_NO_ENTRY, "cannot dump file", "should be a"},
    {RESTIC_FAULT_DAMAGED, "not found in index", ""},
    {RESTIC_FAULT_FULL, "no space left", ""},
    {RESTIC_FAULT_FULL, "quota", "exceed"},
    {RESTIC_FAULT_FULL, "cap exceeded", ""},
    {RESTIC_FAULT_FULL, "minimum free d", ""},
    {RESTIC_FAULT_FULL, "insufficient storage", ""},
    {RESTIC_FAULT_FULL, "Save(", "SSH_FX_FAILURE"},
    {RESTIC_FAULT_CLOCK, "request time and the", ""},
    {RESTIC_FAULT_CERTIFICATE, "x509:", ""},
    {RESTIC_FAULT_HOST_KEY, "host key verification failed", ""},
    {RESTIC_FAULT_DENIED, "permission denied", ""},
    {RESTIC_FAULT_DENIED, "access denied", ""},
    {RESTIC_FAULT_DENIED, "access key id", ""},
    {RESTIC_FAULT_DENIED, "request signature", ""},
    {RESTIC_FAULT_DENIED, "authorization header", ""},
    {RESTIC_FAULT_DENIED, "forbidden", ""},
    {RESTIC_FAULT_DENIED, "unauthorized", ""},
    {RESTIC_FAULT_DENIED, "read-only file system", ""},
    {RESTIC_FAULT_UNREACHABLE, "dial tcp", ""},
    {RESTIC_FAULT_UNREACHABLE, "read tcp", ""},
    {RESTIC_FAULT_UNREACHABLE, "write tcp", ""},
    {RESTIC_FAULT_UNREACHABLE, "\"http", "\": "}, /* any failure of Go's HTTP client */
    {RESTIC_FAULT_UNREACHABLE, "subprocess ssh:", ""},
    {RESTIC_FAULT_UNREACHABLE, "ssh command exited", ""},
    {RESTIC_FAULT_UNREACHABLE, "connection lost", ""},
    {RESTIC_FAULT_UNREACHABLE, "unable to start the sftp session", ""},
    {RESTIC_FAULT_UNREACHABLE, "request timeout", ""},
    {RESTIC_FAULT_UNREACHABLE, "service unavailable", ""},
    {RESTIC_FAULT_UNREACHABLE, "bad gateway", ""},
    {RESTIC_FAULT_UNREACHABLE, "gateway timeout", ""},
    {RESTIC_FAULT_UNREACHABLE, "internal error", "try again"},
    {RESTIC_FAULT_UNREACHABLE, "/repository", "input/output error"},
    {RESTIC_FAULT_UNREACHABLE, "stale", "file handle"},
    {RESTIC_FAULT_UNREACHABLE, "host is down", ""},
    {RESTIC_FAULT_UNREACHABLE, "is not connected", ""},
    {RESTIC_FAULT_LOCKED, "already locked", ""},
    {RESTIC_FAULT_WRONG_KEY, "wrong password", ""},
    {RESTIC_FAULT_NO_REPOSITORY, "repository does not exist", ""},
    {RESTIC_FAULT_NO_REPOSITORY, "unable to open config file", "does not exist"},
    {RESTIC_FAULT_NO_REPOSITORY, "unable to open config file", "no such file"},
    {RESTIC_FAULT_NO_REPOSITORY, "bucket does not exist", ""},
    {RESTIC_FAULT_NO_SNAPSHOT, "no matching ID found", ""},
    {RESTIC_FAULT_NO_SNAPSHOT, "failed to load snapshot", "does not exist"},
    {RESTIC_FAULT_NO_SNAPSHOT, "failed to load snapshot", "no such file"},
    {RESTIC_FAULT_DAMAGED, "ciphertext verification failed", ""},
    {RESTIC_FAULT_DAMAGED, "nonce is invalid", ""}, /* zeros */
    {RESTIC_FAULT_DAMAGED, "invalid data returned", ""},
    {RESTIC_FAULT_DAMAGED, "wrong data returned", ""},
    {RESTIC_FAULT_DAMAGED, "pack ID does not match", ""},
    {RESTIC_FAULT_DAMAGED, "unexpected file size", ""},
    {RESTIC_FAULT_DAMAGED, "pack ", " errors: "},
    {RESTIC_FAULT_DAMAGED, "pack ", ": does not exist"},
    {RESTIC_FAULT_DAMAGED, "Load(<data/", "does not exist"},
    {RESTIC_FAULT_DAMAGED, "Load(<data/", "no such file"},
    {RESTIC_FAULT_DAMAGED, "file is too short", ""},
    {RESTIC_FAULT_DAMAGED, "not found in repository", ""},
    {RESTIC_FAULT_DAMAGED, "not found in the index", ""},
    {RESTIC_FAULT_DAMAGED, "unknown blob", ""},
    {RESTIC_FAULT_DAMAGED, "integrity check failed", ""},
    {RESTIC_FAULT_DAMAGED, "missing from the repository", ""},
    {RESTIC_FAULT_DAMAGED, "does not match real size", ""},
    {RESTIC_FAULT_DAMAGED, "repository contains errors", ""},
    {RESTIC_FAULT_DAMAGED, "LoadIndex returned errors", ""},
    {RESTIC_FAULT_OTHER, "could not load snapshot", ""},
    {RESTIC_FAULT_OTHER, "unable to remove", ""},
};

static const struct {
    int code, reason;
    const char *problem; /* after "backup target URL" */
    const char *remedy;  /* NULL: what restic said follows */
} meanings[] = {
    [RESTIC_FAULT_NO_ENTRY] = {ERR_NOTFOUND, REASON_NONE, "has no such file in that backup",
                               "list its files with 'wherry backup files'"},
    [RESTIC_FAULT_NO_SNAPSHOT] = {ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, "no longer has that backup",
                                  "see 'wherry backup ls'"},
    [RESTIC_FAULT_DAMAGED] = {ERR_CORRUPT, REASON_BACKUP_DAMAGED, "has damaged or missing data",
                              NULL},
    [RESTIC_FAULT_NO_REPOSITORY] = {ERR_NOTFOUND, REASON_NO_REPOSITORY, "has no repository",
                                    "check the URL, and that the server's disk is mounted"},
    [RESTIC_FAULT_WRONG_KEY] = {ERR_DENIED, REASON_WRONG_RECOVERY_KEY,
                                "does not open with this recovery key",
                                "use the key from when the target was first set"},
    [RESTIC_FAULT_LOCKED] = {ERR_BUSY, REASON_TARGET_LOCKED, "is locked until another restic ends",
                             NULL},
    [RESTIC_FAULT_UNREACHABLE] = {ERR_UNAVAILABLE, REASON_TARGET_UNREACHABLE, "is unreachable",
                                  NULL},
    [RESTIC_FAULT_DENIED] = {ERR_DENIED, REASON_TARGET_DENIED,
                             "denied access; check the credentials and their permissions", NULL},
    [RESTIC_FAULT_LOCK_GONE] = {ERR_CONFLICT, REASON_TARGET_LOCKED,
                                "lists a lock that cannot be read", NULL},
    [RESTIC_FAULT_HOST_KEY] =
        {ERR_DENIED, REASON_TARGET_DENIED, "has an unknown SSH host key",
         "if it was changed on purpose, set the target again with --known-hosts"},
    [RESTIC_FAULT_CERTIFICATE] = {ERR_DENIED, REASON_TARGET_DENIED,
                                  "has an untrusted certificate (see --s3-ca or --rest-ca)", NULL},
    [RESTIC_FAULT_CLOCK] = {ERR_DENIED, REASON_TARGET_DENIED, "refuses this node's time",
                            "correct the clock"},
    [RESTIC_FAULT_FULL] = {ERR_NOSPACE, REASON_TARGET_FULL, "is full",
                           "free some space there, then run 'wherry backup prune'"},
};

enum restic_fault restic_fault_of(const char *line)
{
    for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
        if (strcasestr(line, phrases[i].phrase) && strcasestr(line, phrases[i].also))
            return phrases[i].fault;
    return RESTIC_FAULT_NONE;
}

/* Go's errors end with their cause, so a long one keeps its end. */
static void keep_detail(char *detail, size_t size, const char *line)
{
    static const char *const leads[] = {
        "Fatal: ", "subprocess ssh: ", "unable to create lock in backend: "};
    for (size_t i = 0; i < ARRAY_SIZE(leads); i++)
        line += str_starts(line, leads[i]) ? strlen(leads[i]) : 0;
    while (strlen(line) >= size && strstr(line, ": "))
        line = strstr(line, ": ") + 2;
    str_fill(detail, size, line);
    for (char *c = detail; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = *c == '\r' ? '\0' : '?';
}

/* Go's "720ms", "1.5s" or "1m2.5s". */
static int64_t parse_wait_ms(const char *text)
{
    char *unit;
    double number = strtod(text, &unit);
    return (int64_t)(str_starts(unit, "ms") ? number
                     : *unit == 'm'         ? number * 60000
                                            : number * 1000);
}

void restic_errors_add(struct restic_errors *errors, const char *line)
{
    static const char retry_mark[] = " returned error, retrying after ";
    const char *retry = strstr(line, retry_mark);
    enum restic_fault fault = restic_fault_of(line);
    if (strstr(line, " operation successful after ")) {
        errors->retry_ms = 0;
    } else if (retry) {
        const char *cause = strstr(retry, ": ");
        errors->retry_ms = parse_wait_ms(retry + strlen(retry_mark)) + 1;
        if (fault == RESTIC_FAULT_DAMAGED && str_starts(line, "Load(<data/"))
            errors->retry_ms = INT64_MAX; /* 0.14 waits a minute for each missing pack */
        if (!fault && str_starts(line, "Load(<lock/"))
            fault = RESTIC_FAULT_LOCK_GONE; /* 0.14 would wait a minute for it to come back */
        errors->retried = fault ? fault : RESTIC_FAULT_UNREACHABLE;
        keep_detail(errors->retried_detail, sizeof(errors->retried_detail),
                    cause ? cause + 2 : line);
    } else if (fault > errors->fault ||
               (!errors->fault && (!*errors->detail || str_starts(line, "Fatal: ")))) {
        errors->fault = fault;
        keep_detail(errors->detail, sizeof(errors->detail), line);
    }
}

bool restic_errors_are_final(const struct restic_errors *errors, int64_t patience_ms)
{
    return errors->fault == RESTIC_FAULT_LOCAL_FULL || errors->retry_ms > patience_ms ||
           (errors->retry_ms > 0 && errors->retried >= RESTIC_FAULT_DENIED);
}

int restic_errors_explain(const struct restic_errors *errors, const char *url, struct err *err)
{
    enum {
        URL_SHOWN = 70
    };
    bool by_retry = errors->retry_ms > 0 &&
                    (errors->fault <= RESTIC_FAULT_OTHER || errors->retried >= RESTIC_FAULT_DENIED);
    enum restic_fault fault = by_retry ? errors->retried : errors->fault;
    const char *detail = by_retry ? errors->retried_detail : errors->detail;
    if (fault == RESTIC_FAULT_LOCAL_FULL)
        return err_set(err, ERR_NOSPACE, "this node's disk is full; free some space and try again");
    if (fault <= RESTIC_FAULT_OTHER)
        return err_set(err, ERR_FAILED, "restic failed: %s", detail);
    const char *remedy = meanings[fault].remedy;
    const char *cut = strlen(url) > URL_SHOWN ? "..." : "";
    size_t room = sizeof(err->msg) - strlen("backup target ... : ") - strnlen(url, URL_SHOWN) -
                  strlen(meanings[fault].problem);
    char fitting[sizeof(err->msg)];
    keep_detail(fitting, room, detail);
    return err_set_reason(err, meanings[fault].code, meanings[fault].reason, NULL,
                          "backup target %.*s%s %s%s%s", URL_SHOWN, url, cut,
                          meanings[fault].problem, remedy ? "; " : ": ", remedy ? remedy : fitting);
}
