/*
 * The lenient decoding of files and configuration entries.  Templates and other
 * programs spell values in ways that Consul accepts.  Each function rewrites
 * such a value in place, and leaves any other for the caller to refuse.
 *
 * None of them removes an item, or turns the empty string into an empty list
 * or into false.  An unset variable would otherwise lift a restriction.
 */
#ifndef COMMON_CODEC_LOOSE_H
#define COMMON_CODEC_LOOSE_H

#include "common/codec/json.h"

/*
 * Returns true for the parts of a block that an HCL text repeats as a list of
 * one, as in "a = [{...}] a = [{...}]".
 */
bool loose_has_parts(const struct json *);
/*
 * Unless a list is wanted, a list of one item becomes that item.  The parts of a
 * repeated block become one object, and any other value replaces an earlier one
 * in the same HCL text.  A whole number such as 8080.0 or 8e3 is written in
 * digits.  See also json_retype().
 */
void loose_value(struct json *, enum json_type wanted);
/*
 * Applies loose_value() to the items of a list or map.  An item that is null
 * becomes the empty string, list or object, whichever is wanted.
 */
void loose_items(struct json *, enum json_type wanted);
/*
 * Applies loose_value(), and also converts between strings, numbers and
 * booleans.  One string or number becomes a list of one.  Consul reads
 * configuration entries in this way, but not its other configuration.
 */
void loose_convert(struct json *, enum json_type wanted);

#endif
