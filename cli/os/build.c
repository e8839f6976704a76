/* SPDX-License-Identifier: Apache-2.0 */
/* os build and os base: check the request, gather the binaries, and run deploy/os/build.sh. */
#include "base/base.h"
#include "base/container/architecture.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "cli/machine/binaries.h"
#include "cli/machine/script.h"
#include "cli/os/kit.h"
#include "cli/os/os.h"
#include "cli/text/part_file.h"
#include "cli/text/units.h"
#include "store/node/node_os_image.h"

#include <ctype.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

enum {
    KERNEL_OPTIONS_MAX = 130, /* a boot entry, with our own options, must fit into one sector */
    MANIFEST_MAX = 1 << 16,
};

struct build_options {
    const char *output, *from, *cache, *tag, *kernel_options, *arch;
    struct programs_options programs;
};

static bool is_amd64(const char *name)
{
    const char *variant;
    return str_equal(architecture_of(name, &variant), "amd64");
}

static int check_words(const struct build_options *o, struct err *err)
{
    bool plain =
        !o->tag || (isalnum((unsigned char)*o->tag) && strlen(o->tag) <= OS_IMAGE_VERSION_MAX);
    for (const char *c = str_or_empty(o->tag); *c; c++)
        plain &= isalnum((unsigned char)*c) || strchr("._+~-", *c);
    if (!plain)
        return err_set(err, ERR_INVALID,
                       "invalid tag '%.70s': use at most %d letters, digits and ._+~-", o->tag,
                       OS_IMAGE_VERSION_MAX);
    plain = strlen(str_or_empty(o->kernel_options)) <= KERNEL_OPTIONS_MAX;
    for (const char *c = str_or_empty(o->kernel_options); *c; c++)
        plain &= isprint((unsigned char)*c) != 0;
    if (!plain)
        return err_set(err, ERR_INVALID,
                       "--kernel-options must be one line of at most %d ASCII characters",
                       KERNEL_OPTIONS_MAX);
    return 0;
}

static int check_request(const struct build_options *o, const char *example, struct err *err)
{
    struct utsname system;
    uname(&system);
    if (!*str_or_empty(o->output))
        return err_set(err, ERR_INVALID, "specify where to write the output, as in: -o %s",
                       example);
    if (o->arch && !is_amd64(o->arch))
        return err_set(err, ERR_UNSUPPORTED,
                       "unsupported architecture '%.20s': the OS image is only available for amd64",
                       o->arch);
    if (!is_amd64(system.machine))
        return err_set(err, ERR_UNSUPPORTED,
                       "the OS image is only available for amd64, and must be built on amd64");
    if (check_words(o, err) < 0)
        return err->code;
    if (geteuid() != 0)
        return err_set(err, ERR_DENIED, "installing Debian's packages requires root: use sudo");
    return kit_require((const struct kit_tool[]){{"mmdebstrap", "mmdebstrap"},
                                                 {"mkfs.erofs", "erofs-utils"},
                                                 {"mcopy", "mtools"},
                                                 {"mkfs.vfat", "dosfstools"},
                                                 {"sfdisk", "fdisk"},
                                                 {o->from ? "buildah" : NULL, "buildah"},
                                                 {0}},
                       err);
}

/* The tools' own output is the progress, so it all goes to stderr. The mount namespace takes their
 * mounts away with it, however the build ends. */
static int run_script(const struct scratch *scratch, const char *name,
                      const struct build_options *o, const char *binaries, struct err *err)
{
    cleanup_free char *script = str_printf("%s/kit/%s", scratch->path, name);
    cleanup_free char *reason_path = str_printf("%s/reason", scratch->path);
    cleanup_buf struct buf reason = BUF_INIT;
    struct process process = {.argv =
                                  LIST("unshare", "--mount", "sh", script, scratch->path, o->output,
                                       str_or_empty(o->cache), binaries, str_or_empty(o->from),
                                       str_or_empty(o->tag), str_or_empty(o->kernel_options)),
                              .stdio = (int[]){PROCESS_NULL, STDERR_FILENO, PROCESS_INHERIT},
                              .foreground = true};
    pid_t pid = process_start(&process, 0, err);
    int status = pid < 0 ? pid : process_wait(&process, pid, &(struct process_limits){0}, err);
    if (status <= 0)
        return status;
    if (file_read(reason_path, MANIFEST_MAX, &reason, err) < 0 || reason.len == 0)
        return err_set(err, ERR_FAILED, "the build failed: see the messages above");
    return err_set(err, ERR_FAILED, "%s", reason.data);
}

/* An archive runs on any release. Of the packages, the one for Debian 13 fits best. */
static int rank(const struct offer *offer)
{
    if (!is_amd64(offer->architecture))
        return 0;
    return str_equal(offer->kind, "archive") ? 3 : str_ends(offer->version, "-deb13") ? 2 : 1;
}

static int find_binaries(const struct build_options *o, const char *root, char **ret_path,
                         struct err *err)
{
    struct binaries binaries;
    const struct offer *best = NULL;
    if (binaries_gather(&o->programs, root, &binaries, err) < 0)
        return err->code;
    for (size_t i = 0; i < binaries.n; i++)
        if (rank(&binaries.offers[i]) > (best ? rank(best) : 0))
            best = &binaries.offers[i];
    if (!best)
        return err_set(err, ERR_UNSUPPORTED,
                       "found no Wherry binaries for amd64: specify them with --binaries");
    *ret_path = str_printf("%s/programs/%s", root, best->file);
    return 0;
}

