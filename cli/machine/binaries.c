/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/binaries.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/os/system.h"
#include "cli/common/cli.h"
#include "cli/machine/script.h"
#include "cli/machine/ssh.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

enum {
    INDEX_MAX = 1 << 16,
    FREE_MIN_MIB = 300, /* programs, their packages, and the log with its reserve */
    PREFIX = sizeof("sha256:") - 1,
};

static const char *plain_architecture(const char *name)
{
    const char *variant;
    return architecture_of(name, &variant);
}

static int digest_path(const char *path, char out[DIGEST_TEXT], struct err *err)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %.150s", path) : digest_file_text(fd, out, err);
}

/* --- gathering -------------------------------------------------------------------------------- */

/* The three programs as they lie in @source. They say their version, so they are for this
 * machine's processor. */
static int offer_programs(const char *folder, const char *source, struct err *err)
{
    cleanup_free char *kit = str_printf("%s/kit", folder);
    cleanup_free char *program = str_printf("%s/wherry", source);
    cleanup_subprocess struct subprocess child = {.argv = LIST(program, "version")};
    struct utsname system;
    char version[64];
    uname(&system);
    if (subprocess_run(&child, err) < 0 ||
        sscanf(str_or_empty(child.out.data), "wherry %63s", version) != 1)
        return err_set(
            err, ERR_NOTFOUND,
            "found no wherry_*.deb, wherry-*.tar.xz or 'wherry' binary that runs on this machine");
    if (script_write_kit(kit, err) < 0 ||
        script_local(LIST("offer_programs", folder, source, plain_architecture(system.machine),
                          version, kit),
                     NULL, err) < 0)
        return err->code;
    return file_remove_tree(kit, err);
}

static int offer_file(const char *folder, const char *path, const char *sha256, struct err *err)
{
    char digest[DIGEST_TEXT];
    if (digest_path(path, digest, err) < 0)
        return err->code;
    if (sha256 && strcasecmp(sha256, digest) != 0 && strcasecmp(sha256, digest + PREFIX) != 0)
        return err_set(err, ERR_CORRUPT, "checksum %s does not match --sha256", digest + PREFIX);
    return script_local(LIST("offer_file", folder, path), NULL, err);
}

static int is_release(const struct dirent *entry)
{
    return fnmatch("wherry_*.deb", entry->d_name, 0) == 0 ||
           (fnmatch("wherry-*.tar.xz", entry->d_name, 0) == 0 &&
            !strstr(entry->d_name, "-darwin-"));
}

/* The digits and dots after "wherry_" or "wherry-". */
static char *version_of(const struct dirent *entry)
{
    const char *version = entry->d_name + strlen("wherry_");
    return str_printf("%.*s", (int)strspn(version, "0123456789."), version);
}

static int compare_versions(const struct dirent *a, const struct dirent *b)
{
    cleanup_free char *first = version_of(a);
    cleanup_free char *second = version_of(b);
    return strverscmp(first, second);
}

/* Of the releases in a folder only the newest counts. */
static int offer_folder(const char *folder, const char *source, struct err *err)
{
    cleanup_free struct dirent **entries = NULL;
    int n = scandir(source, &entries, is_release, alphasort), newest = 0, rv = 0;
    if (n <= 0)
        return offer_programs(folder, source, err);
    for (int i = 1; i < n; i++)
        if (compare_versions(entries[i], entries[newest]) > 0)
            newest = i;
    for (int i = 0; i < n && rv == 0; i++) {
        cleanup_free char *path = str_printf("%s/%s", source, entries[i]->d_name);
        cleanup_free char *vm =
            str_printf("%s/wherry-vm%s", source, entries[i]->d_name + strlen("wherry"));
        if (compare_versions(entries[i], entries[newest]) == 0 &&
            script_local(LIST("offer_file", folder, path, vm), NULL, err) < 0)
            rv = err_wrap(err, "%.60s", entries[i]->d_name);
    }
    for (int i = 0; i < n; i++)
        free(entries[i]);
    return rv;
}

