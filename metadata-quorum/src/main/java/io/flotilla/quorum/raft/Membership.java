package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.QuorumChange.Verdict;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.network.PeerAddresses;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds or removes one voter at a time, so that the old and new majorities overlap. Each change is a compare-and-set on
 * the voter list, so at most one of two concurrent changes succeeds.
 */
final class Membership {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final RaftServer server;
    private final RaftServer.Division division;
    private final ClientId client;
    private final PeerAddresses addresses;

    /** Cached because every tick reads it. Ratis replaces its configuration object on each change. */
    private volatile @Nullable Voters voters;

    private record Voters(RaftConfiguration configuration, List<Integer> ids, boolean includeSelf) {}

    Membership(RaftServer server, RaftServer.Division division, ClientId client) {
        this.server = server;
        this.division = division;
        this.client = client;
        this.addresses = new PeerAddresses(server);
    }

    /** Makes this node connect to each voter at its address in the latest configuration. */
    void updateAddresses(Executor closer) {
        current().forEach(peer -> addresses.update(peer, closer));
    }

    /** Blocks until the node has caught up and become a voter, or the change fails. */
    QuorumChange add(Voter voter, String internalEndpoint, long callId) {
        List<RaftPeer> current = current();
        Optional<QuorumChange> rejection = validateAdd(voter, current);
        if (rejection.isPresent()) {
            return rejection.get();
        }
        addresses.update(Peers.of(voter), Runnable::run);
        List<RaftPeer> changed = new ArrayList<>(current);
        changed.add(Peers.of(voter, internalEndpoint));
        return change(current, changed, callId);
    }

    private static Optional<QuorumChange> validateAdd(Voter voter, List<RaftPeer> current) {
        Optional<Voter> same = current.stream()
                .map(Peers::voter)
                .filter(peer -> peer.id() == voter.id())
                .findFirst();
        if (same.isPresent()) {
            return Optional.of(
                    same.get().address().equals(voter.address())
                            ? new QuorumChange(Verdict.NOT_NEEDED, "node " + voter.id() + " is already a voter")
                            : new QuorumChange(
                                    Verdict.DUPLICATE_VOTER,
                                    "node " + voter.id() + " is already a voter at "
                                            + same.get().address()
                                            + "; to move it or to replace its disk, remove it first"));
        }
        for (RaftPeer peer : current) {
            if (peer.getAddress().equals(voter.address())) {
                return Optional.of(new QuorumChange(
                        Verdict.DUPLICATE_VOTER, voter.address() + " is the Raft endpoint of voter " + peer.getId()));
            }
        }
        if (current.size() >= RaftConfig.VOTERS_MAX) {
            return Optional.of(new QuorumChange(
                    Verdict.REFUSED,
                    "there are " + current.size() + " voters and the limit is " + RaftConfig.VOTERS_MAX
                            + ", because more voters slow down every commit; remove one first"));
        }
        return Optional.empty();
    }

    /** Blocks until the voter is removed, or the change fails. */
    QuorumChange remove(int nodeId, long callId) {
        List<RaftPeer> current = current();
        Optional<QuorumChange> rejection = validateRemove(nodeId);
        return rejection.isPresent() ? rejection.get() : change(current, without(nodeId, current), callId);
    }

    private static List<RaftPeer> without(int nodeId, List<RaftPeer> current) {
        return current.stream()
                .filter(peer -> !peer.getId().equals(Peers.id(nodeId)))
                .toList();
    }

    /** Returns why the voter cannot be removed, or empty if it can. */
    Optional<QuorumChange> validateRemove(int nodeId) {
        List<RaftPeer> current = current();
        List<RaftPeer> changed = without(nodeId, current);
        if (changed.size() == current.size()) {
            return Optional.of(new QuorumChange(
                    Verdict.NOT_NEEDED, "node " + nodeId + " is not among the voters " + ids(current)));
        }
        if (changed.isEmpty()) {
            return Optional.of(new QuorumChange(
                    Verdict.REFUSED, "node " + nodeId + " is the only voter; the quorum needs at least one"));
        }
        List<Integer> all = responsiveVoters();
        if (all.size() < current.size() / 2 + 1) { // the change also needs a majority of the old voters
            return Optional.of(new QuorumChange(
                    Verdict.REFUSED,
                    "of the voters " + ids(current) + " only " + all
                            + " are reachable, which is not a majority; try again"));
        }
        List<Integer> responsiveVoters = all.stream().filter(id -> id != nodeId).toList();
        int majority = changed.size() / 2 + 1;
        if (responsiveVoters.size() < majority) {
            return Optional.of(new QuorumChange(
                    Verdict.REFUSED,
                    "without node " + nodeId + " there would be " + changed.size() + " voters " + ids(changed) + ", "
                            + majority + " of which must be reachable, but only " + responsiveVoters
                            + " are; start the others, or remove a voter that is permanently lost"));
        }
        return Optional.empty();
    }

