/* SPDX-License-Identifier: Apache-2.0 */
/* machine bundle: write the file that offline_bundle.h describes. */
#include "cli/machine/offline_bundle.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "base/tree/tar_write.h"
#include "cli/builds/project_build.h"
#include "cli/common/commands.h"
#include "cli/common/image_transfer.h"
#include "cli/machine/binaries.h"
#include "cli/machine/bundle_delta.h"
#include "cli/machine/cluster_file.h"
#include "cli/machine/script.h"
#include "cli/mounts/local_mounts_internal.h"
#include "cli/service/project.h"
#include "cli/text/part_file.h"
#include "cli/text/units.h"
#include "store/spec/pre_start.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

struct bundle_options {
    struct project_options project;
    struct programs_options programs;
    struct arg_texts images;
    const char *output, *definition, *since;
    bool force, no_packages;
};

static int copy_in(const char *from, const char *root, const char *name, struct err *err)
{
    cleanup_free char *real = realpath(from, NULL);
    if (!real)
        return err_errno(err, errno, "read %.150s", from);
    cleanup_free char *to = str_printf("%s/%s", root, name);
    return script_local(LIST("copy", real, to), NULL, err);
}

/* --- images ----------------------------------------------------------------------------------- */

/* Archives write a name in full, or as short as Docker does. */
static bool is_listed(const struct buf *indexes, const char *image)
{
    static const char *const prefixes[] = {"docker.io/library/", "docker.io/", ""};
    size_t i = 0;
    while (i + 1 < ARRAY_SIZE(prefixes) && !str_starts(image, prefixes[i]))
        i++;
    image += strlen(prefixes[i]);
    const char *last = strrchr(image, '/'), *digest = strchr(image, '@');
    for (i = 0; i < ARRAY_SIZE(prefixes); i++) {
        cleanup_free char *name = str_printf("\"%s%s%s\"", prefixes[i], image,
                                             strchr(last ? last : image, ':') ? "" : ":latest");
        if (strstr(str_or_empty(indexes->data), digest ? digest + 1 : name))
            return true;
    }
    return false;
}

/* Get the image onto the called node. One that was built, or is never pulled, comes from another
 * node. */
static int fetch_image(struct cli *cli, const struct spec *spec, struct err *err)
{
    bool built = *str_or_empty(spec->built.source);
    char *name = built ? spec->image_digest : spec->image;
    struct image_pull_request pull = {.name = name,
                                      .platform = spec->platform,
                                      .members_only = built || spec->pull_policy == PULL_NEVER};
    cleanup_of(image_record) struct image_record held = {0};
    cleanup_of(job_reply) struct job_reply job = {0};
    cleanup_of(job_progress) struct job_progress done = {0};
    cleanup_of(image_names_reply) struct image_names_reply names = {0};
    int rv = cli_call(cli, "image.inspect", &(struct image_request){.name = name}, &held, err);
    if (rv < 0 && rv != ERR_NOTFOUND)
        return err_wrap(err,
                        "pass its archive with --images, or log in to a cluster that can pull it");
    if ((rv < 0 || spec->pull_policy == PULL_ALWAYS || (!built && *str_or_empty(spec->platform))) &&
        (cli_call(cli, "image.pull", &pull, &job, err) < 0 ||
         image_await_job(cli, job.job, NULL, &done, err) < 0))
        return err->code;
    return built ? cli_call(cli, "image.tag", &(struct image_tag_request){name, spec->image, NULL},
                            &names, err)
                 : 0;
}

static int add_archives(const struct arg_texts *files, const char *root, struct buf *indexes,
                        struct err *err)
{
    for (size_t i = 0; i < files->n; i++) {
        cleanup_free char *name = str_printf("images/%zu.tar", i);
        cleanup_free char *copy = str_printf("%s/%s", root, name);
        if (copy_in(files->items[i], root, name, err) < 0)
            return err->code;
        if (script_local(LIST("image_names", copy), indexes, err) < 0)
            return err_wrap(err, "%.100s", files->items[i]);
    }
    return 0;
}