static int offer_url(const char *folder, const struct programs_options *o, struct err *err)
{
    cleanup_free char *path = str_printf("%s/download", folder);
    if (!o->sha256)
        return err_set(err, ERR_INVALID, "a URL requires a checksum: add --sha256 HEX");
    if (script_local(LIST("download", o->from, path), NULL, err) < 0 ||
        offer_file(folder, path, o->sha256, err) < 0)
        return err->code;
    return file_remove_tree(path, err);
}

/* A client for another system is of no use to nodes, but knows the checksums of its release. */
static int offer_downloads(const char *folder, struct err *err)
{
    const struct system_download *d = system_downloads();
    if (!d->url)
        return err_set(err, ERR_NOTFOUND,
                       "this client has no binaries for Linux: add --from with an archive, a "
                       "package or their directory");
    for (; d->url; d++) {
        if (isatty(STDERR_FILENO))
            cli_warn("downloading %s", d->url);
        if (offer_url(folder, &(struct programs_options){d->url, d->sha256}, err) < 0)
            return err_wrap(err, "cannot get the binaries for Linux (--from takes a local copy)");
    }
    return 0;
}

static int offer(const char *folder, const struct programs_options *o, struct err *err)
{
    struct stat st;
    if (o->from && (str_starts(o->from, "https://") || str_starts(o->from, "http://")))
        return offer_url(folder, o, err);
    cleanup_free char *own = system_own_binary();
    cleanup_free char *path = realpath(o->from ? o->from : str_or_empty(own), NULL);
    if (!path || stat(path, &st) < 0)
        return err_errno(err, errno, "cannot read");
    if (o->from && !S_ISDIR(st.st_mode))
        return offer_file(folder, path, o->sha256, err);
    if (o->sha256)
        return err_set(err, ERR_INVALID, "--sha256 requires --from with a file or URL");
    return o->from ? offer_folder(folder, path, err) : offer_programs(folder, dirname(path), err);
}

int binaries_gather(const struct programs_options *options, const char *root, struct binaries *ret,
                    struct err *err)
{
    cleanup_free char *folder = str_printf("%s/programs", root);
    cleanup_free char *index = str_printf("%s/index", folder);
    if (file_mkdirs(folder, 0755, err) < 0 || file_write_fast(index, "", 0, 0644, err) < 0)
        return err->code;
    if (!options->from && !options->sha256 && !system_is_linux())
        return offer_downloads(folder, err) < 0 ? err->code : binaries_open(root, ret, err);
    if (offer(folder, options, err) < 0)
        return err_wrap(err, "%.100s",
                        options->from ? options->from : "the directory of this binary");
    return binaries_open(root, ret, err);
}

int binaries_open(const char *root, struct binaries *ret, struct err *err)
{
    cleanup_free char *path = str_printf("%s/programs/index", root);
    cleanup_buf struct buf index = BUF_INIT;
    struct binaries p = {.root = root};
    if (file_read(path, INDEX_MAX, &index, err) < 0)
        return err->code;
    for (char *rest = index.data; rest && *rest; p.n++) {
        if (p.n == OFFERS_MAX)
            return err_set(err, ERR_TOOBIG, "too many packages and archives (limit %d)",
                           OFFERS_MAX);
        struct offer *o = &p.offers[p.n];
        if (sscanf(strsep(&rest, "\n"), "%15s %15s %63s %31[0-9a-z.]", o->kind, o->architecture,
                   o->version, o->file) != 4)
            return err_set(err, ERR_CORRUPT,
                           "cannot determine the version and architecture of the binaries");
    }
    *ret = p;
    return 0;
}

/* --- sending ---------------------------------------------------------------------------------- */

