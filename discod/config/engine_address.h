/*
 * The address of the container engine, as containers.engine and DOCKER_HOST
 * give it.  Pure.
 */
#ifndef DISCOD_CONFIG_ENGINE_ADDRESS_H
#define DISCOD_CONFIG_ENGINE_ADDRESS_H

#include <sys/socket.h>

#define ENGINE_ADDRESS_HINT	"use unix:///PATH or tcp://IP:PORT"

/* Returns the length of the socket address, or 0 if the text is invalid. */
socklen_t engine_address_parse(const char *text, struct sockaddr_storage *);

#endif
