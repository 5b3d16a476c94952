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
  <artifactId>flotilla-system-tests</artifactId>
  <description>Tests of the whole product: node processes, scripts, Kafka conformance, fuzzing and architecture rules.</description>

  <properties>
    <!-- The tests in this module's JVM. The full suite runs them after the other modules', once their tools are installed. -->
    <skipSystemTests>${skipTests}</skipSystemTests>
    <skipProcessTests>${skipTests}</skipProcessTests>
    <test.forks>2</test.forks>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-chaos-tests</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <!-- Only so that it is built first: the architecture rules scan its classes. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-bench</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-test-kit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><skipIfEmpty>true</skipIfEmpty></configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <groups>${test.system.tags}</groups>
              <skipTests>${skipSystemTests}</skipTests>
            </configuration>
          </execution>
          <execution>
            <!-- Process tests run after packaging, on the distribution that cli has assembled. -->
            <id>process-tests</id>
            <phase>${test.distribution.phase}</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <groups>${test.process.tags}</groups>
              <excludedGroups combine.self="override"/>
              <!-- Each test starts several JVMs. This one generates their load, and needs C2. -->
              <argLine>-Xmx1g ${test.jvm.c2} ${test.jvm.pool} ${test.jvm.access}</argLine>
              <skipTests>${skipProcessTests}</skipTests>
              <systemPropertyVariables><maven.repo.local>${settings.localRepository}</maven.repo.local></systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
