package io.flotilla.server.controller;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ControllerServiceDescribeQuorumRequest;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.QuorumServiceAddControllerRequest;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc.QuorumServiceBlockingStub;
import io.flotilla.proto.internal.v1.QuorumServiceRemoveControllerRequest;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.QuorumChangeState;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.storage.HaltMarker;
import io.flotilla.quorum.raft.storage.RejoinMarker;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * With controller.quorum.rejoin.enable, replaces this voter after it has lost its storage. Raft starts only once the
 * others have committed the voter's removal, so its forgotten votes and entries no longer count. It is then added like
 * a new one. Used by the starting thread, and then by its own.
 */
final class VoterRejoin {
    private static final Logger LOG = LoggerFactory.getLogger(VoterRejoin.class);
    private static final long CALL_TIMEOUT_MS = 3_000;
    private static final long RETRY_MS = 500;
    private static final int REFUSALS_MAX = 20;

    private final NodeConfig config;
    private final QuorumDiscovery discovery;
    private final NodeSecurity security;
    private boolean rejoining;

    /** Why the leader refused the last call; empty if it did not. */
    private String refusal = "";

    private int refusals;

    VoterRejoin(NodeConfig config, QuorumDiscovery discovery, NodeSecurity security) {
        this.config = config;
        this.discovery = discovery;
        this.security = security;
    }

    /** Returns the configuration to start Raft with. A voter without storage may block indefinitely. */
    RaftConfig prepare(RaftConfig initial) throws IOException {
        resolveHalt(initial.directory());
        if (!RejoinMarker.exists(initial.directory())) {
            if (!config.quorum().rejoin() || config.joinsQuorum() || MetadataRaft.isFormatted(initial.directory())) {
                return initial.in(discovery.quorum());
            } else if (new NewClusterCheck(config, discovery, security).isNew()) {
                return initial;
            }
        }
        rejoining = true;
        // Without a leader, the others may need this node's vote. A leader that does not list it has dropped the
        // addition.
        if (RejoinMarker.holdsAddition(initial)
                && callLeader(leader -> Optional.of(listsThisNode(describe(leader))))
                        .orElse(true)) {
            return joining(initial);
        }
        LOG.warn("The cluster exists, but this voter lacks its metadata log. It rejoins once the other voters have a"
                + " leader. If too few are left, see \"When a majority is lost for good\" in"
                + " docs/operate/recovery.md");
        Optional<Removal> removal = callLeader(this::remove);
        while (removal.isEmpty()) {
            QuorumDiscovery.pause();
            removal = callLeader(this::remove);
        }
        RejoinMarker.begin(initial, removal.get().commitIndex());
        return joining(initial.in(removal.get().quorumId()));
    }

    /**
     * Throws if an earlier run stored a halt that still applies. A voter that rejoins by itself waits instead, since an
     * operator cannot enter a pod that keeps exiting.
     */
    private void resolveHalt(Path directory) throws IOException {
        HaltMarker halt = HaltMarker.read(directory).orElse(null);
        if (halt == null) {
            return;
        }
        if (!MetadataRaft.isFormatted(directory)
                && (config.joinsQuorum() || config.quorum().rejoin())) {
            HaltMarker.delete(directory); // it has no log, and will not vote without the consent of the others
            return;
        }
        String message = "this voter has halted before: " + halt.reason() + ". If that no longer applies, delete "
                + HaltMarker.file(directory);
        if (!config.quorum().rejoin() || config.joinsQuorum()) {
            throw new IOException(message);
        }
        LOG.error("Waiting for an operator, because {}", message);
        while (StrictFiles.exists(HaltMarker.file(directory))) {
            QuorumDiscovery.pause();
            if (discovery.queryControllers().responses().stream()
                    .anyMatch(other -> QuorumDiscovery.isRecoveredSince(other, halt.revision()))) {
                RejoinMarker.markObsolete(directory);
                HaltMarker.delete(directory);
            }
        }
    }

    private static RaftConfig joining(RaftConfig raft) {
        return new RaftConfig(raft.self(), raft.listen(), List.of(), raft.directory(), raft.tuning());
    }

    private record Removal(UUID quorumId, long commitIndex) {}

