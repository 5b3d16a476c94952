package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Kafka's combined KRaft nodes. */
public final class KafkaNodes implements Nodes {
    private static final int CLIENT = 0;
    private static final int CONTROLLER = 1;
    private static final String CLUSTER_ID = "AAAAAAAAAAAAAAAAAAAAAQ";

    private final Home home;
    private final Variant variant;

    public KafkaNodes(Home home, Variant variant) {
        this.home = home;
        this.variant = variant;
    }

    @Override
    public Variant variant() {
        return variant;
    }

    @Override
    public List<String> properties(int node, int size, Path folder, Ports ports) {
        return List.of(
                "process.roles=broker,controller",
                "node.id=" + node,
                "listeners=CLIENT://" + ports.endpoint(node, CLIENT) + ",CONTROLLER://"
                        + ports.endpoint(node, CONTROLLER),
                "listener.security.protocol.map=CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "inter.broker.listener.name=CLIENT",
                "controller.listener.names=CONTROLLER",
                "controller.quorum.voters="
                        + IntStream.rangeClosed(1, size)
                                .mapToObj(id -> id + "@" + ports.endpoint(id, CONTROLLER))
                                .collect(Collectors.joining(",")),
                "offsets.topic.replication.factor=" + size,
                "log.flush.interval.messages=" + (variant == Variant.KAFKA_FSYNC ? 1 : Long.MAX_VALUE),
                "log.initial.task.delay.ms=1000", // by default, log deletion starts only after 30 s
                "log.dirs=" + folder.resolve("data"));
    }

    @Override
    public void format(Path folder) throws IOException {
        Process process = new ProcessBuilder(
                        Home.java(),
                        "-Xmx256m",
                        "-cp",
                        Home.jars(home.kafka().resolve("lib")),
                        "kafka.tools.StorageTool",
                        "format",
                        "-t",
                        CLUSTER_ID,
                        "-c",
                        folder.resolve("server.properties").toString())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("format.log").toFile())
                .start();
        try {
            if (process.waitFor() != 0) {
                throw new IOException("formatting Kafka's storage failed; see " + folder.resolve("format.log"));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while formatting Kafka's storage in " + folder, e);
        }
    }

    @Override
    public List<String> command(Path folder) {
        return command(home, "kafka.Kafka", folder.resolve("server.properties"));
    }

    static List<String> command(Home home, String mainClass, Path config) {
        return home.jvm(
                "-XX:" + (offersHugePages() ? "+" : "-") + "UseTransparentHugePages",
                "-Djava.awt.headless=true",
                "-Dlog4j2.configurationFile=" + home.kafka().resolve("log4j2.properties"),
                "-cp",
                Home.jars(home.kafka().resolve("lib")),
                mainClass,
                config.toString());
    }

    /** The condition on which scripts/flotilla asks for them. */
    private static boolean offersHugePages() {
        try {
            return Files.readString(Path.of("/sys/kernel/mm/transparent_hugepage/enabled"))
                    .contains("[madvise]");
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public String client(int node, Ports ports) {
        return ports.endpoint(node, CLIENT);
    }
}
