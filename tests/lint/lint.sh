#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# lint.sh [FILE...]: clang-format on all C files, actionlint on all workflows; shellcheck, pyflakes and ESLint on the
# files that are new since release 0.9.0. With FILE, only on those among them.
# QUICK=1 checks only the files that have changed since the last release.
# Each linter counts as one test: "PASSED FAILED SKIPPED" is appended to $WHERRY_COUNTS if that is set.
cd "$(dirname "$0")/../.." || exit 2
since=41d6a19 last_release=495361f
status=0

count() { [ -z "${WHERRY_COUNTS:-}" ] || echo "$1" >>"$WHERRY_COUNTS"; }

skip() { # skip LINTER REASON
    echo "skip   $1: $2"
    tests/skipped.sh <<<"skip $1: $2" || status=1
}

wanted=$(printf '%s\n' "$@")
[ -z "${QUICK:-}" ] || wanted=$(SINCE=$last_release tests/changed.sh files 2>/dev/null)
chosen() { if [ -n "$wanted" ]; then grep -xF "$wanted"; else cat; fi; }

lint() { # lint LINTER NUMBER-OF-FILES COMMAND...
    local linter=$1 n=$2 out
    shift 2
    if [ "$n" = 0 ] || out=$("$@" 2>&1); then
        echo "ok     $linter ($n files)"
        count "1 0 0"
    else
        printf 'FAILED %s\n%s\n' "$linter" "$out"
        count "0 1 0"
        status=1
    fi
}

is_shell_script() { [[ $1 == *.sh ]] || head -c 40 "$1" | head -1 | grep -qaE '^#!.*[/ ](ba|da)?sh\b'; }

check_scripts() { printf '%s\n' "$@" | xargs -r -n 8 -P "$(nproc)" shellcheck -x --source-path=SCRIPTDIR; }

# Older scripts still have some assertions of their own.
adds_no_assertion() {
    local added
    added=$(git -c safe.directory='*' diff -U0 "$last_release" -- tests/e2e tests/fault ':!tests/e2e/lib/assertions.sh') || return 1
    grep -E '^\+ *(is|equal|outputs|prints|shows|soon|eventually|says|lacks|exits)\(\)' <<<"$added" || return 0
    echo "use those of tests/e2e/lib/assertions.sh"
    return 1
}

# Each version of clang-format lays out some code differently.
version=$(clang-format --version | sed -n 's/.*clang-format version \([0-9]*\).*/\1/p')
if [ "${version:-14}" = 14 ]; then
    mapfile -t sources < <(find . \( -path ./build -o -path './.*' \) -prune -o -name '*.[ch]' -printf '%P\n' | chosen)
    lint clang-format ${#sources[@]} clang-format --dry-run --Werror --ferror-limit=3 "${sources[@]}"
else
    skip clang-format "the code is formatted with version 14, this is $version"
fi

# Debian has no package of it.
mapfile -t workflows < <(printf '%s\n' .github/workflows/*.yml | chosen)
PATH=$PATH:$PWD/build/actionlint/bin
if [ ${#workflows[@]} = 0 ] || command -v actionlint >/dev/null; then
    lint actionlint ${#workflows[@]} actionlint "${workflows[@]}"
elif command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$PWD/build/actionlint" -c conda-forge actionlint >&2
    lint actionlint ${#workflows[@]} actionlint "${workflows[@]}"
else
    skip actionlint "it must be on PATH, or micromamba installs it"
fi

files=$(tests/new_files.sh $since)
case $? in
0)
    scripts=() python=() javascript=()
    while IFS= read -r file; do
        case $file in
        '' | tests/fuzz/corpus/*) ;;
        *.py) python+=("$file") ;;
        *.js | *.jsx | *.mjs) javascript+=("$file") ;;
        *) ! is_shell_script "$file" || scripts+=("$file") ;;
        esac
    done < <(chosen <<<"$files")
    lint shellcheck ${#scripts[@]} check_scripts "${scripts[@]}"
    lint assertions ${#scripts[@]} adds_no_assertion
    lint pyflakes ${#python[@]} pyflakes3 "${python[@]}"
    [ ${#javascript[@]} = 0 ] || node/frontend/ui/fetch.sh tests/lint build/lint || exit 2
    lint eslint ${#javascript[@]} node build/lint/node_modules/eslint/bin/eslint.js \
        --config tests/lint/eslint.config.js --max-warnings 0 "${javascript[@]}"
    ;;
3) for linter in shellcheck pyflakes eslint; do skip $linter "this copy has no history since $since"; done ;;
*) exit 2 ;;
esac
exit $status
