<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.flotilla</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>2.0.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>flotilla-test-support</artifactId>
  <description>What the tests of several modules share: a manual clock, waits, and the simulator's in-memory Disk.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-model</artifactId></dependency>
    <!-- Every module's tests have it, and the simulator does not need it. -->
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>provided</scope></dependency>
  </dependencies>
</project>
