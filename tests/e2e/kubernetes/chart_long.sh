#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A Helm chart runs for real on three nodes: PostgreSQL as a StatefulSet, and nginx behind an Ingress. Each
# rendering has a new password, and the data and the first password outlive them all.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
. "$top/tests/e2e/lib/kubernetes/lib.sh"
need_helm
begin chart 3
cd "$LAB_RUN" || exit 1
{ "$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres && load apps/postgres 1 && load nginx 1; } >/dev/null ||
    { failed=1; exit; }

manifests=$LAB_RUN/notes.yaml
render() { helm template notes "$top/tests/e2e/lib/kubernetes/notes" --namespace office "$@" | tee "$manifests"; }
deploy() { render "$@" | w 1 deploy -f - notes; }
rendered_password() { awk '$1 == "password:" {print $2}' "$manifests" | base64 -d; }
sql() { w 2 exec -e "PGPASSWORD=$1" notes.db psql -qAt -h db.office.svc.cluster.local -U postgres -c "$2"; }

serves() { # serves PATH TEXT: through every node
    local n
    for n in 1 2 3; do soon answers "^$2\$" "$n" "http://notes.test$1" || return 1; done
}

test_case "the chart deploys from standard input" deploy
password=$(rendered_password)
test_case "an init container made the page from the database" serves / Notes:
test_case "the database accepts the rendered password" sql "$password" "INSERT INTO note VALUES ('milk')"
test_case "and no other" says "password authentication failed" sql wrong "SELECT 1"
test_case "nginx stores an upload" status_is 201 2 http://notes.test/uploads/list -X PUT -d eggs

keeps_the_secret() {
    local out
    out=$(w 1 inspect notes.db && w 1 inspect notes.web && w 1 convert -f "$manifests" notes) && exits 1 grep -F "$password" <<<"$out"
}
test_case "inspect and convert do not show the password" keeps_the_secret
test_case "the output of convert plans as nothing to do" converts_to_the_same "$manifests" notes

render >/dev/null
test_case "a second rendering has another password" [ "$(rendered_password)" != "$password" ]
test_case "and plans as nothing to do" nothing_to_do "$manifests" notes
test_case "so does its conversion" converts_to_the_same "$manifests" notes

has_all_data() { # has_all_data TITLE
    serves / "$1:milk" && serves /uploads/list eggs && [ "$(sql "$password" "SHOW max_connections")" = 30 ]
}
test_case "a rendering with other values replaces both tasks" deploy --set title=Shopping,maxConnections=30
test_case "which have their data and the first password" has_all_data Shopping

removed_and_deployed() { w 1 rm notes && deploy --set title=Again,maxConnections=30 && has_all_data Again; }
test_case "so does a new stack after 'wherry rm'" removed_and_deployed

for n in 1 2 3; do host_kill $n; done
for n in 1 2 3; do host_boot $n; done
test_case "and all of it after a power cut" wait_for 120 "the data" has_all_data Again

leaves_the_manifests() {
    local file
    file=$(convert_to_compose "$manifests" notes) && sed -i s/Again:/Compose:/ "$file" &&
        w 1 deploy -f "$file" notes && has_all_data Compose
}
test_case "an edited conversion takes over, with the data" leaves_the_manifests
test_case "all is well" soon w 1 status
finish
