# A Flotilla node, and the flotilla command. scripts/build-image.sh prepares the context and names the base.
# BASE holds bash, coreutils, useradd and a Java runtime of version 25 or later. For TLS, the Helm chart also needs openssl.
# The Dockerfile in the root repeats this one after a stage that builds the sources.
ARG BASE
FROM ${BASE}

RUN useradd --system --user-group --uid 9092 --home-dir /var/lib/flotilla --no-create-home --shell /usr/sbin/nologin \
      flotilla \
 && install -d -o flotilla -g flotilla /etc/flotilla /var/lib/flotilla \
 && ln -s /opt/flotilla/scripts/flotilla /usr/local/bin/flotilla \
 && mkdir -p /opt/kafka && ln -s /usr/local/bin /opt/kafka/bin

# The paths of Apache Kafka's and Confluent's images. A new volume inherits the owner and the mode of its directory.
RUN install -d -o flotilla -g 0 -m 775 /var/lib/kafka /var/lib/kafka/data /tmp/kafka-logs /tmp/kraft-combined-logs /etc/kafka/secrets \
      /var/lib/flotilla/kafka \
 && mkdir -p /etc/kafka/docker /etc/confluent/docker \
 && ln -s /opt/flotilla/scripts/entrypoint.sh /etc/kafka/docker/run \
 && ln -s /opt/flotilla/scripts/entrypoint.sh /etc/confluent/docker/run \
 && { command -v nc || ln -s /opt/flotilla/scripts/nc /usr/local/bin/nc; }

# What changes rarely comes first, so that an image of new code adds only the last layers.
COPY libraries /opt/flotilla/lib
COPY kafka /usr/local/bin
COPY jars /opt/flotilla/lib
COPY scripts /opt/flotilla/scripts

ENV FLOTILLA_LIB=/opt/flotilla/lib
# The home directory is the data volume, where tools must not keep a class archive.
ENV XDG_CACHE_HOME=/dev/null
# The archive only speeds up startup, so a failure to create it does not fail the build.
ARG CDS=true
RUN if [ "$CDS" = true ]; then /opt/flotilla/scripts/archive-classes.sh || true; fi
USER 9092:9092
WORKDIR /var/lib/flotilla
VOLUME /var/lib/flotilla
# Clients, the other nodes, Raft, HTTP for metrics and health checks, and the schema registry.
EXPOSE 9092 9093 9094 9095 8081
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=3s --start-period=30s CMD ["/opt/flotilla/scripts/entrypoint.sh", "healthy"]
ENTRYPOINT ["/opt/flotilla/scripts/entrypoint.sh"]
CMD ["server"]
