<?xml version="1.0" encoding="UTF-8"?>
<!-- An application that overrides no version. scripts/dev/check-packages.sh fills in the placeholders and runs its tests. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>@BOOT@</version>
    <relativePath/>
  </parent>
  <groupId>com.example</groupId><artifactId>orders</artifactId><version>1</version>
  <repositories>
    <repository><id>flotilla</id><url>file:@DIST@/maven</url></repository>
  </repositories>
  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webflux</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-client</artifactId><version>@FLOTILLA@</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-test-kit</artifactId><version>@FLOTILLA@</version><scope>test</scope></dependency>
  </dependencies>
</project>
