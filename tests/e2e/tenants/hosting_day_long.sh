#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A day of a hosting business: ten customers, each with a limited token, a quota, PostgreSQL and previews, push 200
# commits, many of them mistakes. A ledger outside the cluster has every row that a database has acknowledged.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
CUSTOMERS=${CUSTOMERS:-10} COMMITS=${COMMITS:-20} SEED=${SEED:-$RANDOM}
begin hosting-day 3
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
"$top/deploy/demo/images.sh" "$images" postgres >/dev/null && load busybox 1 2 3 && load postgres 1 2 3 || exit 1
git_server_start https
echo "     SEED=$SEED"
day=$LAB_RUN/day && mkdir "$day"
customers=$(seq -f 'c%g' "$CUSTOMERS")

# --- one customer, whose name is in $c --------------------------------------------------------------

own() { WHERRY_TOKEN=$(cat "$day/$c.token") "$WHERRY" -H "$PREFIX.$((1 + ${c#c} % 3))" "$@" </dev/null; }
sql() { own exec "$1" psql -U postgres -qAtc "$2"; } # sql SERVICE QUERY
complain() { echo "$c, commit $n, $kind: $*" >>"$day/problems"; }

# write_files [KEY=VALUE]...: the customer's project, with these mistakes.
write_files() {
    local volume=data command='httpd -f -p 80 -h /www' variable=CURRENCY extra='' "${@:-unused}"
    mkdir -p "$work/$c/www" && echo "$c $page" >"$work/$c/www/index.html"
    printf '%s\n' FOR=production "$variable=EUR" >"$work/$c/.env"
    printf '%s\n' FOR=preview CURRENCY=EUR >"$work/$c/.env.preview"
    cat >"$work/$c/compose.yaml" <<YAML
services:
  web:
    image: demo/busybox:1
    command: $command
    init: true
    env_file: .env
    environment: {PRICES_IN: \$CURRENCY}
    volumes: [./www:/www:ro$extra]
    deploy: {update_config: {monitor: 100ms}}
    x-wherry: {probe: {tcp: {port: 80}}, drain: 100ms, ingress: "http://$c.test:80"}
  $db:
    image: demo/postgres:1
    command: [-c, shared_buffers=4MB, -c, max_connections=10]
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    volumes: [$volume:/var/lib/postgresql/data]
    healthcheck: {test: [CMD, pg_isready, -q], interval: 30s, start_period: 2m, start_interval: 500ms}
    deploy: {update_config: {monitor: 100ms}}
volumes: {$volume: {}${extra:+, loot: {name: c$((${c#c} % CUSTOMERS + 1))_data, external: true\}}}
secrets: {password: {x-wherry: {generate: 20}}}
YAML
}

sign_up() {
    local db=db page=0 prune=()
    [ $((${c#c} % 2)) = 0 ] || prune=(--prune)
    w 1 token create -q --role deployer --stack "$c" --domain "$c.test" "$c" >"$day/$c.token" &&
        w 1 quota set "$c" memory=400m tasks=4 disk=400m && repository "$c" && write_files && push "$c" &&
        own git add "$c" "$https/$c" "${trust[@]}" --interval 1h "${prune[@]}" --previews '*' --preview-domain "preview.$c.test" &&
        sql "$c.db" 'create table orders (id text)'
}

is_ready() { sql "$1" 'select 1'; }
take_order() {
    wait_for 30 "the database of $c" is_ready "$c.$db" >/dev/null
    if sql "$c.$db" "insert into orders values ('$c-$n')"; then echo "$c-$n" >>"$day/$c.ledger"; else complain "no order could be taken"; fi
}

pushes() { push "$c" && "$@" >"$day/$c.out" 2>&1; } # pushes COMMAND...: and then it succeeds
goes_through() { pushes own git sync "$c" || complain "it was not deployed: $(tail -2 "$day/$c.out")"; }
fails_with() { pushes says "$1" own git sync "$c" || complain "not '$1': $(tail -2 "$day/$c.out")"; }
is_explained() {
    own status --json | jq -e --arg why "$1" '.[0].findings | any(.reason == "git_commit_held" and (.text | test($why)))' &&
        shows "^$c .* held " own git ls
}
is_held_for() {
    fails_with "$1.*git sync --force $c"
    is_explained "$1" >/dev/null 2>&1 || complain "the hold is not explained"
    echo "$c $kind" >>"$day/held"
}

rename_database() {
    db=db$n && write_files
    if [ $((${c#c} % 2)) = 1 ]; then
        goes_through
    else
        is_held_for "would write to volume"
        own git sync --force "$c" >"$day/$c.out" 2>&1 || complain "it was not accepted: $(tail -2 "$day/$c.out")"
    fi
}

# Its migration deletes all orders, which must be its own.
try_a_branch() {
    local preview=$c--try$n
    git -C "$work/$c" switch -qc "try$n" && write_files && push "$c" && own git sync "$c" >/dev/null 2>&1
    if wait_for 60 "the preview of $c" is_ready "$preview.$db" >/dev/null; then
        sql "$preview.$db" 'drop table if exists orders' 2>&1 | grep -q 'does not exist' || complain "the preview had production's table"
        wait_for 30 "its variables" shows '^preview$' own exec "$preview.web" sh -c 'echo $FOR' >/dev/null 2>&1 ||
            complain "the preview has production's variables"
    else
        complain "the preview did not come up: $(own git ls)"
    fi
    git -C "$work/$c" switch -q main && git -C "$work/$c" push -q origin ":try$n" && own git sync "$c" >/dev/null 2>&1
}

# Mistakes are not fixed at once: the next commit, of whatever kind, does that.
work_all_day() {
    local db=db page=0 n kind kinds=(page page page page rename move variable crash guess invalid branch readme)
    RANDOM=$((SEED + ${c#c}))
    for n in $(seq "$COMMITS"); do
        kind=${kinds[RANDOM % ${#kinds[@]}]}
        [ "$c.$n" != c1.1 ] || kind=move
        take_order
        case $kind in
        page) page=$n && write_files && goes_through ;;
        readme) write_files && echo "$n" >"$work/$c/README" && goes_through ;;
        rename) rename_database ;;
        move) write_files volume="data$n" && is_held_for "${c}_data" ;;
        variable) write_files variable=MONEY && is_held_for CURRENCY ;;
        crash) write_files command="sh -c 'exit $n'" && fails_with "rolled back" ;;
        guess) write_files extra=', loot:/loot' && fails_with "does not belong" ;;
        invalid) write_files && echo '  {' >>"$work/$c/compose.yaml" && fails_with compose.yaml ;;
        branch) try_a_branch ;;
        esac
        soon answers "^$c $page\$" 1 "http://$c.test/" >/dev/null || complain "the site does not show page $page"
        echo "$c $kind" >>"$day/commits"
    done
    kind=last && write_files && goes_through
    echo "$db" >"$day/$c.db"
}

# --- all of them ------------------------------------------------------------------------------------

for_each() { for c in $customers; do "$@" || { echo "$c: $*"; return 1; }; done; }
test_case "every customer sets up a git source with previews" for_each sign_up
workers=()
for c in $customers; do
    work_all_day >"$day/$c.log" 2>&1 &
    workers+=($!)
done
wait "${workers[@]}"
echo "     $(wc -l <"$day/commits") commits:$(cut -d' ' -f2 "$day/commits" | sort | uniq -c | tr -s ' \n' ' ')"

has_its_rows() { diff <(sort "$day/$c.ledger") <(sql "$c.$(cat "$day/$c.db")" 'select id from orders' | sort); }
sees_only_itself() {
    local noun
    for noun in ls "git ls" "secret ls" "quota ls" "ingress ls" events usage; do
        # shellcheck disable=SC2086
        own $noun >"$day/seen" || return
        # An error repeats the name that the customer has guessed.
        grep -v 'does not belong' "$day/seen" | grep -oE '\bc[0-9]{1,2}[._ -]' >"$day/names"
        exits 1 grep -vE "^$c.$" "$day/names" || { echo "in $noun"; return 1; }
    done
}
test_case "all commits were made" [ "$(wc -l <"$day/commits")" = $((CUSTOMERS * COMMITS)) ]
test_case "each went as it should, and each hold was explained" eval '! cat "$day/problems" 2>/dev/null'
test_case "some were held" test -s "$day/held"
test_case "every database has its own rows, and all of them" for_each has_its_rows
test_case "no customer sees another" for_each sees_only_itself
test_case "the previews are gone" wait_for 60 "it" lacks try w 1 ls
test_case "all is well in the end" soon w 1 status
finish
