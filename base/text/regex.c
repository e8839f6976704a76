/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/regex.h"

#include "base/base.h"

#include <ctype.h>

enum {
    DEPTH_MAX = 100,
    REPEAT_MAX = 1000,
    ASCII = 128, /* in a set, this bit stands for all other bytes */
};

enum opcode {
    OP_SET,    /* consume one byte of the set */
    OP_ASSERT, /* go on if the position is of that kind */
    OP_SPLIT,  /* go on, and also jump */
    OP_JUMP,
};

struct byte_set {
    uint64_t bits[3];
};

/* Jumps are relative, so that a part of the program can be moved and copied. */
struct instruction {
    enum opcode op;
    int arg; /* the distance of a jump; 'A', 'z', '^', '$', 'b' or 'B' of an assertion */
    struct byte_set set;
};

/* It has matched when it runs past its last instruction. */
struct regex {
    struct instruction *code;
    int n;
};

struct flags {
    bool fold, multiline, dot_newline;
};

struct parser {
    const char *at;
    struct regex *regex;
    struct flags flags;
    bool quoted;         /* between \Q and \E */
    size_t work;         /* instructions written, also those that "{0}" dropped */
    const char *problem; /* the first one */
};

static void fail(struct parser *p, const char *problem)
{
    if (!p->problem)
        p->problem = problem;
    p->at = "";
}

static bool take(struct parser *p, const char *text)
{
    bool found = str_starts(p->at, text);
    if (found)
        p->at += strlen(text);
    return found;
}

static void insert(struct parser *p, int at, struct instruction instruction)
{
    struct regex *r = p->regex;
    if (++p->work > REGEX_SIZE_MAX) {
        fail(p, "it is too large");
        return;
    }
    r->code = mem_resize(r->code, (size_t)r->n + 1, sizeof(*r->code));
    memmove(r->code + at + 1, r->code + at, (size_t)(r->n++ - at) * sizeof(*r->code));
    r->code[at] = instruction;
}

static void emit(struct parser *p, enum opcode op, int arg)
{
    insert(p, p->regex->n, (struct instruction){.op = op, .arg = arg});
}

/* --- sets of bytes ---------------------------------------------------------------------------- */

static bool set_has(const struct byte_set *set, int c)
{
    return set->bits[c / 64] >> (c % 64) & 1;
}

static void set_add(const struct parser *p, struct byte_set *set, int first, int last)
{
    for (int c = first; c <= last; c++) {
        int other = p->flags.fold && isalpha(c) ? c ^ ('a' - 'A') : c;
        set->bits[c / 64] |= UINT64_C(1) << (c % 64);
        set->bits[other / 64] |= UINT64_C(1) << (other % 64);
    }
}

static void set_join(struct byte_set *set, const struct byte_set *other, bool negated)
{
    for (size_t i = 0; i < ARRAY_SIZE(set->bits); i++)
        set->bits[i] |= negated ? ~other->bits[i] : other->bits[i];
}

/* @ranges has the first and the last character of each. */
static void set_add_ranges(const struct parser *p, struct byte_set *set, const char *ranges,
                           bool negated)
{
    struct byte_set added = {0};
    for (; *ranges; ranges += 2)
        set_add(p, &added, ranges[0], ranges[1]);
    set_join(set, &added, negated);
}

/* \d, \s, \w and their opposites. */
static bool take_perl_class(struct parser *p, struct byte_set *set)
{
    int c = *p->at == '\\' ? (unsigned char)p->at[1] : 0;
    const char *ranges = tolower(c) == 'd'   ? "09"
                         : tolower(c) == 's' ? "\t\n\f\r  "
                         : tolower(c) == 'w' ? "09AZaz__"
                                             : NULL;
    if (!ranges)
        return false;
    set_add_ranges(p, set, ranges, isupper(c));
    p->at += 2;
    return true;
}

static bool take_posix_class(struct parser *p, struct byte_set *set)
{
    static const char *const classes[][2] = {
        {"alnum:]", "09AZaz"},
        {"alpha:]", "AZaz"},
        {"ascii:]", "\1\177"},
        {"blank:]", "\t\t  "},
        {"cntrl:]", "\1\37\177\177"},
        {"digit:]", "09"},
        {"graph:]", "!~"},
        {"lower:]", "az"},
        {"print:]", " ~"},
        {"punct:]", "!/:@[`{~"},
        {"space:]", "\t\r  "},
        {"upper:]", "AZ"},
        {"word:]", "09AZaz__"},
        {"xdigit:]", "09AFaf"},
    };
    if (!str_starts(p->at, "[:") || !strstr(p->at + 2, ":]"))
        return false;
    p->at += 2;
    bool negated = take(p, "^");
    for (size_t i = 0; i < ARRAY_SIZE(classes); i++)
        if (take(p, classes[i][0])) {
            set_add_ranges(p, set, classes[i][1], negated);
            return true;
        }
    fail(p, "unknown character class");
    return true;
}