static int send_offer(const struct binaries *p, const struct offer *o, struct machine *m,
                      struct err *err)
{
    cleanup_free char *path = str_printf("%s/programs/%s", p->root, o->file);
    cleanup_free char *vm = str_printf("%s.vm", path);
    cleanup_free char *packages = str_printf("%s/packages.tar", p->root);
    cleanup_buf struct buf out = BUF_INIT;
    char digest[DIGEST_TEXT];
    machine_say(m, "uploading Wherry %s", o->version);
    m->staged = o;
    if (digest_path(path, digest, err) < 0 || ssh_step(m, LIST("clean"), err) < 0 ||
        (*m->facts.apt && file_exists(packages) &&
         ssh_exchange(m, LIST("take_packages"), packages, NULL, err) < 0) ||
        (file_exists(vm) && ssh_exchange(m, LIST("take_vm"), vm, NULL, err) < 0) ||
        ssh_exchange(m, LIST("stage", o->kind, digest + PREFIX), path, &out, err) < 0)
        return err->code;
    m->current = str_ends(out.data, "same\n");
    return 0;
}

static int check_space(const struct machine *m, struct err *err)
{
    char *where;
    long mib = strtol(m->facts.free, &where, 10);
    if (where == m->facts.free || mib >= FREE_MIN_MIB)
        return 0;
    return err_set(err, ERR_NOSPACE,
                   "not enough disk space: %ld MiB free on%.100s, %d MiB required", mib, where,
                   FREE_MIN_MIB);
}

/* A download folder has a package for each release of Debian. */
static bool has_better(const struct binaries *p, const struct offer *o, const struct machine *m)
{
    if (!strstr(o->version, "-deb") || str_ends(o->version, m->facts.apt))
        return false;
    for (size_t i = 0; i < p->n; i++)
        if (str_equal(p->offers[i].architecture, o->architecture) &&
            str_ends(p->offers[i].version, m->facts.apt))
            return true;
    return false;
}

int binaries_stage(const struct binaries *p, struct machine *m, struct err *err)
{
    static const char *const kinds[] = {"package", "archive"};
    const char *architecture = plain_architecture(m->facts.architecture);
    const char *only = *m->facts.kind ? m->facts.kind : *m->facts.apt ? NULL : "archive";
    bool runs = false;
    if (str_equal(only, "image"))
        return err_set(
            err, ERR_NOTFOUND,
            "the binaries are part of the machine's OS image, and cannot be replaced on their own");
    if (check_space(m, err) < 0)
        return err->code;
    for (size_t k = 0; k < ARRAY_SIZE(kinds); k++)
        for (const struct offer *o = p->offers; o < p->offers + p->n; o++) {
            if (!str_equal(o->kind, kinds[k]) ||
                !str_equal(plain_architecture(o->architecture), architecture))
                continue;
            runs = true;
            if ((!only || str_equal(only, o->kind)) && !has_better(p, o, m) &&
                send_offer(p, o, m, err) == 0)
                return 0;
        }
    if (m->staged)
        return err->code;
    if (!runs && !str_equal(architecture, "amd64") && !str_equal(architecture, "arm64"))
        return err_set(err, ERR_UNSUPPORTED,
                       "unsupported architecture %.20s: Wherry requires amd64 or arm64",
                       architecture);
    if (!runs)
        return err_set(err, ERR_UNSUPPORTED,
                       "the machine is %s, but the binaries are for %s: run 'make tarball ARCH=%s' "
                       "and add --from build",
                       architecture, p->offers[0].architecture, architecture);
    return err_set(
        err, ERR_NOTFOUND,
        "no suitable binaries were found, because %s: run 'make %s' and pass the result to --from",
        !*m->facts.kind              ? "the machine cannot install Debian packages"
        : str_equal(only, "package") ? "Wherry was installed there from a package"
                                     : "Wherry was installed there from an archive",
        str_equal(only, "package") ? "deb" : "tarball");
}

void binaries_clean(struct fleet *fleet)
{
    struct err ignored; /* the next run cleans up first */
    for (size_t i = 0; i < fleet->n; i++)
        if (fleet->machines[i]->staged)
            ssh_step(fleet->machines[i], LIST("clean"), &ignored);
}
