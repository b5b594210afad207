/*
 * The INI files of AWS, read as Amazon's libraries read them.
 *
 * A key and its value have "=" or ":" between them, and a value can be quoted.
 * A comment begins with "#" or ";" at the start of a line or after a blank.
 * The indented lines after a key without a value are named "key.name".  Other
 * lines are ignored.
 */
#ifndef DISCOCLOUD_INI_H
#define DISCOCLOUD_INI_H

/*
 * Returns the last value of a key in "[type name]", or in "[name]" if the type
 * is NULL.  The case of the key does not matter.  The caller frees the result,
 * which is NULL if there is no such key.
 */
char *ini_get(const char *text, const char *type, const char *name,
    const char *key);

#endif
