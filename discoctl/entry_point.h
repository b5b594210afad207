/*
 * What discoctl does as the entry point of the container image.
 */
#ifndef DISCOCTL_ENTRY_POINT_H
#define DISCOCTL_ENTRY_POINT_H

/*
 * Replaces the process with the program that argv[0] names, such as "consul",
 * or exits if that is a path or a shell that cannot run.  Returns for any other
 * word, and outside the image.  argv ends with NULL.
 */
void entry_point_exec(char **argv);

#endif
