/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/compose/compose_files.h"
#include "cli/compose/compose_inputs.h"
#include "cli/compose/compose_source.h"
#include "cli/compose/compose_tree.h"
#include "cli/compose/ingress/compose_ingress.h"
#include "cli/compose/keys/compose_sleep.h"

#include <limits.h>

void compose_project_release(struct compose_project *project)
{
    record_release(&compose_project_type, project);
}

/* --- the reader's life --------------------------------------------------------------------- */

static void uses_release(struct compose_uses *uses)
{
    for (size_t i = 0; i < uses->n; i++)
        free(uses->items[i].name);
    free(uses->items);
}

static void reader_release(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        struct compose_draft *d = &r->drafts[i];
        compose_env_release(&d->env_files);
        compose_env_release(&d->environment);
        compose_env_release(&d->label_files);
        compose_env_release(&d->labels);
        free(d->depends_at);
        free(d->container_alias);
        free(d->network_container);
        free(d->network_name);
    }
    free(r->drafts);
    compose_project_release(&r->project);
    compose_env_release(&r->dotenv);
    uses_release(&r->network_uses);
    uses_release(&r->volume_uses);
    uses_release(&r->config_uses);
    uses_release(&r->secret_uses);
    compose_resources_release(r);
    for (size_t i = 0; i < r->unset_n; i++)
        free(r->unset[i]);
    free(r->unset);
    free(r->published);
    compose_files_release(r);
    free(r->directory);
    free(r->path);
}

/* --- its surroundings ------------------------------------------------------------------------- */

/* Where the file is; relative paths in it start there. */
static int find_directory(struct reader *r)
{
    r->project.file = realpath(r->file, NULL);
    if (!r->project.file) {
        cleanup_free char *here = realpath(".", NULL);
        if (!here) {
            compose_error_at(r->errs, r->file, 0, 0, "the working directory no longer exists");
            return ERR_IO;
        }
        const char *name = strrchr(r->file, '/');
        r->project.file = str_printf("%s/%s", here, name ? name + 1 : r->file);
    }
    r->directory = str_copy(r->project.file);
    char *slash = strrchr(r->directory, '/');
    slash[slash == r->directory] = '\0';
    return 0;
}

/* An env file that the user names; its path starts at the working directory. */
static int read_named_env(struct reader *r, const char *name)
{
    cleanup_free char *here = realpath(".", NULL);
    cleanup_free char *path =
        *name == '/' ? str_copy(name) : str_printf("%s/%s", str_or_empty(here), name);
    return compose_read_defaults(r, NULL, path, true, &r->dotenv);
}

static int read_env_files(struct reader *r)
{
    const struct compose_options *o = r->options;
    if (o->lookup)
        return 0;
    cleanup_free char *listed =
        str_copy(o->env_files_n ? "" : str_or_empty(getenv("COMPOSE_ENV_FILES")));
    if (o->env_files_n == 0 && !*listed)
        return compose_read_defaults(r, NULL, ".env", false, &r->dotenv);
    int rc = 0;
    for (size_t i = 0; i < o->env_files_n && rc == 0; i++)
        rc = read_named_env(r, o->env_files[i]);
    for (char *rest = listed, *name; rc == 0 && (name = strsep(&rest, ","));)
        rc = *name ? read_named_env(r, name) : 0;
    return rc;
}

static int read_dotenv(struct reader *r)
{
    r->unrecorded = true;
    int rc = read_env_files(r);
    r->unrecorded = false;
    return rc;
}

/* --- the stack's name ---------------------------------------------------------------------- */

char *compose_tree_plain_name(const char *text)
{
    static const char inner[] = "abcdefghijklmnopqrstuvwxyz0123456789_-";
    struct buf b = BUF_INIT;
    for (const char *s = text; *s; s++) {
        char c = *s >= 'A' && *s <= 'Z' ? (char)(*s | 0x20) : *s;
        if (strchr(inner, c) && b.len < 63 && !(b.len == 0 && (c == '_' || c == '-')))
            buf_putc(&b, c);
    }
    return buf_take(&b);
}

