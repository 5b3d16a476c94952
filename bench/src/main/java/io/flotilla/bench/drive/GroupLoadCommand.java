package io.flotilla.bench.drive;

import io.flotilla.bench.load.KafkaLoad;
import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.bench.load.PartitionListener;
import io.flotilla.bench.rpc.StubGroupMember;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Writes to every partition, and reads with a group of one member for each broker, until it is killed. Prints
 * {@code reading} once every partition is read. Takes {@code watch} and {@code gaps} as {@link SteadyLoadCommand} does,
 * for the gaps between new records in any one partition. {@code writers} prints the longest gap between its writes.
 */
@Command(name = "group-load", description = "Produce and consume at a fixed rate and report the partitions' gaps.")
final class GroupLoadCommand implements Callable<Integer> {
    private static final long INTERVAL_NANOS = 20_000_000;
    private static final int RECORD_BYTES = 100;
    private static final double NANOS_PER_MS = 1e6;

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--coordinator", required = true, description = "the node that is to coordinate the group")
    private int coordinator;

    private final Clock clock = new SystemClock();

    @Override
    public Integer call() throws IOException {
        String group = chooseGroup();
        List<AckGaps> writes = newGaps();
        List<AckGaps> reads = newGaps();
        var ends = new AtomicLongArray(options.partitions);
        PartitionListener listener = (partition, offset) -> {
            if (ends.getAndAccumulate(partition, offset + 1, Math::max) <= offset) { // a repeated record is no progress
                reads.get(partition).ended(null);
            }
        };
        IntStream.range(0, brokers().size()).forEach(index -> startMember(index, group, listener));
        var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (LoadProducer producer =
                options.system.client().producer(options.bootstrap, options.topic, LoadClient.NO_LINGER)) {
            boolean reading = false;
            while (true) {
                for (int partition = 0; partition < options.partitions; partition++) {
                    producer.send(partition, new byte[RECORD_BYTES], writes.get(partition)::ended);
                }
                if (!reading && reads.stream().allMatch(gaps -> gaps.acks() > 0)) {
                    reading = true;
                    System.out.println("reading");
                }
                if (requests.ready()) {
                    String request = requests.readLine();
                    System.out.println(request + " " + execute(request, writes, reads));
                }
                LockSupport.parkNanos(INTERVAL_NANOS);
            }
        }
    }

    private static String execute(String request, List<AckGaps> writes, List<AckGaps> reads) {
        return switch (request) {
            case "watch" -> {
                Stream.concat(writes.stream(), reads.stream()).forEach(AckGaps::watch);
                yield "done";
            }
            case "gaps" ->
                maxMs(reads, AckGaps::longestNanos) + " " + maxMs(reads, AckGaps::openNanos) + " "
                        + writes.stream().mapToLong(AckGaps::failed).sum();
            case "writers" -> Double.toString(maxMs(writes, AckGaps::longestNanos));
            default -> throw new IllegalArgumentException("unknown request: " + request);
        };
    }

    private static double maxMs(List<AckGaps> partitions, ToLongFunction<AckGaps> nanos) {
        return partitions.stream().mapToLong(nanos).max().orElseThrow() / NANOS_PER_MS;
    }

    private List<AckGaps> newGaps() {
        return Stream.generate(() -> new AckGaps(clock))
                .limit(options.partitions)
                .toList();
    }

    private List<String> brokers() {
        return List.of(options.bootstrap.split(",", -1));
    }

    /** Both systems hash a name to the same offsets partition, unless its hash code is negative. */
    private String chooseGroup() {
        Thread first = startMember(0, "setup", (partition, offset) -> {}); // creates the offsets topic
        try (LoadAdmin admin = options.admin()) {
            List<Integer> leaders = Creation.retry(() -> {
                List<Integer> found = admin.leaders(InternalTopics.CONSUMER_OFFSETS);
                if (!found.contains(coordinator)) {
                    throw new IllegalStateException("node " + coordinator + " leads no offsets partition yet");
                }
                return found;
            });
            return IntStream.iterate(0, number -> number + 1)
                    .mapToObj(number -> "g" + number)
                    .filter(name ->
                            name.hashCode() >= 0 && leaders.get(name.hashCode() % leaders.size()) == coordinator)
                    .findFirst()
                    .orElseThrow();
        } finally {
            first.interrupt();
        }
    }

    private Thread startMember(int index, String group, PartitionListener listener) {
        return Thread.ofPlatform().daemon().name(group + "-" + index).start(() -> {
            if (options.system == LoadClients.KAFKA) {
                KafkaLoad.runMember(options.bootstrap, options.topic, group, listener);
            } else {
                StubGroupMember.run(brokers(), index, options.topic, group, listener);
            }
        });
    }
}
