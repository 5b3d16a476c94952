package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Topics;
import io.flotilla.client.Admin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.MirrorSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Copies one backlog from a Kafka node to a new Flotilla node, with a mirror and then with MirrorMaker 2. */
@Command(
        name = "mirror",
        description = "Compare a mirror with MirrorMaker 2 on a compressed backlog, and time its promotion.",
        mixinStandardHelpOptions = true)
public final class MirrorCommand extends Runner {
    private static final int PARTITIONS = 6;
    private static final int MILLION = 1_000_000;
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration STALL_MAX = Duration.ofSeconds(90);

    @Option(names = "--records", defaultValue = "8000000", description = "of 400 bytes (default ${DEFAULT-VALUE})")
    private int records;

    @Override
    public Integer call() throws IOException {
        requireRange("--records", MILLION, 200 * MILLION);
        try (Cluster source = clusterOptions.cluster(LoadClients.KAFKA, 1)) {
            source.start();
            Topics.createEmpty(source, Topics.NAME, PARTITIONS, List.of());
            try (Driver producer = source.drive(
                    "produce",
                    Topics.NAME,
                    "--partitions=" + PARTITIONS,
                    "--records=" + records,
                    "--record-bytes=400",
                    "--json",
                    "--compression=zstd",
                    "--linger-ms=100")) {
                producer.await("seconds");
            }
            Figure mirror = onNewCluster(Variant.REPLICATED, 1, Optional.empty(), target -> withMirror(source, target));
            Figure maker =
                    onNewCluster(Variant.REPLICATED, 1, Optional.empty(), target -> withMirrorMaker(source, target));
            print(
                    "result mirror-rate flotilla=%.0f kafka=%.0f ratio=%.2f unit=records/s",
                    mirror.value(), maker.value(), mirror.value() / maker.value());
            print(
                    "result mirror-cpu flotilla=%.2f kafka=%.2f ratio=%.2f unit=s/million",
                    mirror.cpuSeconds(), maker.cpuSeconds(), maker.cpuSeconds() / mirror.cpuSeconds());
            source.measured();
        }
        return 0;
    }

    private Figure withMirror(Cluster source, Cluster target) throws IOException {
        try (var admin = new Admin(Map.of("bootstrap.servers", target.bootstrap()))) {
            start(target);
            admin.mirrors()
                    .createMirror(
                            "old",
                            MirrorSettings.newBuilder()
                                    .setSourceBootstrapServers(source.bootstrap())
                                    .build());
            Figure result = measure(target, source.pids());
            long beganNanos = clock.nanos();
            admin.mirrors().promoteMirror("old", "", false);
            print("result mirror-promote flotilla=%.2f unit=s", secondsSince(beganNanos));
            return result;
        }
    }

    private Figure withMirrorMaker(Cluster source, Cluster target) throws IOException {
        start(target);
        Path config = Files.writeString(clusterOptions.work().resolve("mirror-maker.properties"), """
                    clusters=old,new
                    old.bootstrap.servers=%s
                    new.bootstrap.servers=%s
                    tasks.max=%d
                    old->new.enabled=true
                    replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
                    emit.heartbeats.enabled=false
                    emit.checkpoints.enabled=false
                    emit.offset-syncs.enabled=false
                    replication.factor=1
                    heartbeats.topic.replication.factor=1
                    config.storage.replication.factor=1
                    offset.storage.replication.factor=1
                    status.storage.replication.factor=1
                    old.consumer.isolation.level=read_committed
                    old.consumer.receive.buffer.bytes=-1
                    old.consumer.max.poll.records=5000
                    new.producer.compression.type=zstd
                    new.producer.batch.size=131072
                    new.producer.linger.ms=100
                    """.formatted(
                source.bootstrap(), target.bootstrap(), Runtime.getRuntime().availableProcessors()));
        Process maker = target.runKafkaClass("org.apache.kafka.connect.mirror.MirrorMaker", config);
        try {
            return measure(target, List.of(source.pids().get(0), maker.pid()));
        } finally {
            maker.destroyForcibly().onExit().join();
            Files.delete(config);
        }
    }

    private static void start(Cluster target) throws IOException {
        target.start();
        Topics.create(target, "ready", 1);
    }

    /**
     * Returns records per second, and the CPU seconds of all processes per million records, without JIT compilers. The
     * first half of the backlog covers startup and warm-up.
     */
    private Figure measure(Cluster target, List<Long> otherPids) throws IOException {
        List<Long> pids =
                Stream.concat(target.pids().stream(), otherPids.stream()).toList();
        try (LoadAdmin admin = LoadClients.FLOTILLA.client().admin(target.bootstrap())) {
            long measured = records - awaitCopied(admin, records / 2);
            long beganNanos = clock.nanos();
            CpuTime began = CpuTime.of(pids);
            if (measured <= 0 || awaitCopied(admin, records) != records) {
                throw new IOException("the copy has duplicates, or was too fast to measure; raise --records");
            }
            double seconds = secondsSince(beganNanos);
            double cpuSeconds = CpuTime.of(pids).minus(began).withoutCompiler();
            long stored = target.segments(Topics.NAME).stream()
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            print("  %d records in %.1f s; %d MiB stored in all", measured, seconds, stored >> 20);
            return new Figure(measured / seconds, cpuSeconds * MILLION / measured);
        }
    }

    private long awaitCopied(LoadAdmin admin, long wanted) throws IOException {
        long copied = 0;
        long progressNanos = clock.nanos();
        RuntimeException failure = null;
        while (copied < wanted) {
            if (clock.nanos() - progressNanos > STALL_MAX.toNanos()) {
                throw new IOException(
                        "the copy stalled at " + copied + " records; see " + clusterOptions.work(), failure);
            }
            Cluster.pause(POLL);
            try {
                long sum = admin.endOffsets(Topics.NAME, PARTITIONS).stream()
                        .mapToLong(end -> end)
                        .sum();
                progressNanos = sum > copied ? clock.nanos() : progressNanos;
                copied = sum;
            } catch (FlotillaException notCreatedYet) {
                failure = notCreatedYet;
            }
        }
        return copied;
    }
}
