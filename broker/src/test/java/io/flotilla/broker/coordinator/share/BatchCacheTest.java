package io.flotilla.broker.coordinator.share;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.share.core.ScannedRecord;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.broker.storage.cleaner.CleanerThrottler;
import io.flotilla.broker.storage.cleaner.LogCleaner;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Groups that share batches get what each would read alone. */
class BatchCacheTest {
    private static final long SEED = Long.getLong("flotilla.filter.seed", 1);
    private static final int LIMIT_BYTES = 256 << 10;
    private static final List<String> REGIONS = List.of("eu", "us", "ap");

    private static final ValueSchemas NO_SCHEMAS = new ValueSchemas() {
        @Override
        public Decoder cached(SchemaKey key) {
            return null;
        }

        @Override
        public CompletableFuture<Optional<Decoder>> load(SchemaKey key) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
    };

    private final SimulatedLoop loop = new SimulatedLoop().pass(2_000);
    private final BatchCache cache = new BatchCache(LIMIT_BYTES, loop, loop);
    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final LogDirectory directory = LogDirectory.open(
            disk,
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT),
            Runnable::run,
            failure -> {});
    private final Topic orders = new Topic(1);
    private final Group eu = new Group(orders, "eu", false);
    private final Group us = new Group(orders, "us", false);

    @ParameterizedTest
    @EnumSource(Codec.class)
    void secondGroupNeedsOnlyTheHeadersOnDisk(Codec codec) {
        orders.append(codec, "a=eu", "b=us", "c=eu");
        assertThat(eu.receive(0)).containsExactly("0:a", "2:c");

        orders.corruptLastBatch();

        assertThat(us.receive(0)).containsExactly("1:b");
    }

    @Test
    void corruptBatchAfterCachedOnesFailsEveryGroup() {
        orders.append(Codec.NONE, "a=eu");
        eu.receive(0);
        long position = orders.log.view().sizeBytes();
        orders.append(Codec.NONE, "b=us");
        orders.corruptLastBatch();

        for (Group group : List.of(eu, us, eu)) {
            assertThatThrownBy(() -> group.receive(0))
                    .isInstanceOf(CorruptLogException.class)
                    .hasMessageContaining("at byte " + position);
        }
    }

    @Test
    void truncatedBatchIsNotServed() {
        orders.append(Codec.NONE, "a=eu", "b=us");
        eu.receive(0);
        ShareLogReader old = eu.reader(eu.member);

        orders.log.truncateTo(0);
        orders.append(Codec.NONE, "c=us", "d=eu");

        assertThat(us.receive(0)).containsExactly("0:c");
        assertThatThrownBy(() -> eu.receive(old, 0, 10)).isInstanceOf(LogTruncatedException.class);
    }

    @Test
    void compactedRecordIsNotServed() {
        orders.append(Codec.NONE, "a=us", "b=us");
        orders.append(Codec.NONE, "a=eu");
        eu.receive(0);

        assertThat(orders.compact()).isOne();

        assertThat(us.receive(0)).containsExactly("1:b");
    }

    @Test
    void eachGroupKeepsItsIsolationLevel() {
        var committed = new Group(orders, "eu", true);
        orders.transact("a=eu", false);
        orders.transact("b=eu", true);

        assertThat(eu.receive(0)).containsExactly("0:a", "2:b");
        assertThat(committed.receive(0)).containsExactly("2:b");
        assertThat(eu.receive(0)).containsExactly("0:a", "2:b");
    }

    @Test
    void cachedBatchOfAnOpenTransactionIsHiddenFromReadCommitted() {
        var committed = new Group(orders, "eu", true);
        orders.append(Codec.NONE, "a=eu");
        orders.log.appendAsLeader(TransactionalBatches.data(9, 0, 0, "b=" + json("eu")), 0, 1_000);
        orders.commit();

        assertThat(eu.receive(0)).containsExactly("0:a", "1:b");
        assertThat(committed.receive(0)).containsExactly("0:a");
    }

    @Test
    void allPartitionsTogetherStayWithinTheLimit() {
        for (int number = 2; number < 30; number++) {
            var topic = new Topic(number);
            var first = new Group(topic, "eu", false);
            var second = new Group(topic, "eu", false);
            topic.append(
                    Codec.ZSTD,
                    IntStream.range(0, 5 * number).mapToObj(i -> "k=eu").toArray(String[]::new));

            assertThat(first.receive(0)).hasSize(5 * number).isEqualTo(second.receive(0));
            assertThat(cache.usedBytes()).isBetween(1L, (long) LIMIT_BYTES);
        }
    }

    @Test
    void batchThatExpandsBeyondTheLimitEvictsNothing() {
        orders.append(Codec.NONE, "a=eu");
        eu.receive(0);
        long before = cache.usedBytes();
        orders.append(Codec.ZSTD, "k".repeat(LIMIT_BYTES) + "=eu");

        assertThat(eu.receive(1)).hasSize(1);
        assertThat(cache.usedBytes()).isEqualTo(before);
    }

    @Test
    void batchesOfAnIdlePartitionGoWithinThreeSeconds() {
        for (int offset = 0; offset < 3; offset++) {
            orders.append(Codec.NONE, "a=eu");
            eu.receive(offset);
            loop.pass(700);
        }
        assertThat(cache.usedBytes()).isPositive();

        loop.pass(2_300);

        assertThat(cache.usedBytes()).isZero();
    }

    @Test
    void loneGroupCachesNothing() {
        us.member.close();
        orders.append(Codec.NONE, "a=eu");

        assertThat(eu.receive(0)).containsExactly("0:a");
        assertThat(cache.usedBytes()).isZero();
    }

    @Test
    void randomHistoriesReadAsWithoutTheCache() {
        System.out.println("BatchCacheTest: -Dflotilla.filter.seed=" + SEED);
        var random = new Random(SEED);
        List<Group> groups = new ArrayList<>();
        for (Topic topic : List.of(orders, new Topic(2))) {
            REGIONS.forEach(region -> groups.add(new Group(topic, region, random.nextBoolean())));
        }
        for (int step = 0; step < 2_000; step++) {
            Group group = groups.get(random.nextInt(groups.size()));
            change(group, random);
            ShareLogReader alone = group.reader(null);
            if (alone.readableEnd() > 0) {
                long from = Math.max(0, alone.readableEnd() - 1 - random.nextInt(40));
                int limit = 1 + random.nextInt(20);
                assertThat(group.receive(group.reader(group.member), from, limit))
                        .as("step %d", step)
                        .isEqualTo(group.receive(alone, from, limit));
            }
        }
    }

    private void change(Group group, Random random) {
        Topic topic = group.topic;
        String[] records = IntStream.range(0, 1 + random.nextInt(5))
                .mapToObj(i -> random.nextInt(30) + "=" + REGIONS.get(random.nextInt(REGIONS.size())))
                .toArray(String[]::new);
        switch (random.nextInt(30)) {
            case 0 -> topic.compact();
            case 1, 2 -> topic.transact(records[0], random.nextBoolean());
            case 3 -> {
                topic.append(Codec.NONE, records);
                group.receive(topic.log.logEnd() - records.length);
                topic.log.truncateTo(topic.log.logEnd() - records.length);
            }
            case 4, 5, 6, 7, 8, 9 -> topic.append(random.nextBoolean() ? Codec.NONE : Codec.LZ4, records);
            default -> loop.pass(random.nextInt(20));
        }
    }

    /** Long enough for an index that remembers a field. */
    private static String json(String region) {
        return "{\"note\":\"%s\",\"to\":{\"region\":\"%s\"}}".formatted("x".repeat(200), region);
    }

    /** One partition. Records are given as "key=region". */
    private final class Topic {
        final PartitionId id;
        final PartitionLog log;
        private long producers;

        Topic(int number) {
            id = new PartitionId(new TopicId(new UUID(1, number)), 0);
            directory.create(Map.of(id, "topic" + number));
            log = directory.openLog(id);
            log.configure(LogSettings.of(Map.of(
                    "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0", "max.compaction.lag.ms", "1000")));
        }

        void append(Codec codec, String... records) {
            var batch = new RecordBatchBuilder(codec, 0);
            for (String record : records) {
                String[] parts = record.split("=", 2);
                batch.add(1_000, parts[0].getBytes(UTF_8), json(parts[1]).getBytes(UTF_8));
            }
            log.appendAsLeader(batch.build(), 0, 1_000);
            commit();
        }

        void transact(String record, boolean commits) {
            String[] parts = record.split("=", 2);
            log.appendAsLeader(TransactionalBatches.data(++producers, 0, 0, parts[0] + "=" + json(parts[1])), 0, 1_000);
            TransactionalBatches.end(log, producers, commits);
            commit();
        }

        void commit() {
            var flush = log.beginSync();
            flush.run();
            log.completeSync(flush);
            log.updateHighWatermark(log.logEnd());
        }

        int compact() {
            log.rollIfOverdue(1_000_000);
            commit();
            int cleanings =
                    new LogCleaner(List.of(directory), 1 << 12, CleanerThrottler.UNLIMITED, loop).cleanDirtyLogs();
            directory.openLogs().values().forEach(PartitionLog::installCleanedSegments);
            return cleanings;
        }

        void corruptLastBatch() {
            disk.flipBit(log.folder() + "/00000000000000000000.log", log.view().sizeBytes() - 1, 3);
        }
    }

    private final class Group {
        final Topic topic;
        final BatchCache.Member member;
        private final RecordFilter filter;
        private final boolean readCommitted;

        Group(Topic topic, String region, boolean readCommitted) {
            this.topic = topic;
            this.member = cache.join(topic.id);
            this.filter = RecordFilter.parse("$value.to.region = '" + region + "'");
            this.readCommitted = readCommitted;
        }

        ShareLogReader reader(BatchCache.Member shared) {
            return new ShareLogReader(
                    CommittedLog.of(topic.log, topic.log.logEnd(), 0, TieredLog.NONE), readCommitted, shared);
        }

        List<String> receive(long from) {
            return receive(reader(member), from, 1_000);
        }

        /** Scans once, and reads the selected records, each as "offset:key". */
        List<String> receive(ShareLogReader reader, long from, int limit) {
            var scanFilter = new ScanFilter(filter, "", NO_SCHEMAS, ScanFilter.Loaded.NONE, 0);
            List<Long> offsets = reader.scan(from, limit, ShareGroupConfig.DEFAULT, scanFilter).records().stream()
                    .map(ScannedRecord::offset)
                    .toList();
            ShareLogReader.Read read = reader.read(offsets, "topic", 100, 1 << 20);
            assertThat(read.records()).hasSameSizeAs(offsets);
            return read.records().stream()
                    .map(record -> record.getOffset() + ":" + record.getKey().toStringUtf8())
                    .toList();
        }
    }
}
