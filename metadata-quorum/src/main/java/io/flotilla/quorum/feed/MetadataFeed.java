package io.flotilla.quorum.feed;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.FeedProgress;
import io.flotilla.proto.internal.v1.FollowRequest;
import io.flotilla.proto.internal.v1.FollowResponse;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.DeltaListener;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams metadata to subscribers: deltas from a ring, or a snapshot if a new or slow subscriber's revision is not in
 * the ring. A subscriber that is ahead of this node waits; its revision never goes back.
 *
 * <p>Thread-safe: the work runs on the given executor, which must be serial. Call {@link #tick} about twice a second.
 * Nothing to close except the subscribers' streams.
 */
public final class MetadataFeed implements DeltaListener {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataFeed.class);

    private final FeedConfig config;
    private final Executor executor;
    private final ControllerLocator controllers;
    private final Set<Watch> watches = new LinkedHashSet<>();
    private DeltaRing ring;
    private MetadataImage image = MetadataImage.EMPTY;

    public MetadataFeed(FeedConfig config, Executor executor, ControllerLocator controllers) {
        this.config = config;
        this.executor = executor;
        this.controllers = controllers;
        this.ring = new DeltaRing(config);
    }

    /** The handle of one subscriber's stream. */
    public interface Subscription {
        /** The sink is ready again. */
        void pump();

        /** The subscriber has disconnected. */
        void cancel();
    }

    public Subscription follow(FollowRequest request, FeedSink sink) {
        Watch watch = new Watch(request, sink);
        onExecutor(() -> begin(watch, request.getClusterId()));
        return new Subscription() {
            @Override
            public void pump() {
                onExecutor(() -> MetadataFeed.this.pump(watch));
            }

            @Override
            public void cancel() {
                onExecutor(() -> watches.remove(watch));
            }
        };
    }

    @Override
    public void applied(AppliedDelta applied) {
        onExecutor(() -> {
            ring.add(applied);
            image = applied.image();
            pumpAll();
        });
    }

    @Override
    public void loaded(MetadataImage loaded) {
        onExecutor(() -> {
            ring = new DeltaRing(config);
            image = loaded;
            pumpAll();
        });
    }

    /** Sends a progress message, as a keepalive, to subscribers that got nothing since the last tick. */
    public void tick() {
        onExecutor(() -> {
            for (Watch watch : new ArrayList<>(watches)) {
                if (!watch.spokenTo) {
                    progress(watch);
                }
                watch.spokenTo = false;
            }
        });
    }

    /** Notifies subscribers of a new active controller without waiting for the next tick. */
    public void controllerChanged() {
        onExecutor(() -> new ArrayList<>(watches).forEach(this::progress));
    }

    /** Catches exceptions, so that a failed event does not stop later ones. */
    private void onExecutor(Runnable event) {
        executor.execute(() -> {
            try {
                event.run();
            } catch (RuntimeException e) {
                LOG.error("metadata feed failed to process an event", e);
            }
        });
    }

    private void begin(Watch watch, String clusterId) {
        if (image.bootstrapped() && !clusterId.isEmpty() && !clusterId.equals(image.clusterId())) {
            watch.sink.fail(FlotillaError.notApplied(
                    ErrorCode.INCONSISTENT_CLUSTER_ID,
                    "this is cluster " + image.clusterId() + ", not " + clusterId
                            + "; check controller.quorum.voters and log.dirs"));
            return;
        }
        LOG.debug("broker {} subscribed to the metadata feed from revision {}", watch.brokerId, watch.revision);
        watches.add(watch);
        pump(watch);
        progress(watch);
    }

    private void pumpAll() {
        new ArrayList<>(watches).forEach(this::pump);
    }

    private void pump(Watch watch) {
        while (watches.contains(watch) && watch.sink.ready()) {
            if (!watch.pending.hasNext() && !next(watch)) {
                return;
            }
            send(watch, watch.pending.next());
        }
    }

    private void send(Watch watch, FollowResponse message) {
        try {
            watch.sink.send(message);
            watch.spokenTo = true;
        } catch (RuntimeException e) {
            // The stream closed concurrently; keep serving the others.
            LOG.debug("metadata feed to broker {} failed", watch.brokerId, e);
            watches.remove(watch);
        }
    }

    /** Queues the subscriber's next delta or snapshot. Returns false if it is up to date or ahead. */
    private boolean next(Watch watch) {
        if (!image.bootstrapped() || watch.revision > image.revision()) {
            return false;
        }
        boolean sameHistory = watch.historyId.equals(image.historyId());
        if (sameHistory && watch.revision == image.revision()) {
            return false;
        }
        Optional<DeltaRing.Encoded> delta = sameHistory ? ring.after(watch.revision) : Optional.empty();
        if (delta.isPresent()) {
            watch.pending = delta.get().messages().iterator();
            watch.revision = delta.get().revision();
        } else {
            if (watch.revision > 0) {
                LOG.info(
                        "broker {} is at revision {}, which is no longer retained; sending a snapshot of revision {}",
                        watch.brokerId,
                        watch.revision,
                        image.revision());
            }
            watch.pending = Chunks.ofSnapshot(image, config);
            watch.historyId = image.historyId();
            watch.revision = image.revision();
        }
        return true;
    }

    /** Sent only to a subscriber that is up to date, because the message asserts that it has this revision. */
    private void progress(Watch watch) {
        boolean complete = !watch.pending.hasNext()
                && watch.revision == image.revision()
                && (watch.historyId.equals(image.historyId()) || !image.bootstrapped());
        if (!complete || !watches.contains(watch) || !watch.sink.ready()) {
            return;
        }
        FeedProgress.Builder progress =
                FeedProgress.newBuilder().setRevision(watch.revision).setActiveControllerId(-1);
        controllers
                .active()
                .ifPresent(active ->
                        progress.setActiveControllerId(active.nodeId()).setActiveControllerEndpoint(active.endpoint()));
        send(watch, FollowResponse.newBuilder().setProgress(progress).build());
    }
}
