package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.DeadLetterSink;
import io.flotilla.broker.coordinator.share.QueueSweeper;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.SharePorts;
import io.flotilla.broker.coordinator.share.ShareQuota;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.ShareDecision;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.SharePartitionSummary;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.Fields;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A partition's leader scans and sweeps for groups with a filter. */
class LeaderFilterTest {
    private static final String GROUP = "eu";
    private static final String EU = "{\"region\":\"eu\"}";
    private static final String US = "{\"region\":\"us\"}";
    private static final int WAIT_MS = 20_000;
    private static final AcquireParams TEN_RECORDS = new AcquireParams(null, 10, 1 << 20, WAIT_MS, false);

    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
    private final SimulatedLoop loop = new SimulatedLoop();
    private final ShareGroups groups = new ShareGroups(GroupQuota.unlimited(), group -> false);
    private final FakeRegistry registry = new FakeRegistry();
    private final Deque<Runnable> reads = new ArrayDeque<>();
    private final Map<Long, String> deadLetters = new TreeMap<>();
    private int readsMax;
    private int readsRun;
    private MetadataImage image = Cluster.change(Cluster.threeBrokers(), Cluster.orders(Cluster.led(1, EPOCH, 0)))
            .after()
            .withFeatureLevel(FeatureRange.FILTERS);
    private final SharePartitionManager partitions = new SharePartitionManager(
            new SharePorts(
                    1,
                    loop,
                    () -> image,
                    id -> Optional.of(leader.partition),
                    new LogReaders(reads::add, loop),
                    this::coordinate,
                    this::writeDeadLetters,
                    registry,
                    new ShareQuota(1 << 20)),
            List.of(loop));
    private final QueueSweeper sweeper = new QueueSweeper(partitions);

    LeaderFilterTest() {
        groups.loaded(image);
        configure(GROUP, Map.of("share.filter", "$value.region = 'eu'"));
        registry.registered.put(SchemaKey.of(7), LeaderFilterTest::readJson);
    }

    @Test
    void skippedRecordsAreNeitherDepthNorLost() {
        produce(plain(US), plain(EU), plain("not JSON"), null, plain(EU), plain(US));

        assertThat(offsets(receive(GROUP))).containsExactly(1L, 4L);
        assertCounts(GROUP, 2, 4);
    }

    @Test
    void parkedRecordsAreDeliveredAfterTheFilterHasChanged() {
        retain(GROUP);
        produce(plain(EU), plain(US));
        sweepFor(2);
        configure(GROUP, Map.of("share.filter", "$value.region = 'us'"));
        produce(plain(EU), plain(US));
        sweepFor(2);

        assertThat(offsets(receive(GROUP))).containsExactly(0L, 3L);
        assertCounts(GROUP, 2, 2);
    }

    @Test
    void changedOrderingRescansNoSkippedRecordAfterTheFilterIsRemoved() {
        retain(GROUP);
        produce(plain(EU), plain(US), plain(EU));
        sweepFor(2);
        configure(GROUP, Map.of("share.ordering", "key"));

        assertThat(offsets(receive(GROUP))).containsExactly(0L, 2L);
        assertCounts(GROUP, 2, 1);
    }

    @Test
    void changeOfTheFilterAndTheOrderingKeepsTheSelectedRecords() {
        retain(GROUP);
        produce(plain(EU), plain(EU));
        sweepFor(2);
        configure(GROUP, Map.of("share.filter", "$value.region = 'us'", "share.ordering", "key"));
        sweepFor(2);

        assertCounts(GROUP, 2, 0);
    }

    @Test
    void scanWaitsForTheRegistryAndSkipsNothingWhileItIsUnreachable() {
        produce(plain(US), plain(EU), encoded(7, EU), encoded(7, US), plain(EU));
        registry.response = new CompletableFuture<>();
        assertThat(offsets(receive(GROUP))).containsExactly(1L);

        var failed = receive(GROUP);
        registry.response.completeExceptionally(
                FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "down").exception());
        assertThat(settled(failed).getNow(null).errors()).isNotEmpty();
        assertCounts(GROUP, 1, 1);

