/*
 * The parser of HCL 1.  Its syntax tree keeps tokens and comments as they were
 * written, so that ACL rules can be both read and rewritten.
 *
 * There are two modes.  The default one is for ACL rules: it accepts exactly
 * what Consul accepts, JSON included, and reports Consul's errors.  Stored
 * policies are parsed again at each start, so a change to this mode can change
 * access rights.  The strict mode is for configuration files (hcl.h): it never
 * skips malformed input, and its errors are our own.
 */
#ifndef COMMON_CODEC_HCL_PARSE_H
#define COMMON_CODEC_HCL_PARSE_H

#include <stdbool.h>
#include <stddef.h>

enum text_type {
	TEXT_ILLEGAL, TEXT_EOF, TEXT_COMMENT, TEXT_IDENT, TEXT_NUMBER,
	TEXT_FLOAT, TEXT_BOOL, TEXT_STRING, TEXT_HEREDOC, TEXT_LBRACK,
	TEXT_LBRACE, TEXT_COMMA, TEXT_PERIOD, TEXT_RBRACK, TEXT_RBRACE,
	TEXT_ASSIGN, TEXT_ADD, TEXT_SUB, TEXT_COLON, TEXT_NULL
};

struct text_token {
	enum text_type	 type;
	const char	*s;		/* as it was written, without a NUL */
	size_t		 len;
	unsigned	 line, col;	/* 0: nobody knows, in JSON */
};

/* Comments that stand together. */
struct text_comments {
	struct text_token	*c;
	size_t			 n;
	bool			 taken;		/* by what stands beside it */
	struct text_comments	*next;
};

enum text_kind { TEXT_LITERAL, TEXT_LIST, TEXT_OBJECT };

/* A value; a member of an object has keys, too: service "web" { ... } has 2. */
struct text_node {
	enum text_kind		 kind;
	struct text_token	 tok, end;	/* or those of its brackets */
	struct text_token	*key;
	size_t			 nkeys;
	bool			 assigned;	/* by = or : */
	struct text_comments	*lead, *line;
	struct text_node	*child, *last, *next;
};

struct text {
	struct text_node	*root;		/* an object */
	struct text_comments	*comments;	/* in their order */
};

#define TEXT_MAX	(512 * 1024)	/* bytes; as much as a key may have */
#define TEXT_DEPTH_MAX	16	/* rules need 3 */
#define TEXT_STRICT_DEPTH_MAX	64	/* the same as for JSON files */

/*
 * Return 0, or -1 with the position and reason in *why, which the caller frees.
 * The tree points into the input, which must outlive it.  The strict mode has
 * no size limit, counts columns in bytes, and leaves it to the caller to
 * validate numbers.
 */
int text_parse(struct text *, const char *, size_t len, char **why);
int text_parse_strict(struct text *, const char *, size_t len, char **why);
void text_clear(struct text *);

/*
 * Return the decoded value of a token of that mode, with a NUL added; the
 * caller frees it.  In strict mode, "${...}" in a string stays as it is, and
 * invalid UTF-8 becomes U+FFFD.
 */
char *text_value(const struct text_token *, size_t *len);
char *text_value_strict(const struct text_token *, size_t *len);

/*
 * Returns the line of the first carriage return that has no line feed but more
 * text behind it, or 0.  It ends no comment, though editors show a new line.
 */
unsigned hcl_lone_return(const char *text);
#define HCL_LONE_RETURN "a carriage return without a line feed does not end " \
	"a line or a comment; save the text with LF or CRLF line ends"

#endif
