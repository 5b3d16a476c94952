<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.flotilla</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.5.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>flotilla-simulated-disk</artifactId>
  <description>An in-memory Disk that loses, tears and corrupts writes, for the broker's tests and the simulator.</description>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-model</artifactId></dependency>
  </dependencies>
</project>
