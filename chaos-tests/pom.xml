<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.flotilla</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>2.0.0-SNAPSHOT</version>
  </parent>
  <artifactId>flotilla-chaos-tests</artifactId>
  <description>The chaos harness: faults, workloads and history checkers.</description>

  <properties>
    <!-- The load generators run long enough to benefit from the C2 compiler. -->
    <test.jvm.arguments>-Xmx1g ${test.jvm.c2}</test.jvm.arguments>
    <chaos.lib>${project.build.directory}/flotilla/lib</chaos.lib>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-simulator</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-kafka</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The launcher finds the jar here. It is not part of the distribution. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><outputDirectory>${chaos.lib}</outputDirectory></configuration>
      </plugin>
      <plugin>
        <!-- Testcontainers, what it needs, and the example's database go there too; the rest is in the distribution already. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>assemble-harness</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <includeGroupIds>org.testcontainers,com.github.docker-java,org.rnorth.duct-tape,net.java.dev.jna,org.apache.commons,commons-codec,com.h2database,net.bytebuddy,org.ow2.asm</includeGroupIds>
              <outputDirectory>${chaos.lib}</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>assemble-subcommands</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeArtifactIds>flotilla-simulator,flotilla-test-support,flotilla-examples</includeArtifactIds>
              <overWriteSnapshots>true</overWriteSnapshots>
              <outputDirectory>${chaos.lib}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <!-- Container tests run last, on an image of the same distribution. -->
            <id>chaos-tests</id>
            <phase>${test.distribution.phase}</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <groups>${test.chaos.tags}</groups>
              <excludedGroups combine.self="override"/>
              <skipTests>${skipChaosTests}</skipTests>
              <!-- A scenario injects faults for up to 10 minutes, and the first test waits for the image. -->
              <systemPropertyVariables>
                <junit.jupiter.execution.timeout.default>30m</junit.jupiter.execution.timeout.default>
              </systemPropertyVariables>
              <!-- As in scripts/flotilla: no image but ours is ever started, and nothing is pulled. -->
              <environmentVariables>
                <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
                <TESTCONTAINERS_HOST_OVERRIDE>localhost</TESTCONTAINERS_HOST_OVERRIDE>
              </environmentVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