/* One character, perhaps escaped. */
static int take_char(struct parser *p)
{
    static const char letters[] = "afnrtv", controls[] = "\a\f\n\r\t\v";
    bool escaped = !p->quoted && take(p, "\\");
    int c = (unsigned char)*p->at;
    if (c == '\0') {
        fail(p, "it ends too early");
        return 0;
    }
    p->at++;
    const char *letter = escaped ? strchr(letters, c) : NULL;
    if (letter)
        return controls[letter - letters];
    if (escaped && c == 'x' && isxdigit((unsigned char)p->at[0]) &&
        isxdigit((unsigned char)p->at[1])) {
        c = (int)strtol((char[]){p->at[0], p->at[1], '\0'}, NULL, 16);
        p->at += 2;
    } else if (escaped && isalnum(c)) {
        fail(p, "unsupported escape sequence");
    }
    if (c < ASCII)
        return c;
    fail(p, "only ASCII is supported");
    return 0;
}

/* After "[". */
static void parse_class(struct parser *p, struct byte_set *ret)
{
    struct byte_set set = {0};
    bool negated = take(p, "^");
    do {
        if (take_posix_class(p, &set) || take_perl_class(p, &set))
            continue;
        int first = take_char(p), last = first;
        if (!str_starts(p->at, "-]") && take(p, "-"))
            last = take_char(p);
        if (last < first)
            fail(p, "invalid character range");
        set_add(p, &set, first, last);
    } while (*p->at && *p->at != ']');
    if (!take(p, "]"))
        fail(p, "missing ]");
    set_join(ret, &set, negated);
}

/* --- repeats ---------------------------------------------------------------------------------- */

static bool take_count(const char **at, int *ret)
{
    size_t digits = strspn(*at, "0123456789");
    if (digits == 0 || (digits > 1 && **at == '0'))
        return false;
    *ret = digits > 4 ? REPEAT_MAX + 1 : (int)strtol(*at, NULL, 10);
    *at += digits;
    return true;
}

/* *@ret_max is -1 for no limit. A brace that begins no count is a character. */
static bool take_repeat(struct parser *p, int *ret_min, int *ret_max)
{
    const char *at = p->at + 1;
    if (p->quoted || !*p->at || !strchr("*+?{", *p->at))
        return false;
    *ret_min = *p->at == '+';
    *ret_max = *p->at == '?' ? 1 : -1;
    if (*p->at == '{') {
        if (!take_count(&at, ret_min))
            return false;
        if (*at != ',')
            *ret_max = *ret_min;
        else if (*++at != '}' && !take_count(&at, ret_max))
            return false;
        if (*at++ != '}')
            return false;
    }
    p->at = at;
    take(p, "?"); /* lazy or greedy, it matches the same texts */
    if (*ret_min > REPEAT_MAX || *ret_max > REPEAT_MAX || (*ret_max >= 0 && *ret_max < *ret_min))
        fail(p, "invalid repeat count");
    return true;
}

/* Repeat the instructions from @start on. */
static void repeat(struct parser *p, int start, int min, int max)
{
    struct regex *r = p->regex;
    int len = r->n - start, copies = max >= 0 ? max : min > 0 ? min : 1;
    if (len == 0)
        return;
    cleanup_free struct instruction *body = mem_alloc((size_t)len, sizeof(*body));
    memcpy(body, r->code + start, (size_t)len * sizeof(*body));
    r->n = start;
    for (int i = 0; i < copies && !p->problem; i++) {
        if (i >= min)
            emit(p, OP_SPLIT, len + 1 + (max < 0));
        for (int k = 0; k < len; k++)
            insert(p, r->n, body[k]);
    }
    if (max < 0)
        emit(p, OP_SPLIT, -len);
}

/* --- expressions ------------------------------------------------------------------------------ */

static void parse_alternatives(struct parser *p, int depth);

/* After "(?". True when a group follows, false for "(?i)". */
static bool parse_flags(struct parser *p)
{
    if (take(p, "P<") || take(p, "<")) {
        const char *name = p->at;
        while (isalnum((unsigned char)*p->at) || *p->at == '_')
            p->at++;
        if (p->at == name || !take(p, ">"))
            fail(p, "unsupported kind of group");
        return true;
    }
    for (bool on = true; !p->problem;) {
        if (take(p, ":"))
            return true;
        if (take(p, ")"))
            return false;
        if (take(p, "i"))
            p->flags.fold = on;
        else if (take(p, "m"))
            p->flags.multiline = on;
        else if (take(p, "s"))
            p->flags.dot_newline = on;
        else if (on && take(p, "-") && isalpha((unsigned char)*p->at))
            on = false;
        else if (!take(p, "U"))
            fail(p, "unsupported kind of group");
    }
    return false;
}

/* After "(". False when it only set flags. */
static bool parse_group(struct parser *p, int depth)
{
    struct flags outer = p->flags;
    if (take(p, "?") && !parse_flags(p))
        return false;
    if (depth == DEPTH_MAX)
        fail(p, "it is nested too deeply");
    else
        parse_alternatives(p, depth + 1);
    if (!take(p, ")"))
        fail(p, "missing )");
    p->flags = outer;
    return true;
}

