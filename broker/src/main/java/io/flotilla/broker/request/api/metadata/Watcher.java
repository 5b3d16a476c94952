package io.flotilla.broker.request.api.metadata;

import com.google.common.collect.ImmutableSortedSet;
import com.google.protobuf.ByteString;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.proto.v1.WatchRequest;
import io.flotilla.proto.v1.WatchResponse;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One client's watch. Sends only while the stream is ready, so that a slow client costs no memory and falls back to a
 * snapshot. Metadata loop only.
 */
final class Watcher {
    private static final int BASE_BYTES = 512;
    private static final int NAME_BYTES = 64;

    /** An estimate of the heap that this watch keeps. */
    final long sizeBytes;

    /** Sorted; empty for all topics. */
    final Set<String> names;

    final ClientListener listener;
    final boolean acceptsPartialTopics;

    /** Its next message waits in {@code LargeResponses}. */
    @Nullable
    Future<?> queued;

    private final WatchSink stream;
    private final String historyId;
    private final Predicate<String> visible;
    /** Revision that the client has once nothing is unsent. */
    private long position;

    private boolean placed;
    private boolean sentRecently;
    private @Nullable WatchMessages unsent;

    /** @param visible whether the client may currently describe a topic */
    Watcher(WatchRequest request, WatchSink stream, ClientListener listener, Predicate<String> visible) {
        this.listener = listener;
        this.stream = stream;
        this.historyId = request.getHistoryId();
        this.position = request.getFromRevision();
        this.names = ImmutableSortedSet.copyOf(request.getTopicsList());
        this.sizeBytes = BASE_BYTES
                + 2L * historyId.length()
                + names.stream()
                        .mapToLong(name -> NAME_BYTES + 2L * name.length())
                        .sum();
        this.visible = visible;
        this.acceptsPartialTopics = request.getAcceptPartialTopics();
    }

    boolean follows(String topic) {
        return (names.isEmpty() || names.contains(topic)) && visible.test(topic);
    }

    /**
     * What to send next; null if there is nothing, or the stream is not ready. A client that is ahead of this broker
     * waits.
     */
    @Nullable
    WatchMessages poll(WatchHistory history, EncodedTopics encoded) {
        MetadataImage image = history.image();
        if (!image.bootstrapped() || !stream.isReady() || stream.isCancelled()) {
            return null;
        }
        if (!placed && !historyId.equals(image.historyId())) {
            unsent = snapshot(image, encoded);
        }
        placed = true;
        while (unsent == null && position < image.revision()) {
            WatchDelta next = history.after(position).orElse(null);
            if (next == null || next.changesAcls()) {
                unsent = snapshot(image, encoded);
            } else {
                unsent = next.view(this, encoded);
                position = next.revision();
            }
        }
        return unsent;
    }

    private WatchMessages snapshot(MetadataImage image, EncodedTopics encoded) {
        WatchResponse.Builder fields = WatchMessages.empty(image).setSnapshot(true);
        names.stream().filter(visible.negate()).forEach(fields::addUnauthorizedTopics);
        image.brokers()
                .all()
                .forEach(broker -> fields.addBrokers(ClusterViews.broker(broker, image.brokerConfigs(), listener)));
        Collection<TopicImage> topics = names.isEmpty()
                ? image.topics().byName().values()
                : names.stream()
                        .flatMap(name -> image.topics().named(name).stream())
                        .toList();
        return new WatchMessages(
                fields,
                topics.stream()
                        .filter(topic -> visible.test(topic.name()))
                        .map(topic -> WatchMessages.Entry.of(topic, encoded)),
                names.isEmpty()
                        ? image.topics().partitionCount()
                        : topics.stream()
                                .mapToInt(topic -> topic.partitions().size())
                                .sum());
    }

    /** Sends one of the messages that {@link #poll} returned. */
    void sendNext(WatchMessages messages, int controllerId) {
        send(messages.next(controllerId));
        if (messages.isComplete()) {
            position = messages.revision();
            unsent = null;
        }
    }

    /** Sends a heartbeat with the current revision if nothing was sent since the previous call. */
    void idle(WatchHistory history, int controllerId) {
        boolean upToDate =
                placed && unsent == null && position == history.image().revision();
        if (!sentRecently && upToDate && stream.isReady()) {
            send(WatchMessages.empty(history.image())
                    .setControllerId(controllerId)
                    .setLast(true)
                    .build()
                    .toByteString());
        }
        sentRecently = false;
    }

    void fail(FlotillaError error) {
        stream.fail(error);
    }

    private void send(ByteString message) {
        sentRecently = true;
        stream.send(message);
    }
}