static int print_result(struct cli *cli, const struct build_options *o, struct err *err)
{
    cleanup_free char *path = str_printf("%s/manifest", o->output);
    cleanup_buf struct buf manifest = BUF_INIT;
    char size[UNITS_TEXT];
    if (file_read(path, MANIFEST_MAX, &manifest, err) < 0)
        return err->code;
    cleanup_free char *built = script_value(&manifest, "BUILT");
    cleanup_free char *root_bytes = script_value(&manifest, "ROOT_SIZE");
    cleanup_of(os_build_result) struct os_build_result r = {
        .version = script_value(&manifest, "VERSION"),
        .wherry = script_value(&manifest, "WHERRY"),
        .architecture = script_value(&manifest, "ARCH"),
        .built_ms = strtoll(built, NULL, 10) * 1000,
        .root_bytes = strtoll(root_bytes, NULL, 10),
        .disk = str_printf("%s%sdisk.img", o->output, str_ends(o->output, "/") ? "" : "/")};
    if (cli->json)
        cli_print_json_one(cli, &os_build_result_type, &r);
    else
        printf("Built OS image %s, with a root of %s.\n\n"
               "  For a new node:     wherry machine os seed %s --name NAME\n"
               "  For existing ones:  wherry machine upgrade --from %s\n",
               r.version, units_size(r.root_bytes, size), r.disk, o->output);
    return 0;
}

static int run_build(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct build_options *o = options;
    cleanup_scratch struct scratch scratch = {0};
    cleanup_free char *binaries = NULL;
    (void)words_n;
    (void)words;
    if (o->programs.sha256 && !o->programs.from)
        return err_set(err, ERR_INVALID, "--sha256 requires --binaries");
    umask(022);
    if (check_request(o, "os/", err) < 0 || kit_unpack(&scratch, err) < 0 ||
        find_binaries(o, scratch.path, &binaries, err) < 0 ||
        run_script(&scratch, "build.sh", o, binaries, err) < 0)
        return err->code;
    return print_result(cli, o, err);
}

static int run_base(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct build_options *o = options;
    cleanup_scratch struct scratch scratch = {0};
    (void)cli;
    (void)words_n;
    (void)words;
    umask(022);
    if (check_request(o, "base.tar", err) < 0 || part_file_check_target(o->output, err) < 0 ||
        kit_unpack(&scratch, err) < 0 || run_script(&scratch, "export-base.sh", o, "", err) < 0)
        return err->code;
    printf("Wrote the base. To use it with Docker:\n\n  docker import %s wherry-os\n", o->output);
    return 0;
}

#define OPTION(...) ARG_OPTION(struct build_options, ARG_TEXT, __VA_ARGS__)
#define CACHE_OPTION                                                                               \
    OPTION(cache, 0, "cache", "DIR", "keep Debian's packages here, and reuse them for a day")

const struct command os_build = {
    .name = "build",
    .usage = "-o DIR [--from IMAGE] [OPTIONS]",
    .summary = "build a disk image, and the same system as an update",
    .details = "Install the current packages of Debian 13 and Wherry into a read-only root. DIR\n"
               "gets disk.img for new nodes, the files that 'wherry machine upgrade --from DIR'\n"
               "sends to existing ones, and the list of packages. This requires root and takes a\n"
               "few minutes. Build again regularly to get Debian's security fixes.\n\n"
               "To add drivers or tools, pass --from a Dockerfile that begins with\n"
               "'FROM wherry-os', or an image that was built on 'wherry machine os base'.",
    .examples = "  sudo wherry machine os build -o os/\n"
                "  sudo wherry machine os build -o os/ --from ./Dockerfile\n"
                "  sudo wherry machine os build -o os/ --from registry.example.com/edge-os:3\n",
    .options =
        (const struct arg_option[]){
            OPTION(output, 'o', "output", "DIR", "write the image to this directory"),
            OPTION(
                from, 0, "from", "IMAGE",
                "take the root from a Dockerfile, its directory, an image archive or a registry"),
            OPTION(tag, 't', "tag", "NAME",
                   "name this build (default: Wherry's version and the time)"),
            OPTION(kernel_options, 0, "kernel-options", "TEXT", "add to the kernel's command line"),
            OPTION(
                programs.from, 0, "binaries", "SOURCE",
                "take Wherry from this package, archive, directory or URL (default: this binary)"),
            OPTION(programs.sha256, 0, "sha256", "HEX",
                   "checksum of the --binaries file (required for a URL)"),
            CACHE_OPTION,
            OPTION(arch, 0, "arch", "ARCH", "architecture of the nodes; only amd64 is supported"),
            ARG_END,
        },
    .options_size = sizeof(struct build_options),
    .json = true,
    .local = true,
    .linux_only = true,
    .run = run_build,
};

const struct command os_base = {
    .name = "base",
    .usage = "-o FILE [--cache DIR]",
    .summary = "export the image's Debian system, to build on it with other tools",
    .details = "Write the root file system, without Wherry, as a tar archive for 'docker\n"
               "import'. Build your own image on it, and pass that to 'wherry machine os build\n"
               "--from'. You do not need this if you pass --from a Dockerfile.",
    .examples = "  sudo wherry machine os base -o base.tar\n",
    .options =
        (const struct arg_option[]){
            OPTION(output, 'o', "output", "FILE", "write the archive to this file"),
            CACHE_OPTION,
            ARG_END,
        },
    .options_size = sizeof(struct build_options),
    .local = true,
    .run = run_base,
};
