/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/dockerfile_project.h"

#include "base/base.h"
#include "base/dockerfile/dockerfile.h"
#include "base/fs/file.h"
#include "base/text/text_decode.h"
#include "cli/common/cli.h"
#include "cli/kube/kube_input.h"
#include "store/git/git_source.h"

#include <errno.h>
#include <unistd.h>

#define DOCKERFILE       "Dockerfile"
#define DOCKERFILE_LABEL "wherry.from-dockerfile"

bool dockerfile_project_applies(void)
{
    return file_exists(DOCKERFILE) && !kube_input_has_compose_file(".");
}

/* Add what the stage @index exposes to @ports, after what the stages that it starts from do. */
static int add_stage_ports(const struct dockerfile *file, size_t index, struct build_scope *scope,
                           struct build_scope *ports, struct err *err)
{
    const struct build_stage *stage = &file->stages[index];
    const int parent = dockerfile_stage(file, stage->base, index);
    int rv = parent < 0 ? 0 : add_stage_ports(file, (size_t)parent, scope, ports, err);
    for (int64_t i = stage->first; i < stage->end && rv == 0; i++) {
        const struct instruction *step = &file->steps[i];
        if (str_equal(step->keyword, "ARG") || str_equal(step->keyword, "ENV"))
            rv = dockerfile_declare(file, &(struct recipe){0}, step, scope, err);
        else if (str_equal(step->keyword, "EXPOSE"))
            rv = dockerfile_add_ports(step, scope, ports, err);
    }
    return rv;
}

static int find_exposed_port(int64_t *ret, struct err *err)
{
    cleanup_buf struct buf bytes = BUF_INIT, text = BUF_INIT;
    cleanup_of(dockerfile) struct dockerfile file = {0};
    cleanup_of(build_scope) struct build_scope scope = {0}, ports = {0};
    const char *found = NULL;
    size_t n = 0;
    if (file_read(DOCKERFILE, DOCKERFILE_BYTES_MAX, &bytes, err) < 0)
        return err->code;
    text_decode(str_or_empty(bytes.data), bytes.len, &text);
    if (dockerfile_parse(DOCKERFILE, str_or_empty(text.data), &file, err) < 0 ||
        dockerfile_resolve(&file, &(struct recipe){0}, "linux/amd64", err) < 0 ||
        add_stage_ports(&file, file.stages_n - 1, &scope, &ports, err) < 0)
        return err->code;
    for (size_t i = 0; i < ports.pairs_n; i++)
        if (str_ends(ports.pairs[i].key, "/tcp")) {
            found = ports.pairs[i].key;
            n++;
        }
    if (n != 1)
        return err_set(err, ERR_INVALID,
                       "the Dockerfile has %s: set the port that the site listens on (--port)",
                       n == 0 ? "no EXPOSE with a TCP port" : "EXPOSE with several ports");
    *ret = strtol(found, NULL, 10);
    return 0;
}

static bool is_from_dockerfile(const struct spec *spec)
{
    for (size_t i = 0; i < spec->labels_n; i++)
        if (str_equal(spec->labels[i].key, DOCKERFILE_LABEL))
            return true;
    return false;
}

static int check_no_other_services(struct cli *cli, char *stack, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    const int rv = cli_call(cli, "service.list", &(struct filter_request){stack}, &list, err);
    if (rv < 0 && rv != ERR_NOTFOUND)
        return rv;
    for (size_t i = 0; i < list.services_n; i++) {
        const struct service_info *s = &list.services[i];
        if (str_equal(s->stack, stack) && !s->removed && !is_from_dockerfile(&s->spec))
            return err_set(err, ERR_INVALID,
                           "the repository has no Compose file, but %.63s was deployed from one: "
                           "add it, or remove the stack to deploy only the Dockerfile",
                           stack);
    }
    return 0;
}

/* A preview has the names of both lists, but only the values that are meant for it. */
static void put_variable_names(const struct git_settings *s, struct buf *out)
{
    cleanup_of(build_scope) struct build_scope names = {0};
    for (size_t i = 0; i < s->env_n + s->preview_env_n; i++) {
        const char *entry = i < s->env_n ? s->env[i] : s->preview_env[i - s->env_n];
        cleanup_free char *name = str_printf("%.*s", (int)strcspn(entry, "="), entry);
        if (getenv(name))
            recipe_set(&names.pairs, &names.pairs_n, name, "");
    }
    for (size_t i = 0; i < names.pairs_n; i++)
        buf_printf(out, "%s      - \"%s\"\n", i == 0 ? "    environment:\n" : "",
                   names.pairs[i].key);
}

int dockerfile_project_write(struct cli *cli, char *stack, const struct git_settings *settings,
                             const char *path, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *here = getcwd(NULL, 0);
    const bool has_site = *str_or_empty(settings->domain);
    int64_t port = settings->port;
    if (!here)
        return err_errno(err, errno, "find the checkout");
    if (check_no_other_services(cli, stack, err) < 0 ||
        (has_site && port == 0 && find_exposed_port(&port, err) < 0))
        return err->code;
    /* As a variable, the directory's name needs no quoting. */
    setenv("WHERRY_GIT_DIRECTORY", here, 1);
    buf_puts(&text, "services:\n  web:\n    build: ${WHERRY_GIT_DIRECTORY}\n"
                    "    labels: {" DOCKERFILE_LABEL ": \"true\"}\n");
    put_variable_names(settings, &text);
    if (has_site)
        buf_printf(&text, "    x-wherry:\n      ingress: {host: \"%s\", port: %" PRId64 "}\n",
                   settings->domain, port);
    cli_warn("without a Compose file, %s has no named volume: each deploy discards the files that "
             "it has written, except those in a VOLUME of its image",
             stack);
    return file_write_fast(path, text.data, text.len, 0644, err);
}
