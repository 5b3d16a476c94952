package io.flotilla.quorum.feed;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.DeltaListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Makes this node's latest applied metadata readable from any thread. The apply thread writes it and notifies the
 * listeners in registration order. Nothing to close.
 */
public final class CommittedMetadata implements DeltaListener {
    private final List<DeltaListener> listeners = new CopyOnWriteArrayList<>();
    private volatile MetadataImage image = MetadataImage.EMPTY;

    /** Adds a listener. Call it before the log starts, or the listener misses earlier revisions. */
    public void follow(DeltaListener listener) {
        listeners.add(listener);
    }

    /** The newest image applied here. */
    public MetadataImage image() {
        return image;
    }

    @Override
    public void applied(AppliedDelta applied) {
        image = applied.image();
        listeners.forEach(listener -> listener.applied(applied));
    }

    @Override
    public void loaded(MetadataImage loaded) {
        image = loaded;
        listeners.forEach(listener -> listener.loaded(loaded));
    }

    @Override
    public void differs(String difference) {
        listeners.forEach(listener -> listener.differs(difference));
    }
}
