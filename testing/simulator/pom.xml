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
  <artifactId>flotilla-simulator</artifactId>
  <description>Deterministic simulation of a cluster, and the mutants that it must catch.</description>

  <properties>
    <!-- Keeps the C2 compiler on: simulator tests run long enough to benefit. -->
    <test.jvm.arguments>-Xmx1g ${test.jvm.c2} -XX:+EnableDynamicAgentLoading -Djdk.attach.allowAttachSelf=true</test.jvm.arguments>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-client</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-test-support</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId></dependency>
    <!-- Runs the tests that catch mutants. -->
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- scripts/dev/mutants.sh compiles and runs tests with these libraries. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>assemble-test-libraries</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeGroupIds>org.junit.jupiter,org.junit.platform,org.opentest4j,org.apiguardian,org.assertj,org.awaitility,org.hamcrest</includeGroupIds>
              <outputDirectory>${project.build.directory}/flotilla/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
