/*
 * The marker for the output of a check or a watch handler in a log line.
 */
#ifndef COMMON_BASE_LOG_OUTPUT_H
#define COMMON_BASE_LOG_OUTPUT_H

/*
 * Such output can contain data that agent:read does not cover.  Put it at the
 * end of the line, after this marker.  With ACLs, /v1/agent/monitor hides it.
 */
#define LOG_OUTPUT	"; output: "

#endif
