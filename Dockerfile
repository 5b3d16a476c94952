# Builds the Flotilla image from the sources: docker build --tag flotilla:latest .
# BUILD_BASE holds a JDK and Maven. BASE holds bash, coreutils, useradd, openssl and a Java runtime of version 25 or later.
ARG BUILD_BASE=maven:3.10-eclipse-temurin-25
ARG BASE=eclipse-temurin:25-jre-noble

FROM ${BUILD_BASE} AS build
WORKDIR /src
COPY . .
RUN scripts/build.sh && scripts/build-image.sh --context /context

# The rest is docker/Dockerfile, which takes a finished build and pulls no image. DockerfileTest keeps the two alike.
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
COPY --from=build /context/libraries /opt/flotilla/lib
COPY --from=build /context/kafka /usr/local/bin
COPY --from=build /context/jars /opt/flotilla/lib
COPY --from=build /context/scripts /opt/flotilla/scripts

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
