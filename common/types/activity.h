/*
 * The responses about recent reads and writes, which servers count in memory.
 */
#ifndef COMMON_TYPES_ACTIVITY_H
#define COMMON_TYPES_ACTIVITY_H

#include "common/types/rpc.h"

/* The writes of one token by one RPC method, and to one top-level folder. */
#define WRITER_ROW(F, T)						\
	F(T, STR, , by, "By", 0, NULL)					\
	F(T, STR, , method, "Method", 0, NULL)				\
	F(T, STR, , prefix, "Prefix", 0, NULL)				\
	F(T, BOOL, , prefix_hidden, "PrefixHidden", 0, NULL)		\
	F(T, UINT, , writes, "Writes", 0, NULL)				\
	F(T, UINT, , bytes, "Bytes", 0, NULL)				\
	F(T, STR, , by_detail, "ByDetail", S_OMIT|S_OPT, NULL)
SCHEMA_DECLARE(writer_row, WRITER_ROW)

/* The response of Disco.Writers, with the busiest first. */
#define WRITER_LIST(F, T)						\
	F(T, LIST, writer_row, rows, "Rows", S_EMPTY, NULL)
SCHEMA_DECLARE(writer_list, WRITER_LIST)

/*
 * The reads of one token from one host, by one RPC method and of one name.
 * Hidden means that the caller may not read that name or host.
 */
#define READER_ROW(F, T)						\
	F(T, STR, , by, "By", 0, NULL)					\
	F(T, STR, , method, "Method", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, BOOL, , name_hidden, "NameHidden", 0, NULL)		\
	F(T, STR, , host, "Host", 0, NULL)				\
	F(T, BOOL, , host_hidden, "HostHidden", 0, NULL)		\
	F(T, UINT, , reads, "Reads", 0, NULL)				\
	F(T, UINT, , bytes, "Bytes", 0, NULL)				\
	F(T, STR, , by_detail, "ByDetail", S_OMIT|S_OPT, NULL)
SCHEMA_DECLARE(reader_row, READER_ROW)

/* Readers are ranked by their bytes, plus this many for each read. */
#define READ_COST_BYTES 512

/* The response of Disco.Readers, with the names of the other live servers. */
#define READER_LIST(F, T)						\
	F(T, LIST, reader_row, rows, "Readers", S_EMPTY, NULL)		\
	F(T, STRS, , servers, "Servers", S_EMPTY, NULL)
SCHEMA_DECLARE(reader_list, READER_LIST)

/* The response of Disco.KeyAge.  The key is unchanged for at least Seconds. */
#define KEY_AGE(F, T)							\
	F(T, UINT, , modify_index, "ModifyIndex", 0, NULL)		\
	F(T, UINT, , seconds, "Seconds", 0, NULL)
SCHEMA_DECLARE(key_age, KEY_AGE)

#endif
