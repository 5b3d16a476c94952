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
  <artifactId>flotilla-server</artifactId>
  <description>The process: configuration, roles, wiring, health, packaging.</description>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-broker</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-metadata-quorum</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-client</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-gateway</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-kafka-protocol</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-mirror</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-instrumentation-jvm</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId></dependency>
    <!-- For web identity and assumed roles. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><scope>runtime</scope></dependency>
    <!-- BoringSSL; on other platforms Netty uses the JDK's TLS. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-aarch_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-services</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-inprocess</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-test-support</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- For BuildInfo. Without git or a repository, the commit stays empty. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>build-info</id>
            <phase>process-classes</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <exec executable="git" dir="${project.basedir}/.." outputproperty="commit" errorproperty="git.error" failifexecutionfails="false">
                  <arg line="--git-dir=.git describe --always --dirty --abbrev=10 --exclude=*"/>
                </exec>
                <property name="commit" value=""/>
                <echo file="${project.build.outputDirectory}/io/flotilla/server/build.properties"
                      message="version=${project.version}${line.separator}commit=${commit}${line.separator}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
