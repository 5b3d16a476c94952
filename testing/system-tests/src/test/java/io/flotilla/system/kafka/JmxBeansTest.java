package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The beans of nodes in this JVM, and of one that the launcher starts with Kafka's variables. */
@Tag("process")
class JmxBeansTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String REMOTE = "com.sun.management.jmxremote";
    private static final String STATE = "kafka.server:type=KafkaServer,name=BrokerState";
    private static final String TOPIC = "kafka.server:type=BrokerTopicMetrics,name=%sPerSec,topic=orders.eu";
    private static final String LOG_END = "kafka.log:type=Log,name=LogEndOffset,topic=orders.eu,partition=0";
    private static final MBeanServer LOCAL = ManagementFactory.getPlatformMBeanServer();

    @TempDir
    Path folder;

    @BeforeEach
    void enable() {
        System.setProperty(REMOTE, "true");
    } // opens no port in a running JVM

    @AfterEach
    void disable() {
        System.clearProperty(REMOTE);
    }

    @Test
    void beansFollowTheirTopicAndTheirNode() throws Exception {
        try (var first = InProcessCluster.ofNodes(1).start();
                var second = InProcessCluster.ofNodes(1)) {
            await(STATE, "Value", (byte) 3);
            second.start();
            produceAndConsume(second.address(1), 7);
            produceAndConsume(first.address(1), 3);
            await(LOG_END, "Value", 3L);
            await(TOPIC.formatted("MessagesIn"), "Count", 3L);
            await("kafka.controller:type=KafkaController,name=ActiveControllerCount", "Value", 1);
            await("kafka.server:type=ReplicaManager,name=AtMinIsrPartitionCount", "Value", 1);
            await(TOPIC.formatted("TotalProduceRequests"), "Count", 3L);
            long kafkaBytes = (long) read(TOPIC.formatted("BytesOut"), "Count");
            assertThat(kafkaBytes).isPositive();
            try (var consumer =
                    new io.flotilla.client.Consumer(first.config(Map.of("auto.offset.reset", "earliest")))) {
                consumer.assign(List.of(new io.flotilla.client.TopicPartition("orders.eu", 0)));
                Await.until(
                        "a gRPC fetch",
                        TIMEOUT,
                        () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
            }
            assertThat((long) read(TOPIC.formatted("BytesOut"), "Count")).isGreaterThan(kafkaBytes);

            try (var admin = Admin.create(Map.of("bootstrap.servers", first.address(1)))) {
                admin.deleteTopics(List.of("orders.eu")).all().get();
            }
            Await.until(
                    "the topic's beans are gone",
                    TIMEOUT,
                    () -> names(LOCAL).stream().noneMatch(name -> name.contains("orders.eu")));

            first.stop(1);
            await(LOG_END, "Value", 7L);
        }
        assertThat(names(LOCAL)).isEmpty();
    }

    @Test
    void threadsConnectionsDisksAndTheQuorumAreMeasured() throws Exception {
        String raft = "kafka.server:type=raft-metrics";
        String sockets = "kafka.server:type=socket-server-metrics,listener=CLIENT,networkProcessor=0";
        try (var node =
                InProcessCluster.ofNodes(1, Map.of("num.network.threads", "1")).start()) {
            await(STATE, "Value", (byte) 3);
            assertThat(read(raft, "current-state")).isEqualTo("leader");
            assertThat(read(raft, "current-vote")).isEqualTo(1);
            produceAndConsume(node.address(1), 3);

            awaitBetween("kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent", "Value", 0.5, 1);
            awaitBetween(
                    "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent", "MeanRate", 0.5, 1);
            awaitBetween(raft, "append-records-rate", 0, 100);
            awaitBetween(raft, "commit-latency-avg", 0, 10_000);
            awaitBetween(raft, "log-end-offset", 2, 1_000);
            await(raft, "fetch-records-rate", 0.0);
            if (Files.isReadable(Path.of("/proc/self/io"))) {
                awaitBetween(
                        "kafka.server:type=KafkaServer,name=linux-disk-write-bytes", "Value", -1, Double.MAX_VALUE);
            }
            try (var connections = Closer.create()) {
                for (int i = 0; i < 20; i++) {
                    connections.register(node.connect(1)::close);
                }
                awaitBetween(sockets, "connection-count", 19, 25);
            }
            awaitBetween(sockets, "connection-count", -1, 5);
        }
    }

    @Test
    @SuppressWarnings("BanJNDI") // connects only to the broker that this test starts
    void kafkaHasEveryBeanWithTheSameAttributesAndUnits() throws Exception {
        int port = FreePorts.take(1).get(0);
        String options = Stream.of("port=" + port, "host=127.0.0.1", "authenticate=false", "ssl=false")
                .map(option -> " -D" + REMOTE + "." + option)
                .collect(Collectors.joining("", "-Djava.rmi.server.hostname=127.0.0.1", ""));
        try (var kafka = KafkaBroker.withJvmOptions(folder, options);
                var node = InProcessCluster.ofNodes(1).start()) {
            await(STATE, "Value", (byte) 3);
            produceAndConsume(node.address(1), 3);
            produceAndConsume(kafka.address(), 3);
            await(LOG_END, "Value", 3L);
            await(TOPIC.formatted("MessagesIn"), "Count", 3L);
            try (JMXConnector connector = JMXConnectorFactory.connect(new JMXServiceURL(url(port)))) {
                MBeanServerConnection theirs = connector.getMBeanServerConnection();
                assertThat(names(LOCAL))
                        .hasSizeGreaterThan(50)
                        .map(JmxBeansTest::inKafka)
                        .isSubsetOf(names(theirs));
                var softly = new SoftAssertions();
                for (String name : names(LOCAL)) {
                    Set<String> expected = describe(theirs, inKafka(name));
                    if (name.contains("-metrics")) {
                        expected.retainAll(describe(LOCAL, name)); // these have only some of the attributes
                    }
                    softly.assertThat(describe(LOCAL, name)).as(name).isEqualTo(expected);
                }
                softly.assertAll();
            }
        }
    }

    @Test
    void kafkasJmxToolReadsADaemonThatWasStartedWithJmxPort() throws Exception {
        ApacheKafka.assumeDownloaded();
        int port = FreePorts.take(1).get(0);
        Path file = Files.write(
                folder.resolve("server.properties"),
                ClusterLayout.combined(1).properties(1, folder, false).entrySet().stream()
                        .map(Object::toString)
                        .toList());
        Map<String, String> environment = Map.of(
                "JMX_PORT",
                "" + port,
                "FLOTILLA_HEAP",
                "256m",
                "LOG_DIR",
                folder + "/logs",
                "KAFKA_OPTS",
                "-XX:TieredStopAtLevel=1");
        try {
            Shell.Run start = Shell.run(environment, Shell.SCRIPTS + "/kafka/kafka-server-start.sh -daemon " + file);
            assertThat(start.code()).as(start.output()).isZero();
            assertThat(ApacheKafka.tool(
                            folder,
                            "JmxTool --wait --one-time true --report-format properties --jmx-url " + url(port)
                                    + " --object-name " + STATE))
                    .containsPattern("BrokerState.*:Value=[123]");
        } finally {
            Shell.run(environment, Shell.SCRIPTS + "/flotilla server stop " + file);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', server, UseG1GC, jmxremote",
        "JMX_PORT=9999, topics, -Xmx, jmxremote",
        "JMX_PORT=9999, server, jmxremote.host=127.0.0.1, ignoring",
        "JMX_PORT=9999 KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.ssl=true, server, remote.port=9999, authenticate",
        "JMX_PORT=9999 FLOTILLA_OPTS=-Dcom.sun.management.jmxremote.port=1, server, ignoring, authenticate=false",
        "JMX_PORT=70000, server, ignoring JMX_PORT=70000, jmxremote",
        "KAFKA_OPTS=\"-javaagent:bin/java -Djava.security.krb5.conf=k\", config check, krb5.conf=k, -javaagent",
        "KAFKA_OPTS=-javaagent:bin/java=7071, server, -javaagent:bin/java=7071, jmxremote",
        "KAFKA_OPTS=-javaagent:gone.jar=7071, server, ignoring the agent gone.jar, -javaagent"
    })
    void theLauncherOpensOnlyWhatWasAskedFor(String variables, String command, String present, String absent)
            throws Exception {
        Path java = Files.writeString(
                Files.createDirectory(folder.resolve("bin")).resolve("java"),
                "#!/bin/sh\necho 'openjdk version \"25.0.1\"' \"$@\"\n");

        Shell.Run run = Shell.run(
                Map.of("JAVA_HOME", folder.toString()),
                "cd %s; chmod +x %s; %s %s/flotilla %s file"
                        .formatted(folder, java, variables, Shell.SCRIPTS, command));

        assertThat(run.output()).contains("io.flotilla.cli.Main", present).doesNotContain(absent);
    }

    /** Kafka's client listener has another name, and its own number of processors. */
    private static String inKafka(String name) {
        return name.replaceFirst("listener=.*", "listener=PLAINTEXT,networkProcessor=0");
    }

    private static String url(int port) {
        return "service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi";
    }

    /** Each attribute with its declared and actual type, and the value of a unit. */
    private static Set<String> describe(MBeanServerConnection server, String name) throws Exception {
        Set<String> lines = new TreeSet<>();
        for (MBeanAttributeInfo info : server.getMBeanInfo(new ObjectName(name)).getAttributes()) {
            Object value = server.getAttribute(new ObjectName(name), info.getName());
            lines.add(info.getName() + " " + info.getType() + " "
                    + (info.getName().matches(".*Unit|EventType") ? value : value.getClass()));
        }
        return lines;
    }

    private static List<String> names(MBeanServerConnection server) {
        try {
            return server.queryNames(null, null).stream()
                    .map(ObjectName::toString)
                    .filter(name -> name.matches("kafka\\.(server|controller|log|cluster|network):.*"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void await(String name, String attribute, Object expected) {
        Await.untilNoneMissing(
                TIMEOUT, () -> expected.equals(read(name, attribute)) ? "" : name + " is " + read(name, attribute));
    }

    /** Both bounds are exclusive. */
    private static void awaitBetween(String name, String attribute, double low, double high) {
        Await.untilNoneMissing(
                TIMEOUT,
                () -> read(name, attribute) instanceof Number value
                                && value.doubleValue() > low
                                && value.doubleValue() < high
                        ? ""
                        : attribute + " of " + name + " is " + read(name, attribute));
    }

    private static Object read(String name, String attribute) {
        try {
            return LOCAL.getAttribute(new ObjectName(name), attribute);
        } catch (JMException e) {
            return e;
        }
    }

    private static void produceAndConsume(String address, int count) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", address, "auto.offset.reset", "earliest");
        try (var admin = Admin.create(config)) {
            // Kafka creates its flush timer with the first flush.
            admin.createTopics(List.of(new NewTopic("orders.eu", 1, (short) 1).configs(Map.of("flush.messages", "1"))))
                    .all()
                    .get();
        }
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord<>("orders.eu", "order")).get();
            }
            consumer.assign(List.of(new TopicPartition("orders.eu", 0)));
            assertThat(consumer.poll(TIMEOUT)).isNotEmpty();
        }
    }
}
