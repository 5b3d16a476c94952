package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadConsumer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Consumers that each read a topic of their own, named by the common prefix and their number. */
@Command(name = "read-backlog", description = "For each input line, read all topics from the start, and print read.")
final class ReadBacklogCommand implements Callable<Integer> {
    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--consumers", required = true)
    private int consumers;

    @Option(names = "--records", required = true, description = "in each topic")
    private long records;

    @Override
    public Integer call() throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        while (input.readLine() != null) {
            IntStream.range(0, consumers)
                    .mapToObj(i -> CompletableFuture.runAsync(
                            () -> read(options.topic + i), task -> new Thread(task, "bench-consumer-" + i).start()))
                    .toList()
                    .forEach(CompletableFuture::join);
            System.out.println("read");
        }
        return 0;
    }

    private void read(String topic) {
        try (LoadConsumer consumer =
                options.system.client().consumer(options.bootstrap, topic, 1, Map.of(), value -> {})) {
            for (long read = 0; read < records; ) {
                read += consumer.awaitRecords().records();
            }
        }
    }
}
