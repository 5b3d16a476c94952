package io.flotilla.quorum.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.quorum.liveness.ProbeResult;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Probes the registered process of a broker before another one replaces it. The metadata cannot tell a duplicate
 * node.id from a replacement: a fenced broker may be running, an unfenced one may be dead, and a cloned disk looks like
 * a restart.
 *
 * <p>If the probe gets no response, a process with other disks waits up to ten sessions for the old one to be fenced.
 */
final class DuplicateBrokerCheck {
    private static final long RETRY_AFTER_MS = 1000;

    private DuplicateBrokerCheck() {}

    /** Completes with an error only if the registered process answers. */
    static CompletionStage<Optional<FlotillaError>> run(
            MetadataImage image, RegisterBrokerRequest request, Prober prober) {
        BrokerRegistration registered =
                image.brokers().broker(request.getBrokerId()).orElse(null);
        // RegisterBroker rejects a broker of another cluster, which must not take itself for a duplicate.
        boolean foreign =
                !request.getClusterId().isEmpty() && !request.getClusterId().equals(image.clusterId());
        if (registered == null || foreign || !isSuspect(registered, request)) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return prober.probe(registered)
                .thenApply(result ->
                        result == ProbeResult.ALIVE ? Optional.of(error(registered, request)) : Optional.empty());
    }

    /**
     * False for a retried registration, and for a fenced broker that restarts on its own disks: both skip the probe.
     */
    private static boolean isSuspect(BrokerRegistration registered, RegisterBrokerRequest request) {
        var incarnation = Ids.bytes(registered.incarnation());
        boolean sameDisks = request.getLogDirsList().stream()
                .anyMatch(directory -> directory.getIncarnationsList().contains(incarnation));
        return !incarnation.equals(request.getIncarnation()) && !(registered.fenced() && sameDisks);
    }

    /**
     * An error without a retry delay makes the process stop and mark its log directories as a duplicate's. If they
     * record an earlier registration, the error has a delay: this may be the real broker, replaced while it was down.
     */
    private static FlotillaError error(BrokerRegistration registered, RegisterBrokerRequest request) {
        String inUse = "node.id " + registered.brokerId() + " is in use by the running broker at "
                + registered.listener(BrokerRegistration.INTERNAL_LISTENER).orElseThrow();
        long previousEpoch = request.getPreviousBrokerEpoch();
        if (previousEpoch > 0 && previousEpoch != registered.epoch()) {
            return FlotillaError.notApplied(
                            ErrorCode.DUPLICATE_BROKER_REGISTRATION,
                            inUse + ", which registered after the last run on these log.dirs; stop the one that"
                                    + " should not have this node.id")
                    .withRetryAfterMs(RETRY_AFTER_MS);
        }
        return FlotillaError.notApplied(
                ErrorCode.DUPLICATE_BROKER_REGISTRATION,
                inUse + "; give the new process another node.id and empty log.dirs");
    }
}
