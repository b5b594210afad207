/*
 * The status codes of gRPC that disco sends, and the framing of its messages.
 */
#ifndef COMMON_GRPC_STATUS_H
#define COMMON_GRPC_STATUS_H

/* A message follows a flag for compression and four bytes of length. */
#define GRPC_PREFIX_LEN 5

enum grpc_status {
	GRPC_OK = 0,
	GRPC_UNKNOWN = 2,
	GRPC_INVALID_ARGUMENT = 3,
	GRPC_PERMISSION_DENIED = 7,
	GRPC_RESOURCE_EXHAUSTED = 8,
	GRPC_FAILED_PRECONDITION = 9,
	GRPC_ABORTED = 10,	/* a subscriber starts again with index 0 */
	GRPC_UNIMPLEMENTED = 12,
	GRPC_INTERNAL = 13,
	GRPC_UNAVAILABLE = 14,
	GRPC_UNAUTHENTICATED = 16
};

#endif
