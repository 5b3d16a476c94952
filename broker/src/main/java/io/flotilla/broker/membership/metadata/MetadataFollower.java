package io.flotilla.broker.membership.metadata;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.metadata.FeedAssembly.FeedProtocolException;
import io.flotilla.broker.membership.metadata.FeedMessage.DeltaPart;
import io.flotilla.broker.membership.metadata.FeedMessage.Progress;
import io.flotilla.broker.membership.metadata.FeedMessage.SnapshotPart;
import io.flotilla.broker.membership.metadata.MetadataFeed.ResumePoint;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.retry.Backoff;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this broker's metadata equal to a prefix of the controller's history. Follows one quorum node, and fails over
 * to the next if the stream breaks, times out, is stale or violates the protocol. Confined to its loop; its creator
 * starts and stops it.
 */
public final class MetadataFollower {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataFollower.class);
    private static final long NANOS_PER_SECOND = 1_000_000_000L;
    private static final long FIRST_REPORT_SECONDS = 10;
    private static final long REPORT_SECONDS = 60;

    /** A healthy voter may send one stale message at the end of an election. */
    private static final int STALE_MESSAGES_MAX = 2;

    /** The idle timeout is counted in checks, so that a pause of this process counts as one. */
    private static final int IDLE_CHECKS = 10;

    /** Instead, once a voter with {@link FeatureRange#FREQUENT_PROGRESS} has shown that it is up to date. */
    private static final int IDLE_CHECKS_CAUGHT_UP = 3;

    private final ControlLoop loop;
    private final MetadataFeed feed;
    private final FollowerSettings settings;
    private final AppliedMetadata applied;
    private final FollowerEvents events;
    private final Backoff backoff;
    private FeedAssembly assembly = new FeedAssembly(MetadataImage.EMPTY);
    private MetadataFeed.@Nullable Stream stream;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    /** The timer of the next outage report. */
    private ControlLoop.Timer report = ControlLoop.Timer.NONE;
    /** The last failure at each node during the current outage. */
    private final Map<Endpoint, String> reasons = new LinkedHashMap<>();

    /** The node that is followed, or tried next. */
    private Endpoint followed;

    private volatile boolean inOutage;
    /** Increases with every stream, so that late events of earlier streams are ignored. */
    private long generation;
    /** The whole check intervals since the last message; -1 during the interval in which it arrived. */
    private int idleChecks;

    private int idleChecksMax;

    /** Progress messages in a row that named no controller and were behind the controller's revision. */
    private int staleMessages;

    private boolean stopped;

    public MetadataFollower(
            ControlLoop loop,
            MetadataFeed feed,
            FollowerSettings settings,
            AppliedMetadata applied,
            FollowerEvents events) {
        this.loop = loop;
        this.feed = feed;
        this.settings = settings;
        this.applied = applied;
        this.events = events;
        this.backoff = new Backoff(settings.backoff());
        this.followed = settings.voters().candidates().get(0);
    }

    /** Starts following; any thread. */
    public void start() {
        loop.execute(this::connect);
    }

    /** Stops following, and keeps the applied image. Any thread. */
    public void stop() {
        loop.execute(() -> {
            stopped = true;
            report.cancel();
            disconnect();
        });
    }

    private void connect() {
        if (stopped) {
            return;
        }
        long streamGeneration = ++generation;
        MetadataImage image = applied.image();
        assembly = new FeedAssembly(image);
        idleChecks = 0;
        idleChecksMax = IDLE_CHECKS;
        staleMessages = 0;
        timer = loop.after(settings.silenceNanosMax() / IDLE_CHECKS, () -> checkIdle(streamGeneration));
        stream = feed.open(followed, new ResumePoint(image.historyId(), image.revision()), new MetadataFeed.Sink() {
            @Override
            public void onMessage(FeedMessage message) {
                loop.execute(() -> handle(streamGeneration, message));
            }

            @Override
            public void onClosed(FlotillaError reason) {
                loop.execute(() -> closed(streamGeneration, reason));
            }
        });
    }

    /** Whether no node has served the feed for ten seconds; any thread. */
    public boolean inOutage() {
        return inOutage;
    }

    private void handle(long from, FeedMessage message) {
        if (from != generation) {
            return;
        }
        idleChecks = -1;
        if (backoff.failures() > 0) {
            LOG.info("Fetching metadata from {}", followed);
            backoff.reset();
            report.cancel();
            reasons.clear();
            inOutage = false;
        }
        try {
            completed(message).ifPresent(applied::apply);
        } catch (FeedProtocolException e) {
            failOver(e.getMessage());
            return;
        }
        if (stream != null) {
            stream.processed();
        }
    }

    private Optional<MetadataChange> completed(FeedMessage message) {
        if (message instanceof DeltaPart part) {
            return assembly.delta(part);
        } else if (message instanceof SnapshotPart part) {
            return assembly.snapshot(part);
        } else if (message instanceof Progress progress) {
            progress(progress);
        }
        return Optional.empty();
    }

    private void progress(Progress progress) {
        if (applied.image().featureLevel() >= FeatureRange.FREQUENT_PROGRESS) {
            // A sole voter sends less progress to its own broker.
            boolean soleVoter =
                    progress.voters().size() == 1 && settings.voters().hasLocalController();
            idleChecksMax = soleVoter ? IDLE_CHECKS : IDLE_CHECKS_CAUGHT_UP;
        }
        applied.controllerIs(progress.controllerId());
        if (progress.controllerId() >= 0) {
            settings.voters().update(followed, progress.voters());
        }
        if (!progress.controllerEndpoint().isEmpty()) {
            events.onActiveController(Endpoint.parse(progress.controllerEndpoint()));
        }
        // A voter that is cut off from the quorum, or whose disk hangs, still sends progress.
        long current = events.controllerRevision();
        staleMessages = progress.controllerId() < 0 && progress.revision() < current ? staleMessages + 1 : 0;
        if (staleMessages >= STALE_MESSAGES_MAX) {
            failOver("that voter is not following the active controller, which is at revision " + current);
        }
    }

    private void checkIdle(long of) {
        if (of != generation) {
            return;
        }
        long intervalNanos = settings.silenceNanosMax() / IDLE_CHECKS;
        if (++idleChecks >= idleChecksMax) {
            failOver("no message received for " + idleChecks * intervalNanos / 1_000_000 + " ms");
            return;
        }
        timer = loop.after(intervalNanos, () -> checkIdle(of));
    }

    private void closed(long which, FlotillaError reason) {
        if (which != generation) {
            return;
        }
        if (reason.code() == ErrorCode.INCONSISTENT_CLUSTER_ID
                && settings.voters().mustBeOfThisCluster(followed)) {
            report.cancel();
            disconnect();
            events.onRefused(reason);
            return;
        }
        failOver(reason.toString());
    }

    /** Drops the stream and resumes at the next node. */
    private void failOver(@Nullable String reason) {
        if (backoff.failures() == 0) {
            LOG.info(
                    "Lost the metadata feed from {} at revision {}: {}",
                    followed,
                    applied.image().revision(),
                    reason);
            reportAfter(FIRST_REPORT_SECONDS, FIRST_REPORT_SECONDS);
        } else {
            LOG.debug("Cannot fetch metadata from {}: {}", followed, reason);
        }
        reasons.remove(followed);
        reasons.put(followed, String.valueOf(reason));
        disconnect();
        List<Endpoint> nodes = settings.voters().candidates();
        if (reasons.keySet().containsAll(nodes)) {
            nodes = settings.voters().withBootstrap();
        }
        followed = nodes.get((nodes.indexOf(followed) + 1) % nodes.size());
        timer = loop.after(backoff.nextNanos(), this::connect);
    }

    /** @param outageSeconds how long the outage will have lasted by then */
    private void reportAfter(long seconds, long outageSeconds) {
        report = loop.after(seconds * NANOS_PER_SECOND, () -> {
            inOutage = true;
            events.onOutage(new FeedOutage(outageSeconds, applied.image().revision(), reasons));
            reportAfter(REPORT_SECONDS, outageSeconds + REPORT_SECONDS);
        });
    }

    private void disconnect() {
        generation++;
        timer.cancel();
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }
}
