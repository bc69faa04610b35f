# The container image. build.sh provides the files.
FROM scratch
COPY files /
COPY --chown=65532:65532 data /var/lib/windrow
COPY --chown=65532:65532 data /etc/windrow
ENV PATH=/usr/bin \
    WINDROW_DATA_DIR=/var/lib/windrow \
    WINDROW_HTTP_ADDR=0.0.0.0:8080 \
    WINDROW_AUTH=token
USER 65532:65532
VOLUME /var/lib/windrow
EXPOSE 8080 8090
HEALTHCHECK --interval=10s --timeout=5s --start-period=150s CMD ["/usr/bin/windrowd", "--health"]
ENTRYPOINT ["/usr/bin/windrowd"]
