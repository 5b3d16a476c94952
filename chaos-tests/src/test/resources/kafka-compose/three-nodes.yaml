# In the manner of Apache Kafka's example of a cluster with combined roles.
x-shared: &shared
  CLUSTER_ID: dGhyZWUtbm9kZS1jbHVzdA
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_LISTENERS: PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_NUM_PARTITIONS: 3
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_OPTS: -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
services:
  kafka-1:
    image: ${IMAGE}
    hostname: kafka-1
    ports: ["${HOST}:9092:9092"]
    volumes: ["data-1:/var/lib/kafka/data"]
    environment:
      <<: *shared
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-1:19092,PLAINTEXT_HOST://${HOST}:9092
  kafka-2:
    image: ${IMAGE}
    hostname: kafka-2
    ports: ["${HOST}:9094:9092"]
    volumes: ["data-2:/var/lib/kafka/data"]
    environment:
      <<: *shared
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-2:19092,PLAINTEXT_HOST://${HOST}:9094
  kafka-3:
    image: ${IMAGE}
    hostname: kafka-3
    ports: ["${HOST}:9096:9092"]
    volumes: ["data-3:/var/lib/kafka/data"]
    environment:
      <<: *shared
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-3:19092,PLAINTEXT_HOST://${HOST}:9096
volumes:
  data-1:
  data-2:
  data-3:
