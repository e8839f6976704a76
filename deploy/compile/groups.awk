# SPDX-License-Identifier: Apache-2.0
#
# awk -v out=DIRECTORY -f groups.awk SOURCE... [/ SOURCE...]: sort the sources into groups that are compiled as one file.
# It writes each group's file below DIRECTORY, unless that is up to date, and prints make's variables. Sources on
# different sides of a "/" stay apart.
#
# A group has files of one directory that do not clash: none defines a private name that another one
# defines too, gets from a header, or would shadow. Names are found by the layout that clang-format gives the code.
# A clash with a system header is not found here, but by the compiler: see group.sh.

BEGIN {
    LINES_MAX = 4000 # of a group, so that an edit is compiled in seconds
    for (i = 1; i < ARGC; i++)
        if (ARGV[i] == "/")
            side++
        else
            place(ARGV[i])
    for (group = 1; group <= groups; group++)
        write(group)
}

function define(file, name) {
    if (name != "")
        names[file] = names[file] " " name
}

# The name that a declaration declares.
function declared(text) {
    gsub(/__attribute__\(\([^)]*\)+/, "", text)
    sub(/\(\*(const )?/, " ", text)
    sub(/ *[\[()=;].*/, "", text)
    return match(text, /[A-Za-z_][A-Za-z_0-9]*$/) ? substr(text, RSTART) : ""
}

# Sets names, variables, includes, macros, lines and code of @file, and notes whether it configures a header.
function scan(file,    line, word, in_enum, n, parts, i, guarded) {
    if (file in lines)
        return
    lines[file] = 0
    while ((getline line <file) > 0) {
        code[file, ++lines[file]] = line
        if (line ~ /^[ \t]/ && !in_enum)
            continue
        sub(/ *\/\*.*/, "", line)
        sub(/^\[\[[a-z_]+\]\] /, "", line)
        split(line, word, /[ (]+/)
        if (line ~ /^#include /) {
            configures[file] = macros[file] != ""
            if (line ~ /"/)
                includes[file] = includes[file] " " substr(word[2], 2, length(word[2]) - 2)
        } else if (line ~ /^#ifndef /) {
            guarded = word[2]
        } else if (line ~ /^#define / && word[2] != guarded) {
            define(file, word[2])
            macros[file] = macros[file] "#undef " word[2] "\n"
        } else if (in_enum || line ~ /^(static )?(const )?enum ([a-z_0-9]+ )?\{/) {
            if (!in_enum && match(line, /enum [a-z_0-9]+/))
                define(file, "." substr(line, RSTART + 5, RLENGTH - 5))
            in_enum = line !~ /\}/
            sub(/^.*\{/, "", line)
            n = split(line, parts, ",")
            for (i = 1; i <= n; i++)
                if (match(parts[i], /^ *[A-Z][A-Z_0-9]* *(=|\}|$)/) && match(parts[i], /[A-Z_0-9]+/))
                    define(file, substr(parts[i], RSTART, RLENGTH))
        } else if (line ~ /^[a-z].* \{$/ && match(line, /(struct|union) [a-z_0-9]+ \{$/)) {
            split(substr(line, RSTART), word, " ")
            define(file, "." word[2])
        } else if (line ~ /^(static|typedef|__attribute__.* static) / || line ~ /^\} [*a-z]/ || file ~ /\.h$/ && line ~ /^[a-z_].*[(;]/ &&
                   line !~ /^(struct|enum) [a-z_0-9]+;/) {
            define(file, declared(line))
            if (line !~ /^[^=[]*\(/ && file ~ /\.c$/ && declared(line) ~ /^[a-z]/)
                variables[file] = variables[file] " " declared(line)
        }
    }
    close(file)
}

# Adds @file's headers, and theirs, to the set @found.
function headers(file, found,    list, n, i) {
    scan(file)
    n = split(includes[file], list, " ")
    for (i = 1; i <= n; i++)
        if (!(list[i] in found)) {
            found[list[i]] = 1
            headers(list[i], found)
        }
}

# Whether @file seems to declare a local variable or a parameter called @name.
function has_local(file, name,    i) {
    for (i = 1; i <= lines[file]; i++)
        if (index(code[file, i], name) && code[file, i] ~ "([a-z_0-9] |\\*|, )" name "( =|[,;)[])")
            return 1
    return 0
}

function fits(group, file, found,    list, n, i, header) {
    if (size[group] + lines[file] > LINES_MAX || configures[file])
        return 0
    n = split(names[file], list, " ")
    for (i = 1; i <= n; i++)
        if ((group, list[i]) in taken)
            return 0
    for (header in found) {
        n = (group, header) in included ? 0 : split(names[header], list, " ")
        for (i = 1; i <= n; i++)
            if ((group, list[i]) in taken && (taken[group, list[i]] ~ /\.c$/ || list[i] ~ /^\./))
                return 0
    }
    n = split(group_variables[group], list, " ")
    for (i = 1; i <= n; i++)
        if (has_local(file, list[i]))
            return 0
    return 1
}

function take(group, file,    list, n, i) {
    n = split(names[file], list, " ")
    for (i = 1; i <= n; i++)
        taken[group, list[i]] = file
}

function place(file,    directory, found, group, header) {
    match(file, /^.*\//)
    directory = side substr(file, 1, RLENGTH)
    split("", found)
    headers(file, found)
    for (group = 1; group <= groups; group++)
        if (home[group] == directory && fits(group, file, found))
            break
    if (group > groups)
        home[++groups] = directory
    for (header in found)
        if (!((group, header) in included)) {
            included[group, header] = 1
            take(group, header)
        }
    take(group, file)
    size[group] += configures[file] ? LINES_MAX : lines[file]
    group_variables[group] = group_variables[group] variables[file]
    members[group] = members[group] " " file
}

function write(group,    list, n, i, text, path, line, old) {
    n = split(members[group], list, " ")
    if (n == 1)
        return
    path = out "/" list[1]
    for (i = 1; i <= n; i++) {
        text = text "#include \"" list[i] "\"\n" macros[list[i]]
        print "GROUP_OF_" list[i] " := " path
    }
    while ((getline line <path) > 0)
        old = old line "\n"
    close(path)
    if (old != text) {
        printf "%s", text >path
        close(path)
    }
}