static void read_stack_name(struct reader *r, const struct yaml *root)
{
    struct compose_scope scope = compose_scope(r);
    const struct yaml *at = NULL, *given = yaml_get(root, "name");
    const char *variable = scope.get(scope.data, "COMPOSE_PROJECT_NAME");
    char *name;
    if (r->options->stack) {
        name = str_copy(r->options->stack);
    } else if (variable && *variable) {
        name = str_copy(variable);
    } else if (given && given->kind != YAML_NULL) {
        at = given;
        size_t before = compose_enter(r, "name");
        cleanup_free char *text = compose_text(r, given);
        compose_leave(r, before);
        if (!text)
            return;
        r->project.unnamed = !*text;
        name = compose_tree_plain_name(*text ? text : strrchr(r->directory, '/') + 1);
    } else {
        r->project.unnamed = true;
        name = compose_tree_plain_name(strrchr(r->directory, '/') + 1);
    }
    r->project.name = name;
    if (!name_is_valid(name))
        compose_error(r, at,
                      "invalid stack name '%.64s': use up to 63 characters from a-z, 0-9, '_' and "
                      "'-'; set it with name: or on the command line",
                      name);
}

/* --- the top level ------------------------------------------------------------------------- */

static void read_version(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    compose_warn(r, value, "is obsolete and ignored; remove it");
}

static void read_services(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    if (!compose_is_map(r, value, "a mapping of services"))
        return;
    if (value->n == 0 || value->n > COMPOSE_SERVICES_MAX) {
        compose_error(r, value, "must define 1 to %d services", COMPOSE_SERVICES_MAX);
        return;
    }
    struct compose_project *p = &r->project;
    r->services = value;
    p->services = mem_alloc(value->n, sizeof(*p->services));
    r->drafts = mem_alloc(value->n, sizeof(*r->drafts));
    cleanup_free bool *chosen = compose_select_services(r);
    for (size_t i = 0; i < value->n; i++) {
        const struct yaml_pair *pair = &value->pairs[i];
        size_t at = p->services_n;
        compose_check_name(r, pair->key, pair->key->text);
        size_t before = compose_enter(r, pair->key->text);
        if (chosen ? chosen[i] : compose_profile_is_active(r, pair->value)) {
            p->services[at].name = str_copy(pair->key->text);
            r->drafts[at] = (struct compose_draft){&p->services[at], .index = at, .key = pair->key};
            p->services_n++;
            r->drafts_n++;
            compose_read_service(r, pair->value, &r->drafts[at]);
        } else {
            LIST_ADD(p->skipped) = compose_cluster_name(r, pair->key->text);
            if (chosen)
                LIST_ADD(p->read.unselected) = compose_cluster_name(r, pair->key->text);
        }
        compose_leave(r, before);
    }
    if (p->services_n == 0 && !chosen)
        compose_error(r, value, "no service is in an active profile; enable one with --profile");
}

static void read_networks(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    r->networks = value;
    compose_read_networks(r, value);
}

static void read_volumes(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    r->volumes = value;
    compose_read_volumes(r, value);
}

static void read_configs(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    r->configs = value;
    compose_read_contents(r, value, CONTENT_CONFIG);
}

static void read_secrets(struct reader *r, const struct yaml *value, void *object)
{
    (void)object;
    r->secrets = value;
    compose_read_contents(r, value, CONTENT_SECRET);
}

static const struct compose_key root_keys[] = {
    {"version", .read = read_version},   {"name", .state = KEY_NOTED}, /* read_stack_name */
    {"services", .read = read_services}, {"networks", .read = read_networks},
    {"volumes", .read = read_volumes},   {"configs", .read = read_configs},
    {"include", .state = KEY_NOTED},  /* compose_gather */
    {"x-wherry", .state = KEY_NOTED}, /* compose_ingress_read */
    {"models", .state = KEY_IGNORED},    {"secrets", .read = read_secrets},
};

static void read_root(struct reader *r, const struct yaml *root)
{
    if (!root || root->kind == YAML_NULL) {
        compose_error(r, root, "the file is empty; it must have a services: section");
        return;
    }
    if (!compose_is_map(r, root, "a mapping"))
        return;
    if (yaml_get(root, "apiVersion") && yaml_get(root, "kind")) {
        compose_error(
            r, root,
            "this is a Kubernetes manifest; specify it with -f, and without Compose files");
        return;
    }
    read_stack_name(r, root);
    compose_section(r, root, root_keys, ARRAY_SIZE(root_keys), NULL);
    if (!yaml_get(root, "services"))
        compose_error(r, root, "the file has no services: section");
    compose_ingress_read(r, root);
    compose_sleep_read(r, root);
    compose_build_settle(r);
    compose_check(r);
}

