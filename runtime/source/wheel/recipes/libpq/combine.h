#pragma once
#include "libpq-fe.h"

struct PQEnvironmentOption;

// Lets the next connect() also send the startup packet.
void pq_send_startup_first(PGconn *conn, const struct PQEnvironmentOption *options);

// Length of the command before the user's query, which errors must not count. 0 if there is none.
extern int begin_length;

// Executes a query like PQexec, after the command that starts its transaction.
PGresult *PQexecBegin(PGconn *conn, const char *begin, const char *query);
