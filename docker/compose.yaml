# Three Flotilla nodes on this host. Build the image first: docker build --tag flotilla:latest .
#
#   docker compose -f docker/compose.yaml up -d          (Debian's docker-compose does as well)
#   docker compose -f docker/compose.yaml exec node-1 flotilla topics --bootstrap-server node-1:9092 --create --topic greetings
#   docker compose -f docker/compose.yaml down           (-v deletes the data, too)
#
# Each node has two client listeners. Other containers of the network use CLIENT, at node-1:9092, node-2:9102 and
# node-3:9112. Programs on the host use OUTSIDE, at the same ports of 127.0.0.1. For clients on other hosts, start with
# FLOTILLA_HOST=ADDRESS, which OUTSIDE then advertises, and FLOTILLA_PUBLISH=0.0.0.0.
# Metrics and health checks are on ports 9095, 9105 and 9115 of the host: curl 127.0.0.1:9095/health/ready
# The nodes share this host's memory, so FLOTILLA_OPTS gives each a third of the default heap percentage.
services:
  node-1:
    image: ${FLOTILLA_IMAGE:-flotilla:latest}
    hostname: node-1
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      FLOTILLA_NODE_ID: "1"
      FLOTILLA_CLUSTER_ID: compose
      FLOTILLA_OPTS: -XX:MaxRAMPercentage=11 -XX:ErgoHeapSizeLimit=1g
      FLOTILLA_LISTENERS: CLIENT://0.0.0.0:9092,OUTSIDE://0.0.0.0:9192,INTERNAL://0.0.0.0:9093
      FLOTILLA_ADVERTISED_LISTENERS: CLIENT://node-1:9092,OUTSIDE://${FLOTILLA_HOST:-127.0.0.1}:9092,INTERNAL://node-1:9093
      FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP: OUTSIDE:PLAINTEXT
      FLOTILLA_CONTROLLER_QUORUM_VOTERS: 1@node-1:9094,2@node-2:9094,3@node-3:9094
      FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: node-1:9093,node-2:9093,node-3:9093
    ports: ["${FLOTILLA_PUBLISH:-127.0.0.1}:9092:9192", "${FLOTILLA_PUBLISH:-127.0.0.1}:9095:9095"]
    volumes: ["node-1:/var/lib/flotilla"]

  node-2:
    image: ${FLOTILLA_IMAGE:-flotilla:latest}
    hostname: node-2
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      FLOTILLA_NODE_ID: "2"
      FLOTILLA_CLUSTER_ID: compose
      FLOTILLA_OPTS: -XX:MaxRAMPercentage=11 -XX:ErgoHeapSizeLimit=1g
      FLOTILLA_LISTENERS: CLIENT://0.0.0.0:9102,OUTSIDE://0.0.0.0:9192,INTERNAL://0.0.0.0:9093
      FLOTILLA_ADVERTISED_LISTENERS: CLIENT://node-2:9102,OUTSIDE://${FLOTILLA_HOST:-127.0.0.1}:9102,INTERNAL://node-2:9093
      FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP: OUTSIDE:PLAINTEXT
      FLOTILLA_CONTROLLER_QUORUM_VOTERS: 1@node-1:9094,2@node-2:9094,3@node-3:9094
      FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: node-1:9093,node-2:9093,node-3:9093
    ports: ["${FLOTILLA_PUBLISH:-127.0.0.1}:9102:9192", "${FLOTILLA_PUBLISH:-127.0.0.1}:9105:9095"]
    volumes: ["node-2:/var/lib/flotilla"]

  node-3:
    image: ${FLOTILLA_IMAGE:-flotilla:latest}
    hostname: node-3
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      FLOTILLA_NODE_ID: "3"
      FLOTILLA_CLUSTER_ID: compose
      FLOTILLA_OPTS: -XX:MaxRAMPercentage=11 -XX:ErgoHeapSizeLimit=1g
      FLOTILLA_LISTENERS: CLIENT://0.0.0.0:9112,OUTSIDE://0.0.0.0:9192,INTERNAL://0.0.0.0:9093
      FLOTILLA_ADVERTISED_LISTENERS: CLIENT://node-3:9112,OUTSIDE://${FLOTILLA_HOST:-127.0.0.1}:9112,INTERNAL://node-3:9093
      FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP: OUTSIDE:PLAINTEXT
      FLOTILLA_CONTROLLER_QUORUM_VOTERS: 1@node-1:9094,2@node-2:9094,3@node-3:9094
      FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: node-1:9093,node-2:9093,node-3:9093
    ports: ["${FLOTILLA_PUBLISH:-127.0.0.1}:9112:9192", "${FLOTILLA_PUBLISH:-127.0.0.1}:9115:9095"]
    volumes: ["node-3:/var/lib/flotilla"]

volumes:
  node-1:
  node-2:
  node-3:
