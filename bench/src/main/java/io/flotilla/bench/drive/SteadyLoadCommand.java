package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Produces at a fixed rate until it is killed, and runs one request per line of standard input.
 *
 * <ul>
 *   <li>{@code partition N ACKS} switches to partition N, and prints {@code sending} after ACKS acknowledgements.
 *   <li>{@code watch} resets the longest gap between acknowledgements.
 *   <li>{@code gaps} prints the longest and the current gap in milliseconds, and the number of failed records.
 *   <li>{@code latency} prints the median and the maximum in milliseconds, of the records sent since {@code watch}.
 * </ul>
 */
@Command(name = "steady-load", description = "Produce at a fixed rate and report the gaps between acknowledgements.")
final class SteadyLoadCommand implements Callable<Integer> {
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final double NANOS_PER_MS = 1e6;
    private static final long NEVER = Long.MAX_VALUE;

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--record-bytes", defaultValue = "1024")
    private int recordBytes;

    @Option(names = "--rate", defaultValue = "500", description = "records per second")
    private int rate;

    private final Clock clock = new SystemClock();
    private AckGaps gaps = new AckGaps(clock);
    private Latencies latencies = new Latencies();
    private int partition;
    private long awaitedAcks = NEVER;

    @Override
    public Integer call() throws IOException {
        Payload payload = new Payload(recordBytes);
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (LoadProducer producer =
                options.system.client().producer(options.bootstrap, options.topic, LoadClient.NO_LINGER)) {
            long beganNanos = clock.nanos();
            for (long i = 0; ; i++) {
                long dueNanos = beganNanos + i * SECOND_NANOS / rate;
                while (dueNanos - clock.nanos() > 0) {
                    LockSupport.parkNanos(dueNanos - clock.nanos());
                }
                send(producer, payload.value(i), dueNanos);
                if (awaitedAcks != NEVER && gaps.acks() >= awaitedAcks) {
                    awaitedAcks = NEVER;
                    System.out.println("sending");
                }
                if (commands.ready()) {
                    String command = commands.readLine();
                    if (command == null) {
                        return 0;
                    }
                    execute(producer, command.split(" ", -1));
                }
            }
        }
    }

    private void send(LoadProducer producer, byte[] value, long dueNanos) {
        AckGaps gapsAtSend = gaps;
        Latencies latenciesAtSend = latencies;
        producer.send(partition, value, failure -> {
            gapsAtSend.ended(failure);
            latenciesAtSend.record(clock.nanos() - dueNanos);
        });
    }

    private void execute(LoadProducer producer, String[] request) {
        switch (request[0]) {
            case "partition" -> {
                partition = Integer.parseInt(request[1]);
                awaitedAcks = Long.parseLong(request[2]);
                gaps = new AckGaps(clock);
            }
            case "watch" -> {
                gaps.watch();
                latencies = new Latencies();
                System.out.println("watch");
            }
            case "gaps" ->
                System.out.println("gaps " + gaps.longestNanos() / NANOS_PER_MS + " " + gaps.openNanos() / NANOS_PER_MS
                        + " " + gaps.failed());
            case "latency" -> {
                producer.flush();
                System.out.println("latency " + latencies.millis(50) + " " + latencies.millis(100));
            }
            default -> throw new IllegalArgumentException("unknown request: " + request[0]);
        }
    }
}
