// TLS for PostgreSQL's client. The host does it, so data passes unchanged.
#include "postgres_fe.h"

#include "libpq-fe.h"
#include "libpq-int.h"

PostgresPollingStatusType pgtls_open_client(PGconn *conn) {
    if (!windrow_socket_encrypted(conn->sock)) {
        libpq_append_conn_error(conn, "the connection is not encrypted: set \"tls\" to \"verify\" in its extra fields");
        return PGRES_POLLING_FAILED;
    }
    conn->ssl_in_use = true;
    return PGRES_POLLING_OK;
}

void pgtls_close(PGconn *conn) { conn->ssl_in_use = false; }
ssize_t pgtls_read(PGconn *conn, void *to, size_t size) { return pqsecure_raw_read(conn, to, size); }
ssize_t pgtls_write(PGconn *conn, const void *from, size_t size) { return pqsecure_raw_write(conn, from, size); }
ssize_t pgtls_bytes_pending(PGconn *conn) { return 0; }
char *pgtls_get_peer_certificate_hash(PGconn *conn, size_t *size) { return NULL; }

void *PQgetssl(PGconn *conn) { return NULL; }
void *PQsslStruct(PGconn *conn, const char *name) { return NULL; }

const char *const *PQsslAttributeNames(PGconn *conn) {
    static const char *const none[] = {NULL};
    return none;
}

const char *PQsslAttribute(PGconn *conn, const char *name) { return NULL; }
