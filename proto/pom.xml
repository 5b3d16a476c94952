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
  <artifactId>flotilla-proto</artifactId>
  <description>The .proto files and the stubs generated from them.</description>

  <properties>
    <grpc.version>${grpc.client.version}</grpc.version>
    <skipJavadoc>false</skipJavadoc>
    <buf.classifier>linux-x86_64</buf.classifier>
  </properties>

  <dependencies>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>com.google.api.grpc</groupId><artifactId>proto-google-common-protos</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protoc.version}</protoc>
          <sourceDirectories><sourceDirectory>src/main/proto</sourceDirectory></sourceDirectories>
        </configuration>
        <executions>
          <execution>
            <goals><goal>generate</goal></goals>
            <configuration>
              <plugins>
                <plugin kind="binary-maven">
                  <groupId>io.grpc</groupId>
                  <artifactId>protoc-gen-grpc-java</artifactId>
                  <version>${grpc.version}</version>
                  <options>@generated=omit</options>
                </plugin>
              </plugins>
            </configuration>
          </execution>
          <execution>
            <!-- An execution with descriptors is never incremental. If it wrote the sources, every build would compile all modules. -->
            <id>descriptors</id>
            <goals><goal>generate</goal></goals>
            <configuration>
              <javaEnabled>false</javaEnabled>
              <failOnMissingTargets>false</failOnMissingTargets>
              <incrementalCompilation>false</incrementalCompilation>
              <!-- ReferencePagesTest generates docs/reference/api.md from this file. -->
              <outputDescriptorFile>${project.build.directory}/descriptors.binpb</outputDescriptorFile>
              <outputDescriptorIncludeSourceInfo>true</outputDescriptorIncludeSourceInfo>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Eclipse's compiler needs a third of javac's time for the 600,000 generated lines. The module has no other code to check. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <dependencies>
          <dependency><groupId>org.codehaus.plexus</groupId><artifactId>plexus-compiler-eclipse</artifactId><version>${plexus.compiler.version}</version></dependency>
          <dependency><groupId>org.eclipse.jdt</groupId><artifactId>ecj</artifactId><version>${ecj.version}</version></dependency>
        </dependencies>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration combine.self="override">
              <compilerId>eclipse</compilerId>
              <parameters>true</parameters>
              <proc>none</proc>
              <showWarnings>false</showWarnings>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>checks</id>
      <build>
        <plugins>
          <plugin>
            <!-- Brings the linter of the schema from the same repository as every other dependency. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>fetch-buf</id>
                <phase>verify</phase>
                <goals><goal>copy</goal></goals>
                <configuration>
                  <artifactItems>
                    <artifactItem>
                      <groupId>build.buf</groupId>
                      <artifactId>buf</artifactId>
                      <version>${buf.version}</version>
                      <classifier>${buf.classifier}</classifier>
                      <type>exe</type>
                      <destFileName>buf</destFileName>
                    </artifactItem>
                  </artifactItems>
                  <outputDirectory>${project.build.directory}/tools</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>buf-lint</id>
                <phase>verify</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target>
                    <chmod file="${project.build.directory}/tools/buf" perm="755"/>
                    <exec executable="${project.build.directory}/tools/buf" dir="${project.basedir}" failonerror="true">
                      <arg value="lint"/>
                    </exec>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>linux-arm</id>
      <activation><os><name>linux</name><arch>aarch64</arch></os></activation>
      <properties><buf.classifier>linux-aarch_64</buf.classifier></properties>
    </profile>
    <profile>
      <id>mac-arm</id>
      <activation><os><family>mac</family><arch>aarch64</arch></os></activation>
      <properties><buf.classifier>osx-aarch_64</buf.classifier></properties>
    </profile>
  </profiles>
</project>
