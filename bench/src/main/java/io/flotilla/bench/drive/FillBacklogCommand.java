package io.flotilla.bench.drive;

import io.flotilla.bench.load.KafkaBacklog;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Writes a {@link KafkaBacklog} to an empty topic, and waits for its compaction if it is compacted. */
@Command(name = "fill-backlog", description = "Write a backlog with Kafka's producer, and print verified.")
final class FillBacklogCommand implements Runnable {
    private static final Duration COMPACTION_POLL = Duration.ofSeconds(1);
    private static final Duration COMPACTION_TIMEOUT = Duration.ofMinutes(3);

    private final Clock clock = new SystemClock();

    @Mixin
    private WriteOptions options = new WriteOptions();

    @Option(names = "--compacted")
    private boolean compacted;

    @Override
    public void run() {
        Failures failures = new Failures();
        KafkaBacklog backlog = new KafkaBacklog(options.bootstrap, options.topic, options.partitions, compacted);
        backlog.write(options.records, options.payload()::value, clock.wallMs(), failures::ended);
        failures.throwFirst();
        if (compacted) {
            awaitCompaction(backlog);
        } else {
            // With acks=1, the high watermark may still trail the last acknowledgement.
            Creation.retry(() -> {
                options.verifyAppended(options.records);
                return true;
            });
        }
        System.out.println("verified");
    }

    private void awaitCompaction(KafkaBacklog backlog) {
        long start = clock.nanos();
        while (!backlog.isCleaned()) {
            if (clock.nanos() - start > COMPACTION_TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        options.topic + " was not compacted within " + COMPACTION_TIMEOUT.toSeconds() + " s");
            }
            LockSupport.parkNanos(COMPACTION_POLL.toNanos());
        }
    }
}
