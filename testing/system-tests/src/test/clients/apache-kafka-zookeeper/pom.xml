<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.flotilla</groupId>
  <artifactId>flotilla-kafka-zookeeper-peers</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>A Kafka 2 broker and ZooKeeper, for the process tests. Not part of the reactor.</description>

  <properties>
    <kafka.version>2.8.2</kafka.version>
  </properties>

  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.12</artifactId><version>${kafka.version}</version></dependency>
    <!-- The ZooKeeper client of Kafka 2.1 cannot resolve an address on JDK 14 or later. -->
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.5.9</version></dependency>
  </dependencies>
</project>