        registry.response = CompletableFuture.completedFuture(true);
        assertThat(offsets(receive(GROUP))).containsExactly(2L, 4L);
        assertCounts(GROUP, 3, 2);
    }

    @Test
    void valuesThatOnlyLookLikeSchemaIdsShareScans() {
        configure(GROUP, Map.of("share.filter", "$value.region = 'eu'", "errors.deadletterqueue.topic.name", "dead"));
        IntStream.range(100, 1_100).forEach(id -> produce(encoded(id, EU)));
        produce(encoded(7, EU));

        assertThat(offsets(receive(GROUP))).containsExactly(1_000L);
        assertCounts(GROUP, 1, 0);
        assertThat(deadLetters).hasSize(1_000);
        assertThat(registry.lookups).hasSize(1_001);
        assertThat(readsRun).as("two scans for each of the small segments").isLessThan(100);
    }

    @Test
    void schemaIsNotUnknownForRecordsThatFollowItsRegistration() {
        produce(encoded(8, EU));
        registry.response = new CompletableFuture<>();
        var received = receive(GROUP);
        registry.response.complete(true);
        registry.registered.put(SchemaKey.of(8), LeaderFilterTest::readJson);
        produce(encoded(8, EU));

        assertThat(offsets(settled(received))).containsExactly(1L);
        assertCounts(GROUP, 2, 0);
    }

    @Test
    void scanAdvancesAlthoughNoSchemaStaysCached() {
        registry.registered.put(SchemaKey.of(8), LeaderFilterTest::readJson);
        produce(encoded(7, US), encoded(8, US), encoded(7, US), encoded(8, EU));

        assertThat(offsets(receive(GROUP))).containsExactly(3L);
    }

    @Test
    void scanOfValuesThatExpandEndsEarlyAndResumes() {
        registry.registered.put(SchemaKey.of(9), (payload, fields) -> 1 << 20);
        produce(Stream.generate(() -> encoded(9, "")).limit(40).toArray(byte[][]::new));
        produce(plain(EU));

        assertThat(offsets(receive(GROUP))).containsExactly(40L);
        assertCounts(GROUP, 1, 40);
        assertThat(readsRun).isGreaterThan(5);
    }

    @Test
    void unreadableRecordsWaitForADeadLetterTopicAndHoldUpNoOthers() {
        produce(encoded(404, EU), plain("{\"region\":"), plain(US), plain(EU));

        assertThat(offsets(receive(GROUP))).containsExactly(3L);
        sweepFor(3);
        assertCounts(GROUP, 3, 1);

        partitions.unload(GROUP);
        configure(GROUP, Map.of("share.filter", "$value.region = 'eu'", "errors.deadletterqueue.topic.name", "dead"));
        sweepFor(5);

        assertThat(deadLetters)
                .containsOnly(
                        entry(0L, "unreadable: $value.region cannot be read: schema 404 is not in the registry"),
                        entry(1L, "unreadable: $value.region cannot be read: the JSON is malformed"));
        assertCounts(GROUP, 1, 1);
    }

    @Test
    void unreadableRecordHoldsUpItsKey() {
        configure(GROUP, Map.of("share.filter", "$value.region = 'eu'", "share.ordering", "key"));
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        batch.add(0, plain("a"), plain("{"));
        batch.add(0, plain("a"), plain(EU));
        batch.add(0, plain("b"), plain(EU));
        leader.produce(Acks.ALL, batch.build()).get();

        assertThat(offsets(receive(GROUP))).containsExactly(2L);
    }

    @Test
    void scansPauseWhileManyUnreadableRecordsWaitAndEachDeadLetterHasItsReason() {
        retain(GROUP);
        IntStream.range(0, 30)
                .forEach(i ->
                        produce(Stream.generate(() -> plain("{")).limit(100).toArray(byte[][]::new)));
        produce(plain(EU));
        sweepFor(3);
        int readsBefore = readsRun;

        sweepFor(3);

        SharePartitionSummary stored =
                groups.describe(GROUP, now()).value().partitions().get(0);
        assertThat((long) stored.deadLettering()).isEqualTo(stored.nextOffset()).isBetween(1L, 1_000L);
        assertThat(readsRun).isEqualTo(readsBefore);

        configure(GROUP, Map.of("share.filter", "$value.region = 'eu'", "errors.deadletterqueue.topic.name", "dead"));
        sweepFor(2);

        assertThat(offsets(receive(GROUP))).containsExactly(3_000L);
        assertThat(deadLetters.values()).hasSize(3_000).allMatch(message -> message.endsWith("is malformed"));
    }

    @Test
    void scanAdvancesAlthoughARecordNeedsAnUnknownAndAnUncachedSchema() {
        configure(GROUP, Map.of("share.filter", "$key = 'a' OR ($key = 'b' AND $value.region = 'eu')"));
        registry.registered.put(SchemaKey.of(8), LeaderFilterTest::readJson);
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        batch.add(0, encoded(404, "\"b\""), encoded(7, EU));
        batch.add(0, encoded(8, "\"b\""), encoded(7, EU));
        leader.produce(Acks.ALL, batch.build()).get();

        assertThat(offsets(receive(GROUP))).containsExactly(1L);
    }

    @Test
    void filterOnHeadersNeedsNoRegistry() {
        configure(GROUP, Map.of("share.filter", "type IS NULL OR $value.region = 'eu'"));
        produce(encoded(7, US));

        assertThat(offsets(receive(GROUP))).containsExactly(0L);
        assertThat(registry.lookups).isEmpty();
    }

    @Test
    void groupIsSweptOnceItHasReadATopicAndUntilThatStateIsDeleted() {
        produce(plain(US));
        sweepFor(5);
        assertThat(groups.contains(GROUP)).isFalse();

        groups.reset(GROUP, Map.of(ORDERS_0, 0L));
        produce(plain(US), plain(EU));
        sweepFor(5);
        assertCounts(GROUP, 1, 2);

        groups.deleteTopics(GROUP, Set.of(Cluster.ORDERS));
        partitions.unload(GROUP);
        produce(plain(US));
        sweepFor(5);
        assertThat(groups.describe(GROUP, now()).value().partitions()).isEmpty();
    }

    @Test
    void sweepLeavesAPartitionWhoseStartDependsOnTheFirstConsumer() {
        var second = new MetadataRecord.PartitionSet(Cluster.ORDERS, 1, Cluster.led(2, EPOCH, 0));
        image = Cluster.change(image, second).after();
        groups.topicsChanged(image);
        groups.reset(GROUP, Map.of(new PartitionId(Cluster.ORDERS, 1), 0L));
        produce(plain(EU));
        sweepFor(5);
        produce(plain(EU));

        assertThat(offsets(receive(GROUP))).containsExactly(0L, 1L);
    }

    @Test
    void sweepsOfManyGroupsReadOneAtATime() {
        List<String> names = IntStream.range(0, 64).mapToObj(i -> "g" + i).toList();
        names.forEach(name -> configure(name, Map.of("share.filter", "$value.region = 'eu'")));
        retain(String.join(",", names));
        sweepFor(2);
        produce(plain(US), plain(EU));
        readsMax = 0;
        sweepFor(2);

        assertThat(readsMax).isOne();
        names.forEach(name -> assertCounts(name, 1, 1));
    }

    @Test
    void sweepsStopAtTheirLimitAndPreferRetainedGroups() {
        List<String> names = IntStream.range(0, 300).mapToObj(i -> "a" + i).toList();
        for (String name : names) {
            configure(name, Map.of("share.filter", "$value.region = 'eu'"));
            groups.reset(name, Map.of(ORDERS_0, 0L));
        }
        retain(GROUP);
        produce(plain(US));
        sweepFor(10);

        assertCounts(GROUP, 0, 1);
        assertThat(groups.describeAll(now()))
                .filteredOn(group -> group.partitions().get(0).progress().getSkipped() == 1)
                .hasSize(256);
    }

    @Test
    void groupThatWaitsForTheRegistryHoldsUpNoOtherSweep() {
        configure("keys", Map.of("share.filter", "$key = 'a'"));
        retain(GROUP + ",keys");
        registry.response = new CompletableFuture<>();
        produce(encoded(7, EU));
        sweepFor(2);

        assertCounts("keys", 0, 1);
        assertCounts(GROUP, 0, 0);
    }

    @Test
    void changedFilterAppliesToBatchesThatAnotherGroupHasScanned() {
        shareScans("other");
        produce(padded("eu"), padded("us"));
        assertThat(offsets(receive("other"))).containsExactly(0L);

        configure(GROUP, Map.of("share.filter", "$value.region = 'us'"));

        assertThat(offsets(receive(GROUP))).containsExactly(1L);
        assertThat(partitions.cachedBytes()).isPositive();
        loop.pass(3_000);
        assertThat(partitions.cachedBytes()).isZero();
    }

    @Test
    void schemaThatWasUnknownToOneGroupIsLoadedForTheNext() {
        shareScans("other");
        produce(encoded(8, new String(padded("eu"), UTF_8)), plain(EU));
        assertThat(offsets(receive("other"))).containsExactly(1L);

        registry.registered.put(SchemaKey.of(8), LeaderFilterTest::readJson);

        assertThat(offsets(receive(GROUP))).containsExactly(0L, 1L);
    }

    /** rabbitmq/rabbitmq-server#14255: a scan of a long stream held back its one match, and other consumers. */
    @Test
    void scanOfALongBacklogHoldsUpNeitherItsFirstMatchNorAnotherGroup() {
        shareScans("other");
        configure("other", Map.of("share.filter", "$value.region = 'ap'"));
        produce(padded("eu"));
        IntStream.range(0, 2_000).forEach(i -> produce(padded("us")));
        readsRun = 0;

        var nothing = partitions.acquire("other", List.of(ORDERS_0), TEN_RECORDS, WAIT_MS);
        var readsUntilMatch = partitions
                .acquire(GROUP, List.of(ORDERS_0), TEN_RECORDS, WAIT_MS)
                .thenApply(result -> readsRun);

        assertThat(settled(readsUntilMatch)).isCompletedWithValue(2);
        assertThat(nothing).isNotDone();
        assertThat(readsRun).isGreaterThan(50);
    }

    /** apache/pulsar#14495: subscriptions that all sought back missed the cache. */
    @Test
    void groupsThatWereResetShareTheBacklog() {
        shareScans("other");
        produce(padded("eu"), padded("us"));
        List<String> both = List.of(GROUP, "other");
        both.forEach(group -> assertThat(offsets(receive(group))).containsExactly(0L));
        loop.pass(3_000);
        for (String group : both) {
            groups.reset(group, Map.of(ORDERS_0, 0L));
            partitions.unload(group);
        }
        leader.storage.takeSegmentReads();

        both.stream()
                .map(group -> partitions.acquire(group, List.of(ORDERS_0), TEN_RECORDS, WAIT_MS))
                .toList()
                .forEach(received -> assertThat(offsets(settled(received))).containsExactly(0L));

        assertThat(leader.storage.takeSegmentReads())
                .as("the header for each group, and the batch once")
                .isEqualTo(3);
    }

    @Test
    void groupsShareRemoteBatches() {
        shareScans("other");
        for (String region : List.of("eu", "us", "us", "eu")) {
            produce(padded(region));
        }
        configure(GROUP, Map.of("share.filter", "$value.region = 'us'"));
        new RemoteHistory(leader, 3).open(0);

        assertThat(List.of(offsets(receive("other")), offsets(receive("other"))))
                .containsExactly(List.of(0L), List.of(3L));
        long cachedBytes = partitions.cachedBytes();
        assertThat(List.of(offsets(receive(GROUP)), offsets(receive(GROUP)))).containsExactly(List.of(1L), List.of(2L));
        assertThat(partitions.cachedBytes()).isPositive().isEqualTo(cachedBytes);
    }

    @Test
    void returningLeaderDeliversWhatReplacedTheBatchesThatItHadShared() {
        shareScans("other");
        produce(padded("eu"), padded("us"));
        assertThat(offsets(receive("other"))).containsExactly(0L);

        leader.follows(2, EPOCH + 1).diverges(2, EpochEnd.NO_EPOCH, 0).leadsWith(EPOCH + 2, 1, 1, 1);
        image = Cluster.change(image, new MetadataRecord.PartitionSet(Cluster.ORDERS, 0, Cluster.led(1, EPOCH + 2, 1)))
                .after();
        produce(padded("us"), padded("eu"));

        assertThat(offsets(receive(GROUP))).containsExactly(1L);
    }

    @Test
    void smallAppendsToManyGroupsShareScansAndAreDelayedByAtMost125Ms() {
        List<String> others = IntStream.range(1, 64).mapToObj(i -> "g" + i).toList();
        others.forEach(this::shareScans);
        others.forEach(group -> assertThat(stream(group)).isNotDone());
        var received = stream(GROUP);
        readsRun = 0;
        for (int ms = 0; ms < 500; ms++) {
            produce(plain(US));
            settle();
            loop.pass(1);
        }
        assertThat(readsRun).as("of 32,000 without pauses").isLessThan(2_000);

        produce(plain(EU));
        settle();
        assertThat(received).isNotDone();
        for (int ms = 0; ms < 125; ms++) {
            loop.pass(1);
            settle();
        }

        assertThat(offsets(received)).containsExactly(500L);
    }

    @Test
    void requestWithoutAWaitEndsAPause() {
        shareScans("other");
        var streamed = stream("other");
        var ended = stream(GROUP);
        for (int i = 0; i < 200; i++) {
            produce(plain(US));
            settle();
        }
        ended.cancel(false);
        produce(plain(EU));

        assertThat(offsets(poll(GROUP))).containsExactly(200L);
        assertThat(streamed).isNotDone();
    }

    @Test
    void loneFilteredGroupNeverPauses() {
        var received = stream(GROUP);
        for (int i = 0; i < 300; i++) {
            produce(plain(US));
            settle();
        }
        produce(plain(EU));

        assertThat(offsets(settled(received))).containsExactly(300L);
    }

    /** Loads the group, and another with the same filter. */
    private void shareScans(String other) {
        configure(other, Map.of("share.filter", "$value.region = 'eu'"));
        assertThat(poll(GROUP)).isDone();
        assertThat(poll(other)).isDone();
    }

    private CompletableFuture<AcquireResult> poll(String group) {
        return settled(partitions.acquire(group, List.of(ORDERS_0), TEN_RECORDS, 0));
    }

    private CompletableFuture<AcquireResult> stream(String group) {
        return settled(partitions.acquire(
                group, List.of(ORDERS_0), new AcquireParams(null, 10, 1 << 20, WAIT_MS, false, "", 101), WAIT_MS));
    }

    /** Long enough to be indexed. */
    private static byte[] padded(String region) {
        return plain("{\"note\":\"" + "x".repeat(60) + "\",\"region\":\"" + region + "\"}");
    }

    private void assertCounts(String group, long unfinished, long skipped) {
        loop.pass(50);
        SharePartitionSummary stored =
                groups.describe(group, now()).value().partitions().get(0);
        assertThat(List.of(
                        (long) stored.unfinished(),
                        stored.progress().getSkipped(),
                        stored.progress().getLost()))
                .as("unfinished, skipped and lost")
                .containsExactly(unfinished, skipped, 0L);
    }

    private EventTime now() {
        return new EventTime(loop.nanos(), loop.wallMs());
    }

    private void configure(String group, Map<String, String> configs) {
        image = Cluster.change(image, new MetadataRecord.GroupConfigsSet(group, configs))
                .after();
    }

    private void retain(String list) {
        var retained = new MetadataRecord.TopicConfigSet(Cluster.ORDERS, "retention.share.groups", Optional.of(list));
        image = Cluster.change(image, retained).after();
    }

    private static int readJson(ByteBuffer payload, Fields fields) {
        fields.setJson(fields.root(), payload);
        return payload.remaining();
    }

    private CompletableFuture<Void> writeDeadLetters(String group, String topic, List<DeadLetterSink.Entry> entries) {
        entries.forEach(
                entry -> deadLetters.put(entry.letter().offset(), entry.letter().message()));
        return CompletableFuture.completedFuture(null);
    }

    private static byte[] plain(String json) {
        return json.getBytes(UTF_8);
    }

    private static byte[] encoded(int schemaId, String json) {
        return ByteBuffer.allocate(SchemaKey.ID_BYTES + json.length())
                .put((byte) 0)
                .putInt(schemaId)
                .put(plain(json))
                .array();
    }

    /** Appends one batch. */
    private void produce(byte[]... values) {
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        Stream.of(values).forEach(value -> batch.add(0, null, value));
        leader.produce(Acks.ALL, batch.build()).get();
    }

    private CompletableFuture<AcquireResult> receive(String group) {
        return settled(partitions.acquire(group, List.of(ORDERS_0), TEN_RECORDS, WAIT_MS));
    }

    private static List<Long> offsets(CompletableFuture<AcquireResult> received) {
        assertThat(received).isDone();
        return received.join().locked().acquisition().records().stream()
                .map(Acquisition.Delivery::offset)
                .toList();
    }

    private void sweepFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            sweeper.poll(List.of(leader.partition));
            settle();
            loop.pass(1_000);
        }
    }

    private CompletableFuture<ShareResponse> coordinate(ShareRequest.Builder request) {
        var response = ShareResponse.newBuilder();
        String group = request.getGroup();
        return switch (request.getKindCase()) {
            case LOAD -> respond(groups.load(group, request.getLoad()), response::setLoaded);
            case WRITE -> respond(groups.write(group, request.getWrite()), response::setWritten);
            default -> respond(groups.exportState(group, request.getExportState()), response::setExported);
        };
    }

    private static <T> CompletableFuture<ShareResponse> respond(
            ShareDecision<T> decision, Function<T, ShareResponse.Builder> response) {
        return decision.error() == null
                ? CompletableFuture.completedFuture(
                        response.apply(decision.value()).build())
                : CompletableFuture.failedFuture(decision.error().exception());
    }

    private <T> CompletableFuture<T> settled(CompletableFuture<T> response) {
        settle();
        return response;
    }

    /** Runs both loops until they are idle, and one read at a time in between. */
    private void settle() {
        while (true) {
            do {
                loop.run();
            } while (leader.loop.runOne() > 0);
            readsMax = Math.max(readsMax, reads.size());
            if (reads.isEmpty()) {
                return;
            }
            readsRun++;
            reads.remove().run();
        }
    }
}
