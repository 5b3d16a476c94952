package io.flotilla.server.health;

import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ControllerServiceDescribeQuorumRequest;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.server.broker.BrokerRole;
import io.flotilla.server.config.NodeConfig;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Checks whether this node can stop without making a partition or the metadata quorum unavailable. Each check asks the
 * active controller, because a node that is cut off still has the healthy metadata from before. Thread-safe.
 */
public final class StopCheck {
    private static final long CALL_TIMEOUT_MS = 1_000;
    private static final long CHECK_TIMEOUT_MS = 3_000;

    /** A check blocks a health thread, and the other health checks need some. */
    private static final int CONCURRENT_CHECKS_MAX = 3;

    private final NodeConfig config;
    private final Clock clock;
    private final Function<Endpoint, ManagedChannel> channels;
    private final Supplier<Optional<BrokerRole>> broker;
    private final Semaphore checks = new Semaphore(CONCURRENT_CHECKS_MAX);

    public StopCheck(
            NodeConfig config,
            Clock clock,
            Function<Endpoint, ManagedChannel> channels,
            Supplier<Optional<BrokerRole>> broker) {
        this.config = config;
        this.clock = clock;
        this.channels = channels;
        this.broker = broker;
    }

    /** Why stopping is not safe; empty if it is. Blocks for up to 4 s. */
    List<String> causes() {
        return checkQuorum(this::causes);
    }

    /** The causes that a check finds in the active controller's view of the quorum, or why there is no such view. */
    List<String> checkQuorum(Function<DescribeQuorumResponse, List<String>> check) {
        if (!checks.tryAcquire()) {
            return List.of(CONCURRENT_CHECKS_MAX + " checks are already running; retry");
        }
        try {
            return describeQuorum()
                    .map(check)
                    .orElse(List.of("no active controller responds, so the state of the cluster is unknown"));
        } finally {
            checks.release();
        }
    }

    private List<String> causes(DescribeQuorumResponse quorum) {
        List<String> causes = new ArrayList<>();
        if (config.broker()) {
            causes.addAll(broker.get()
                    .map(BrokerRole::image)
                    .filter(now -> now.revision() >= quorum.getMetadataRevision())
                    .map(now -> StopRisks.ofPartitions(config.nodeId(), now))
                    .orElse(List.of("this node has not applied the latest metadata yet; retry")));
        }
        StopRisks.ofQuorum(
                        config.nodeId(),
                        quorum.getVotersList(),
                        2L * config.quorum().electionTimeoutMs())
                .ifPresent(causes::add);
        return causes;
    }

    /** Tries this node if it is a controller, then the other known ones, and follows their redirects. */
    private Optional<DescribeQuorumResponse> describeQuorum() {
        Deque<Endpoint> candidates = new ArrayDeque<>(
                broker.get().map(BrokerRole::controllers).orElse(config.quorum().controllers()));
        if (config.controller()) {
            candidates.addFirst(
                    Objects.requireNonNull(config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER)));
        }
        Set<Endpoint> tried = new HashSet<>();
        long deadlineNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(CHECK_TIMEOUT_MS);
        while (!candidates.isEmpty() && clock.nanos() - deadlineNanos < 0) {
            Endpoint endpoint = candidates.removeFirst();
            if (!tried.add(endpoint)) {
                continue;
            }
            ManagedChannel channel = channels.apply(endpoint);
            try {
                return Optional.of(ControllerServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .describeQuorum(ControllerServiceDescribeQuorumRequest.getDefaultInstance())
                        .getResponse());
            } catch (StatusRuntimeException e) {
                StatusErrors.ofFailure(e)
                        .leader()
                        .map(LeaderHint::endpoint)
                        .filter(hint -> !hint.isEmpty())
                        .map(Endpoint::parse)
                        .ifPresent(candidates::addFirst);
            } finally {
                channel.shutdownNow();
            }
        }
        return Optional.empty();
    }
}
