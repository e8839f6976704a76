# SPDX-License-Identifier: Apache-2.0
#
# awk -f tables.awk HEADER: the tables of the records and enums that HEADER marks (record.h), as C.
# What it cannot make a field of becomes an #error, for the compiler to say.

BEGIN {
    kind["char *"] = "STRING"
    kind["char **"] = "STRINGS"
    kind["int64_t"] = "INT"
    kind["bool"] = "BOOL"
    kind["struct bytes"] = "BYTES"
    printf "/* Made from %s by base/record/tables.awk. */\n#include \"%s\"\n", ARGV[1], ARGV[1]
}

# Directives, and the lines that continue them.
/^#/ || continued {
    continued = /\\$/
    next
}

{
    text = text " " $0
}

END {
    gsub(/\/\*([^*]|\*+[^*\/])*\*+\//, "", text)
    gsub(/[ \t]+/, " ", text)
    while (match(text, /[;{}]/)) {
        part = substr(text, 1, RSTART - 1)
        gsub(/^ | $/, "", part)
        end = substr(text, RSTART, 1)
        text = substr(text, RSTART + 1)
        if (end == "{") {
            type[++depth] = part
            rows[depth] = ""
        } else if (end == "}") {
            values = part
            closed = type[depth--]
            continue
        } else {
            if (closed != "")
                part = close_type(closed, part)
            if (part != "" && type[depth] ~ /^struct /)
                rows[depth] = rows[depth] row(type[depth], part)
        }
        closed = ""
    }
}

# What follows the brace of @type is its mark, or a member of the struct around it: that is returned.
function close_type(type, tail,    name, title)
{
    name = type
    sub(/^[a-z]+ /, "", name)
    if (tail ~ /^WORDS\(/)
        printf "\nconst char *const %s_names[] = {%sNULL};\n", name, words(name, values)
    if (tail !~ /^(RECORD|\*)/)
        return ""
    title = tail ~ /^RECORD_AS/ ? tail : "\"" name "\""
    gsub(/^[^"]*|[^"]*$/, "", title)
    printf "\nstatic const struct field %s_fields[] = {\n%s};\n", name, rows[depth + 1]
    printf "const struct record_type %s_type =\n    RECORD_TYPE(%s, %s, %s_fields);\n", name, title, type, name
    return tail ~ /^\*/ ? type " " tail : ""
}

# TASK_RUNNING is "running", unless WORD() says another. The prefix is the @name of the enum, or else the first word.
function words(name, values,    value, n, i, all)
{
    n = split(values, value, ", *")
    for (i = 1; i <= n && value[i] != ""; i++) {
        if (value[i] ~ /=/)
            return "\n#error \"" value[i] ": an enum with words counts from 0\"\n"
        if (!sub(/^.* WORD\(/, "", value[i])) {
            if (!sub("^" toupper(name) "_", "", value[i]))
                sub(/^[A-Z0-9]+_/, "", value[i])
            gsub(/_/, "-", value[i])
            value[i] = "\"" tolower(value[i]) "\""
        }
        sub(/\)$/, "", value[i])
        all = all value[i] ", "
    }
    return all
}

function row(type, member,    name, more, of, word)
{
    if (match(member, / FIELD\(.*\)$/)) {
        more = ", " substr(member, RSTART + 7, RLENGTH - 8)
        member = substr(member, 1, RSTART - 1)
    }
    match(member, /[a-z0-9_]+$/)
    name = substr(member, RSTART)
    of = substr(member, 1, RSTART - 1)
    sub(/ $/, "", of)
    if (of == "size_t" && name == list "_n")
        return ""
    list = name
    if (more == ", none")
        return ""
    split(of, word, " ")
    if (of in kind)
        return "    FIELD_" kind[of] "(" type ", " name more "),\n"
    if (of ~ /^enum [a-z0-9_]+$/)
        return "    FIELD_ENUM(" type ", " name ", " word[2] "_names" more "),\n"
    if (of ~ /^struct [a-z0-9_]+( \*)?$/)
        return "    FIELD_" (word[3] ? "LIST" : "RECORD") "(" type ", " name ", " word[2] "_type" more "),\n"
    return "#error \"" type ": there is no kind of field for: " member "\"\n"
}
