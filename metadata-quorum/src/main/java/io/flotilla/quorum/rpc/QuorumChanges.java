package io.flotilla.quorum.rpc;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.v1.QuorumChangeState;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.QuorumChange;
import io.flotilla.quorum.raft.config.Voter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the quorum changes that operators request, one at a time. A call returns within two seconds, with the progress
 * if the change is unfinished; a retry waits for the same change. Thread-safe; nothing to close.
 *
 * <p>A new voter's identity is verified first, because a wrong endpoint blocks Ratis's membership changes for a minute.
 */
public final class QuorumChanges {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumChanges.class);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);
    private static final long RESPONSE_TIMEOUT_MS = 1_500;

    private final MetadataRaft raft;
    private final ControllerHints hints;
    private final IntroduceClient introduceClient;
    private final IntSupplier featureLevel;
    private final Runnable onChange;
    private @Nullable Running running;

    /**
     * The progress of a change.
     *
     * @param detail a message for operators
     */
    public record Step(QuorumChangeState state, String detail, List<QuorumNode> voters) {}

    /** A description of the change, and the id of the request that started it. */
    private record Purpose(String text, ByteString requestId) {}

    /** The current or last change; a finished one is kept for a caller that missed the result. */
    private record Running(Purpose purpose, CompletableFuture<QuorumChange> end) {
        boolean serves(Purpose requested) {
            return end.isDone()
                    ? !requested.requestId().isEmpty() && requested.equals(purpose) && !lostLeadership()
                    : requested.text().equals(purpose.text());
        }

        /** Whether it ended because leadership moved, in which case a retry starts over. */
        private boolean lostLeadership() {
            return !end.isCompletedExceptionally() && !end.join().isFinal();
        }
    }

    /** Fetches a joining node's identity; fails with a FlotillaException if the node cannot be added. */
    public interface IntroduceClient {
        CompletionStage<IntroduceResponse> introduce(Endpoint node);
    }

    /** @param onChange called when a change has ended, before the next can start */
    public QuorumChanges(
            MetadataRaft raft,
            ControllerHints hints,
            IntroduceClient introduceClient,
            IntSupplier featureLevel,
            Runnable onChange) {
        this.featureLevel = featureLevel;
        this.onChange = onChange;
        this.raft = raft;
        this.hints = hints;
        this.introduceClient = introduceClient;
    }

    CompletionStage<Step> add(int node, String endpoint, ByteString requestId) {
        return run(new Purpose("the addition of node " + node, requestId), () -> {
            if (endpoint.isEmpty()) {
                throw invalid("the endpoint is missing: specify the INTERNAL listener of node " + node);
            }
            Endpoint internal = endpoint(endpoint);
            return introduceClient
                    .introduce(internal)
                    .thenCompose(identity -> raft.addVoter(voter(node, internal, identity), internal.toString()));
        });
    }

    private static Endpoint endpoint(String text) {
        try {
            return Endpoint.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalid("'" + text + "' is not host:port: " + e.getMessage());
        }
    }

    private Voter voter(int node, Endpoint internal, IntroduceResponse identity) {
        if (identity.getNodeId() != node) {
            throw invalid("endpoint " + internal + " belongs to node " + identity.getNodeId() + ", not node " + node);
        }
        boolean known = raft.status().voters().stream()
                .anyMatch(member -> member.voter().id() == node);
        if (!known && !identity.getQuorumId().equals(raft.quorumId().toString())) {
            throw refused("node " + node
                    + " belongs to a pre-recovery quorum; stop it, empty its metadata directory, and restart"
                    + " it without controller.quorum.voters");
        }
        if (!known && identity.getVotersList().contains(node)) {
            throw refused("node " + node + " already lists itself among the voters " + identity.getVotersList()
                    + ": it bootstrapped its own quorum, or was removed and kept its log. Stop it, empty its"
                    + " metadata directory, and restart it without controller.quorum.voters");
        }
        if (featureLevel.getAsInt() > identity.getFeatureLevelMax()) {
            throw refused("node " + node + " does not support the cluster's feature level, " + featureLevel.getAsInt()
                    + "; upgrade it first");
        }
        return Voter.parse(node + "@" + identity.getRaftEndpoint());
    }

    /** Cancels the node's addition first: a voter that restarts while it rejoins begins with its own removal. */
    CompletionStage<Step> remove(int node, ByteString requestId) {
        return cancelAddition(node)
                .thenCompose(cancelled -> run(
                        new Purpose("the removal of node " + node, requestId),
                        () -> raft.removeVoter(node, TRANSFER_TIMEOUT)));
    }

    /** Completes with true only once the addition has ended, so that the next change can start. */
    private synchronized CompletionStage<Boolean> cancelAddition(int node) {
        Running now = running;
        if (now == null || now.end().isDone()) {
            return CompletableFuture.completedFuture(false);
        }
        return raft.cancelAddition(node)
                .thenCompose(cancelled -> cancelled
                        ? now.end().handle((change, failure) -> true)
                        : CompletableFuture.completedFuture(false));
    }

    CompletionStage<Step> transfer(int node, ByteString requestId) {
        return run(
                new Purpose("the leadership transfer to node " + node, requestId),
                () -> raft.transferLeadership(node, TRANSFER_TIMEOUT));
    }

    private CompletionStage<Step> run(Purpose purpose, Supplier<CompletionStage<QuorumChange>> change) {
        CompletableFuture<QuorumChange> end;
        try {
            end = startOrJoin(purpose, change);
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
        return end.thenApply(Optional::of)
                .completeOnTimeout(Optional.empty(), RESPONSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .thenApply(outcome -> outcome.map(this::step).orElseGet(() -> inProgress(purpose.text())));
    }

    /** Returns the future of the same change if it was already started, and otherwise starts it. */
    private synchronized CompletableFuture<QuorumChange> startOrJoin(
            Purpose purpose, Supplier<CompletionStage<QuorumChange>> change) {
        Running now = running;
        if (now != null && now.serves(purpose)) {
            return now.end();
        }
        if (now != null && !now.end().isDone()) {
            throw refused(now.purpose().text()
                    + " is in progress and only one quorum change is allowed at a time; wait for it to"
                    + " complete. To cancel an addition, run remove-controller for the new node");
        }
        if (!raft.isLeader()) {
            throw hints.notController("only the leader can change the quorum").exception();
        }
        LOG.info("starting {}", purpose.text());
        CompletableFuture<QuorumChange> end =
                change.get().whenComplete((result, failure) -> onChange.run()).toCompletableFuture();
        running = new Running(purpose, end);
        return end;
    }

    private Step inProgress(String purpose) {
        String progress = raft.status().observers().stream()
                .map(node -> "; node " + node.voter().id() + " has replicated the log up to entry "
                        + Math.max(0, node.matchIndex()) + " of "
                        + raft.status().commitIndex())
                .findFirst()
                .orElse("");
        return new Step(
                QuorumChangeState.QUORUM_CHANGE_STATE_UNDER_WAY, purpose + " is in progress" + progress, voters());
    }

    private Step step(QuorumChange change) {
        return switch (change.verdict()) {
            case DONE -> new Step(QuorumChangeState.QUORUM_CHANGE_STATE_DONE, change.detail(), voters());
            case NOT_NEEDED -> new Step(QuorumChangeState.QUORUM_CHANGE_STATE_NOT_NEEDED, change.detail(), voters());
            case NOT_LEADER -> throw hints.notController(change.detail()).exception();
            case UNCERTAIN ->
                throw FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, change.detail())
                        .exception();
            case UNKNOWN_VOTER -> throw error(ErrorCode.VOTER_NOT_FOUND, change);
            case DUPLICATE_VOTER -> throw error(ErrorCode.DUPLICATE_VOTER, change);
            case PENDING, REFUSED, FAILED -> throw error(ErrorCode.POLICY_VIOLATION, change);
        };
    }

    private List<QuorumNode> voters() {
        return raft.status().voters().stream()
                .map(member -> QuorumNode.newBuilder()
                        .setNodeId(member.voter().id())
                        .setEndpoint(
                                member.voter().host() + ":" + member.voter().port())
                        .setLogEndIndex(member.matchIndex())
                        .build())
                .toList();
    }

    private static FlotillaException error(ErrorCode code, QuorumChange change) {
        return FlotillaError.notApplied(code, change.detail()).exception();
    }

    private static FlotillaException refused(String message) {
        return FlotillaError.notApplied(ErrorCode.POLICY_VIOLATION, message).exception();
    }

    private static FlotillaException invalid(String message) {
        return FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message).exception();
    }
}
