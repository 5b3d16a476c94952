package io.flotilla.broker.membership.registration;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.registration.ControllerClient.Heartbeat;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatSink;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatStream;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a heartbeat stream open to the active controller, and sends heartbeats periodically and on demand. Confined to
 * its loop; {@link BrokerLifecycle} starts and stops it.
 */
final class HeartbeatSession {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSession.class);

    private final ControlLoop loop;
    private final Clock clock;
    private final ControllerClient controller;
    private final LifecycleSettings settings;
    private final Handler handler;
    private final Backoff backoff;
    private @Nullable HeartbeatStream stream;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    /** Reconsiders a controller that the feed named while the stream still counted as responsive. */
    private ControlLoop.Timer recheck = ControlLoop.Timer.NONE;

    /** Increases with every stream, so that late events of earlier streams are ignored. */
    private long generation;

    private long openedAtNanos;
    private long heardAtNanos;
    private boolean stopped;

    /** Builds the heartbeats and handles their responses, on the loop. */
    interface Handler {
        Heartbeat state();

        void onResponse(HeartbeatResult result);
    }

    HeartbeatSession(
            ControlLoop loop, Clock clock, ControllerClient controller, LifecycleSettings settings, Handler handler) {
        this.loop = loop;
        this.clock = clock;
        this.controller = controller;
        this.settings = settings;
        this.handler = handler;
        this.backoff = new Backoff(settings.backoff());
        this.heardAtNanos = clock.nanos();
    }

    void start() {
        open();
    }

    /** Sends a heartbeat now. Without a stream this does nothing, since the next stream starts with one. */
    void sendHeartbeat() {
        if (stream != null) {
            stream.send(handler.state());
        }
    }

    void stop() {
        stopped = true;
        drop();
    }

    /** When the controller last accepted a heartbeat. */
    long heardAtNanos() {
        return heardAtNanos;
    }

    /** Switches to the controller that the metadata feed names, unless the current stream is getting responses. */
    void onActiveController(Endpoint named) {
        recheck.cancel();
        if (stopped || (stream != null && stream.controller().equals(named))) {
            return;
        }
        long responsiveNanos = 2 * settings.heartbeatNanos() - idleNanos();
        if (stream != null && responsiveNanos > 0) {
            recheck = loop.after(responsiveNanos, () -> onActiveController(named));
            return;
        }
        controller.activeControllerIs(named);
        if (stream != null) {
            LOG.info("Switching heartbeats from {} to the active controller {}", stream.controller(), named);
            drop();
            open();
        }
    }

    private long idleNanos() {
        long now = clock.nanos();
        return Math.min(now - openedAtNanos, now - heardAtNanos);
    }

    private void open() {
        if (stopped) {
            return;
        }
        long streamGeneration = ++generation;
        openedAtNanos = clock.nanos();
        stream = controller.openHeartbeats(new HeartbeatSink() {
            @Override
            public void onResponse(HeartbeatResult result) {
                loop.execute(() -> handleResponse(streamGeneration, result));
            }

            @Override
            public void onClosed(FlotillaError reason) {
                loop.execute(() -> closed(streamGeneration, reason));
            }
        });
        stream.send(handler.state());
        timer = loop.after(settings.heartbeatNanos(), () -> tick(streamGeneration));
    }

    private void tick(long of) {
        if (of != generation || stream == null) {
            return;
        }
        long idleNanos = idleNanos();
        if (idleNanos > settings.silenceNanosMax()) {
            LOG.info("The controller at {} did not respond for {} ms", stream.controller(), idleNanos / 1_000_000);
            stream.abandon();
            drop();
            openLater();
            return;
        }
        stream.send(handler.state());
        timer = loop.after(settings.heartbeatNanos(), () -> tick(of));
    }

    private void handleResponse(long from, HeartbeatResult result) {
        if (from != generation) {
            return;
        }
        boolean rejected = result.error().isPresent();
        if (!rejected) {
            recheck.cancel();
            heardAtNanos = clock.nanos();
            if (backoff.failures() > 0 && stream != null) {
                LOG.info("Sending heartbeats to the controller at {}", stream.controller());
                backoff.reset();
            }
        }
        handler.onResponse(result);
        if (rejected && result.error().get().code() == ErrorCode.NOT_CONTROLLER) {
            closed(from, result.error().get());
        }
    }

    private void closed(long which, FlotillaError reason) {
        if (which != generation || stopped) {
            return;
        }
        if (backoff.failures() == 0) {
            LOG.info("lost the heartbeat stream: {}", reason);
        } else {
            LOG.debug("Cannot open a heartbeat stream: {}", reason);
        }
        drop();
        openLater();
    }

    private void openLater() {
        long streamGeneration = generation;
        timer = loop.after(backoff.nextNanos(), () -> {
            if (streamGeneration == generation) {
                open();
            }
        });
    }

    private void drop() {
        generation++;
        timer.cancel();
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }
}
