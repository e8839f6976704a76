/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/kube.h"

#include "base/base.h"
#include "cli/compose/compose_files.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/yaml/yaml_write.h"
#include "cli/kube/kube_passes_internal.h"

#include <sys/stat.h>

void kube_converted_release(struct kube_converted *converted)
{
    buf_release(&converted->text);
    compose_tree_files_free(converted->files, converted->files_n);
    *converted = (struct kube_converted){0};
}

static bool is_folder(const char *name)
{
    struct stat st;
    return !str_equal(name, "-") && stat(name, &st) == 0 && S_ISDIR(st.st_mode);
}

/* The folder that the stack belongs to: that of the first file, and for a pipe the working
 * directory. NULL if that is gone. */
static char *find_directory(const char *first)
{
    char *path = str_equal(first, "-") || str_starts(first, "/dev/") ? NULL : realpath(first, NULL);
    if (!path)
        return realpath(".", NULL);
    char *slash = strrchr(path, '/');
    if (!is_folder(path))
        slash[slash == path] = '\0';
    return path;
}

/* The name of the Helm release, if all objects that have one agree. */
static const char *release_name(const struct kube *k)
{
    const char *name = NULL;
    KUBE_EACH (k, NULL, object) {
        const struct yaml *labels = yaml_get(yaml_get(object->root, "metadata"), "labels");
        const struct yaml *label = yaml_get(labels, "app.kubernetes.io/instance");
        label = label ? label : yaml_get(labels, "heritage") ? yaml_get(labels, "release") : NULL;
        if (label && name && !str_equal(name, label->text))
            return NULL;
        name = label ? label->text : name;
    }
    /* That is what `helm template` calls a release without a name. */
    return name && name_is_valid(name) && !str_equal(name, "release-name") ? name : NULL;
}

/* Services first, as people write it. */
static void sort_sections(struct yaml *root)
{
    static const char *const order[] = {"name",    "services", "networks",
                                        "volumes", "configs",  "secrets"};
    size_t placed = 0;
    for (size_t i = 0; i < ARRAY_SIZE(order); i++)
        for (size_t at = placed; at < root->n; at++) {
            const struct yaml_pair pair = root->pairs[at];
            if (!str_equal(pair.key->text, order[i]))
                continue;
            root->pairs[at] = root->pairs[placed];
            root->pairs[placed++] = pair;
        }
}

static void translate(struct kube *k)
{
    kube_put_text(k, k->compose, "name", NULL, k->stack);
    kube_read_data(k);
    kube_read_workloads(k);
    kube_read_services(k);
    kube_judge_roles(k);
    sort_sections(k->compose);
    if (k->errs->n == 0 && kube_count(kube_peek(k->compose, "services")) == 0)
        kube_error(k, NULL,
                   "there is nothing to run: expected a Deployment, StatefulSet, DaemonSet, Job, "
                   "CronJob or Pod");
    if (k->errs->n > 0)
        return; /* a pass that met an error has not read all it could */
    kube_report_unread(k);
    kube_report_unused_data(k);
    kube_report_no_effect(k);
}

/* The cluster stores the Compose project, where secrets are files of their own and never shown. */
static void hand_over(struct kube *k, const char *path)
{
    const struct kube_options *o = k->options;
    struct kube_converted converted = {.files = steal(&k->files), .files_n = k->files_n};
    k->files_n = 0;
    buf_puts(&converted.text, "# Translated from Kubernetes manifests.\n");
    yaml_write(k->compose, &converted.text);
    compose_inputs_add_options(o->compose.inputs, &o->compose);
    compose_inputs_add_file(o->compose.inputs, STORED_NAMED, path, &converted.text);
    for (size_t i = 0; i < converted.files_n; i++) {
        cleanup_free char *beside = str_printf("%s/../%s", path, converted.files[i].path);
        compose_inputs_add_file(o->compose.inputs, STORED_PRIVATE, beside,
                                &converted.files[i].data);
    }
    if (o->converted)
        *o->converted = converted;
    else
        kube_converted_release(&converted);
}

