// The headers that PostgreSQL's client expects a system to include, and the functions that it needs of Windrow's runtime.
#pragma once
#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <stdint.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <unistd.h>

// Returns 1 if the host encrypts the stream of a socket, otherwise 0.
int windrow_socket_encrypted(int fd);
// Returns once why the host has refused the latest connect(), or "".
const char *connect_problem(void);
// Lets the next connect() send data with its request. The caller must then write the same data.
void socket_send_first(const void *data, uint32_t length);