/* An image that an archive has is not built. */
static void drop_builds(struct compose_project *p, const struct buf *indexes)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->builds_n; i++) {
        if (!indexes || is_listed(indexes, p->builds[i].order.image))
            compose_build_cleanup(&p->builds[i]);
        else
            p->builds[kept++] = p->builds[i];
    }
    p->builds_n = kept;
}

static int add_images(struct cli *cli, const struct bundle_options *o, struct compose_project *p,
                      const char *root, struct err *err)
{
    cleanup_buf struct buf indexes = BUF_INIT;
    cleanup_free char **names = mem_alloc(p->services_n * (PRE_START_MAX + 1) + 1, sizeof(*names));
    cleanup_free char *folder = str_printf("%s/images", root);
    cleanup_free char *path = str_printf("%s/%zu.tar", folder, o->images.n);
    int n = 0;
    if (file_mkdirs(folder, 0755, err) < 0 || add_archives(&o->images, root, &indexes, err) < 0)
        return err->code;
    drop_builds(p, &indexes);
    if (project_build(cli, p, &(struct build_options){0}, NULL, err) < 0)
        return err->code;
    drop_builds(p, NULL);
    for (size_t i = 0; i < p->services_n; i++) {
        struct spec *spec = &p->services[i].spec;
        for (size_t step = 0; step <= spec->pre_start_n; step++) {
            const struct spec used = pre_start_image(spec, step);
            bool there = !used.image || is_listed(&indexes, used.image);
            for (int k = 0; k < n; k++)
                there |= str_equal(names[k], used.image);
            if (!there && fetch_image(cli, &used, err) < 0)
                return err_wrap(err, "image %.80s", used.image);
            if (!there)
                names[n++] = used.image;
        }
        spec->pull_policy = PULL_NEVER;
        free(steal(&spec->image_digest));
        built_image_cleanup(&spec->built);
        auto_update_cleanup(&spec->auto_update);
    }
    return n > 0 ? image_download(cli, names, n, NULL, path, false, err) : 0;
}

/* --- the rest --------------------------------------------------------------------------------- */

/* "${PWD}/conf" is a part of the project too. */
static void make_relative(struct mount_spec *mount, const char *folder)
{
    const char *part =
        local_mounts_may_claim(mount) && folder[1] ? fileset_below(mount->source, folder) : NULL;
    if (!part)
        return;
    char *name = *part ? str_printf("./%s", part) : str_copy(".");
    free(mount->source);
    mount->source = name;
    mount->kind = MOUNT_FILES;
    mount->create_source = mount->no_copy = true;
}

static int add_mounts(const struct compose_project *p, const struct spec *spec, const char *root,
                      struct err *err)
{
    cleanup_free char *file = str_copy(p->file);
    const char *folder = dirname(file);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        make_relative(&spec->mounts[i], folder);
        const char *source = spec->mounts[i].source;
        if (spec->mounts[i].kind != MOUNT_FILES)
            continue;
        if (!str_equal(source, ".") && !str_starts(source, "./"))
            return err_set(err, ERR_UNSUPPORTED,
                           "cannot bundle the mount source %.100s, because it is outside the "
                           "Compose file's directory: move it into that directory",
                           source);
        cleanup_free char *from = str_printf("%s/%s", folder, source);
        cleanup_free char *name = str_printf("project/%s", source);
        if (file_exists(from) && copy_in(from, root, name, err) < 0)
            return err->code;
    }
    return 0;
}