static int read_document(struct reader *r, const char *text, size_t len)
{
    struct yaml_document document;
    struct yaml_error error;
    if (yaml_parse(text, len, &document, &error) < 0) {
        compose_error_at(r->errs, r->file, error.line, error.column, "%s", error.msg);
        return ERR_INVALID;
    }
    compose_merge_documents(r, &document);
    struct yaml *root = document.root;
    if ((!root || root->kind == YAML_NULL) && r->options->over_n > 0)
        root = yaml_new(&document, YAML_MAP, &(struct yaml){0});
    if (root) {
        compose_gather(r, root);
        compose_merge_named(r, &root);
        compose_drop_reset(r, &document);
    }
    if (r->errs->n == 0) {
        r->published = mem_alloc(COMPOSE_PUBLISHED_MAX, sizeof(*r->published));
        read_root(r, root);
    }
    yaml_release(&document);
    return r->errs->n > 0 ? ERR_INVALID : 0;
}

/* Fill r->project.former. A file with mistakes in that reading was never deployed so. */
static void read_former(struct reader *r, const char *text, size_t len)
{
    struct compose_errors errs = {0};
    struct reader old = {.options = r->options,
                         .file = r->options->file,
                         .errs = &errs,
                         .text_left = COMPOSE_TEXTS_MAX,
                         .former = true};
    compose_env_add_all(&old.dotenv, &r->dotenv);
    if (find_directory(&old) == 0 && read_document(&old, text, len) == 0) {
        r->project.former = mem_alloc(old.project.services_n, sizeof(*r->project.former));
        r->project.former_n = old.project.services_n;
        for (size_t i = 0; i < old.project.services_n; i++)
            record_copy(&compose_service_type, &old.project.services[i], &r->project.former[i]);
    }
    reader_release(&old);
    compose_errors_release(&errs);
}

static bool is_unselected(const struct deploy_files *read, const char *service)
{
    for (size_t i = 0; i < read->unselected_n; i++)
        if (str_equal(read->unselected[i], service))
            return true;
    return false;
}

static bool writes_source(const struct spec *spec, const struct mount_spec *wanted)
{
    for (const struct mount_spec *m = spec->mounts; m && m < spec->mounts + spec->mounts_n; m++)
        if (!m->read_only && m->kind == wanted->kind && str_equal(m->source, wanted->source))
            return true;
    return false;
}

static void note_shared(struct compose_project *p, const struct compose_service *unselected)
{
    for (const struct compose_service *s = p->services; s < p->services + p->services_n; s++)
        for (size_t i = 0; i < s->spec.mounts_n; i++) {
            const struct mount_spec *mount = &s->spec.mounts[i];
            if (*str_or_empty(mount->source) && writes_source(&unselected->spec, mount))
                LIST_ADD(p->read.shared) = (struct shared_mount){
                    str_copy(s->name), str_copy(mount->target), str_copy(unselected->name)};
        }
}

/* Find the storage that the selected services share with the others. Mistakes in those do not keep
 * the selected ones from being deployed. */
static void read_unselected(struct reader *r, const char *text, size_t len)
{
    struct deploy_files *read = &r->project.read;
    struct compose_options options = *r->options;
    struct compose_errors errs = {0};
    struct reader all = {
        .options = &options, .file = options.file, .errs = &errs, .text_left = COMPOSE_TEXTS_MAX};
    options.services_n = 0;
    options.inputs = NULL;
    compose_env_add_all(&all.dotenv, &r->dotenv);
    if (find_directory(&all) == 0)
        read_document(&all, text, len);
    for (size_t i = 0; i < all.project.services_n; i++)
        if (is_unselected(read, all.project.services[i].name))
            note_shared(&r->project, &all.project.services[i]);
    read->knows_shared = true;
    reader_release(&all);
    compose_errors_release(&errs);
}

/* @outer: variables that count before those of the file's own .env, or NULL. */
static int parse_within(const struct compose_options *options, const struct compose_env *outer,
                        const char *text, size_t len, struct compose_project *ret,
                        struct compose_errors *errs)
{
    check(options->file && errs->n == 0);
    struct reader r = {.options = options, .file = options->file, .errs = errs};
    r.text_left = COMPOSE_TEXTS_MAX;
    int rc = find_directory(&r);
    if (rc == 0) {
        const struct buf first = {.data = (char *)(uintptr_t)text, .len = len};
        compose_inputs_add_options(options->inputs, options);
        compose_inputs_add_file(options->inputs, STORED_NAMED, r.project.file, &first);
        rc = read_dotenv(&r);
    }
    if (outer)
        compose_env_add_all(&r.dotenv, outer);
    if (rc == 0)
        rc = read_document(&r, text, len);
    if (rc == 0 && r.name_used)
        read_former(&r, text, len);
    if (rc == 0 && r.project.read.unselected_n > 0)
        read_unselected(&r, text, len);
    if (rc == 0) {
        *ret = r.project;
        r.project = (struct compose_project){0};
    }
    check(rc == 0 || errs->n > 0);
    reader_release(&r);
    return rc;
}

