/*
 * XML and YAML documents as trees, and the documents that are refused.
 */
#include <string.h>

#include "common/base/util.h"
#include "discocloud/tree.h"
#include "tests/unit/common_unit.h"

typedef struct json *parse_fn(const char *, size_t, char *, size_t);

static void
assert_refused(parse_fn *parse, const char *text, const char *reason)
{
	char	err[128] = "";

	ck_assert_ptr_null(parse(text, strlen(text), err, sizeof(err)));
	ck_assert_msg(strstr(err, reason) != NULL, "%s: %s", text, err);
}

static void
assert_too_deep(parse_fn *parse, const char *opening)
{
	struct wbuf	w;
	int		i;

	wb_init(&w, 0);
	for (i = 0; i <= TREE_DEPTH_MAX; i++)
		wb_str(&w, opening);
	wb_u8(&w, '\0');
	assert_refused(parse, (const char *)w.p, "too deep");
	wb_free(&w);
}

START_TEST(xml_paths_tell_equal_names_apart)
{
	static const char	 text[] = "<a x='y'> <b><c>1</c></b> "
				    "<c>2 &amp; <![CDATA[<3]]></c><d/></a>";
	char			 err[128];
	struct json		*tree;

	tree = tree_from_xml(text, strlen(text), err, sizeof(err));
	ck_assert_str_eq(tree_text(tree, "a.b.c"), "1");
	ck_assert_str_eq(tree_text(tree, "0.c"), "2 & <3");
	ck_assert_ptr_nonnull(tree_at(tree, "a.d"));
	ck_assert_ptr_null(tree_at(tree, "a.x"));
	json_free(tree);
}
END_TEST

START_TEST(xml_cannot_expand_or_nest_without_bound)
{
	assert_refused(tree_from_xml, "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>",
	    "document type");
	assert_too_deep(tree_from_xml, "<a>");
}
END_TEST

START_TEST(yaml_has_blocks_and_flows)
{
	static const char	 text[] = "a:\n- b: 1 # c\n  d: [e, 'f g']\n"
				    "---\nh: i\n";
	char			 err[128];
	struct json		*tree;

	tree = tree_from_yaml(text, strlen(text), err, sizeof(err));
	ck_assert_str_eq(tree_text(tree, "a.0.b"), "1");
	ck_assert(tree_has(tree, "a.0.d", "f g"));
	ck_assert_ptr_null(tree_at(tree, "h"));
	json_free(tree);
}
END_TEST

START_TEST(yaml_null_is_no_text_unless_quoted)
{
	static const char	 text[] = "a: null\nb: 'null'\nnull: c\n";
	char			 err[128];
	struct json		*tree;

	tree = tree_from_yaml(text, strlen(text), err, sizeof(err));
	ck_assert_str_eq(tree_text(tree, "a"), "");
	ck_assert_str_eq(tree_text(tree, "b"), "null");
	ck_assert_str_eq(tree_text(tree, "null"), "c");
	json_free(tree);
}
END_TEST

START_TEST(yaml_cannot_expand_or_nest_without_bound)
{
	assert_refused(tree_from_yaml, "a: &x b\nc: *x\n", "aliases");
	assert_refused(tree_from_yaml, "[a]: b\n", "not a string");
	assert_refused(tree_from_yaml, "", "no document");
	assert_too_deep(tree_from_yaml, "- ");
}
END_TEST

UNIT_MAIN("discocloud_tree",
    xml_paths_tell_equal_names_apart,
    xml_cannot_expand_or_nest_without_bound,
    yaml_has_blocks_and_flows,
    yaml_null_is_no_text_unless_quoted,
    yaml_cannot_expand_or_nest_without_bound)
