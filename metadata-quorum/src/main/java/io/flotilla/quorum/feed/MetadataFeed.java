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
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams metadata to subscribers: deltas from a ring buffer, or a snapshot if the buffer lacks the next delta of a new
 * or slow subscriber. A subscriber that is ahead of this node waits; its revision never goes back.
 *
 * <p>Thread-safe: the work runs on the given executor, which must be serial. Call {@link #tick} every {@link #TICK_MS}.
 * Nothing to close except the subscribers' streams.
 */
public final class MetadataFeed implements DeltaListener {
    /** Brokers leave a silent voter after a few ticks, in time to learn of its fencing from another. */
    public static final int TICK_MS = 100;

    /** Only one in this many ticks counts on a single node, whose broker has no other voter to turn to. */
    private static final int SINGLE_NODE_TICKS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(MetadataFeed.class);

    private final FeedConfig config;
    private final Executor executor;
    private final ControllerLocator controllers;
    private final Supplier<Map<Integer, String>> voters;
    private final Set<Subscriber> subscribers = new LinkedHashSet<>();
    private DeltaRing ring;
    private MetadataImage image = MetadataImage.EMPTY;
    private long singleNodeTicks;

    /** An idle feed repeats one message, which is built once. */
    private Progress lastProgress = new Progress(0, Optional.empty(), Map.of());

    private FollowResponse lastProgressMessage = lastProgress.toMessage();

    /** @param voters as in {@link FeedProgress}; called only while there is an active controller */
    public MetadataFeed(
            FeedConfig config,
            Executor executor,
            ControllerLocator controllers,
            Supplier<Map<Integer, String>> voters) {
        this.voters = voters;
        this.config = config;
        this.executor = executor;
        this.controllers = controllers;
        this.ring = new DeltaRing(config);
    }

    /** The handle of one subscriber's stream. */
    public interface Subscription {
        /** Resumes sending; call it when the sink becomes ready again. */
        void pump();

        /** The subscriber has disconnected. */
        void cancel();
    }

    public Subscription follow(FollowRequest request, FeedSink sink) {
        Subscriber subscriber = new Subscriber(request, sink);
        onExecutor(() -> begin(subscriber, request.getClusterId()));
        return new Subscription() {
            @Override
            public void pump() {
                onExecutor(() -> MetadataFeed.this.pump(subscriber));
            }

            @Override
            public void cancel() {
                onExecutor(() -> subscribers.remove(subscriber));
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

    /** Sends a progress message to subscribers that got nothing since the last tick, or know other voters. */
    public void tick() {
        onExecutor(() -> {
            if (isSingleNode() && ++singleNodeTicks % SINGLE_NODE_TICKS != 0) {
                return;
            }
            for (Subscriber subscriber : new ArrayList<>(subscribers)) {
                if (!subscriber.sentSinceTick
                        || (controllers.active().isPresent() && !voters.get().equals(subscriber.voters))) {
                    progress(subscriber);
                }
                subscriber.sentSinceTick = false;
            }
        });
    }

    /** Whether the only subscriber has been told that its own node is the only voter. */
    private boolean isSingleNode() {
        if (subscribers.size() != 1) {
            return false;
        }
        Subscriber only = subscribers.iterator().next();
        return only.voters.size() == 1 && only.voters.containsKey(only.brokerId);
    }

    /** Notifies subscribers of a new active controller, or new voters, without waiting for the next tick. */
    public void controllerChanged() {
        onExecutor(() -> new ArrayList<>(subscribers).forEach(this::progress));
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

    private void begin(Subscriber subscriber, String clusterId) {
        if (image.bootstrapped() && !clusterId.isEmpty() && !clusterId.equals(image.clusterId())) {
            subscriber.sink.fail(FlotillaError.notApplied(
                    ErrorCode.INCONSISTENT_CLUSTER_ID,
                    "this is cluster " + image.clusterId() + ", not " + clusterId
                            + "; check controller.quorum.voters and log.dirs"));
            return;
        }
        LOG.debug(
                "broker {} subscribed to the metadata feed from revision {}", subscriber.brokerId, subscriber.revision);
        subscribers.add(subscriber);
        pump(subscriber);
        progress(subscriber);
    }

    private void pumpAll() {
        new ArrayList<>(subscribers).forEach(this::pump);
    }

    private void pump(Subscriber subscriber) {
        while (subscribers.contains(subscriber) && subscriber.sink.ready()) {
            if (!subscriber.pending.hasNext() && !next(subscriber)) {
                return;
            }
            send(subscriber, subscriber.pending.next());
        }
    }

    private void send(Subscriber subscriber, FollowResponse message) {
        try {
            subscriber.sink.send(message);
            subscriber.sentSinceTick = true;
        } catch (RuntimeException e) {
            // The stream closed concurrently; keep serving the others.
            LOG.debug("metadata feed to broker {} failed", subscriber.brokerId, e);
            subscribers.remove(subscriber);
        }
    }

    /** Queues the subscriber's next delta or snapshot. Returns false if it is up to date or ahead. */
    private boolean next(Subscriber subscriber) {
        if (!image.bootstrapped() || subscriber.revision > image.revision()) {
            return false;
        }
        boolean sameHistory = subscriber.historyId.equals(image.historyId());
        if (sameHistory && subscriber.revision == image.revision()) {
            return false;
        }
        Optional<DeltaRing.Encoded> delta = sameHistory ? ring.after(subscriber.revision) : Optional.empty();
        if (delta.isPresent()) {
            subscriber.pending = delta.get().messages().iterator();
            subscriber.revision = delta.get().revision();
        } else {
            if (subscriber.revision > 0) {
                LOG.info(
                        "broker {} is at revision {}, which is no longer retained; sending a snapshot of revision {}",
                        subscriber.brokerId,
                        subscriber.revision,
                        image.revision());
            }
            subscriber.pending = Chunks.ofSnapshot(image, config);
            subscriber.historyId = image.historyId();
            subscriber.revision = image.revision();
        }
        return true;
    }

    /** Sends a progress message, but only to an up-to-date subscriber, since it confirms the subscriber's revision. */
    private void progress(Subscriber subscriber) {
        boolean complete = !subscriber.pending.hasNext()
                && subscriber.revision == image.revision()
                && (subscriber.historyId.equals(image.historyId()) || !image.bootstrapped());
        if (!complete || !subscribers.contains(subscriber) || !subscriber.sink.ready()) {
            return;
        }
        Optional<ControllerLocator.Location> active = controllers.active();
        var current = new Progress(subscriber.revision, active, active.isPresent() ? voters.get() : Map.of());
        if (!current.equals(lastProgress)) {
            lastProgress = new Progress(current.revision(), active, Map.copyOf(current.voters()));
            lastProgressMessage = current.toMessage();
        }
        subscriber.voters = lastProgress.voters();
        send(subscriber, lastProgressMessage);
    }

    private record Progress(long revision, Optional<ControllerLocator.Location> active, Map<Integer, String> voters) {
        FollowResponse toMessage() {
            FeedProgress.Builder progress = FeedProgress.newBuilder()
                    .setRevision(revision)
                    .setActiveControllerId(-1)
                    .putAllVoters(voters);
            active.ifPresent(location ->
                    progress.setActiveControllerId(location.nodeId()).setActiveControllerEndpoint(location.endpoint()));
            return FollowResponse.newBuilder().setProgress(progress).build();
        }
    }
}