static int read_project(struct kube *k, const struct kube_input *input, const char *directory,
                        struct compose_project *ret)
{
    const char *given = k->options->compose.stack;
    const char *overflow = kube_objects_read(k, input);
    const bool is_operator = kube_next(k, "CustomResourceDefinition", &(size_t){0}) != NULL;
    /* What is missing after a syntax error would only cause more errors. */
    const bool is_whole = k->errs->n == 0 && !overflow;
    if (is_whole && k->objects_n == 0)
        kube_error(k, NULL, "the input contains no Kubernetes manifests");
    kube_sort_kinds(k);
    if (overflow && (!is_operator || k->errs->n == 0)) /* else that is the better reason */
        compose_error_at(k->errs, overflow, 0, 0,
                         "the manifests are too large (limits: %d MiB, %d objects, %d values); "
                         "split them into several stacks",
                         KUBE_INPUT_MAX >> 20, KUBE_OBJECTS_MAX, KUBE_VALUES_MAX);
    if (overflow)
        return ERR_INVALID;
    kube_objects_settle(k);
    given = given ? given : release_name(k);
    k->stack = given ? given : kube_own(k, compose_tree_plain_name(strrchr(directory, '/') + 1));
    if (!name_is_valid(k->stack))
        kube_error(
            k, NULL,
            "invalid stack name '%.64s': use up to 63 characters from a-z, 0-9, '_' and '-'; "
            "set it on the command line",
            k->stack);
    else if (is_whole)
        translate(k);
    if (k->errs->n > 0)
        return ERR_INVALID;
    const struct compose_tree tree = {
        .root = k->compose,
        .path = kube_printf(k, "%s/%s.compose.yaml", directory[1] ? directory : "", k->stack),
        .files = k->files,
        .files_n = k->files_n,
        .reword = kube_report_reword};
    if (compose_tree_read(&k->options->compose, &tree, ret, k->errs) < 0)
        return ERR_INVALID;
    ret->unnamed = !given;
    hand_over(k, tree.path);
    return 0;
}

static int read_input(const struct kube_options *options, const struct kube_input *input,
                      struct compose_project *ret, struct compose_errors *errs)
{
    cleanup_free char *name = str_copy(options->compose.file);
    cleanup_free char *directory = find_directory(name);
    const struct compose_file first = {.name = name, .named = true};
    struct kube k = {.options = options, .errs = errs};
    errs->manifests = true;
    if (!directory) {
        compose_error_at(errs, name, 0, 0, "the working directory no longer exists");
        return ERR_IO;
    }
    k.compose = &kube_node_new(&k, YAML_MAP, &(struct yaml){.source = &first}, NULL)->yaml;
    const int rc = read_project(&k, input, directory, ret);
    if (rc == 0)
        ret->manifests = true;
    kube_release(&k);
    return rc;
}

int kube_parse(const struct kube_options *options, const char *text, size_t len,
               struct compose_project *ret, struct compose_errors *errs)
{
    struct kube_input input = {0};
    kube_input_add(&input, options->compose.file, text, len);
    const int rc = read_input(options, &input, ret, errs);
    kube_input_release(&input);
    return rc;
}

/* The first file was read already, and may be a pipe. */
static int parse_compose(const struct kube_options *options, const struct buf *text,
                         struct compose_project *ret, struct compose_errors *errs)
{
    const char *name = options->compose.file;
    if (text->len > COMPOSE_FILE_MAX) {
        compose_error_at(errs, name, 0, 0, "%s is too large (limit %d bytes)", name,
                         COMPOSE_FILE_MAX);
        return ERR_TOOBIG;
    }
    return compose_parse(&options->compose, text->data, text->len, ret, errs);
}

/* The file that says whether these are manifests: the first that is not blank, or NULL. */
static const struct kube_source *deciding(const struct kube_input *input)
{
    for (size_t i = 0; i < input->sources_n; i++)
        if (!kube_text_is_blank(input->sources[i].text.data))
            return &input->sources[i];
    return NULL;
}

static int load(const struct kube_options *options, struct kube_input *input,
                struct compose_project *ret, struct compose_errors *errs)
{
    const struct compose_options *o = &options->compose;
    size_t read = 0;
    int rc = kube_input_read(input, o->file, errs);
    /* The Compose reader reads those files again, so here they must be no pipes. */
    while (rc == 0 && read < o->over_n && !deciding(input) && kube_input_is_stored(o->over[read]))
        rc = kube_input_read(input, o->over[read++], errs);
    if (rc < 0)
        return rc;
    const struct kube_source *first = deciding(input);
    if (!is_folder(o->file) &&
        (first ? !first->found && !kube_is_manifest(first->text.data, first->text.len)
               : !options->converted && (kube_input_is_stored(o->file) || o->over_n > 0)))
        return parse_compose(options, &input->sources[0].text, ret, errs);
    while (rc == 0 && read < o->over_n)
        rc = kube_input_read(input, o->over[read++], errs);
    if (rc == 0)
        rc = kube_input_check_pipes(input, errs);
    return rc < 0 ? rc : read_input(options, input, ret, errs);
}

int kube_load(const struct kube_options *options, struct compose_project *ret,
              struct compose_errors *errs)
{
    struct kube_input input = {0};
    if (!options->compose.file)
        return compose_load(&options->compose, ret, errs);
    const int rc = load(options, &input, ret, errs);
    kube_input_release(&input);
    return rc;
}
