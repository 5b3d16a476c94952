# The smallest file for Kafka's image: a volume, and no variables.
services:
  broker:
    image: ${IMAGE}
    hostname: broker
    volumes: ["data:/var/lib/kafka"]
volumes:
  data:
