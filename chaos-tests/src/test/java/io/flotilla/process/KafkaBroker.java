package io.flotilla.process;

import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A single Apache Kafka node. It may still be starting when the constructor returns; closing kills it. */
final class KafkaBroker implements AutoCloseable {
    private final String address;
    private final ClientProcess process;

    KafkaBroker(Path folder) throws IOException {
        List<Integer> ports = FreePorts.take(2);
        address = "127.0.0.1:" + ports.get(0);
        Path file = Files.writeString(folder.resolve("kafka.properties"), """
                process.roles=broker,controller
                node.id=1
                controller.quorum.voters=1@%2$s
                listeners=PLAINTEXT://%1$s,CONTROLLER://%2$s
                controller.listener.names=CONTROLLER
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=1
                group.initial.rebalance.delay.ms=0
                log.dirs=%3$s
                """.formatted(
                        address, "127.0.0.1:" + ports.get(1), folder.resolve("kafka")));
        try (var format =
                ApacheKafka.start(folder, "kafka.tools.StorageTool format -t JEXY6aqzQY-32P5TStzaFg -c " + file)) {
            format.finish();
        }
        process = ApacheKafka.start(folder, "kafka.Kafka " + file);
    }

    String address() {
        return address;
    }

    @Override
    public void close() {
        process.close();
    }
}
