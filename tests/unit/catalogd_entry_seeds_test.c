/*
 * The corpus of the fuzzer catalogd_entry.  A fuzzer rarely finds a valid entry
 * of a kind for which it has no seed.
 */
#include <glob.h>
#include <stdlib.h>

#include "catalogd/server/store/store.h"
#include "common/base/file.h"
#include "tests/unit/common_unit.h"

/* Marks the types of the file's entries that the store accepts. */
static void
apply_seed(const char *path, bool accepted[UINT8_MAX + 1])
{
	struct store		*s = store_new();
	struct store_answer	 answer;
	struct changes		 changes = { 0 };
	struct rbuf		 r;
	const uint8_t		*entry;
	size_t			 len;
	char			*seed = file_read(path, 1 << 20, &len);

	ck_assert_ptr_nonnull(seed);
	rb_init(&r, seed, len);
	for (uint64_t index = 1; (len = rb_u16(&r)) > 0 && len <= r.n; index++) {
		entry = rb_bytes(&r, len);
		store_apply(s, index, entry, len, &answer, &changes);
		accepted[entry[0]] |= !answer.refused;
		store_answer_clear(&answer);
		changes_clear(&changes);
	}
	store_free(s);
	free(seed);
}

START_TEST(each_kind_of_entry_has_a_seed)
{
	static const uint8_t types[] = {
#define ENTRY_ROW(name, type, since, flags) type,
#include "catalogd/server/store/entry.def"
	};
	bool	accepted[UINT8_MAX + 1] = { false };
	glob_t	files;

	ck_assert_int_eq(glob("tests/fuzz/corpus/catalogd_entry/*", 0, NULL,
	    &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++)
		apply_seed(files.gl_pathv[i], accepted);
	globfree(&files);
	for (size_t i = 0; i < sizeof(types); i++)
		ck_assert_msg(accepted[types[i]], "the corpus catalogd_entry has "
		    "no valid entry of type %u; add one", types[i]);
}
END_TEST

UNIT_MAIN("catalogd_entry_seeds",
    each_kind_of_entry_has_a_seed)
