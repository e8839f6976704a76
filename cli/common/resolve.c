/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/resolve.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/current_project.h"

/* Asking for it alone lets a command for one stack work however much there is in others. */
bool resolve_is_stack(struct cli *cli, const char *name)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    const struct filter_request request = {.name = (char *)name};
    struct err ignored;
    return name_is_valid(name) && cli_brief(cli, "service.list", &request, &list, &ignored) == 0;
}

static bool is_in_stack(const char *service, const char *stack)
{
    return stack && str_starts(service, stack) && service[strlen(stack)] == '.';
}

static bool has_short_name(const char *service, const char *name)
{
    const char *dot = strchr(service, '.');
    return dot && str_equal(dot + 1, name);
}

/* Return the ".2" of "web.2", or NULL if @word has another form. */
static const char *slot_suffix(const char *word)
{
    const char *dot = strchr(word, '.');
    return dot && dot > word && dot[1] && !dot[1 + strspn(dot + 1, "0123456789")] ? dot : NULL;
}

static int refuse_unknown(const char *name, enum resolve_use use, bool is_stack, struct err *err)
{
    const bool takes_stacks = use == RESOLVE_STACK_OR_SERVICE;
    if (is_stack)
        return err_set(err, ERR_INVALID,
                       "'%.63s' is a stack: specify one of its services, as in %.63s.SERVICE", name,
                       name);
    return err_set_reason(err, ERR_NOTFOUND,
                          takes_stacks ? REASON_NO_SUCH_STACK_OR_SERVICE : REASON_NO_SUCH_SERVICE,
                          name, "no such %s: %.63s (see 'wherry ls')",
                          takes_stacks ? "stack or service" : "service", name);
}

/* Whoever types the name of @stack may not be thinking of @service, which is in another one. */
static int check_namesake(const char *stack, const char *service, enum resolve_use use,
                          struct err *err)
{
    cleanup_free char *here = current_project_stack(stack, NULL);
    if (use == RESOLVE_SERVICE_TO_CHANGE && !is_in_stack(service, here))
        return err_set(err, ERR_INVALID,
                       "'%.40s' is ambiguous (the stack %.40s or the service %.80s): use "
                       "STACK.SERVICE",
                       stack, stack, service);
    cli_warn("using the service %s, not the stack %s", service, stack);
    return 0;
}

/* Set *@ret_service to the one of @services that has the short @name, or to NULL if none has. */
static int choose_service(const char *name, const char *const *services, size_t n,
                          const char **ret_service, struct err *err)
{
    const char *found = NULL, *other = NULL;
    for (size_t i = 0; i < n; i++)
        if (has_short_name(services[i], name) && !(found && str_equal(services[i], found))) {
            other = found;
            found = services[i];
        }
    cleanup_free char *here = other ? current_project_stack(name, NULL) : NULL;
    for (size_t i = 0; i < n; i++)
        if (is_in_stack(services[i], here) && has_short_name(services[i], name)) {
            found = services[i];
            other = NULL;
        }
    if (other)
        return err_set(err, ERR_INVALID, "'%.63s' is ambiguous (%.64s or %.64s): use STACK.SERVICE",
                       name, other, found);
    *ret_service = found;
    return 0;
}

static int resolve_short(const char *word, enum resolve_use use, bool is_stack,
                         const char *const *services, size_t n, char **ret_name, struct err *err)
{
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(word, "."), word);
    const char *slot = word + strlen(name), *service = NULL;
    for (size_t i = 0; i < n; i++)
        is_stack |= is_in_stack(services[i], name);
    if (is_stack && !*slot && use == RESOLVE_STACK_OR_SERVICE) {
        *ret_name = steal(&name);
        return 0;
    }
    if (choose_service(name, services, n, &service, err) < 0)
        return err->code;
    if (!service)
        return refuse_unknown(name, *slot ? RESOLVE_SERVICE_TO_READ : use, is_stack, err);
    /* A stack has no slots, so "api.2" can only be a task. */
    if (is_stack && !*slot && !is_in_stack(service, name) &&
        check_namesake(name, service, use, err) < 0)
        return err->code;
    *ret_name = str_printf("%s%s", service, slot);
    return 0;
}

int resolve_among(struct cli *cli, const char *word, enum resolve_use use,
                  const char *const *services, size_t n, char **ret_name, struct err *err)
{
    return resolve_short(word, use, resolve_is_stack(cli, word), services, n, ret_name, err);
}

int resolve_name(struct cli *cli, const char *word, enum resolve_use use, char **ret_name,
                 struct err *err)
{
    if (!*word)
        return err_set(err, ERR_INVALID, "the name must not be empty");
    if ((strchr(word, '.') && !slot_suffix(word)) ||
        (use == RESOLVE_STACK_OR_SERVICE && resolve_is_stack(cli, word))) {
        *ret_name = str_copy(word);
        return 0;
    }
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    if (cli_brief(cli, "service.list", &(struct filter_request){0}, &list, err) < 0)
        return err->code;
    cleanup_free const char **services = mem_alloc(list.services_n, sizeof(*services));
    for (size_t i = 0; i < list.services_n; i++) {
        services[i] = str_or_empty(list.services[i].name);
        if (str_equal(services[i], word)) { /* a service may be called "2" */
            *ret_name = str_copy(word);
            return 0;
        }
    }
    return resolve_short(word, use, false, services, list.services_n, ret_name, err);
}

int resolve_subject(struct cli *cli, int n, char *const *words, char **ret_name, int *ret_used,
                    struct err *err)
{
    const int rv = n > 0 ? resolve_name(cli, words[0], RESOLVE_STACK_OR_SERVICE, ret_name, err) : 0;
    *ret_used = n > 0 && rv == 0;
    if (n > 0 && (rv != ERR_NOTFOUND || words[0][strspn(words[0], "0123456789")] != '\0'))
        return rv;
    *ret_name = current_project_stack(NULL, NULL);
    if (*ret_name)
        return 0;
    return rv < 0 ? rv
                  : err_set(err, ERR_INVALID,
                            "name a stack or service, or run this next to a Compose file");
}