    /**
     * Voters that responded within an election timeout, including this one. A new leader counts a voter only after its
     * first response.
     */
    List<Integer> responsiveVoters() {
        long silenceMs = RaftSettings.electionTimeoutMsMax(server.getProperties());
        int self = Peers.nodeId(division.getId()).orElseThrow();
        return Members.of(division).stream()
                .filter(MemberProgress::votes)
                .filter(member -> member.voter().id() == self
                        || (member.lastContactMs() >= 0 && member.lastContactMs() < silenceMs))
                .map(MemberProgress::voter)
                .map(Voter::id)
                .toList();
    }

    /** Whether this node is a voter in the latest configuration, committed or not. */
    boolean includesSelf() {
        return voters().includeSelf();
    }

    List<Integer> voterIds() {
        return voters().ids();
    }

    @SuppressWarnings("ReferenceEquality") // Ratis replaces the object with each change
    private Voters voters() {
        RaftConfiguration configuration = division.getRaftConf();
        Voters known = voters;
        if (known == null || known.configuration() != configuration) {
            List<Integer> ids = ids(List.copyOf(configuration.getCurrentPeers()));
            known = new Voters(
                    configuration,
                    ids,
                    ids.contains(Peers.nodeId(division.getId()).orElseThrow()));
            voters = known;
        }
        return known;
    }

    boolean hasOthers() {
        return voterIds().size() > 1;
    }

    boolean includes(int nodeId) {
        return voterIds().contains(nodeId);
    }

    /** The INTERNAL listener of a voter that joined the running quorum; empty for an initial voter. */
    Optional<String> internalEndpoint(int nodeId) {
        return current().stream()
                .filter(peer -> peer.getId().equals(Peers.id(nodeId)))
                .map(RaftPeer::getClientAddress)
                .filter(endpoint -> endpoint != null && !endpoint.isEmpty())
                .findFirst();
    }

    private List<RaftPeer> current() {
        return List.copyOf(division.getRaftConf().getCurrentPeers());
    }

    static List<Integer> ids(List<RaftPeer> peers) {
        return peers.stream()
                .map(peer -> Peers.nodeId(peer.getId()).orElseThrow())
                .sorted()
                .toList();
    }

    private QuorumChange change(List<RaftPeer> from, List<RaftPeer> to, long callId) {
        RaftConfiguration configuration = division.getRaftConf();
        if (!configuration.getPreviousPeers().isEmpty()) {
            return pending();
        }
        SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .setServersInCurrentConf(from)
                .setServersInNewConf(to)
                .build();
        SetConfigurationRequest request = new SetConfigurationRequest(
                client, server.getId(), division.getMemberId().getGroupId(), callId, arguments);
        LOG.info("Changing the voters from {} to {}", ids(from), ids(to));
        Throwable error;
        try {
            RaftClientReply reply = server.setConfigurationAsync(request).join();
            error = reply.getException();
        } catch (IOException | CompletionException e) {
            error = JavaUtils.unwrapCompletionException(e);
        }
        if (error == null) {
            LOG.info("The voters are {}", ids(to));
            return new QuorumChange(Verdict.DONE, "the voters are " + ids(to));
        }
        LOG.info("Voter change from {} to {} returned an error: {}", ids(from), ids(to), error.toString());
        return failure(error);
    }

    private static QuorumChange failure(Throwable error) {
        String why = String.valueOf(error.getMessage());
        if (error instanceof ReconfigurationTimeoutException) {
            return new QuorumChange(
                    Verdict.FAILED,
                    "the new voter did not replicate the log for " + RaftSettings.STAGING_SECONDS
                            + " s, or was removed meanwhile, and was not added; see its own log for the reason");
        }
        if (error instanceof ReconfigurationInProgressException || error instanceof SetConfigurationException) {
            return pending();
        }
        // A leader that steps down also fails a change that is already in its log and may still commit.
        return new QuorumChange(Verdict.UNCERTAIN, "the outcome of the voter change is unknown: " + why);
    }

    private static QuorumChange pending() {
        return new QuorumChange(
                Verdict.PENDING,
                "another voter change is in progress and only one is allowed at a time; wait for it to complete");
    }
}
