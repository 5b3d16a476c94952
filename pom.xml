<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.flotilla</groupId>
  <artifactId>flotilla-parent</artifactId>
  <version>2.0.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Flotilla</name>
  <description>A self-coordinating, ZooKeeper-free distributed log.</description>
  <licenses>
    <license><name>Apache-2.0</name></license>
  </licenses>

  <modules>
    <module>proto</module>
    <module>model</module>
    <module>testing/test-support</module>
    <module>schema</module>
    <module>metadata-quorum</module>
    <module>broker</module>
    <module>client</module>
    <module>gateway</module>
    <module>kafka-protocol</module>
    <module>mirror</module>
    <module>server</module>
    <module>test-kit</module>
    <module>cli</module>
    <module>bench</module>
    <module>examples</module>
    <module>testing/simulator</module>
    <module>chaos-tests</module>
    <module>testing/system-tests</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-21T00:00:00Z</project.build.outputTimestamp>
    <flotilla.root>${maven.multiModuleProjectDirectory}</flotilla.root>
    <!-- Test JVMs are too short-lived to benefit from C2. -->
    <test.jvm.arguments>-Xmx1g -XX:TieredStopAtLevel=1</test.jvm.arguments>
    <!-- For those that run long enough: C2 compiles only the hottest methods, as "patience 20" of scripts/lib.sh has it. -->
    <test.jvm.c2>-XX:Tier4InvocationThreshold=100000 -XX:Tier4MinInvocationThreshold=12000 -XX:Tier4CompileThreshold=300000 <!--
      -->-XX:Tier4BackEdgeThreshold=800000 -XX:Tier3DelayOn=0 -XX:Tier3DelayOff=0</test.jvm.c2>
    <!-- Tests block in CompletableFuture's default executor. On two cores, it has only one thread. -->
    <test.jvm.pool>-Djava.util.concurrent.ForkJoinPool.common.parallelism=16</test.jvm.pool>
    <!-- As in scripts/flotilla. Without the first, Netty uses other buffers than a node does. -->
    <test.jvm.access>--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED</test.jvm.access>
    <!-- The JVMs that run a module's test classes. Modules with many tests use two. -->
    <test.forks>1</test.forks>
    <!-- For each test and lifecycle method without a @Timeout. Long runs raise it: -Dtest.timeout=12h. -->
    <test.timeout>10m</test.timeout>
    <!-- The selection of a plain "mvn verify". The profiles below widen it; CONTRIBUTING.md explains the tags. -->
    <test.excluded.tags>system,slow,process,chaos</test.excluded.tags>
    <test.system.tags>smoke,unit</test.system.tags>
    <test.process.tags>process&amp;smoke</test.process.tags>
    <test.chaos.tags>chaos</test.chaos.tags>
    <!-- What a test prints goes to target/surefire-reports. Failures still reach the console. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- The phase of the tests that start the distribution. The full suite packages it first, and so sets "test". -->
    <test.distribution.phase>integration-test</test.distribution.phase>
    <skipTests>false</skipTests>
    <!-- The scenarios need a container engine and take minutes. -->
    <skipChaosTests>true</skipChaosTests>
    <!-- The class archive shortens the startup of nodes and tools, but takes as long to create as the code takes to compile. -->
    <skipClassArchive>true</skipClassArchive>
    <!-- Only the modules whose types applications use have Javadoc. -->
    <skipJavadoc>true</skipJavadoc>

    <!-- The transport and the schema. -->
    <grpc.version>1.86.0</grpc.version>
    <!-- For the modules that applications depend on. Later releases need Netty 4.2, and an application may have 4.1. -->
    <grpc.client.version>1.85.1</grpc.client.version>
    <!-- Stubs that are compiled against 4.37 call a method that earlier runtimes lack, such as that of Spring Boot 4.2. -->
    <protobuf.version>4.36.2</protobuf.version>
    <!-- Generated code refuses a runtime older than its protoc, and an application chooses the client's runtime. -->
    <protoc.version>4.33.5</protoc.version>
    <!-- Compiles the generated code. The adapter must have the version that maven-compiler-plugin uses. -->
    <ecj.version>3.47.0</ecj.version>
    <plexus.compiler.version>2.17.0</plexus.compiler.version>
    <!-- The newest patch release of the line that grpc-netty was built with; epoll comes from the same release. -->
    <netty.version>4.2.22.Final</netty.version>
    <!-- BoringSSL. Remove this and its six entries below once Netty's own version has caught up. -->
    <tcnative.version>2.0.87.Final</tcnative.version>
    <!-- google.rpc.ErrorInfo and RetryInfo: the error details that every gRPC client library knows. -->
    <google.common.protos.version>2.85.0</google.common.protos.version>
    <!-- The Raft implementation that replicates the metadata; 3.3.0 fixes log gaps of its predecessors. -->
    <ratis.version>3.3.0</ratis.version>
    <!-- Logging facade, and its reference implementation for the process. -->
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <!-- Persistent maps and vectors: a new image costs O(change). -->
    <pcollections.version>5.0.0</pcollections.version>
    <!-- Codecs: the reference bindings of zstd and snappy; the maintained fork of lz4-java (org.lz4 is vulnerable). -->
    <zstd.version>1.6.0-3</zstd.version>
    <lz4.version>1.17.1</lz4.version>
    <snappy.version>1.1.10.13</snappy.version>
    <!-- Matches in linear time, so that one member's pattern cannot stall the coordinator. -->
    <re2j.version>1.9</re2j.version>
    <!-- Reads the byte order mark of input files. It has no further dependencies. -->
    <commons-io.version>2.22.0</commons-io.version>
    <!-- Verifies JWTs against a JWKS. -->
    <nimbus.version>10.11.2</nimbus.version>
    <!-- The S3 client of remote storage, with its credential chain. -->
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <!-- Command line parsing with help, completion and suggestions. -->
    <picocli.version>4.7.7</picocli.version>
    <!-- Lets the simulator redefine classes with those of a mutant. Not in the product. -->
    <byte-buddy-agent.version>1.18.18</byte-buddy-agent.version>
    <!-- Lets the simulator compare the class files of a mutant with the originals. Not in the product. -->
    <asm.version>9.11.1</asm.version>
    <!-- Latency percentiles of producer-perf-test. -->
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <!-- Prometheus's own client: metrics are read at scrape time, and it has no further dependencies. -->
    <prometheus.version>1.10.0</prometheus.version>
    <!-- JSON for the command line's machine-readable output, and for health checks. -->
    <jackson.version>2.23.1</jackson.version>
    <!-- The formats of the schema registry. Wire parses .proto text.
         Avro needs Jackson 2. Version 3 of the validator needs Jackson 3, which would be a second copy. -->
    <avro.version>1.12.2</avro.version>
    <wire.version>7.2.2</wire.version>
    <json.schema.validator.version>2.0.8</json.schema.validator.version>
    <!-- Null-safety annotations that NullAway checks. -->
    <jspecify.version>1.0.1</jspecify.version>
    <!-- Tests: runner, assertions, architecture rules. -->
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <!-- The fuzzer. Only scripts/dev/fuzz.sh runs it, so no module depends on it. -->
    <jazzer.version>0.30.0</jazzer.version>
    <!-- The codecs of Kafka's wire protocol, and the system that the benchmarks compare with. -->
    <kafka.version>4.4.0</kafka.version>
    <!-- Starts and ends the containers of the chaos scenarios; 2.x drags in no JUnit 4 of its own. -->
    <testcontainers.version>2.0.5</testcontainers.version>
    <!-- A real database file for the example of offsets kept outside the cluster; pure Java, in examples only. -->
    <h2.version>2.6.260</h2.version>
    <!-- Static checks. -->
    <error.prone.version>2.54.0</error.prone.version>
    <!-- The warnings that point to bugs or dead code; scripts/dev/check-warnings.sh makes them errors in new code. The rest
         would double the compile time. The comments keep line breaks out of the argument. -->
    <error.prone.warnings>-XepDisableAllWarnings -Xep:ArgumentSelectionDefectChecker:WARN -Xep:AssertionFailureIgnored:WARN <!--
      -->-Xep:BadComparable:WARN -Xep:ByteBufferBackingArray:WARN -Xep:CatchAndPrintStackTrace:WARN -Xep:DefaultCharset:WARN <!--
      -->-Xep:DoubleCheckedLocking:WARN -Xep:EmptyCatch:WARN -Xep:EqualsIncompatibleType:WARN -Xep:FallThrough:WARN <!--
      -->-Xep:Finally:WARN -Xep:FutureReturnValueIgnored:WARN -Xep:InconsistentHashCode:WARN -Xep:IntLongMath:WARN <!--
      -->-Xep:LockNotBeforeTry:WARN -Xep:LongDoubleConversion:WARN -Xep:MissingCasesInEnumSwitch:WARN -Xep:MissingOverride:WARN <!--
      -->-Xep:ModifiedButNotUsed:WARN -Xep:ModifyCollectionInEnhancedForLoop:WARN -Xep:NarrowCalculation:WARN <!--
      -->-Xep:NarrowingCompoundAssignment:WARN -Xep:NonAtomicVolatileUpdate:WARN -Xep:ObjectToString:WARN <!--
      -->-Xep:OrphanedFormatString:WARN -Xep:ReferenceEquality:WARN -Xep:StreamResourceLeak:WARN -Xep:StringCaseLocaleUsage:WARN <!--
      -->-Xep:SynchronizeOnNonFinalField:WARN -Xep:UnsynchronizedOverridesSynchronized:WARN -Xep:UnusedMethod:WARN <!--
      -->-Xep:UnusedNestedClass:WARN -Xep:UnusedVariable:WARN -Xep:WaitNotInLoop:WARN</error.prone.warnings>
    <nullaway.version>0.14.4</nullaway.version>
    <checkstyle.version>14.6.0</checkstyle.version>
    <palantir.version>2.103.0</palantir.version>
    <buf.version>1.61.0</buf.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-proto</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-model</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-schema</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-metadata-quorum</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-broker</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-gateway</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-kafka-protocol</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-mirror</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-test-kit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-test-support</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-simulator</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId><version>${grpc.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-classes</artifactId><version>${tcnative.version}</version></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><version>${tcnative.version}</version><classifier>linux-x86_64</classifier></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><version>${tcnative.version}</version><classifier>linux-aarch_64</classifier></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><version>${tcnative.version}</version><classifier>osx-x86_64</classifier></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><version>${tcnative.version}</version><classifier>osx-aarch_64</classifier></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><version>${tcnative.version}</version><classifier>windows-x86_64</classifier></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-bom</artifactId><version>${protobuf.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.api.grpc</groupId><artifactId>proto-google-common-protos</artifactId><version>${google.common.protos.version}</version></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <!-- Pinned only for dependency convergence. -->
      <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>2.54.0</version></dependency>
      <dependency><groupId>org.jetbrains.kotlin</groupId><artifactId>kotlin-stdlib</artifactId><version>2.5.0</version></dependency>
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.15.0</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>${ratis.version}</version></dependency>
      <!-- Ratis's own copies of Netty and gRPC, in newer patch releases than it names. -->
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-thirdparty-misc</artifactId><version>1.1.2</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <!-- gRPC and Netty's gRPC transport log through java.util.logging; this forwards it to slf4j. -->
      <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.pcollections</groupId><artifactId>pcollections</artifactId><version>${pcollections.version}</version></dependency>
      <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><version>${zstd.version}</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>${lz4.version}</version></dependency>
      <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>${snappy.version}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>${commons-io.version}</version></dependency>
      <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId><version>${nimbus.version}</version></dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${aws-sdk.version}</version>
        <exclusions>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache-client</artifactId></exclusion>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws-sdk.version}</version>
        <exclusions>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache-client</artifactId></exclusion>
          <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId><version>${aws-sdk.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId><version>${byte-buddy-agent.version}</version></dependency>
      <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><version>${asm.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-bom</artifactId><version>${prometheus.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.fasterxml.jackson</groupId><artifactId>jackson-bom</artifactId><version>${jackson.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency>
        <groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>${avro.version}</version>
        <exclusions>
          <exclusion><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.squareup.wire</groupId><artifactId>wire-schema-jvm</artifactId><version>${wire.version}</version>
        <exclusions>
          <exclusion><groupId>com.google.guava</groupId><artifactId>guava</artifactId></exclusion>
          <exclusion><groupId>com.palantir.javapoet</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.squareup</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>org.jetbrains</groupId><artifactId>annotations</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>${json.schema.validator.version}</version>
        <exclusions>
          <exclusion><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>${h2.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><version>${testcontainers.version}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-kafka</artifactId><version>${testcontainers.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <!-- Generates messages and stubs with the pinned protoc; nothing is downloaded outside the registry. -->
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <!-- Without C2 the code cache would default to 48 MB. -->
            <argLine>-XX:ReservedCodeCacheSize=240m ${test.jvm.arguments} ${test.jvm.pool} ${test.jvm.access}</argLine>
            <forkCount>${test.forks}</forkCount>
            <excludedGroups>${test.excluded.tags}</excludedGroups>
            <systemPropertyVariables>
              <junit.jupiter.execution.timeout.default>${test.timeout}</junit.jupiter.execution.timeout.default>
              <junit.jupiter.execution.timeout.threaddump.enabled>true</junit.jupiter.execution.timeout.threaddump.enabled>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration><parameters>true</parameters></configuration>
        </plugin>
        <plugin>
          <!-- Mutation testing. Only scripts/dev/pitest.sh runs it. -->
          <groupId>org.pitest</groupId>
          <artifactId>pitest-maven</artifactId>
          <version>1.30.2</version>
          <dependencies>
            <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency>
          </dependencies>
          <configuration>
            <parseSurefireConfig>false</parseSurefireConfig>
            <parseSurefireArgLine>false</parseSurefireArgLine>
            <argLine>-ea -XX:+UseSerialGC -XX:ReservedCodeCacheSize=240m ${test.jvm.arguments} ${test.jvm.pool} ${test.jvm.access}</argLine>
            <excludedGroups>system,slow</excludedGroups>
            <excludedMethods>toString</excludedMethods>
            <outputFormats>CSV,HTML</outputFormats>
            <threads>2</threads>
            <!-- The script also builds the modules that the mutated one depends on. -->
            <failWhenNoMutations>false</failWhenNoMutations>
          </configuration>
        </plugin>
        <plugin>
          <!-- The formatter: mvn spotless:apply. -->
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <includes>
                <include>src/main/java/**/*.java</include>
                <include>src/test/java/**/*.java</include>
                <include>src/test/clients/**/*.java</include>
              </includes>
              <palantirJavaFormat><version>${palantir.version}</version><formatJavadoc>true</formatJavadoc></palantirJavaFormat>
              <removeUnusedImports/>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>tools</id>
            <inherited>false</inherited>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The scripts put every jar in target/flotilla/lib on the class path, so jars of an earlier build must go. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>empty-lib</id>
            <phase>prepare-package</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets><fileset><directory>${project.build.directory}/flotilla/lib</directory></fileset></filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Adds the other tests that start nodes in the test's JVM or take several seconds, and the architecture rules. -->
      <id>system</id>
      <properties>
        <test.excluded.tags>slow,process,chaos</test.excluded.tags>
        <test.system.tags>any()|none()</test.system.tags>
      </properties>
    </profile>
    <profile>
      <!-- Those of "system", and the long tests that are tagged "ci". -->
      <id>ci</id>
      <properties>
        <test.excluded.tags>(slow&amp;!ci),process,chaos</test.excluded.tags>
        <test.system.tags>any()|none()</test.system.tags>
        <test.process.tags>process&amp;ci</test.process.tags>
        <test.chaos.tags>chaos&amp;ci</test.chaos.tags>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <skipClassArchive>false</skipClassArchive>
      </properties>
    </profile>
    <profile>
      <!-- Every test that needs no container engine. With -Dtest=NAME, no tag may hide the test that was asked for. -->
      <id>full</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <test.excluded.tags>process,chaos</test.excluded.tags>
        <test.system.tags>any()|none()</test.system.tags>
        <test.process.tags>process</test.process.tags>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <skipClassArchive>false</skipClassArchive>
      </properties>
    </profile>
    <profile>
      <!-- Adds the chaos scenarios, which run on the image of scripts/build-image.sh. -->
      <id>containers</id>
      <properties><skipChaosTests>false</skipChaosTests></properties>
    </profile>
    <profile>
      <!-- The harness for Kafka's own tests, whose jars take 160 MB; scripts/kafka-suites.sh turns it on. -->
      <id>kafka-suites</id>
      <modules><module>testing/kafka-suites</module></modules>
    </profile>
    <profile>
      <!-- The packages, and a Maven repository in dist/maven; scripts/package.sh turns it on. -->
      <id>dist</id>
      <modules><module>distribution</module></modules>
      <distributionManagement>
        <repository><id>dist</id><url>file:${flotilla.root}/dist/maven</url></repository>
      </distributionManagement>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution><goals><goal>jar-no-fork</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <skip>${skipJavadoc}</skip>
              <doclint>none</doclint>
              <quiet>true</quiet>
              <detectOfflineLinks>false</detectOfflineLinks>
              <excludePackageNames>io.flotilla.proto.internal.*:io.flotilla.client.internal:io.flotilla.client.internal.*:io.flotilla.testkit.internal</excludePackageNames>
            </configuration>
            <executions>
              <execution><goals><goal>jar</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Static checks. They take several times as long as the build itself; scripts/test.sh can turn them on. -->
      <id>checks</id>
      <build>
        <plugins>
          <plugin>
            <!-- Error Prone and NullAway; forked so that javac's internals are reachable. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <fork>true</fork>
              <showWarnings>true</showWarnings>
              <compilerArgs>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-Xlint:all,-processing,-serial,-classfile,-options</arg>
                <arg>-Xmaxwarns</arg>
                <arg>10000</arg>
                <!-- Each javac exits before the optimizing compiler pays off. -->
                <arg>-J-XX:TieredStopAtLevel=1</arg>
                <arg>-J-XX:ReservedCodeCacheSize=128m</arg>
                <arg>-J-XX:+UseSerialGC</arg>
                <arg>-J-Xms512m</arg>
                <!-- Only Linux has the second option. -->
                <arg>-J-XX:+IgnoreUnrecognizedVMOptions</arg>
                <arg>-J-XX:+UseTransparentHugePages</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${error.prone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${error.prone.warnings} -XepExcludedPaths:.*/generated-sources/.* -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${error.prone.warnings} -Xep:NullAway:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution><goals><goal>check</goal></goals><phase>verify</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <!-- Runs once, from the root, so that it also covers the schema, scripts and documentation. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-checkstyle-plugin</artifactId>
            <version>3.6.0</version>
            <inherited>false</inherited>
            <dependencies>
              <dependency><groupId>com.puppycrawl.tools</groupId><artifactId>checkstyle</artifactId><version>${checkstyle.version}</version></dependency>
            </dependencies>
            <configuration>
              <configLocation>${project.basedir}/checkstyle.xml</configLocation>
              <sourceDirectories><sourceDirectory>${project.basedir}</sourceDirectory></sourceDirectories>
              <includes>*/src/**/*.java,testing/*/src/**/*.java,proto/src/main/proto/**,scripts/**,docs/**,.ci/**,README*.md,ARCHITECTURE.md,CONTRIBUTING.md</includes>
              <excludes>**/*.png</excludes>
            </configuration>
            <executions>
              <execution><goals><goal>check</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <!-- Fails the build on version conflicts, and on vulnerable or misplaced libraries. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>house-rules</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules>
                    <bannedDependencies>
                      <excludes>
                        <exclude>org.lz4:*</exclude>
                        <exclude>log4j:*</exclude>
                        <exclude>io.grpc:grpc-netty-shaded</exclude>
                      </excludes>
                    </bannedDependencies>
                    <dependencyConvergence/>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
