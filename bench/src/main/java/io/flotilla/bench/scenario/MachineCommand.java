package io.flotilla.bench.scenario;

import io.flotilla.bench.drive.Latencies;
import io.flotilla.bench.runner.Results;
import io.flotilla.bench.runner.Runner;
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
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the disk and the loopback interface without a broker. */
@Command(name = "machine", description = "Measure raw disk and loopback rates.", mixinStandardHelpOptions = true)
public final class MachineCommand extends Runner {
    private static final int MIB = 1 << 20;

    @Option(names = "--duration", description = "seconds per measurement (default 5)")
    private int duration = 5;

    @Mixin
    private Results results = new Results();

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        requireRange("--duration", 1, 3_600);
        results.open();
        Latencies fsyncs = new Latencies();
        append(4096, fsyncs);
        Map<String, Double> metrics = new TreeMap<>(fsyncs.percentiles("fsync"));
        metrics.put("disk_mb_per_s", append(16 * MIB, new Latencies()));
        metrics.putAll(new Loopback(clock, duration).measure(clusterOptions.work()));
        print("machine %s", Results.format(metrics));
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
}
