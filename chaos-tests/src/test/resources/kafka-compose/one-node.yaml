# In the manner of files for confluentinc/cp-kafka: listeners bound to the host's name, one of them called INTERNAL,
# JMX, a quiet log, nc as the health check, and the default data directory. KAFKA_PORT is what Kubernetes would add.
services:
  broker:
    image: ${IMAGE}
    hostname: broker
    ports: ["${HOST}:9092:9092"]
    volumes: ["data:/var/lib/kafka/data", "secrets:/etc/kafka/secrets"]
    environment:
      CLUSTER_ID: b25lLW5vZGUtY2x1c3Rlcg
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_LISTENERS: PLAINTEXT://broker:29092,INTERNAL://0.0.0.0:9093,CONTROLLER://broker:29093,PLAINTEXT_HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,INTERNAL://broker:9093,PLAINTEXT_HOST://${HOST}:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_MESSAGE_MAX_BYTES: 50000000
      KAFKA_MAX_REQUEST_SIZE: 50000000
      KAFKA_HEAP_OPTS: -Xms128m -Xmx384m
      KAFKA_JMX_PORT: 9101
      KAFKA_JMX_HOSTNAME: localhost
      KAFKA_LOG4J_ROOT_LOGLEVEL: WARN
      KAFKA_LOG4J_LOGGERS: kafka.cluster=WARN
      KAFKA_PORT: tcp://127.0.0.1:9092
      CONFLUENT_SUPPORT_METRICS_ENABLE: "false"
    healthcheck:
      test: ["CMD-SHELL", "nc -z localhost 9092"]
      interval: 1s
      retries: 300
volumes:
  data:
  secrets:
