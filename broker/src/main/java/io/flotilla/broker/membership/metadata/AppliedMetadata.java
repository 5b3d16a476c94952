package io.flotilla.broker.membership.metadata;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The metadata image that this broker has applied. Updated on the metadata follower's loop; any thread may read it. */
public final class AppliedMetadata {
    private final ControlLoop loop;
    private final List<MetadataListener> listeners;
    private final List<Waiting> waiting = new ArrayList<>();
    private volatile MetadataImage image;
    private volatile int controllerId = -1;
    private volatile long notifiedRevision;

    private record Waiting(long revision, CompletableFuture<MetadataImage> future) {}

    /**
     * @param loop the metadata follower's loop
     * @param listeners the first is called before the new image is published, the others afterwards
     */
    public AppliedMetadata(ControlLoop loop, List<MetadataListener> listeners) {
        this(loop, listeners, BrokerConfigsImage.EMPTY);
    }

    /** @param localConfigs the {@link BrokerConfigsImage#STATIC_LOCAL} layer of every applied image */
    public AppliedMetadata(ControlLoop loop, List<MetadataListener> listeners, BrokerConfigsImage localConfigs) {
        this.image = MetadataImage.EMPTY.withBrokerConfigs(localConfigs);
        this.loop = loop;
        this.listeners = new ArrayList<>(listeners);
    }

    /** For listeners that are built after this object. Call it before the metadata follower starts. */
    public void addListeners(MetadataListener... more) {
        listeners.addAll(List.of(more));
    }

    /** The latest image; empty, at revision 0, before the first snapshot. */
    public MetadataImage image() {
        return image;
    }

    /** The revision that every listener has seen. It trails the image's while a change is being applied. */
    public long notifiedRevision() {
        return notifiedRevision;
    }

    /** The node id of the active controller according to the feed, or -1. */
    public int controllerId() {
        return controllerId;
    }

    /**
     * Completes with an image of at least this revision: immediately if every listener has seen it, and otherwise on
     * the loop. Cancel the future to stop waiting.
     */
    public CompletableFuture<MetadataImage> reached(long revision) {
        CompletableFuture<MetadataImage> future = new CompletableFuture<>();
        if (notifiedRevision >= revision) {
            future.complete(image);
            return future;
        }
        loop.execute(() -> await(revision, future));
        return future;
    }

    private void await(long revision, CompletableFuture<MetadataImage> future) {
        waiting.removeIf(one -> one.future().isDone());
        if (image.revision() >= revision) {
            future.complete(image);
        } else if (!future.isDone()) {
            waiting.add(new Waiting(revision, future));
        }
    }

    void apply(MetadataChange change) {
        listeners.stream().limit(1).forEach(first -> first.onChange(change));
        image = change.after();
        listeners.stream().skip(1).forEach(other -> other.onChange(change));
        notifiedRevision = image.revision();
        List<Waiting> due = waiting.stream()
                .filter(one -> one.revision() <= image.revision())
                .toList();
        waiting.removeIf(one -> one.revision() <= image.revision());
        due.forEach(one -> one.future().complete(image));
    }

    void controllerIs(int nodeId) {
        controllerId = nodeId;
    }
}
