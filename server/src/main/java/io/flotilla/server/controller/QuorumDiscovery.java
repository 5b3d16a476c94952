package io.flotilla.server.controller;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.ConnectionRefusal;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.HaltRequest;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.storage.HaltMarker;
import io.flotilla.quorum.raft.storage.RejoinMarker;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.VotersFile;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which quorum a controller starts in. A controller without stored state first queries the others, because
 * it may be a voter of an existing quorum that has lost its disk. Voting again with an empty log could lose committed
 * entries. Thread-safe.
 */
final class QuorumDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumDiscovery.class);
    private static final long RESPONSE_TIMEOUT_MS = 3_000;
    private static final long PAUSE_MS = 200;
    private static final int UNRESPONSIVE_SECONDS_MAX = 10;
    private static final int JOIN_SECONDS_MAX = 60;

    /** A revision gap above this implies a recovery from a lost majority, which adds 2^32 to the revision. */
    private static final long RECOVERY_REVISION_GAP = 1L << 31;

    private final NodeConfig config;
    private final Clock clock;
    private final Function<Endpoint, ManagedChannel> channels;
    private final Supplier<Map<Integer, String>> voters;

    /** The voters that this node's broker knew in its last run. */
    private final List<Endpoint> stored;

    /** @param voters the INTERNAL listeners of the voters in this node's Raft configuration, once it has one */
    QuorumDiscovery(
            NodeConfig config,
            Clock clock,
            Function<Endpoint, ManagedChannel> channels,
            Supplier<Map<Integer, String>> voters) {
        this.voters = voters;
        this.stored = new VotersFile(config)
                .read().values().stream().flatMap(Optional::stream).toList();
        this.channels = channels;
        this.config = config;
        this.clock = clock;
    }

    /**
     * The id of the quorum to start in. If the node has stored state, Raft uses the stored id instead.
     *
     * @throws IOException if this node must not start with its configuration; the message says why and what to do
     */
    UUID quorum() throws IOException {
        UUID founding = NodeIdentity.initialQuorumId(config.clusterId());
        if (MetadataRaft.isFormatted(config.quorum().metadataDir())) {
            return founding;
        }
        if (config.joinsQuorum()) {
            return join();
        }
        long beganNanos = clock.nanos();
        while (true) {
            Responses others = queryControllers();
            for (IntroduceResponse other : others.responses()) {
                try {
                    checkCanBootstrap(other, founding);
                } catch (IOException refusal) { // a restart would bootstrap as soon as that controller is down
                    new HaltMarker(0, String.valueOf(refusal.getMessage()))
                            .write(config.quorum().metadataDir());
                    throw refusal;
                }
            }
            boolean mayRetry = clock.nanos() - beganNanos < TimeUnit.SECONDS.toNanos(UNRESPONSIVE_SECONDS_MAX);
            if (!others.complete() && mayRetry) {
                pause(); // a timeout does not prove that a controller is down: a first call can be slow
                continue;
            }
            if (others.foundedOrEmpty()) {
                return founding;
            }
            if (clock.nanos() - beganNanos > TimeUnit.SECONDS.toNanos(JOIN_SECONDS_MAX)) {
                throw new IOException(
                        "the other controllers have a metadata log, but no leader was found within " + JOIN_SECONDS_MAX
                                + " s. If this node has voted before and lost its disk, starting it empty could lose"
                                + " committed metadata: start the others first, or see \"When a majority is lost for"
                                + " good\" in docs/operate/recovery.md");
            }
            pause();
        }
    }

    private void checkCanBootstrap(IntroduceResponse other, UUID founding) throws IOException {
        if (!other.getFounded()) {
            return;
        }
        if (!other.getQuorumId().equals(founding.toString())) {
            throw new IOException("the quorum was recovered from a lost majority without this node; to join it, start"
                    + " this node without controller.quorum.voters, and add it");
        }
        if (other.getKnowsAsker()) {
            throw new IOException("node " + config.nodeId() + " has been part of this cluster, but "
                    + config.quorum().metadataDir()
                    + " is empty: a disk was lost, emptied or is not mounted. Bootstrapping the quorum again"
                    + " could lose entries that this node acknowledged. Remount the disk, or if it is lost,"
                    + " run flotilla metadata-quorum remove-controller --controller-id "
                    + config.nodeId() + ", start this node without controller.quorum.voters, and add it again");
        }
        if (other.getVotersCount() > 0 && !other.getVotersList().contains(config.nodeId())) {
            throw new IOException("node " + config.nodeId() + " is not among the voters " + other.getVotersList()
                    + " of the quorum; to join it, start this node without controller.quorum.voters, and add it");
        }
    }

    private UUID join() throws IOException {
        long beganNanos = clock.nanos();
        List<Endpoint> others = others();
        LOG.info("node {} is discovering the metadata quorum to join through {}", config.nodeId(), others);
        while (clock.nanos() - beganNanos < TimeUnit.SECONDS.toNanos(JOIN_SECONDS_MAX)) {
            List<IntroduceResponse> quorum = latest(queryControllers().responses().stream()
                    .filter(other -> other.getFounded() && other.getVotersCount() > 0)
                    .toList());
            for (IntroduceResponse other : quorum) {
                checkCanJoin(other);
            }
            if (!quorum.isEmpty()) {
                LOG.info("the voters are {}", quorum.get(0).getVotersList());
                return UUID.fromString(quorum.get(0).getQuorumId());
            }
            pause();
        }
        throw new IOException("none of controller.quorum.bootstrap.servers " + others + " reported a quorum within "
                + JOIN_SECONDS_MAX
                + " s; start the other controllers first, or set controller.quorum.voters if this node is"
                + " an initial voter");
    }

    /** Keeps the responses from the most recently recovered quorum, which supersedes the others. */
    private static List<IntroduceResponse> latest(List<IntroduceResponse> quorums) {
        long revision =
                quorums.stream().mapToLong(IntroduceResponse::getRevision).max().orElse(0);
        return quorums.stream()
                .filter(other -> other.getRevision() + RECOVERY_REVISION_GAP > revision)
                .toList();
    }

    private void checkCanJoin(IntroduceResponse other) throws IOException {
        if (other.getVotersList().contains(config.nodeId())) {
            throw new IOException("node " + config.nodeId() + " is still a voter, but "
                    + config.quorum().metadataDir()
                    + " is empty: voting with an empty log could lose committed metadata. First run flotilla"
                    + " metadata-quorum remove-controller --controller-id "
                    + config.nodeId() + "; then restart this node and add it");
        }
    }

    static void pause() throws IOException {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for the quorum", e);
        }
    }

    /**
     * Checks whether the quorum was recovered from a lost majority without this node. If so, a voter that rejoins by
     * itself marks its storage as obsolete, and any other stores the halt.
     *
     * @return if so, a message for the operator
     */
    Optional<String> checkSuperseded(UUID quorum, long revision) throws IOException {
        List<IntroduceResponse> rivals = queryControllers().responses().stream()
                .filter(other -> other.getFounded() && !other.getQuorumId().equals(quorum.toString()))
                .toList();
        for (IntroduceResponse rival : rivals) {
            LOG.error(
                    "node {} belongs to another metadata quorum of this cluster, {} at revision {}; this"
                            + " one is {} at revision {}. Only the most recently recovered quorum may run; if several"
                            + " voters were recovered, stop all but one, empty their metadata directories, and add"
                            + " them",
                    rival.getNodeId(),
                    rival.getQuorumId(),
                    rival.getRevision(),
                    quorum,
                    revision);
        }
        boolean later = rivals.stream().anyMatch(rival -> isRecoveredSince(rival, revision));
        if (later && config.quorum().rejoin() && !config.joinsQuorum()) {
            RejoinMarker.markObsolete(config.quorum().metadataDir());
            return Optional.of("the metadata quorum was recovered without this node. Restart it: it will discard its"
                    + " metadata log, keep its partitions, and rejoin");
        }
        if (!later) {
            return Optional.empty();
        }
        String reason = "the metadata quorum was recovered without this node, which belongs to the pre-recovery"
                + " quorum. Empty " + config.quorum().metadataDir() + ", start this node without"
                + " controller.quorum.voters, and add it";
        new HaltMarker(revision, reason).write(config.quorum().metadataDir());
        return Optional.of(reason);
    }

    static boolean isRecoveredSince(IntroduceResponse other, long revision) {
        return other.getRevision() > revision + RECOVERY_REVISION_GAP;
    }

    /** Sends the request to the other controllers once. Blocks for a few seconds at most. */
    void halt(HaltRequest request) {
        List<ManagedChannel> opened = others().stream().map(channels).toList();
        Futures.getUnchecked(Futures.successfulAsList(opened.stream()
                .map(channel -> QuorumServiceGrpc.newFutureStub(channel)
                        .withDeadlineAfter(RESPONSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .halt(request))
                .toList()));
        opened.forEach(ManagedChannel::shutdownNow);
    }

    List<Endpoint> others() {
        Set<Endpoint> others = new LinkedHashSet<>(config.quorum().controllers());
        others.addAll(stored);
        voters.get().values().stream()
                .filter(text -> !text.isEmpty())
                .map(Endpoint::parse)
                .forEach(others::add);
        others.remove(config.listeners().bound(BrokerRegistration.INTERNAL_LISTENER));
        others.remove(config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER));
        return List.copyOf(others);
    }

    /**
     * The other controllers' responses.
     *
     * @param complete whether every controller either responded or refused the connection
     */
    record Responses(List<IntroduceResponse> responses, boolean complete) {
        /** Whether a controller reports that the cluster is bootstrapped, or none has an unapplied log. */
        boolean foundedOrEmpty() {
            return responses.stream().anyMatch(IntroduceResponse::getFounded)
                    || responses.stream().noneMatch(IntroduceResponse::getRemembering);
        }
    }

    /**
     * Blocks for a few seconds at most. Throws if a controller belongs to another cluster, unless this node has known
     * its voters: a retired address may be reused.
     */
    Responses queryControllers() throws IOException {
        Map<ManagedChannel, ListenableFuture<IntroduceResponse>> calls = new LinkedHashMap<>();
        for (Endpoint other : others()) {
            ManagedChannel channel = channels.apply(other);
            calls.put(
                    channel,
                    QuorumServiceGrpc.newFutureStub(channel)
                            .withDeadlineAfter(RESPONSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .introduce(introduction()));
        }
        try {
            List<IntroduceResponse> responses = new ArrayList<>();
            boolean complete = true;
            for (ListenableFuture<IntroduceResponse> response : calls.values()) {
                try {
                    responses.add(response.get());
                } catch (ExecutionException e) {
                    complete &= isRefusal(Objects.requireNonNullElse(e.getCause(), e));
                }
            }
            return new Responses(responses, complete);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while querying the other controllers", e);
        } finally {
            calls.keySet().forEach(ManagedChannel::shutdownNow);
        }
    }

    IntroduceRequest introduction() {
        return IntroduceRequest.newBuilder()
                .setClusterId(config.clusterId())
                .setNodeId(config.nodeId())
                .build();
    }

    /** Whether the connection was refused, which proves that no controller listens there. */
    private boolean isRefusal(Throwable failure) throws IOException {
        FlotillaError error = StatusErrors.ofFailure(failure);
        if (error.code() == ErrorCode.INCONSISTENT_CLUSTER_ID
                && stored.isEmpty()
                && voters.get().isEmpty()) {
            throw new IOException(error.message(), failure);
        }
        LOG.debug("a controller did not respond: {}", error);
        return ConnectionRefusal.caused(failure);
    }
}
