#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Fails when a test script has "! COMMAND | grep" or "! COMMAND | jq", which also pass when the command is broken.
cd "$(dirname "$0")/.." || exit 2

# Print each such pipeline in the given files.
find_pipes() {
    perl -0777 -ne '
        s/^ *#.*//mg;
        my $start = qr/(?:^|[;({"\x27&|]|\b(?:if|elif|while|until|then|else|do) )[ ]*/m;
        my $part = qr/\{ .*?; \}|\$\([^()\n]*\)|\\\n|\|\n|(?!&&|\|\||;)./;
        while (/$start(! (?>$part)+?(?<!\|)\|[\s\\]*(?:grep|jq)\b)/g) {
            printf "%s:%d: %s\n", $ARGV, 1 + (substr($_, 0, $-[1]) =~ tr/\n//), $1 =~ tr/\n/ /r;
        }' "$@"
}

# The check must be able to fail.
planted=$(find_pipes - <<'END'
! w 1 ls | grep -q shop
gone() { true && ! { w 1 ls && w 1 ps; } | sort |
    jq -e .; }
test_case "it is gone" eval '! w 1 ls | grep shop'
! has_app shop || w 1 ls | grep shop
find . ! -type d | grep shop
END
)
if [ "$(wc -l <<<"$planted")" != 3 ]; then
    echo "$0 does not find exactly the 3 planted pipelines: $planted"
    exit 1
fi

mapfile -t files < <(find tests/{e2e,fault,vm,ui} -name node_modules -prune -o -name '*.sh' -print)
if find_pipes "${files[@]}" | grep .; then
    echo "These pass when their command is broken. Use 'lacks' from tests/e2e/lib/assertions.sh."
    exit 1
fi
