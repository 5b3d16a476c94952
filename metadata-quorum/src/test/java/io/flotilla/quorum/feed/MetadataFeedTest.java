package io.flotilla.quorum.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.FollowRequest;
import io.flotilla.proto.internal.v1.FollowResponse;
import io.flotilla.quorum.command.AppliedDelta;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataFeedTest {
    private static final FeedConfig CONFIG = new FeedConfig(10, 1 << 20, 3, 1 << 10);

    private Optional<ControllerLocator.Location> controller = Optional.empty();
    private Map<Integer, String> voters = Map.of();
    private final MetadataFeed feed = new MetadataFeed(CONFIG, Runnable::run, () -> controller, () -> voters);
    private MetadataImage image = MetadataImage.EMPTY;

    @Test
    void newSubscriberGetsASnapshotAndThenDeltas() {
        revisions(5);
        TestSubscriber subscriber = new TestSubscriber("", 0);

        revisions(2);

        assertThat(subscriber.snapshots()).isEqualTo(1);
        assertThat(subscriber.deltas()).containsExactly(6L, 7L);
        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void resumingSubscriberGetsTheDeltasThatItMissed() {
        revisions(8);

        TestSubscriber subscriber = new TestSubscriber("h1", 5);

        assertThat(subscriber.sink.messages).noneMatch(FollowResponse::hasSnapshot);
        assertThat(subscriber.deltas()).containsExactly(6L, 7L, 8L);
    }

    @Test
    void subscriberBehindTheRingGetsASnapshot() {
        revisions(30);

        TestSubscriber subscriber = new TestSubscriber("h1", 5);

        assertThat(subscriber.snapshots()).isEqualTo(1);
        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void theRingIsBoundedByBytesToo() {
        MetadataFeed small =
                new MetadataFeed(new FeedConfig(1000, 200, 3, 100), Runnable::run, () -> controller, Map::of);
        for (int i = 0; i < 50; i++) {
            small.applied(next(List.of(new ProducerIdsReserved(1000L * i + 1))));
        }
        RecordingSink early = new RecordingSink();
        small.follow(request("h1", 20), early);
        RecordingSink late = new RecordingSink();
        small.follow(request("h1", 49), late);

        assertThat(early.messages.get(0).hasSnapshot()).isTrue();
        assertThat(late.messages.get(0).hasDelta()).isTrue();
    }

    @Test
    void subscriberOfAnotherHistoryGetsASnapshot() {
        revisions(5);

        TestSubscriber subscriber = new TestSubscriber("h0", 4);

        assertThat(subscriber.snapshots()).isEqualTo(1);
        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void subscriberThatIsAheadGetsNothingUntilThisNodeCatchesUp() {
        revisions(5);
        MetadataImage behind = image;
        RecordingSink sink = new RecordingSink();
        feed.follow(request("h1", 7), sink);

        feed.tick();
        revisions(1);
        feed.tick();
        assertThat(sink.messages).isEmpty();
        revisions(1);
        feed.tick();
        assertThat(sink.messages)
                .singleElement()
                .satisfies(message ->
                        assertThat(message.getProgress().getRevision()).isEqualTo(7));
        revisions(1);

        assertThat(behind.revision()).isEqualTo(5);
        assertThat(sink.messages.get(1).getDelta().getPreviousRevision()).isEqualTo(7);
    }

    @Test
    void onlyProgressIsSentBeforeBootstrap() {
        TestSubscriber subscriber = new TestSubscriber("", 0);
        assertThat(subscriber.sink.messages).hasSize(1);
        assertThat(subscriber.sink.messages.get(0).hasProgress()).isTrue();

        revisions(1);
        subscriber.drain();

        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void aLargeDeltaComesInChunksOfWhichTheLastIsMarked() {
        revisions(1);
        TestSubscriber subscriber = new TestSubscriber("", 0);
        List<MetadataRecord> records = new ArrayList<>();
        for (int i = 1; i <= 8; i++) {
            records.add(new ProducerIdsReserved(i));
        }

        feed.applied(next(records));

        List<FollowResponse> chunks = subscriber.sink.messages.stream()
                .filter(FollowResponse::hasDelta)
                .toList();
        subscriber.drain();
        assertThat(chunks)
                .extracting(chunk -> chunk.getDelta().getRecordsCount())
                .containsExactly(3, 3, 2);
        assertThat(chunks).extracting(chunk -> chunk.getDelta().getLast()).containsExactly(false, false, true);
        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void slowSubscriberGetsASnapshotInsteadOfABacklog() {
        revisions(1);
        TestSubscriber subscriber = new TestSubscriber("", 0);
        subscriber.sink.credit = 0;
        int received = subscriber.sink.messages.size();

        revisions(100);
        assertThat(subscriber.sink.messages).hasSize(received);
        subscriber.sink.credit = 1000;
        subscriber.subscription.pump();
        subscriber.drain();

        assertThat(subscriber.snapshots()).isEqualTo(2);
        assertThat(subscriber.deltas()).isEmpty();
        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void idleFeedSendsProgressWithTheActiveController() {
        revisions(3);
        TestSubscriber subscriber = new TestSubscriber("", 0);
        feed.tick();
        int received = subscriber.sink.messages.size();

        feed.tick();
        controller = Optional.of(new ControllerLocator.Location(2, "127.0.0.1:9103"));
        feed.controllerChanged();

        List<FollowResponse> latest = subscriber.sink.messages.subList(received, subscriber.sink.messages.size());
        assertThat(latest).allMatch(FollowResponse::hasProgress).hasSize(2);
        assertThat(latest.get(0).getProgress().getActiveControllerId()).isEqualTo(-1);
        assertThat(latest.get(1).getProgress().getRevision()).isEqualTo(3);
        assertThat(latest.get(1).getProgress().getActiveControllerId()).isEqualTo(2);
        assertThat(latest.get(1).getProgress().getActiveControllerEndpoint()).isEqualTo("127.0.0.1:9103");
    }

    @Test
    void soleVoterSendsLessProgressWhileOnlyItsOwnBrokerSubscribes() {
        controller = Optional.of(new ControllerLocator.Location(1, "one:9093"));
        revisions(3);
        RecordingSink sink = new RecordingSink();
        feed.follow(request("h1", 3), sink);

        assertThat(messagesInTenTicks(sink, Map.of(2, "two:9093"))).isEqualTo(10);
        assertThat(messagesInTenTicks(sink, Map.of(1, "one:9093"))).isEqualTo(2);
        assertThat(messagesInTenTicks(sink, Map.of(1, "one:9093", 2, "two:9093")))
                .isEqualTo(10);

        RecordingSink remote = new RecordingSink();
        feed.follow(request("h1", 3).toBuilder().setBrokerId(2).build(), remote);
        assertThat(messagesInTenTicks(remote, Map.of(1, "one:9093"))).isEqualTo(10);
    }

    private int messagesInTenTicks(RecordingSink sink, Map<Integer, String> quorum) {
        voters = quorum;
        IntStream.range(0, 5).forEach(i -> feed.tick());
        int before = sink.messages.size();
        IntStream.range(0, 10).forEach(i -> feed.tick());
        return sink.messages.size() - before;
    }

    @Test
    void busyFeedNamesChangedVotersOnce() {
        controller = Optional.of(new ControllerLocator.Location(1, "one:9093"));
        revisions(3);
        TestSubscriber subscriber = new TestSubscriber("", 0);
        voters = Map.of(1, "one:9093", 2, "two:9093");

        for (int i = 0; i < 3; i++) {
            revisions(1);
            feed.tick();
        }

        assertThat(subscriber.sink.messages)
                .filteredOn(message -> message.getProgress().getVotersMap().equals(voters))
                .hasSize(1);
    }

    @Test
    void installedSnapshotIsSentToSubscribers() {
        revisions(3);
        TestSubscriber subscriber = new TestSubscriber("", 0);
        for (int i = 0; i < 5; i++) {
            next(List.of(new ProducerIdsReserved(77 + i)));
        }

        feed.loaded(image);
        revisions(1);
        subscriber.drain();

        assertThat(subscriber.snapshots()).isEqualTo(2);
        assertThat(subscriber.deltas()).containsExactly(9L);
        assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
    }

    @Test
    void subscriberOfAnotherClusterIsRejected() {
        revisions(1);
        RecordingSink sink = new RecordingSink();

        feed.follow(FollowRequest.newBuilder().setClusterId("c2").build(), sink);
        revisions(1);

        assertThat(sink.failure.code()).isEqualTo(ErrorCode.INCONSISTENT_CLUSTER_ID);
        assertThat(sink.messages).isEmpty();
    }

    @Test
    void failedStreamDoesNotAffectOtherSubscribers() {
        revisions(1);
        RecordingSink broken = new RecordingSink();
        feed.follow(request("", 0), broken);
        TestSubscriber other = new TestSubscriber("", 0);
        broken.breaks = true;

        revisions(2);

        other.drain();
        assertThat(other.deltas()).containsExactly(2L, 3L);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void subscribersOfAnySpeedConvergeOnTheImage(long seed) {
        Random random = new Random(seed);
        revisions(1);
        List<TestSubscriber> subscribers = new ArrayList<>();
        for (int step = 0; step < 2000; step++) {
            if (random.nextInt(50) == 0) {
                subscribers.add(new TestSubscriber("", 0));
            }
            if (random.nextInt(200) == 0) {
                feed.loaded(image);
            }
            revisions(random.nextInt(3));
            for (TestSubscriber subscriber : subscribers) {
                subscriber.sink.credit = random.nextInt(4);
                subscriber.subscription.pump();
                subscriber.drain();
            }
        }
        for (TestSubscriber subscriber : subscribers) {
            subscriber.sink.credit = Integer.MAX_VALUE;
            subscriber.subscription.pump();
            subscriber.drain();
            assertThat(subscriber.image).usingRecursiveComparison().isEqualTo(image);
        }
    }

    /** Applies {@code count} revisions; the first one bootstraps the cluster. */
    private void revisions(int count) {
        for (int i = 0; i < count; i++) {
            feed.applied(
                    image.bootstrapped()
                            ? next(List.of(new ProducerIdsReserved(image.nextProducerId() + 1000)))
                            : next(List.of()));
        }
    }

    private AppliedDelta next(List<MetadataRecord> records) {
        List<MetadataRecord> all = image.bootstrapped()
                ? records
                : List.of(new ClusterIdSet("c1", "h1"), new FeatureLevelSet(1), new ProducerIdsReserved(7));
        MetadataDelta delta = new MetadataDelta(image.revision(), image.revision() + 1, all);
        image = delta.applyTo(image);
        return new AppliedDelta(delta, image, 42, "a test", List.of());
    }

    private static FollowRequest request(String history, long revision) {
        return FollowRequest.newBuilder()
                .setClusterId("c1")
                .setHistoryId(history)
                .setFromRevision(revision)
                .setBrokerId(1)
                .build();
    }

    private static final class RecordingSink implements FeedSink {
        final List<FollowResponse> messages = new ArrayList<>();
        FlotillaError failure = FlotillaError.notApplied(ErrorCode.UNKNOWN_SERVER_ERROR, "none");
        int credit = Integer.MAX_VALUE;
        boolean breaks;

        @Override
        public boolean ready() {
            return credit > 0;
        }

        @Override
        public void send(FollowResponse message) {
            if (breaks) {
                throw new IllegalStateException("the stream is closed");
            }
            credit--;
            messages.add(message);
        }

        @Override
        public void fail(FlotillaError error) {
            failure = error;
        }
    }

    /** Builds its image from the feed, as a broker does, and checks that there are no gaps. */
    private final class TestSubscriber {
        final RecordingSink sink = new RecordingSink();
        final MetadataFeed.Subscription subscription;
        final List<MetadataRecord> parts = new ArrayList<>();
        MetadataImage image = MetadataImage.EMPTY;
        private int read;

        TestSubscriber(String history, long revision) {
            subscription = feed.follow(request(history, revision), sink);
            if (history.isEmpty()) {
                drain();
            }
        }

        long snapshots() {
            drain();
            return sink.messages.stream()
                    .filter(message ->
                            message.hasSnapshot() && message.getSnapshot().getLast())
                    .count();
        }

        List<Long> deltas() {
            return sink.messages.stream()
                    .filter(FollowResponse::hasDelta)
                    .map(message -> message.getDelta().getRevision())
                    .distinct()
                    .toList();
        }

        void drain() {
            for (; read < sink.messages.size(); read++) {
                FollowResponse message = sink.messages.get(read);
                if (message.hasSnapshot()) {
                    message.getSnapshot()
                            .getRecordsList()
                            .forEach(record -> parts.add(MetadataRecords.ofMessage(record)));
                    if (message.getSnapshot().getLast()) {
                        image = Replay.all(MetadataImage.EMPTY, parts)
                                .withRevision(message.getSnapshot().getRevision());
                        parts.clear();
                    }
                } else if (message.hasDelta()) {
                    message.getDelta().getRecordsList().forEach(record -> parts.add(MetadataRecords.ofMessage(record)));
                    if (message.getDelta().getLast()) {
                        image = new MetadataDelta(
                                        message.getDelta().getPreviousRevision(),
                                        message.getDelta().getRevision(),
                                        parts)
                                .applyTo(image);
                        parts.clear();
                    }
                } else {
                    assertThat(message.getProgress().getRevision()).isEqualTo(image.revision());
                }
            }
        }
    }
}
