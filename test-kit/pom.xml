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
  <artifactId>flotilla-test-kit</artifactId>
  <description>A JUnit extension that runs Flotilla for an application's tests.</description>

  <properties>
    <skipJavadoc>false</skipJavadoc>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-client</artifactId></dependency>
    <!-- Nested in the jar, and so kept off the application's class path. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><optional>true</optional></dependency>
    <!-- For the application's tests, as in earlier releases. -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>compile</scope></dependency>
    <!-- The application brings JUnit 5 or 6. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The next step must start from a jar without nested jars. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><forceCreation>true</forceCreation></configuration>
      </plugin>
      <plugin>
        <!-- For NodeLibraries. The jars stay out of target/classes, where tests would run a stale server from them. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>nest-node-jars</id>
            <phase>package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="kit" location="${project.build.directory}/${project.build.finalName}.jar"/>
                <property name="nested" location="${project.build.directory}/nested"/>
                <restrict id="jars">
                  <path><path refid="maven.runtime.classpath"/><pathelement location="${kit}"/></path>
                  <type type="file"/>
                </restrict>
                <pathconvert property="index" refid="jars" pathsep="${line.separator}"><flattenmapper/></pathconvert>
                <delete dir="${nested}"/>
                <copy todir="${nested}" flatten="true"><resources refid="jars"/></copy>
                <echo file="${nested}/index" message="${index}"/>
                <zip destfile="${kit}" update="true" compress="false" modificationtime="${project.build.outputTimestamp}">
                  <zipfileset dir="${nested}" prefix="META-INF/flotilla-node"/>
                </zip>
                <delete dir="${nested}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
