"""What truststore reads of this module. The host does TLS; see ssl.py."""

ENCODING_PEM, ENCODING_DER = 1, 2