static bool take_assertion(struct parser *p)
{
    if (take(p, "^"))
        emit(p, OP_ASSERT, p->flags.multiline ? '^' : 'A');
    else if (take(p, "$"))
        emit(p, OP_ASSERT, p->flags.multiline ? '$' : 'z');
    else if (take(p, "\\A") || take(p, "\\z") || take(p, "\\b") || take(p, "\\B"))
        emit(p, OP_ASSERT, p->at[-1]);
    else
        return false;
    return true;
}

/* False when there is nothing that could be repeated. */
static bool parse_atom(struct parser *p, int depth)
{
    struct instruction one = {.op = OP_SET};
    if (!p->quoted && take(p, "("))
        return parse_group(p, depth);
    if (!p->quoted && take_assertion(p))
        return true;
    if (!p->quoted && take(p, "\\Q")) {
        p->quoted = !take(p, "\\E");
        return false;
    }
    if (!p->quoted && take(p, "[")) {
        parse_class(p, &one.set);
    } else if (!p->quoted && take(p, ".")) {
        set_add_ranges(p, &one.set, p->flags.dot_newline ? "" : "\n\n", true);
    } else if (p->quoted || !take_perl_class(p, &one.set)) {
        int c = take_char(p);
        set_add(p, &one.set, c, c);
        p->quoted = p->quoted && !take(p, "\\E");
    }
    insert(p, p->regex->n, one);
    return true;
}

static void parse_sequence(struct parser *p, int depth)
{
    while (*p->at && (p->quoted || !strchr("|)", *p->at))) {
        int start = p->regex->n, min, max;
        if (take_repeat(p, &min, &max))
            fail(p, "nothing to repeat");
        else if (parse_atom(p, depth) && take_repeat(p, &min, &max))
            repeat(p, start, min, max);
    }
}

static void parse_alternatives(struct parser *p, int depth)
{
    struct regex *r = p->regex;
    int start = r->n;
    parse_sequence(p, depth);
    while (take(p, "|")) {
        insert(p, start, (struct instruction){.op = OP_SPLIT, .arg = r->n - start + 2});
        int jump = r->n;
        emit(p, OP_JUMP, 0);
        parse_sequence(p, depth);
        if (!p->problem)
            r->code[jump].arg = r->n - jump;
    }
}

int regex_compile(const char *pattern, struct regex **ret, struct err *err)
{
    struct parser p = {.at = pattern, .regex = mem_alloc(1, sizeof(*p.regex))};
    if (strlen(pattern) > REGEX_SIZE_MAX)
        fail(&p, "it is too large");
    parse_alternatives(&p, 0);
    if (*p.at)
        fail(&p, "unexpected )");
    if (p.problem) {
        regex_free(p.regex);
        return err_set(err, ERR_INVALID, "invalid regular expression '%.80s': %s", pattern,
                       p.problem);
    }
    *ret = p.regex;
    return 0;
}

size_t regex_size(const struct regex *regex)
{
    return (size_t)regex->n;
}

void regex_free(struct regex *regex)
{
    if (regex)
        free(regex->code);
    free(regex);
}

/* --- searching -------------------------------------------------------------------------------- */

static bool is_word(int c)
{
    return c == '_' || (c < ASCII && isalnum(c));
}

/* @before and @after are the bytes around a position, 0 at the ends of the text. */
static bool holds(int assertion, int before, int after)
{
    if (assertion == 'A' || assertion == '^')
        return before == 0 || (assertion == '^' && before == '\n');
    if (assertion == 'z' || assertion == '$')
        return after == 0 || (assertion == '$' && after == '\n');
    return (is_word(before) != is_word(after)) == (assertion == 'b');
}

bool regex_search(const struct regex *regex, const char *text)
{
    size_t size = (size_t)regex->n + 1, waiting = 0;
    cleanup_free const char **seen = mem_alloc(size, sizeof(*seen)); /* where it last ran */
    cleanup_free int *stack = mem_alloc(2 * size, sizeof(*stack));
    cleanup_free int *next = mem_alloc(size, sizeof(*next));
    for (const char *at = text;; at++) {
        int before = at > text ? (unsigned char)at[-1] : 0, c = (unsigned char)*at;
        size_t depth = waiting;
        memcpy(stack, next, waiting * sizeof(*next));
        stack[depth++] = 0;
        waiting = 0;
        while (depth > 0) {
            int pc = stack[--depth];
            if (pc == regex->n)
                return true;
            if (seen[pc] == at)
                continue;
            seen[pc] = at;
            const struct instruction *i = &regex->code[pc];
            if (i->op == OP_SET && set_has(&i->set, c < ASCII ? c : ASCII))
                next[waiting++] = pc + 1;
            if (i->op == OP_SPLIT || (i->op == OP_ASSERT && holds(i->arg, before, c)))
                stack[depth++] = pc + 1;
            if (i->op == OP_SPLIT || i->op == OP_JUMP)
                stack[depth++] = pc + i->arg;
        }
        if (c == 0)
            return false;
    }
}
