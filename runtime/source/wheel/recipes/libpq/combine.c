// Sends messages together that PostgreSQL's client would send one by one. Each saves a round trip.
#include "postgres_fe.h"

#include "combine.h"
#include "libpq-int.h"
#include "port/pg_bswap.h"

void pq_send_startup_first(PGconn *conn, const PQEnvironmentOption *options) {
    if (conn->current_enc_method != ENC_PLAINTEXT || conn->cancelRequest)
        return;
    int length;
    char *packet = pqBuildStartupPacket3(conn, &length, options);
    char *message = packet ? malloc(sizeof(uint32) + length) : NULL;
    if (message) {
        uint32 size = pg_hton32(sizeof size + length);
        memcpy(message, &size, sizeof size);
        memcpy(message + sizeof size, packet, length);
        socket_send_first(message, sizeof size + length);
    }
    free(message);
    free(packet);
}

int begin_length;

// Like PQexec, but keeps the first result, too.
static PGresult *execute(PGconn *conn, const char *commands, ExecStatusType *first) {
    if (!PQsendQuery(conn, commands))
        return NULL;
    PGresult *last = PQgetResult(conn), *next;
    *first = PQresultStatus(last);
    while (last && PQresultStatus(last) != PGRES_COPY_IN && PQresultStatus(last) != PGRES_COPY_OUT && (next = PQgetResult(conn))) {
        PQclear(last);
        last = next;
    }
    return last;
}

// Reports whether an operator, a limit or the driver has cancelled the commands.
static bool was_interrupted(const PGresult *result) {
    const char *code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    return !code || !strncmp(code, "57", 2);
}

PGresult *PQexecBegin(PGconn *conn, const char *begin, const char *query) {
    char *both = malloc(strlen(begin) + strlen(query) + 2);
    if (!both)
        return NULL;
    begin_length = sprintf(both, "%s;", begin);
    strcpy(both + begin_length, query);
    ExecStatusType first = PGRES_EMPTY_QUERY;
    PGresult *result = execute(conn, both, &first);
    begin_length = 0;
    free(both);
    if (first != PGRES_FATAL_ERROR || PQstatus(conn) != CONNECTION_OK || was_interrupted(result))
        return result;
    // A syntax error prevents both. Drivers expect that the transaction has started, and failed.
    PQclear(result);
    result = PQexec(conn, begin);
    if (PQresultStatus(result) != PGRES_COMMAND_OK)
        return result;
    PQclear(result);
    return PQexec(conn, query);
}
