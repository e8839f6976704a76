/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/current_project.h"

#include "base/base.h"
#include "cli/compose/compose.h"

char *current_project_stack(const char *service, char **ret_image)
{
    struct compose_project project;
    struct compose_errors errors = {0};
    if (ret_image)
        *ret_image = NULL;
    int rv =
        compose_load(&(struct compose_options){.services = &service, .services_n = service != NULL},
                     &project, &errors);
    compose_errors_release(&errors);
    if (rv < 0)
        return NULL;
    for (size_t i = 0; i < project.services_n && ret_image; i++)
        if (str_equal(project.services[i].name, service) ||
            str_equal(project.services[i].written, service))
            *ret_image = steal(&project.services[i].spec.image);
    char *stack = steal(&project.name);
    compose_project_release(&project);
    return stack;
}
