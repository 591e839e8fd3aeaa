/* The characters of a CSV file: its encoding, and ASCII spellings of the others. Pure. */
#ifndef SUPERVISOR_INPUT_CSV_TEXT_H
#define SUPERVISOR_INPUT_CSV_TEXT_H

#include "proto/base/arena.h"

#define CSV_DELIMITERS ",;\t|"
#define CSV_KEY_SIZE 64

/* Return true if the file begins as an Excel or OpenDocument workbook does. */
bool csv_text_is_workbook(struct span file);

/* Append the file as UTF-8. It may have any encoding of proto/base/charset.h, and is taken for Windows-1252 if it is not
 * valid UTF-8. Every line ending becomes "\n" and every kind of space " ". Invisible characters are dropped. What cannot be
 * decoded becomes U+FFFD. */
void csv_text_decode(struct span file, struct bytes *out);

/* Set *out to a decoded text without its accents and typographic punctuation, in the arena. Return false if it has a
 * character with no ASCII spelling. */
MUST_USE bool csv_text_to_ascii(struct span text, struct arena *a, struct span *out);

/* Return the text without the spaces, tabs and line breaks at its ends. */
struct span csv_text_trim(struct span text);
/* Return true if text equals one of the words, which are separated by spaces. Case does not count. */
bool csv_text_is_among(struct span text, const char *words);
/* Return true if text has one of the words, in any case. A word of four or more letters may also be part of a longer one, or
 * be divided, as in "CheckDate" and "Pre-note". */
bool csv_text_mentions(struct span text, const char *words);
/* Return the text in lower case, without spaces and punctuation, cut to fit out. A "#" that is not first becomes "no", so that
 * "Employee #" differs from "Employee". */
struct span csv_text_key(struct span text, char out[CSV_KEY_SIZE]);
/* Return how many digits the text has. */
size_t csv_text_digits(struct span text);
/* Take the next run of ASCII letters from *rest. Return false if there is none. */
bool csv_text_next_word(struct span *rest, struct span *word);
/* Take the text before the next of these separators from *rest, and trim it. Return false if *rest is empty. */
bool csv_text_next_part(struct span *rest, const char *separators, struct span *part);

#endif
