package io.flotilla.broker.request.api.metadata;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.WatchRequest;
import io.flotilla.proto.v1.WatchResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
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

    private final WatchSink stream;
    private final ClientListener listener;
    private final String historyId;
    private final Predicate<String> followed;
    private final Supplier<List<String>> unauthorized;
    /** Revision that the client has after the messages sent. */
    private long position;

    private boolean placed;
    private boolean sentRecently;
    private @Nullable WatchSnapshot snapshot;

    /** @param visible whether the client may currently describe a topic */
    Watcher(WatchRequest request, WatchSink stream, ClientListener listener, Predicate<String> visible) {
        this.listener = listener;
        this.stream = stream;
        this.historyId = request.getHistoryId();
        this.position = request.getFromRevision();
        Set<String> names = Set.copyOf(request.getTopicsList());
        this.sizeBytes = BASE_BYTES
                + 2L * historyId.length()
                + names.stream()
                        .mapToLong(name -> NAME_BYTES + 2L * name.length())
                        .sum();
        this.followed = name -> (names.isEmpty() || names.contains(name)) && visible.test(name);
        this.unauthorized =
                () -> names.stream().filter(visible.negate()).sorted().toList();
    }

    /** Sends pending changes while the stream is ready. A client that is ahead of this broker waits. */
    void pump(WatchHistory history, int controllerId) {
        MetadataImage image = history.image();
        if (!image.bootstrapped()) {
            return;
        }
        if (!placed) {
            placed = true;
            if (!historyId.equals(image.historyId())) {
                snapshot = new WatchSnapshot(image, listener, followed, unauthorized.get());
            }
        }
        while (stream.isReady() && !stream.isCancelled() && (snapshot != null || position < image.revision())) {
            step(history, controllerId);
        }
    }

    private void step(WatchHistory history, int controllerId) {
        if (snapshot == null) {
            Optional<WatchDelta> next = history.after(position);
            if (next.isPresent() && !next.get().changesAcls()) {
                next.get().view(listener, followed, controllerId).ifPresent(this::send);
                position = next.get().revision();
                return;
            }
            snapshot = new WatchSnapshot(history.image(), listener, followed, unauthorized.get());
        }
        WatchResponse message = snapshot.next(controllerId);
        send(message);
        if (message.getLast()) {
            position = snapshot.revision();
            snapshot = null;
        }
    }

    /** Sends a heartbeat with the current revision if nothing was sent since the previous call. */
    void idle(WatchHistory history, int controllerId) {
        boolean upToDate =
                placed && snapshot == null && position == history.image().revision();
        if (!sentRecently && upToDate && stream.isReady()) {
            send(WatchDelta.response(history.image(), controllerId)
                    .setLast(true)
                    .build());
        }
        sentRecently = false;
    }

    private void send(WatchResponse message) {
        sentRecently = true;
        stream.send(message);
    }
}
