package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A group member that polls until it is killed. Prints {@code polls NANOS} before its first poll, and {@code holds
 * PARTITIONS NANOS} whenever its assignment changes. Times are from the host's monotonic clock.
 */
@Command(name = "group-member", description = "Join a group and print the size of each assignment.")
final class GroupMemberCommand implements Callable<Integer>, LoadClient.RebalanceListener {
    private final Clock clock = new SystemClock();
    private final Set<Object> owned = new HashSet<>();

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--kafka-setting", description = "of Kafka's consumer: NAME=VALUE")
    private Map<String, String> kafkaSettings = Map.of();

    @Override
    public Integer call() {
        Map<String, String> settings = new HashMap<>(options.system == LoadClients.KAFKA ? kafkaSettings : Map.of());
        settings.put("group.id", "bench");
        Runnable poll = options.system.client().subscribe(options.bootstrap, options.topic, settings, this);
        System.out.println("polls " + clock.nanos());
        while (!Thread.currentThread().isInterrupted()) {
            poll.run();
        }
        return 0;
    }

    @Override
    public void rebalanced(Collection<?> revoked, Collection<?> assigned) {
        owned.removeAll(revoked);
        owned.addAll(assigned);
        System.out.println("holds " + owned.size() + " " + clock.nanos());
    }
}
