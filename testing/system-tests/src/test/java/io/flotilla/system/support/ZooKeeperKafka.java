package io.flotilla.system.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A broker of Apache Kafka 2 and its ZooKeeper, on loopback. Closing kills both. */
public final class ZooKeeperKafka implements AutoCloseable {
    private final int zooKeeperPort = FreePorts.take(1).get(0);
    private final String address = "127.0.0.1:" + FreePorts.take(1).get(0);
    private final Path folder;
    private final String jars;
    private final ClientProcess zooKeeper;
    private final ClientProcess broker;

    /**
     * Returns once the broker has started.
     *
     * @param version 2.1 or 2.8
     * @param config one KEY=VALUE per line
     */
    public ZooKeeperKafka(String version, Path folder, String config) throws IOException {
        this.folder = folder;
        this.jars = "target/kafka/" + version;
        assumeTrue(
                Files.isDirectory(Repository.ROOT.resolve(jars)) || System.getenv("CI") != null,
                jars + " is missing; scripts/test.sh --all downloads it");
        Files.writeString(folder.resolve("log4j.properties"), """
                log4j.rootLogger=WARN,err
                log4j.logger.kafka.server.KafkaServer=INFO
                log4j.appender.err=org.apache.log4j.ConsoleAppender
                log4j.appender.err.target=System.err
                log4j.appender.err.layout=org.apache.log4j.SimpleLayout
                """);
        Path zooKeeperFile = Files.writeString(
                folder.resolve("zookeeper.properties"), """
                clientPortAddress=127.0.0.1
                clientPort=%d
                admin.enableServer=false
                forceSync=no
                dataDir=%s
                """.formatted(zooKeeperPort, folder.resolve("zookeeper")));
        Path brokerFile = Files.writeString(folder.resolve("kafka.properties"), """
                broker.id=1
                listeners=PLAINTEXT://%s
                zookeeper.connect=127.0.0.1:%d
                zookeeper.session.timeout.ms=60000
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=1
                transaction.state.log.replication.factor=1
                transaction.state.log.min.isr=1
                transaction.state.log.num.partitions=1
                group.initial.rebalance.delay.ms=0
                log.cleaner.backoff.ms=200
                log.dirs=%s
                %s
                """.formatted(
                        address, zooKeeperPort, folder.resolve("kafka"), config));
        zooKeeper = start("org.apache.zookeeper.server.ZooKeeperServerMain " + zooKeeperFile);
        broker = start("kafka.Kafka " + brokerFile);
        try {
            Await.untilNoneMissing(Duration.ofMinutes(3), () -> {
                zooKeeper.assertRunning();
                broker.assertRunning();
                return broker.errors().contains("] started") ? "" : "not started: " + broker;
            });
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    public String address() {
        return address;
    }

    /** Runs this version's kafka-configs.sh against ZooKeeper, for what today's Admin cannot change in Kafka 2.1. */
    public void alterConfigs(String arguments) throws IOException {
        try (var tool =
                start("kafka.admin.ConfigCommand --zookeeper 127.0.0.1:" + zooKeeperPort + " --alter " + arguments)) {
            tool.finish();
        }
    }

    private ClientProcess start(String command) throws IOException {
        return new ClientProcess(
                ApacheKafka.JAVA + " -Xmx512m -cp '" + folder + ":" + jars + "/*' " + command,
                Files.createTempFile(folder, "kafka", ".out"));
    }

    @Override
    public void close() {
        broker.close();
        zooKeeper.close();
    }
}
