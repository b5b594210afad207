/*
 * XML to a tree, with Expat.
 */
#include <expat.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "discocloud/tree.h"

/* Expat 2.9 deprecates the older function. */
#if XML_MAJOR_VERSION > 2 || XML_MINOR_VERSION >= 9
#define CURRENT_LINE	XML_GetCurrentLineNumber64
#else
#define CURRENT_LINE	XML_GetCurrentLineNumber
#endif

struct reader {
	XML_Parser	 parser;
	struct json	*open[TREE_DEPTH_MAX + 1];
	size_t		 depth;
	struct wbuf	 text;		/* since the last start tag */
	const char	*error;
};

static void
stop(struct reader *r, const char *error)
{
	r->error = error;
	(void)XML_StopParser(r->parser, XML_FALSE);
}

static void
on_start(void *arg, const XML_Char *name, const XML_Char **attributes)
{
	struct reader	*r = arg;
	struct json	*j;

	(void)attributes;
	if (r->depth == TREE_DEPTH_MAX) {
		stop(r, "the nesting is too deep");
		return;
	}
	j = json_new(JSON_OBJECT, name, strlen(name), NULL, 0);
	tree_append(r->open[r->depth], j);
	r->open[++r->depth] = j;
	wb_reset(&r->text);
}

static void
on_text(void *arg, const XML_Char *text, int len)
{
	struct reader	*r = arg;

	wb_bytes(&r->text, text, (size_t)len);
}

static void
on_end(void *arg, const XML_Char *name)
{
	struct reader	*r = arg;
	struct json	*j;

	(void)name;
	/* Expat reports the end of an empty element even after a stop. */
	if (r->error != NULL)
		return;
	j = r->open[r->depth--];
	if (j->child == NULL) {
		wb_u8(&r->text, '\0');
		j->type = JSON_STRING;
		json_set_str(j, (const char *)r->text.p);
	}
}

/* Without a document type there are no entities that could expand. */
static void
on_doctype(void *arg, const XML_Char *name, const XML_Char *system,
    const XML_Char *public, int has_subset)
{
	(void)name;
	(void)system;
	(void)public;
	(void)has_subset;
	stop(arg, "a document type is not allowed");
}

struct json *
tree_from_xml(const char *text, size_t len, char *err, size_t errlen)
{
	struct reader	r = { 0 };

	if (len > INT_MAX || (r.parser = XML_ParserCreate(NULL)) == NULL) {
		(void)snprintf(err, errlen, "out of memory");
		return NULL;
	}
	r.open[0] = json_new(JSON_OBJECT, NULL, 0, NULL, 0);
	wb_init(&r.text, 0);
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, on_start, on_end);
	XML_SetCharacterDataHandler(r.parser, on_text);
	XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
	if (XML_Parse(r.parser, text, (int)len, XML_TRUE) != XML_STATUS_OK) {
		(void)snprintf(err, errlen, "line %lu: %s",
		    (unsigned long)CURRENT_LINE(r.parser),
		    r.error != NULL ? r.error :
		    XML_ErrorString(XML_GetErrorCode(r.parser)));
		json_free(r.open[0]);
		r.open[0] = NULL;
	}
	XML_ParserFree(r.parser);
	wb_free(&r.text);
	return r.open[0];
}
