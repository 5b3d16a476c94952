package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;

/** librdkafka's idempotent producer and a group member, as two kcat processes, on the tiered topic. */
final class KcatApplication implements Application {
    static final String NAME = "kcat";

    private static final String TOPIC = LivedInCluster.TIERED;
    private static final String PRODUCE = "-P -vv -X enable.idempotence=true -p 0 -t " + TOPIC;
    private static final Pattern REPORT = Pattern.compile("Message delivered to partition 0 \\(offset (-?\\d+)\\)");

    /** kcat reads its input in blocks of 1 KiB, and skips empty lines. */
    private static final String PADDING = "\n".repeat(1024);

    private final Bootstrap cluster;
    private final Journal journal;
    private final Path folder;
    private final ClientProcess consumer;
    private final ClientProcess producer;

    /** Reports do not name their records, but those of one partition come in order. */
    private final List<String> sent = new ArrayList<>();

    private final AtomicInteger steps = new AtomicInteger();
    private int reported;
    private long highestOffset;

    KcatApplication(Bootstrap cluster, Journal journal, Path folder) throws IOException {
        this.cluster = cluster;
        this.journal = journal;
        this.folder = folder;
        producer = kcat(PRODUCE);
        consumer = kcat("-u -X auto.offset.reset=earliest -X auto.commit.interval.ms=500 -X session.timeout.ms="
                + Bootstrap.SESSION_TIMEOUT_MS + " -G " + NAME + " " + TOPIC);
    }

    /** Without -E, kcat exits when all brokers are down. */
    private ClientProcess kcat(String options) throws IOException {
        StringBuilder properties = new StringBuilder();
        cluster.kcatProperties().forEach((key, value) -> properties.append(" -X '" + key + "=" + value + "'"));
        return new ClientProcess(
                "kcat -E -X reconnect.backoff.max.ms=1000 -b " + cluster.servers() + properties + " " + options,
                Files.createTempFile(folder, "kcat", ".out"));
    }

    static void assumeInstalled() throws Exception {
        assumeTrue(
                Shell.run(Map.of(), "command -v kcat").code() == 0 || System.getenv("CI") != null,
                "kcat is not installed");
    }

    @Override
    public boolean step(String value) throws IOException {
        consumer.assertRunning();
        sent.add(value);
        steps.incrementAndGet();
        try {
            producer.send(value + PADDING);
        } catch (IOException exited) {
            throw new AssertionError(
                    "kcat exited: " + producer.errors().replaceAll(".*Message delivered.*\n", ""), exited);
        }
        return readReports() && !consumer.output().isEmpty();
    }

    /** The number of steps that have begun. Thread-safe. */
    int steps() {
        return steps.get();
    }

    /** kcat reports a record only once it gets another, and the journal needs the time of the acknowledgement. */
    @Override
    public int pauseMs() {
        return 200;
    }

    /** Returns whether a record has a higher offset than all before. */
    private boolean readReports() {
        long before = highestOffset;
        for (MatchResult report :
                REPORT.matcher(producer.errors()).results().skip(reported).toList()) {
            long offset = Long.parseLong(report.group(1));
            String record = Inventory.recordFact(TOPIC, null, sent.get(reported++));
            if (offset > highestOffset) {
                highestOffset = offset;
                journal.published(record, 0, offset);
            } else { // librdkafka before 2.1 ignores leader epochs, so it may skip an offset that a restore reuses
                journal.acknowledged(record, Inventory.storedAt(0, offset));
            }
        }
        return highestOffset > before;
    }

    @Override
    public void finish() throws IOException {
        producer.finish();
        readReports();
        assertThat(reported).as(producer::toString).isEqualTo(sent.size());
        TopicPartition partition = new TopicPartition(TOPIC, 0);
        try (var observer = cluster.consumer(Map.of("group.id", NAME))) {
            Await.untilNoneMissing(
                    Bootstrap.TIMEOUT,
                    () -> observer.committed(Set.of(partition)).get(partition).offset() > highestOffset
                            ? ""
                            : "offset " + highestOffset + " is committed by " + consumer);
        }
        journal.acknowledged("offset " + NAME + " " + partition, (highestOffset + 1) + "( note)?");
        consumer.terminate();
        consumer.finish().forEach(value -> journal.delivered(Inventory.recordFact(TOPIC, null, value)));
    }

    @Override
    public void close() {
        producer.close();
        consumer.close();
    }
}
