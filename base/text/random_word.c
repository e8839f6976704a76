/* SPDX-License-Identifier: Apache-2.0 */
/* The score compares two costs in bits: encoding the text with a model of English words and
 * identifiers, and picking it uniformly at random from the smallest common alphabet that contains
 * it. */
#include "base/text/random_word.h"

#include <ctype.h>
#include <string.h>

enum {
    BIT = 10,         /* costs are in tenths of a bit */
    SCORED_MAX = 256, /* bytes; more would not change the verdict */
    AROUND_MAX = 256, /* bytes on each side of a word that may belong to its URL */
    BCRYPT_BYTES = 60,
    WORD_START = 26,
};

/* The bits that each of a to z costs after each of a to z, and at the start of a word. They are
 * the rounded frequencies in the words of Wherry's manual. */
static const char letter_bits[WORD_START + 1][27] = {
    "95348659496353959343568859", "39972987469297379468399959", "39673973593488269473699979",
    "47852878389567479439578969", "47435679799553857324956589", "39893499299599399544498959",
    "59992964398685469347489997", "38792999399869289564699969", "67454559997452469443959797",
    "88882888888888184838488888", "69961879399695769929479979", "38942799399399379945579959",
    "26862989397658339957598999", "49433539597685489933669969", "66557669696442549344354779",
    "39773777499398349344489979", "88865888888388888888188888", "49652769396655389544557949",
    "59592894495578457842496969", "39582883399688469435596969", "65555869499443649333999799",
    "39791999299769489999999799", "29873983399884399449997999", "39493699399699929992999946",
    "55893779699845339924996998", "47771777477777377537777777", "45445565576445548434565989",
};

static bool is_one_of(int c, const char *set)
{
    return c != 0 && strchr(set, c);
}

/* The cost of @c in a written text, after @last, which follows @before. */
static int written_cost(int before, int last, int c)
{
    if (c == last && c == before) /* as in the placeholder XXXXXXXX */
        return 20;
    if (isdigit(c))
        return isdigit(last) ? 36 : isalpha(last) ? 75 : 45;
    if (!isalpha(c))
        return !is_one_of(c, " -_./:,=") ? 110 : isalnum(last) ? 45 : 75;
    const bool starts = !isalpha(last) || (islower(last) && isupper(c));
    const int cost =
        BIT * (letter_bits[starts ? WORD_START : tolower(last) - 'a'][tolower(c) - 'a'] - '0');
    if (starts)
        return cost + (isalnum(last) ? 35 : 0) + (isupper(c) ? 10 : 0);
    if (isupper(last) && islower(c))
        return cost + (isupper(before) ? 50 : 5);
    return cost + (isupper(c) && !isupper(before) ? 20 : 0);
}

/* The cost of each byte of @text if it was drawn. It is set below the alphabet's true cost, because
 * to lose a password is worse than to keep a setting. */
static int drawn_cost(const unsigned char *text, size_t len)
{
    bool lower = false, upper = false, digit = false, sign = false, hex = true;
    for (size_t i = 0; i < len; i++) {
        if (!isalnum(text[i]) && !is_one_of(text[i], "+/=_-"))
            return 60; /* printable ASCII */
        lower |= islower(text[i]) != 0;
        upper |= isupper(text[i]) != 0;
        digit |= isdigit(text[i]) != 0;
        sign |= !isalnum(text[i]);
        hex &= isxdigit(text[i]) || text[i] == '-';
    }
    if (hex && !(lower && upper))
        return lower || upper || sign ? 38 : 33;
    return sign ? 57 : lower && upper ? 50 : digit ? 47 : 45;
}

int random_word_bits(const char *text, size_t len)
{
    const unsigned char *bytes = (const unsigned char *)text;
    const size_t n = len < SCORED_MAX ? len : SCORED_MAX;
    int cost = -(int)n * drawn_cost(bytes, n);
    for (size_t i = 0; i < n; i++)
        cost += written_cost(i > 1 ? bytes[i - 2] : 0, i > 0 ? bytes[i - 1] : 0, bytes[i]);
    return cost / BIT;
}

/* --- words in a text ------------------------------------------------------------------------- */

static bool starts_with(const char *text, size_t len, const char *prefix)
{
    return len >= strlen(prefix) && memcmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_pem(const char *text, size_t len)
{
    return starts_with(text, len, "-----BEGIN ");
}

/* The length of the PEM block or bcrypt hash that @text starts with, or 0. */
static size_t block_length(const char *text, size_t len)
{
    if (len >= BCRYPT_BYTES && starts_with(text, len, "$2") && text[3] == '$' && text[6] == '$')
        return BCRYPT_BYTES;
    const char *at = is_pem(text, len) ? text : NULL;
    for (int i = 0; i < 3 && at; i++) /* to the dashes that close its last line */
        at = memmem(at + 5, len - (size_t)(at + 5 - text), "-----", 5);
    return at ? (size_t)(at + 5 - text) : 0;
}

static size_t word_length(const char *text, size_t len)
{
    size_t n = 0;
    while (n < len && (isalnum((unsigned char)text[n]) || is_one_of(text[n], "+/_-")))
        n++;
    return n;
}

static bool ends_url(char c)
{
    return (unsigned char)c <= ' ' || is_one_of(c, "\"'<>");
}

/* In a URL, only the login and the values of the query can be passwords. */
static bool is_in_url_path(const char *text, size_t len, size_t at, size_t end)
{
    size_t from = at;
    while (from > 0 && at - from < AROUND_MAX && !ends_url(text[from - 1]))
        from--;
    if (!memmem(text + from, at + 2 - from, "://", 3) || text[at - 1] == '=')
        return false;
    for (size_t i = end; i < len && i - end < AROUND_MAX && !ends_url(text[i]); i++)
        if (text[i] == '@')
            return false;
    return true;
}

static bool is_number_or_host(const char *text, size_t len, size_t at, size_t end)
{
    bool letters = false;
    for (size_t i = at; i < end; i++) {
        if (isupper((unsigned char)text[i]))
            return false;
        letters |= islower((unsigned char)text[i]) != 0;
    }
    return !letters || (at > 0 && text[at - 1] == '.') ||
           (end + 1 < len && text[end] == '.' && isalnum((unsigned char)text[end + 1]));
}

size_t random_word_next(const char *text, size_t len, size_t *at)
{
    while (*at < len) {
        size_t n = block_length(text + *at, len - *at);
        if (n > 0)
            return n;
        n = word_length(text + *at, len - *at);
        if (n >= RANDOM_WORD_MIN && random_word_bits(text + *at, n) >= RANDOM_BITS_POSSIBLE &&
            !is_number_or_host(text, len, *at, *at + n) && !is_in_url_path(text, len, *at, *at + n))
            return n;
        *at += n > 0 ? n : 1;
    }
    return 0;
}

bool random_word_is_redrawn(const char *a, size_t a_len, const char *b, size_t b_len)
{
    if (is_pem(a, a_len) && is_pem(b, b_len))
        return true;
    /* Two drawn words have little in common, unlike two versions of a name. */
    size_t same = 0;
    for (size_t i = 0; i < a_len && a_len == b_len; i++)
        same += a[i] == b[i];
    return a_len == b_len && 2 * same < a_len &&
           random_word_bits(a, a_len) + random_word_bits(b, b_len) >= RANDOM_BITS_PAIR;
}
