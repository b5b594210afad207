/*
 * The files that the agent keeps at the top of its data directory.  They are no
 * configuration, even if that is also a configuration directory.
 */
#ifndef DISCOD_CONFIG_OWN_FILES_H
#define DISCOD_CONFIG_OWN_FILES_H

/*
 * Returns true for such a file, in any directory, because the data directory is
 * not known until the configuration has been read.
 */
bool own_file(const char *path);

#endif
