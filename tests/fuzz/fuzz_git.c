/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_git - any text as a server's list of refs, and as a repository's URL. */
#include "base/base.h"
#include "node/automation/git/git_listing.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct git_settings settings[] = {
        {.previews = "*"}, {.branch = "main"}, {.tag = "v*"}, {.tag = "*"}};
    cleanup_free char *text = str_printf("%.*s", (int)size, size ? (const char *)data : "");
    cleanup_free char *host = NULL;
    enum git_transport transport;
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
        cleanup_of(change_git_report) struct change_git_report report = {0};
        git_listing_read(text, &settings[i], &(struct git_stack){.ref = "refs/tags/v1-rc1"},
                         &report);
        check(report.problem ? report.branches_n == 0 : str_starts(report.ref.name, "refs/"));
        for (size_t k = 0; k < report.branches_n; k++)
            check(!strpbrk(report.branches[k].name, " \t\r\033:"));
    }
    if (git_source_parse_url(text, &transport, &host, NULL) == 0)
        check(*host && *host != '-' && *text != '-' && !strpbrk(text, " \n\"\\#;$`"));
    return 0;
}