    /** Empty while this node is among the voters. */
    private Optional<Removal> remove(QuorumServiceBlockingStub leader) {
        var request = QuorumServiceRemoveControllerRequest.newBuilder()
                .setRequest(RemoveControllerRequest.newBuilder().setNodeId(config.nodeId()));
        // Fails if the address now belongs to another cluster, whose voter must not be removed.
        String quorumId = leader.introduce(discovery.introduction()).getQuorumId();
        return ifComplete(leader.removeController(request.build()).getResponse().getState())
                .map(state -> describe(leader))
                .filter(quorum -> !listsThisNode(quorum))
                .map(quorum -> new Removal(UUID.fromString(quorumId), quorum.getHighWatermark()));
    }

    private static DescribeQuorumResponse describe(QuorumServiceBlockingStub leader) {
        return ControllerServiceGrpc.newBlockingStub(leader.getChannel())
                .withDeadlineAfter(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .describeQuorum(ControllerServiceDescribeQuorumRequest.getDefaultInstance())
                .getResponse();
    }

    private boolean listsThisNode(DescribeQuorumResponse quorum) {
        return quorum.getVotersList().stream().anyMatch(voter -> voter.getNodeId() == config.nodeId());
    }

    private Optional<QuorumChangeState> add(QuorumServiceBlockingStub leader) {
        Endpoint internal = config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        var request = QuorumServiceAddControllerRequest.newBuilder()
                .setRequest(AddControllerRequest.newBuilder()
                        .setNodeId(config.nodeId())
                        .setEndpoint(String.valueOf(internal)));
        return ifComplete(leader.addController(request.build()).getResponse().getState());
    }

    private static Optional<QuorumChangeState> ifComplete(QuorumChangeState state) {
        return state == QuorumChangeState.QUORUM_CHANGE_STATE_UNDER_WAY ? Optional.empty() : Optional.of(state);
    }

    /** If this node is rejoining, has it added in the background. */
    void onStarted(MetadataRaft member, NodeThreads threads, FatalFaultHandler faultHandler) {
        if (!rejoining) {
            logIfWaiting(member);
            return;
        }
        var unused = threads.single("voter-rejoin")
                .scheduleWithFixedDelay(
                        () -> tryToAdd(member, faultHandler), RETRY_MS, RETRY_MS, TimeUnit.MILLISECONDS);
    }

    private void logIfWaiting(MetadataRaft member) {
        if (!member.isVoter()) {
            LOG.info(
                    "this node is waiting to be added to the quorum: flotilla metadata-quorum"
                            + " add-controller --controller-id {} --endpoint {}",
                    config.nodeId(),
                    config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER));
        }
    }

    private void tryToAdd(MetadataRaft member, FatalFaultHandler faultHandler) {
        if (!rejoining) {
            return;
        }
        if (member.isLeader() || callLeader(this::add).isPresent()) {
            finish(member);
        } else if (!refusal.isEmpty() && member.isVoter() && ++refusals == REFUSALS_MAX) {
            // An interrupted addition has left a prefix of the log in which this node is still a voter.
            faultHandler.stop("rejoining the metadata quorum was interrupted; restart this node to try again");
        }
    }

    private void finish(MetadataRaft member) {
        if (!member.isVoter()) {
            return; // the others can commit the addition before this node has it
        }
        try {
            RejoinMarker.finish(config.quorum().metadataDir());
            rejoining = false;
            LOG.info("Node {} has rejoined the metadata quorum", config.nodeId());
        } catch (IOException e) {
            LOG.warn("Could not record that this node has rejoined the metadata quorum; retrying", e);
        }
    }

    /** Tries each other controller once. */
    private <T> Optional<T> callLeader(Function<QuorumServiceBlockingStub, Optional<T>> call) {
        String previous = refusal;
        refusal = "";
        for (Endpoint other : discovery.others()) {
            ManagedChannel channel = security.openChannel(other);
            try {
                return call.apply(QuorumServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS));
            } catch (StatusRuntimeException e) {
                FlotillaError error = StatusErrors.ofFailure(e);
                if (error.code() == ErrorCode.POLICY_VIOLATION || error.code() == ErrorCode.DUPLICATE_VOTER) {
                    refusal = error.message();
                }
            } finally {
                channel.shutdownNow();
            }
        }
        if (!refusal.isEmpty() && !refusal.equals(previous)) {
            LOG.info("Rejoining the metadata quorum will be retried: {}", refusal);
        }
        return Optional.empty();
    }
}
