package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.flotilla.client.ProducerConfig;
import io.flotilla.client.internal.batch.ProduceTransport.ProduceCommand;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.MetadataUpdate;
import io.flotilla.client.internal.routing.PartitionView;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Drives a {@link Sender} in simulated time. The test acts as the broker and responds to each attempt. */
final class SenderStory {
    static final int DELIVERY_TIMEOUT_MS = 10_000;
    private static final long TICK_MS = 10;
    private static final TopicId TOPIC = new TopicId(new UUID(0, 1));
    private static final Endpoint BROKER = new Endpoint("broker", 1);

    private final Inbox inbox;
    private final Map<String, String> topicConfigs = new HashMap<>();
    private final Brokers brokers = new Brokers();
    private final Sender sender;
    private final int partitions;
    private final long bufferBytes;
    private long nowNanos;
    private long revision = 1;
    private int epoch;
    private int featureLevel = FeatureRange.CURRENT.max();

    /** A sent record and its result. */
    static final class Sent implements PendingRecord.Listener {
        private PendingRecord.Acknowledgement acknowledged;
        private FlotillaError error;

        @Override
        public void acknowledged(PendingRecord.Acknowledgement result) {
            assertThat(isDone()).isFalse();
            acknowledged = result;
        }

        @Override
        public void failed(FlotillaError result) {
            assertThat(isDone()).isFalse();
            error = result;
        }

        boolean isDone() {
            return acknowledged != null || error != null;
        }

        long offset() {
            assertThat(acknowledged)
                    .as("acknowledgement, failed with %s", error)
                    .isNotNull();
            return acknowledged.offset();
        }

        Outcome outcome() {
            assertThat(error).as("failure").isNotNull();
            return error.outcome();
        }
    }

    /** One produce request, with the producer id and sequence that it had when sent. */
    record Attempt(ProduceCommand command, long producerId, int sequence) {
        static Attempt of(ProduceCommand command) {
            BatchView batch = BatchView.at(
                    command.entries().get(0), command.entries().get(0).position());
            return new Attempt(command, batch.producerId(), batch.baseSequence());
        }

        BatchView batch() {
            return BatchView.at(
                    command.entries().get(0), command.entries().get(0).position());
        }

        int epoch() {
            return command.destination().leaderEpoch();
        }
    }

    /** Records the sender's requests. Responds only to producer id requests and probes. */
    private static final class Brokers implements ProduceTransport, WatchTransport {
        private final List<Attempt> attempts = new ArrayList<>();
        private ProduceTransport.StreamListener stream;
        private WatchTransport.Listener watch;
        private int watchesOpened;
        private int streamsOpened;
        private long nextProducerId = 1;

