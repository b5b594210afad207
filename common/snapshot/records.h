/*
 * The prefixes of the index records in which a snapshot holds disco's own
 * tables.  Consul keeps these records without using them.
 */
#ifndef COMMON_SNAPSHOT_RECORDS_H
#define COMMON_SNAPSHOT_RECORDS_H

#define SECURITY_RECORD		"disco-security."
/* The number is KEY_HISTORY_FORMAT. */
#define KEY_HISTORY_RECORD	"disco-key-history.1."

#endif
