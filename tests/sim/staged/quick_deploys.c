/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy that has succeeded is the one to go back to, however soon the next one follows. */
#include "stage.h"

STAGED_RUN(quick_deploys_roll_back_to_the_one_that_has_just_succeeded)
{
    form_cluster_of(1);
    for (int release = 1; release <= 3; release++) {
        compose("app",
                "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: %s},\n"
                "  deploy: {update_config: {failure_action: rollback}}}}",
                release, release == 3 ? "fail" : "serve");
        exits(release == 3, N1, "deploy -f app/compose.yaml");
    }
    within(20, serving("web") == 1);
    expect(next_running("web", NULL)->does.release == 2);
}