        @Override
        public ProduceStream open(Endpoint broker, StreamListener listener) {
            stream = listener;
            streamsOpened++;
            return new ProduceStream() {
                @Override
                public void send(ProduceCommand command) {
                    attempts.add(Attempt.of(command));
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void initProducer(Endpoint broker, long timeoutMs, IdentityListener listener) {
            listener.allocated(new Identity(nextProducerId++, 0));
        }

        @Override
        public Watch open(Endpoint broker, Request request, Listener listener) {
            watch = listener;
            watchesOpened++;
            return () -> {};
        }

        @Override
        public void probe(Endpoint broker, long timeoutMs, ProbeListener listener) {
            listener.alive();
        }
    }

    /** Each record is a batch of its own. */
    SenderStory() {
        this(1);
    }

    SenderStory(int batchBytes) {
        this(batchBytes, 2);
    }

    SenderStory(int batchBytes, int partitions) {
        this(batchBytes, partitions, null);
    }

    SenderStory(int batchBytes, int partitions, Sender.Transaction transaction) {
        this(settings(batchBytes), partitions, transaction);
    }

    /** A producer with the defaults and these configs, which has written one record to partition 0. */
    SenderStory(Map<String, String> config, int partitions) {
        this(settings(config), partitions, null);
        topicConfigs.put("max.message.bytes", "1048588");
        assertThatCode(() -> send(1)).doesNotThrowAnyException();
        acknowledge(after(10).attempts().get(0), 0);
    }

    private static ProducerSettings settings(Map<String, String> config) {
        var all = new HashMap<>(config);
        all.put("bootstrap.servers", "localhost:1");
        return ProducerConfig.of(all).settings();
    }

    private static ProducerSettings settings(int batchBytes) {
        var delivery = new ProducerSettings.Delivery(
                Acks.ALL,
                true,
                5,
                Integer.MAX_VALUE,
                new ProducerSettings.Timing(
                        DELIVERY_TIMEOUT_MS, 1_000, new Backoff.Limits(10, 10), new Backoff.Limits(10, 10)));
        return new ProducerSettings(new ProducerSettings.Batching(batchBytes, 0, 1 << 20, 1_000, Codec.NONE), delivery);
    }

    private SenderStory(ProducerSettings settings, int partitions, Sender.Transaction transaction) {
        this.partitions = partitions;
        this.bufferBytes = settings.batching().bufferBytes();
        this.inbox = new Inbox(bufferBytes, 1, () -> {});
        var random = new SplittableRandom(1);
        var metadata = new MetadataFollower(brokers, List.of(BROKER), new Backoff.Limits(10, 10), random);
        sender = new Sender(
                settings,
                new Sender.Ports(inbox, metadata, brokers, PartitionChoice.KEYS_BY_LOAD.factory(1, random), random),
                transaction);
    }

    /** Sends {@code count} records to partition 0. */
    List<Sent> send(int count) throws InterruptedException {
        return send(0, count);
    }

    List<Sent> send(int partition, int count) throws InterruptedException {
        List<Sent> sent = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sent.add(offer("songs", partition));
        }
        advance();
        if (revision == 1) {
            leaderEpoch(0);
        }
        return sent;
    }

    /** Adds a record to the inbox without running the sender. Only the topic "songs" exists. */
    Sent offer(String topic, int partition) throws InterruptedException {
        return offer(
                new PendingRecord.Target(topic, partition, 0), new PendingRecord.Content(null, new byte[8], List.of()));
    }

    Sent offer(int partition, long timestampMs, PendingRecord.Content content) throws InterruptedException {
        return offer(new PendingRecord.Target("songs", partition, timestampMs), content);
    }

    private Sent offer(PendingRecord.Target target, PendingRecord.Content content) throws InterruptedException {
        Sent listener = new Sent();
        PendingRecord record = new PendingRecord(target, content, listener);
        record.enqueuedAt(nowNanos);
        inbox.offer(record, 0);
        return listener;
    }

    private void advance() {
        for (int i = 0; i < 3; i++) {
            sender.advance(nowNanos);
        }
    }

    /** Advances simulated time. */
    SenderStory after(long ms) {
        for (long passed = 0; passed < ms; passed += TICK_MS) {
            advance();
            nowNanos += TimeUnit.MILLISECONDS.toNanos(TICK_MS);
        }
        advance();
        return this;
    }

    /** Publishes metadata in which the broker leads all partitions in this epoch. */
    SenderStory leaderEpoch(int newEpoch) {
        epoch = newEpoch;
        PartitionView partition = new PartitionView(1, epoch, epoch, List.of(1), List.of(1), List.of());
        brokers.watch.updated(new MetadataUpdate(
                new MetadataUpdate.Point("history", ++revision),
                true,
                true,
                new MetadataUpdate.Brokers(List.of(new BrokerNode(1, BROKER, "", false)), List.of()),
                new MetadataUpdate.Topics(
                        List.of(new TopicView(
                                "songs", TOPIC, Collections.nCopies(partitions, partition), Map.copyOf(topicConfigs))),
                        List.of()),
                featureLevel));
        advance();
        return this;
    }

    /** Every attempt since the last call, in order. */
    List<Attempt> attempts() {
        List<Attempt> seen = List.copyOf(brokers.attempts);
        brokers.attempts.clear();
        return seen;
    }

    SenderStory featureLevel(int level) {
        featureLevel = level;
        return leaderEpoch(epoch);
    }

    SenderStory topicConfig(String key, String value) {
        topicConfigs.put(key, value);
        return leaderEpoch(epoch);
    }

    boolean hasRoomFor(PendingRecord.Content content) {
        return bufferBytes - inbox.usedBytes() >= content.sizeBytes();
    }

    int partitions() {
        return partitions;
    }

    int streamsOpened() {
        return brokers.streamsOpened;
    }

    int watchesOpened() {
        return brokers.watchesOpened;
    }

    SenderStory acknowledge(Attempt attempt, long offset) {
        brokers.stream.onResponse(new ProduceResult(
                attempt.command().correlationId(), offset, attempt.epoch(), 0, Durability.SYNCED, false, null));
        advance();
        return this;
    }

    SenderStory reject(Attempt attempt, ErrorCode code) {
        return respond(attempt, FlotillaError.notApplied(code, "injected rejection"));
    }

    SenderStory respond(Attempt attempt, FlotillaError error) {
        brokers.stream.onResponse(new ProduceResult(
                attempt.command().correlationId(), -1, attempt.epoch(), 0, Durability.SYNCED, false, error));
        advance();
        return this;
    }

    /** Gives every in-flight batch an unknown outcome. */
    SenderStory streamBreaks() {
        brokers.stream.broken(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "injected disconnect"));
        return after(50);
    }
}
