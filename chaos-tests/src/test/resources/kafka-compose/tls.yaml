# Two clusters of one node, in the manner of Apache Kafka's examples with TLS. The first has TLS for outside clients,
# and runs as another user in group 0. The second has TLS on every listener, so it must name its nodes' subject.
x-shared: &shared
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_SSL_KEYSTORE_FILENAME: broker.p12
  KAFKA_SSL_KEYSTORE_CREDENTIALS: password
  KAFKA_SSL_KEY_CREDENTIALS: password
  KAFKA_SSL_TRUSTSTORE_FILENAME: trust.jks
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: password
  KAFKA_SSL_CLIENT_AUTH: required
  KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: ""
  KAFKA_OPTS: -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
services:
  edge:
    image: ${IMAGE}
    hostname: edge
    user: "1000:0"
    ports: ["${HOST}:9093:9093"]
    volumes: ["edge:/var/lib/kafka/data", "${SECRETS}:/etc/kafka/secrets:ro"]
    environment:
      <<: *shared
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@edge:29093
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_LISTENERS: SSL://:9093,CONTROLLER://:29093,PLAINTEXT://:19092
      KAFKA_ADVERTISED_LISTENERS: SSL://${HOST}:9093,PLAINTEXT://edge:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SSL:SSL,CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
  broker:
    image: ${IMAGE}
    hostname: broker
    ports: ["${HOST}:9094:9093"]
    volumes: ["broker:/var/lib/kafka/data", "${SECRETS}:/etc/kafka/secrets:ro"]
    environment:
      <<: *shared
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_INTER_BROKER_LISTENER_NAME: SSL-INTERNAL
      KAFKA_LISTENERS: SSL://:9093,CONTROLLER://:29093,SSL-INTERNAL://:19093
      KAFKA_ADVERTISED_LISTENERS: SSL://${HOST}:9094,SSL-INTERNAL://broker:19093
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SSL:SSL,CONTROLLER:SSL,SSL-INTERNAL:SSL
      FLOTILLA_SSL_NODE_SUBJECT: OU=brokers
volumes:
  edge:
  broker:
