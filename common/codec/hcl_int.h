/*
 * The interface between the HCL lexer (hcl_lex.c) and parser (hcl_parse.c).
 */
#ifndef COMMON_CODEC_HCL_INT_H
#define COMMON_CODEC_HCL_INT_H

#include "common/codec/hcl_parse.h"

struct scan {
	const char	*s;
	size_t		 len;
	bool		 json;
	bool		 strict;	/* never together with json */
	/* Behind the character that was read last, which is at line and col. */
	size_t		 at;
	unsigned	 line, col;	/* col 0: behind the end of a line */
	unsigned	 width;		/* of the last line */
	size_t		 was_at;	/* before that character */
	unsigned	 was_line, was_col;
	unsigned	 tok_line, tok_col;	/* where the token begins */
	/* The last error, as Consul reports it; in strict mode, the first. */
	const char	*err;
	const char	*err_char;	/* that it names, or NULL */
	unsigned	 err_line, err_col;
};

/* Returns the next token.  After an error, scanning can continue. */
struct text_token scan_next(struct scan *);

#endif