static int add_stack(struct compose_project *p, const char *root, struct err *err)
{
    cleanup_free char *folder = str_printf("%s/project", root);
    cleanup_free char *path = str_printf("%s/stack", root);
    cleanup_buf struct buf bytes = BUF_INIT;
    int rv = file_mkdirs(folder, 0755, err);
    for (size_t i = 0; i < p->services_n && rv == 0; i++)
        rv = add_mounts(p, &p->services[i].spec, root, err);
    cleanup_free char *mark = str_printf("%s/manifests", root);
    if (rv == 0 && p->manifests)
        rv = file_write_fast(mark, "", 0, 0600, err);
    for (size_t i = 0; i < p->services_n && rv == 0; i++) {
        cleanup_free char *lacks = str_printf("%s/lacks-restart.%zu", root, i);
        if (p->services[i].lacks_restart)
            rv = file_write_fast(lacks, "", 0, 0600, err);
    }
    struct compose_project packed = *p; /* shallow */
    packed.skipped_n = 0;               /* older releases refuse these fields */
    packed.read = (struct deploy_files){0};
    record_encode(&compose_project_type, &packed, &bytes);
    return rv < 0 ? rv : file_write_fast(path, bytes.data, bytes.len, 0600, err);
}

static int add_packages(const struct compose_project *p, const struct definition *d,
                        const char *root, struct err *err)
{
    cleanup_free char *programs = str_printf("%s/programs", root);
    bool runc = false;
    for (size_t i = 0; i < d->machines_n; i++)
        runc |= str_equal(d->machines[i].runtime, "runc");
    for (size_t i = 0; i < p->services_n; i++)
        runc |= str_equal(p->services[i].spec.options.runtime, "runc");
    cleanup_free char *needs =
        str_printf("crun, ca-certificates, haproxy, restic, curl%s", runc ? ", runc" : "");
    fputs("Downloading crun, haproxy, restic and libraries for this distribution\n", stderr);
    if (script_local(LIST("packages", root, programs, needs), NULL, err) < 0)
        return err_wrap(err, "download packages (use --no-packages to skip them)");
    return 0;
}

static int write_whole(const char *root, int fd, struct err *err)
{
    struct tar_writer *writer =
        tar_writer_new(&(struct tar_options){.fd = fd, .max_bytes = INT64_MAX});
    int rv = tar_write_tree(writer, AT_FDCWD, root, "bundle", err);
    if (rv == 0)
        rv = tar_writer_end(writer, err);
    tar_writer_free(writer);
    return rv;
}

static int write_difference(const char *root, const char *since, int fd, struct err *err)
{
    cleanup_close int whole = -1;
    if (bundle_delta_nameless_file(root, &whole, err) < 0 || write_whole(root, whole, err) < 0)
        return err->code;
    return bundle_delta_write(whole, since, fd, err);
}

static int pack(const char *root, const char *output, const struct bundle_options *o,
                struct err *err)
{
    cleanup_free char *format = str_printf("%s/format", root);
    struct part_file file;
    if (file_write_fast(format, BUNDLE_FORMAT, strlen(BUNDLE_FORMAT), 0644, err) < 0 ||
        script_local(LIST("seal", root), NULL, err) < 0 ||
        part_file_begin(&file, output, o->force, err) < 0)
        return err->code;
    fchmod(file.fd, 0600); /* a USB stick may have no modes */
    int rv =
        o->since ? write_difference(root, o->since, file.fd, err) : write_whole(root, file.fd, err);
    return part_file_end(&file, rv, err);
}

