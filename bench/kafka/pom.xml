<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.flotilla</groupId>
  <artifactId>flotilla-bench-kafka</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>The Apache Kafka broker that scripts/bench.sh compares with. Not part of the reactor: nothing of Flotilla depends on it.</description>

  <properties><kafka.version>4.4.0</kafka.version></properties>

  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>${kafka.version}</version></dependency>
    <!-- Kafka's releases log by log4j 2; so does this one. -->
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.3</version></dependency>
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-core</artifactId><version>2.25.3</version></dependency>
  </dependencies>

  <profiles>
    <!-- For bench.sh mirror. connect-mirror 4.4.0 did not resolve, and all of Kafka's jars must have one version. -->
    <profile>
      <id>mirror</id>
      <properties><kafka.version>4.3.1</kafka.version></properties>
      <dependencies>
        <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId><version>${kafka.version}</version></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
