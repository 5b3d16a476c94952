<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.flotilla</groupId>
  <artifactId>flotilla-kafka-previous-peers</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>The broker that the transcripts are recorded from, Connect and MirrorMaker 2. Not part of the reactor.</description>

  <properties>
    <!-- connect-file and connect-mirror do not resolve at 4.4.0, and these need classes that 4.4 has moved. -->
    <kafka.version>4.3.1</kafka.version>
  </properties>

  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-file</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId><version>${kafka.version}</version></dependency>
  </dependencies>
</project>
