package io.flotilla.broker.membership.registration;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.membership.registration.ControllerClient.Heartbeat;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.broker.membership.registration.ControllerClient.Registered;
import io.flotilla.broker.membership.registration.ControllerClient.Registration;
import io.flotilla.broker.replication.replica.LocalLogs;
import io.flotilla.broker.replication.replica.LostLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.BrokerHealth;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lifecycle of one broker incarnation: it records its incarnation id in the log directories, registers, catches up
 * with the metadata, reports lost logs, is unfenced, and ends with a controlled shutdown. Confined to its loop; stop it
 * after the controlled shutdown and before the partitions.
 *
 * <p>Losing the registration is fatal (R6). If the broker registered again, two processes with the same id would
 * replace each other forever.
 */
public final class BrokerLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

    private static final long NANOS_PER_SECOND = 1_000_000_000L;
    private static final long REPORT_NANOS = 10 * NANOS_PER_SECOND;

    private final Ports ports;
    private final Registration registration;
    private final LifecycleSettings settings;
    private final LifecycleEvents events;
    private final HeartbeatSession session;
    private final LeadershipMonitor leadership;
    private final CompletableFuture<Registered> registered = new CompletableFuture<>();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Boolean> mayStop = new CompletableFuture<>();
    private final Backoff backoff;
    /** The timer of the next registration attempt. */
    private ControlLoop.Timer nextAttempt = ControlLoop.Timer.NONE;

    private @Nullable Registration pendingRetry;
    private long duplicateSinceNanos = Long.MIN_VALUE;
    private long waitingSinceNanos;
    private long reportAtNanos;
    private @Nullable Registered accepted;
    private volatile boolean fenced = true;
    private volatile long controllerRevision;
    private volatile long heardAtNanos;
    private boolean draining;
    private boolean wantShutdown;
    private boolean stopped;

    /**
     * The lifecycle's dependencies.
     *
     * @param loop its thread, which need not be the metadata follower's
     * @param clock the raw system clock, whose jump reveals that the machine was suspended
     */
    public record Ports(
            ControlLoop loop,
            Clock clock,
            ControllerClient controller,
            LocalLogs logs,
            AppliedMetadata metadata,
            Supplier<BrokerHealth> health) {}

    /** @param registration the request to send; {@link #start} adds the directories */
    public BrokerLifecycle(Ports ports, Registration registration, LifecycleSettings settings, LifecycleEvents events) {
        this.ports = ports;
        this.registration = registration;
        this.settings = settings;
        this.events = events;
        this.backoff = new Backoff(settings.backoff());
        this.heardAtNanos = ports.clock().nanos();
        this.leadership = new LeadershipMonitor(
                ports.loop(),
                ports.clock(),
                ports.metadata(),
                settings,
                () -> ports.controller().barrier(brokerEpoch()));
        this.session = new HeartbeatSession(
                ports.loop(), ports.clock(), ports.controller(), settings, new HeartbeatSession.Handler() {
                    @Override
                    public Heartbeat state() {
                        return heartbeat();
                    }

                    @Override
                    public void onResponse(HeartbeatResult result) {
                        handleResponse(result);
                    }
                });
    }

    /** Records the incarnation in the log directories, then registers. Any thread. */
    public void start() {
        ports.loop().execute(() -> {
            Registration request =
                    registration.withDirectories(ports.logs().recordIncarnation(registration.incarnation()));
            register(request);
        });
    }

    /** Completes with the registration. */
    public CompletableFuture<Registered> registered() {
        return registered.copy();
    }

    /** Completes when the broker is unfenced for the first time. */
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    /** The revision in the latest heartbeat response, 0 before the first; any thread. */
    public long controllerRevision() {
        return controllerRevision;
    }

    /**
     * Whether this broker is fenced, according to the latest heartbeat response; also true before the first response
     * and after {@link #stop}. Any thread.
     */
    public boolean fenced() {
        return fenced;
    }

    /** The broker epoch, or -1 before registration; any thread. */
    public long brokerEpoch() {
        Registered known = registered.getNow(null);
        return known == null ? -1 : known.brokerEpoch();
    }

    /**
     * When the controller last accepted a heartbeat, initially the time of construction. Leaders use it to detect that
     * they are isolated (R13), so after a fencing, responses count only once the metadata shows it. Any thread.
     */
    public long controllerHeardAtNanos() {
        return heardAtNanos;
    }

    /** See {@link io.flotilla.broker.replication.isr.LastContactTimes#confirmedGeneration}. Any thread. */
    public long confirmedGeneration() {
        return leadership.confirmedGeneration();
    }

    /** No other node has reached this broker for longer than the probe timeout. Any thread. */
    public void onCutOff() {
        ports.loop().execute(leadership::onCutOff);
    }

    /** Sends a heartbeat immediately to report the replicas of a failed log directory. Any thread. */
    public void onLogsLost() {
        ports.loop().execute(() -> {
            if (accepted != null && !stopped) {
                session.sendHeartbeat();
            }
        });
    }

    /** Sends a heartbeat immediately if the controller is waiting for this broker's applied revision. Any thread. */
    public void onMetadataApplied() {
        ports.loop().execute(() -> {
            if (accepted != null && !stopped && (fenced || anyBrokerIsShuttingDown())) {
                session.sendHeartbeat();
            }
        });
    }

    /** A controlled shutdown completes only after all other brokers have applied its leader changes. */
    private boolean anyBrokerIsShuttingDown() {
        return ports.metadata().image().brokers().all().stream()
                .anyMatch(broker -> broker.shuttingDown() && !broker.fenced());
    }

    /**
     * Called when the metadata feed reports the active controller. Switches heartbeats to it unless the current
     * controller still responds, and retries a pending registration. Any thread.
     */
    public void onActiveController(Endpoint controller) {
        ports.loop().execute(() -> {
            session.onActiveController(controller);
            Registration request = pendingRetry;
            if (request != null) {
                nextAttempt.cancel();
                register(request);
            }
        });
    }

    /**
     * Starts a controlled shutdown: drains the leaders, then requests shutdown until the controller agrees or the
     * timeout expires. Heartbeats continue until {@link #stop}. Any thread.
     *
     * @return true if the controller agreed; false on timeout, or if the broker has no registration
     */
    public CompletableFuture<Boolean> shutDown() {
        ports.loop().execute(this::drain);
        return mayStop.copy();
    }

    /** Stops the heartbeats; any thread. */
    public void stop() {
        ports.loop().execute(this::end);
    }

    private void register(Registration request) {
        pendingRetry = null;
        if (stopped) {
            return;
        }
        ports.controller()
                .register(request)
                .whenComplete((response, failure) -> ports.loop().execute(() -> {
                    if (failure == null) {
                        onRegistered(response);
                    } else {
                        onRegistrationFailed(request, StatusErrors.ofFailure(failure));
                    }
                }));
    }

    private void onRegistered(Registered now) {
        if (stopped) {
            return;
        }
        LOG.info(
                "broker {} registered with epoch {} at revision {}",
                registration.brokerId(),
                now.brokerEpoch(),
                now.revision());
        ports.logs().recordBrokerEpoch(now.brokerEpoch());
        accepted = now;
        if (ports.metadata().notifiedRevision() < now.revision()) {
            // The call from the listener may come before the broker counts as caught up.
            var unused = ports.metadata().reached(now.revision()).thenRun(this::onMetadataApplied);
        }
        session.start();
        leadership.start();
        registered.complete(now);
    }

    private void onRegistrationFailed(Registration request, FlotillaError error) {
        if (stopped) {
            return;
        }
        if (isFatal(error)) {
            fatal(error);
            return;
        }
        reportWait(error);
        pendingRetry = request;
        nextAttempt = ports.loop().after(backoff.nextNanos(), () -> register(request));
    }

    /** Logs the first failure, and then one every ten seconds. */
    private void reportWait(FlotillaError error) {
        long now = ports.clock().nanos();
        if (backoff.failures() == 0) {
            waitingSinceNanos = now;
            reportAtNanos = now;
        }
        if (now - reportAtNanos >= 0) {
            reportAtNanos = now + REPORT_NANOS;
            LOG.info(
                    "Broker registration has been waiting for a controller for {} s: {}",
                    (now - waitingSinceNanos) / NANOS_PER_SECOND,
                    error);
        }
    }

    /** An invalid request is fatal, and so is a duplicate broker id that persists. Other errors are retried. */
    private boolean isFatal(FlotillaError error) {
        if (error.code() == ErrorCode.DUPLICATE_BROKER_REGISTRATION) {
            long now = ports.clock().nanos();
            if (duplicateSinceNanos == Long.MIN_VALUE) {
                duplicateSinceNanos = now;
            }
            // No retry delay means that the controller has identified this process as the duplicate.
            return error.retryAfterMs() == 0 || now - duplicateSinceNanos > settings.duplicateNanosMax();
        }
        duplicateSinceNanos = Long.MIN_VALUE;
        ErrorKind kind = error.code().kind();
        return error.outcome() == Outcome.NOT_APPLIED
                && (kind == ErrorKind.INVALID_ARGUMENT
                        || kind == ErrorKind.FAILED_PRECONDITION
                        || kind == ErrorKind.PERMISSION_DENIED);
    }

    /** Reads the metadata image before the lost logs, so that the report covers every replica of that revision. */
    private Heartbeat heartbeat() {
        Registered known = Objects.requireNonNull(accepted, "heartbeat before broker registration");
        // An image is published before the replica manager has looked for its logs.
        boolean caughtUp = ports.metadata().notifiedRevision() >= known.revision();
        MetadataImage image = ports.metadata().image();
        BrokerHealth health = ports.health().get();
        return new Heartbeat(
                registration.clusterId(),
                known.brokerEpoch(),
                image.revision(),
                caughtUp && !wantShutdown && !health.getDiskStalled(),
                wantShutdown,
                caughtUp ? unrecordedLostLogs(image) : List.of(),
                ports.logs().failedDirectories(),
                caughtUp,
                health);
    }

    private List<LostLog> unrecordedLostLogs(MetadataImage image) {
        return ports.logs().lostLogs().stream()
                .filter(log -> image.topics()
                        .partition(log.partition())
                        .filter(state -> state.isCurrentLog(registration.brokerId(), log.logRevision()))
                        .isPresent())
                .toList();
    }

    private void handleResponse(HeartbeatResult result) {
        if (result.error().isPresent()) {
            FlotillaError error = result.error().get();
            if (error.code() == ErrorCode.STALE_BROKER_EPOCH || error.code() == ErrorCode.BROKER_ID_NOT_REGISTERED) {
                fatal(error);
            } else {
                LOG.debug("The controller rejected a heartbeat: {}", error);
            }
            return;
        }
        controllerRevision = result.revision();
        leadership.onHeartbeat(result);
        if (!leadership.isBehindFencing()) {
            heardAtNanos = session.heardAtNanos();
        }
        if (fenced != result.fenced()) {
            fenced = result.fenced();
            LOG.info("broker {} is {}", registration.brokerId(), fenced ? "fenced" : "serving");
        }
        if (!fenced) {
            ready.complete(null);
        }
        if (wantShutdown && result.mayShutDown()) {
            mayStop.complete(true);
        }
    }

    private void drain() {
        if (draining) {
            return;
        }
        draining = true;
        ports.loop().after(settings.shutdownNanosMax(), () -> mayStop.complete(false));
        if (accepted == null || stopped) {
            mayStop.complete(false);
            return;
        }
        ports.loop().after(settings.drainNanosMax(), this::requestShutdown);
        ports.loop().after(settings.leaderlessNanosMax(), this::stopIfControllerIsSilent);
        ports.logs().drain().whenComplete((drained, failure) -> ports.loop().execute(this::requestShutdown));
    }

    private void requestShutdown() {
        if (!wantShutdown && !stopped) {
            wantShutdown = true;
            session.sendHeartbeat();
        }
    }

    /** Stops waiting for the controller's approval once it has been silent for too long. */
    private void stopIfControllerIsSilent() {
        long silentNanos = ports.clock().nanos() - session.heardAtNanos();
        if (silentNanos >= settings.leaderlessNanosMax()) {
            mayStop.complete(false);
        } else if (!mayStop.isDone()) {
            ports.loop().after(settings.leaderlessNanosMax() - silentNanos, this::stopIfControllerIsSilent);
        }
    }

    private void fatal(FlotillaError reason) {
        if (!stopped) {
            LOG.error("Broker {} has no valid registration and must stop: {}", registration.brokerId(), reason);
            end();
            events.onFatal(reason);
        }
    }

    private void end() {
        stopped = true;
        fenced = true;
        session.stop();
        leadership.stop();
        mayStop.complete(false);
    }
}