int compose_parse(const struct compose_options *options, const char *text, size_t len,
                  struct compose_project *ret, struct compose_errors *errs)
{
    return parse_within(options, NULL, text, len, ret, errs);
}

static const char *no_variable(void *data, const char *name)
{
    (void)data, (void)name;
    return NULL;
}

int compose_tree_read(const struct compose_options *options, const struct compose_tree *tree,
                      struct compose_project *ret, struct compose_errors *errs)
{
    const struct compose_options bare = {
        .services = options->services, .services_n = options->services_n, .lookup = no_variable};
    struct reader r = {.options = &bare, .file = options->file, .errs = errs, .tree = tree};
    r.text_left = COMPOSE_TEXTS_MAX;
    r.project.file = str_copy(tree->path);
    r.directory = compose_source_path(tree->path, "..");
    r.published = mem_alloc(COMPOSE_PUBLISHED_MAX, sizeof(*r.published));
    read_root(&r, tree->root);
    if (errs->n == 0) {
        *ret = r.project;
        r.project = (struct compose_project){0};
    }
    reader_release(&r);
    return errs->n > 0 ? ERR_INVALID : 0;
}

void compose_tree_files_free(struct compose_tree_file *files, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        free(files[i].path);
        buf_release(&files[i].data);
    }
    free(files);
}

static const char *const usual_files[] = {"compose.yaml", "compose.yml", "docker-compose.yaml",
                                          "docker-compose.yml", NULL};
/* In the order of docker compose, so that both take the same one. */
static const char *const usual_overrides[] = {"compose.override.yml", "compose.override.yaml",
                                              "docker-compose.override.yml",
                                              "docker-compose.override.yaml", NULL};

/* The first of @names that is there, or NULL. */
static const char *first_there(const char *const *names)
{
    while (*names && !file_exists(*names))
        names++;
    return *names;
}

static int load(const struct compose_options *options, const struct compose_env *outer,
                struct compose_project *ret, struct compose_errors *errs)
{
    struct compose_options found = *options;
    const char *override = NULL;
    cleanup_buf struct buf text = BUF_INIT;
    if (!found.file) {
        found.file = first_there(usual_files);
        override = first_there(usual_overrides);
    }
    if (override) {
        found.over = &override;
        found.over_n = 1;
    }
    if (!found.file) {
        compose_error_at(errs, "compose.yaml", 0, 0,
                         "not found in this directory (also looked for compose.yml, "
                         "docker-compose.yaml and docker-compose.yml); specify the file with -f");
        return ERR_NOTFOUND;
    }
    int rc = compose_read_named(errs, found.file, &text);
    if (rc == 0)
        rc = parse_within(&found, outer, str_or_empty(text.data), text.len, ret, errs);
    if (rc == 0)
        ret->found = override;
    return rc;
}

/* The files of COMPOSE_FILE as @here, the working directory, has it; else the usual ones. */
static int load_listed(struct reader *here, struct compose_project *ret)
{
    struct compose_scope scope = compose_scope(here);
    struct compose_options options = *here->options;
    cleanup_free char *list = str_copy(str_or_empty(scope.get(scope.data, "COMPOSE_FILE")));
    cleanup_free const char **files = mem_alloc(strlen(list) + 1, sizeof(*files));
    const char *separator = str_or_empty(scope.get(scope.data, "COMPOSE_PATH_SEPARATOR"));
    size_t n = 0;
    for (char *rest = list, *name; (name = strsep(&rest, *separator ? separator : ":;"));)
        if (*name)
            files[n++] = name;
    if (n > 0) {
        options.file = files[0];
        options.over = files + 1;
        options.over_n = n - 1;
    }
    /* An env file may be a pipe, which is empty the second time. */
    return load(&options, n > 0 || options.env_files_n > 0 ? &here->dotenv : NULL, ret, here->errs);
}

int compose_load(const struct compose_options *options, struct compose_project *ret,
                 struct compose_errors *errs)
{
    if (options->file)
        return load(options, NULL, ret, errs);
    /* With the full path, a warning about .env is the same when that file is read again. */
    char *directory = realpath(".", NULL);
    struct reader here = {
        .options = options, .errs = errs, .directory = directory ? directory : str_copy(".")};
    int rc = read_dotenv(&here);
    if (rc == 0)
        rc = load_listed(&here, ret);
    reader_release(&here);
    return rc;
}