static int check_base(const char *since, const char *output, struct err *err)
{
    cleanup_close int fd = open(since, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    cleanup_buf struct buf format = BUF_INIT;
    struct stat base, replaced;
    if (fd < 0 || fstat(fd, &base) < 0)
        return err_errno(err, errno, "open %.150s", since);
    if (stat(output, &replaced) == 0 && replaced.st_dev == base.st_dev &&
        replaced.st_ino == base.st_ino)
        return err_set(err, ERR_INVALID,
                       "cannot overwrite %.100s, which is needed to unpack the new bundle: choose "
                       "another output name with -o",
                       since);
    if (bundle_delta_detect(fd))
        return err_set(err, ERR_INVALID,
                       "%.100s is itself a delta bundle: pass the last full bundle to --since",
                       since);
    if (!S_ISREG(base.st_mode) || script_local(LIST("format", since), &format, err) < 0 ||
        !str_equal(format.data, BUNDLE_FORMAT))
        return err_set(err, ERR_INVALID, "%.100s is not a bundle, or is from a newer release",
                       since);
    return 0;
}

static int run_bundle(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct bundle_options *o = options;
    cleanup_of(compose_project) struct compose_project project = {0};
    cleanup_of(definition) struct definition d = {0};
    cleanup_scratch struct scratch scratch = {0};
    struct project_options files = o->project;
    struct binaries programs = {0};
    struct stat st = {0};
    char size[UNITS_TEXT];
    if (words_n > 0 && files.files.n > 0)
        return err_set(err, ERR_INVALID,
                       "specify the Compose files either all with -f or all as arguments");
    if (words_n > 0)
        files.files = (struct arg_texts){(const char **)words, (size_t)words_n};
    if (project_load(NULL, &files, NULL, &project, err) < 0 || scratch_init(&scratch, err) < 0)
        return err->code;
    const char *root = scratch.path;
    cleanup_free char *output =
        o->output ? str_copy(o->output) : str_printf("%s.bundle", project.name);
    if (o->since && check_base(o->since, output, err) < 0)
        return err->code;
    if (!o->force && file_exists(output))
        return err_set(err, ERR_EXISTS, "%.150s already exists: use --force to overwrite it",
                       output);
    if (o->definition && (cluster_file_load(o->definition, &d, err) < 0 ||
                          copy_in(o->definition, root, "cluster.yaml", err) < 0))
        return err->code;
    if (add_images(cli, o, &project, root, err) < 0 || add_stack(&project, root, err) < 0 ||
        binaries_gather(&o->programs, root, &programs, err) < 0 ||
        (!o->no_packages && add_packages(&project, &d, root, err) < 0) ||
        pack(root, output, o, err) < 0)
        return err->code;
    stat(output, &st);
    printf("%s: Wherry %s and stack %s, %s. The bundle contains the stack's secrets unencrypted.\n",
           output, programs.offers[0].version, project.name, units_size(st.st_size, size));
    if (o->since)
        printf("It contains only the changes since %s, which is also needed to install it.\n",
               o->since);
    return 0;
}

#define OPTION(...) ARG_OPTION(struct bundle_options, __VA_ARGS__)

const struct command command_bundle = {
    .name = "bundle",
    .usage = "[-o FILE] [--cluster FILE] [--images ARCHIVE]... [COMPOSE-FILE]...",
    .summary = "pack binaries, images and a stack into one file for offline installs",
    .details = "Write a single file for 'wherry machine add --bundle'. It contains Wherry, the\n"
               "packages it needs on this release of Debian or Ubuntu, and a stack with its\n"
               "images, mounted files, variables and secrets. Images that are not in an --images\n"
               "archive are pulled or built by the cluster that you are logged in to.",
    .examples = "  wherry machine bundle -o shop.bundle compose.yaml\n"
                "  wherry machine bundle --images shop.tar --cluster cluster.yaml\n"
                "  wherry machine bundle --since shop.bundle -o update.bundle\n",
    .options =
        (const struct arg_option[]){
            OPTION(ARG_TEXT, output, 'o', "output", "FILE", "output file (default: STACK.bundle)"),
            OPTION(ARG_FLAG, force, 0, "force", NULL, "overwrite the output file"),
            OPTION(ARG_TEXT, since, 0, "since", "FILE",
                   "only include changes since this full bundle"),
            OPTION(ARG_TEXT, definition, 0, "cluster", "FILE",
                   "include this cluster file for 'machine apply'"),
            OPTION(ARG_TEXTS, images, 0, "images", "ARCHIVE",
                   "include images from a 'docker save' archive (repeatable)"),
            OPTION(ARG_FLAG, no_packages, 0, "no-packages", NULL,
                   "omit packages; the machines already have an OCI runtime and the libraries"),
            PROGRAMS_OPTIONS(struct bundle_options),
            PROJECT_OPTIONS(struct bundle_options),
            MANIFEST_OPTIONS(struct bundle_options),
            ARG_END,
        },
    .options_size = sizeof(struct bundle_options),
    .words_max = -1,
    .run = run_bundle,
};
