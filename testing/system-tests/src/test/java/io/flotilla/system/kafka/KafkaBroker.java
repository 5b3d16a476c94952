package io.flotilla.system.kafka;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** An Apache Kafka node. It may still be starting when the constructor returns; closing kills it. */
public final class KafkaBroker implements AutoCloseable {
    private final String address = freeAddress();
    private final String controller;
    private final ClientProcess process;

    /** Node 1, a broker and the only controller. */
    KafkaBroker(Path folder) throws IOException {
        this(folder, 1, freeAddress(), "", "");
    }

    static KafkaBroker withJvmOptions(Path folder, String options) throws IOException {
        return new KafkaBroker(folder, 1, freeAddress(), options, "");
    }

    /** @param config one KEY=VALUE per line */
    public static KafkaBroker withConfig(Path folder, String config) throws IOException {
        return new KafkaBroker(folder, 1, freeAddress(), "", config);
    }

    private KafkaBroker(Path folder, int id, String controller, String jvmOptions, String config) throws IOException {
        this.controller = controller;
        Path file = Files.writeString(folder.resolve("kafka.properties"), """
                process.roles=%s
                node.id=%d
                controller.quorum.voters=1@%s
                listeners=PLAINTEXT://%s
                controller.listener.names=CONTROLLER
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=1
                transaction.state.log.replication.factor=1
                transaction.state.log.min.isr=1
                transaction.state.log.num.partitions=1
                transaction.abort.timed.out.transaction.cleanup.interval.ms=200
                share.coordinator.state.topic.replication.factor=1
                share.coordinator.state.topic.min.isr=1
                share.coordinator.state.topic.num.partitions=1
                group.initial.rebalance.delay.ms=0
                log.cleaner.backoff.ms=200
                log.dirs=%s
                %s
                """.formatted(
                        id == 1 ? "broker,controller" : "broker",
                        id,
                        controller,
                        id == 1 ? address + ",CONTROLLER://" + controller : address,
                        folder.resolve("kafka"),
                        config));
        try (var format =
                ApacheKafka.start(folder, "kafka.tools.StorageTool format -t JEXY6aqzQY-32P5TStzaFg -c " + file)) {
            format.finish();
        }
        process = ApacheKafka.start(folder, jvmOptions + " kafka.Kafka " + file);
    }

    private static String freeAddress() {
        return "127.0.0.1:" + FreePorts.take(1).get(0);
    }

    /** Starts broker 2 of this node's cluster, in a folder of its own. */
    KafkaBroker startSecond(Path folder) throws IOException {
        return new KafkaBroker(folder, 2, controller, "", "");
    }

    /** A controlled shutdown. */
    void shutDown() {
        process.terminate();
        process.awaitExit();
    }

    String address() {
        return address;
    }

    @Override
    public void close() {
        process.close();
    }
}
