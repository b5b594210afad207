/*
 * Shell quoting for the commands that messages suggest.
 *
 * Users paste these commands, often as root, and a service can choose its own
 * ID.  Every name, ID or path in such a command therefore goes through this
 * module.  The web UI has the same rules in apid/page/shell.js.
 *
 * The result needs no free(), and lasts until the end of the statement:
 *
 *	log_warnx("run: discoctl maint -service=%s", shell_word(id).text);
 */
#ifndef COMMON_BASE_SHELL_WORD_H
#define COMMON_BASE_SHELL_WORD_H

#define SHELL_TEXT_SIZE		4096
/* Replaces a result that does not fit.  A part could name something else. */
#define SHELL_PLACEHOLDER	"NAME"

struct shell_text {
	char	text[SHELL_TEXT_SIZE];
};

/*
 * Returns the word on one line, quoted if necessary.  Use it for the value of
 * an option.  NULL is the empty word.
 */
struct shell_text shell_word(const char *word);

/*
 * Returns a command's last arguments, quoted in the same way.  They follow "--"
 * if one looks like an option.  second is NULL if there is only one.
 */
struct shell_text shell_operands(const char *first, const char *second);

#endif
