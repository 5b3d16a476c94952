package io.flotilla.bench.workload;

import io.flotilla.bench.drive.Latencies;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the disk and the loopback interface without a broker. */
@Command(name = "machine", description = "Measure raw disk and loopback rates.", mixinStandardHelpOptions = true)
public final class MachineCommand implements Callable<Integer> {
    private static final int MIB = 1 << 20;

    private final Clock clock = new SystemClock();

    @Option(names = "--duration", description = "seconds per measurement (default 5)")
    private int duration = 5;

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    @Mixin
    private Results results = new Results();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        LoadOptions.requireRange(spec.commandLine(), "--duration", duration, 1, 3_600);
        results.open();
        Latencies fsyncs = new Latencies();
        append(4096, fsyncs);
        Map<String, Double> metrics = new TreeMap<>(fsyncs.percentiles("fsync"));
        metrics.put("disk_mb_per_s", append(16 * MIB, new Latencies()));
        metrics.putAll(new Loopback(clock, duration).measure(clusterOptions.work()));
        spec.commandLine().getOut().println("machine " + Results.format(metrics));
        Map<String, Object> result = new HashMap<>(metrics);
        result.put("workload", "machine");
        results.append(result);
        return 0;
    }

    /** Appends blocks to a file with an fdatasync after each, and returns MB/s. */
    private double append(int blockBytes, Latencies latencies) throws IOException {
        byte[] random = new byte[blockBytes];
        new Random(0).nextBytes(random);
        ByteBuffer block = ByteBuffer.allocateDirect(blockBytes).put(random);
        Path file = Files.createTempFile(Files.createDirectories(clusterOptions.work()), "disk", null);
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            long start = clock.nanos();
            while (secondsSince(start) < duration) {
                long writeStart = clock.nanos();
                block.clear();
                while (block.hasRemaining()) {
                    channel.write(block);
                }
                channel.force(false);
                latencies.record(clock.nanos() - writeStart);
            }
            return channel.size() / 1e6 / secondsSince(start);
        }
    }

    private double secondsSince(long start) {
        return (clock.nanos() - start) / 1e9;
    }
}
