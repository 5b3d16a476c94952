package io.flotilla.broker.replication.replica;

import io.flotilla.broker.replication.replica.ReplicaChange.BecomeFollower;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.Role;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Tracks the log revision of each local replica, and which logs are lost. A lost log may be replaced only after the
 * metadata shows a newer log revision (R8, R19), so that neither a leader nor an election admits the new log to the ISR
 * for records that only the old one held. Updated on the metadata loop; any thread may list the lost logs.
 */
final class LostLogTracker {
    private final LogManager logManager;
    private final ReplicaRegistry registry;
    /** The log revision of each local log. A lost log keeps its old revision. */
    private final Map<PartitionId, Long> revisions = new ConcurrentHashMap<>();
    /** Logs that may be in a directory that is no longer in log.dirs, until the metadata shows a newer revision. */
    private final Set<PartitionId> missing = ConcurrentHashMap.newKeySet();

    /** Lost logs that this incarnation found empty, with their log revisions, until the metadata shows newer ones. */
    private final Map<PartitionId, Long> stillEmpty = new ConcurrentSkipListMap<>();

    private long missingBefore;
    private long emptyBefore;

    LostLogTracker(LogManager logManager, ReplicaRegistry registry) {
        this.logManager = logManager;
        this.registry = registry;
    }

    /** Records the log revision in the metadata. Returns whether the local log is lost and must be replaced now. */
    boolean checkNeedsReplacement(Role role, int broker) {
        PartitionId id = role.id();
        long logRevision = role.partition().logRevision(broker);
        boolean candidate = role.partition().isElectionCandidate(broker);
        // An operator may have elected a corrupt log on purpose: while it leads, followers can fetch from it.
        updateRevision(id, logRevision, candidate && (!(role instanceof BecomeLeader) || isOffline(id)));
        // A replica elected without a log leads with an empty one.
        boolean unusable = role instanceof BecomeLeader
                ? logManager.log(id).isEmpty()
                : role instanceof BecomeFollower && !candidate;
        return unusable && mayBeReplaced(id, logRevision);
    }

    /**
     * Records the log revision in the metadata, which a healthy log always adopts.
     *
     * @param electable whether the replica is in the ISR or the ELR: a lost log that an election has put back there
     *     must be reported again
     */
    private void updateRevision(PartitionId id, long logRevision, boolean electable) {
        if (isLost(id) && !electable) {
            revisions.putIfAbsent(id, logRevision);
        } else {
            revisions.put(id, logRevision);
        }
    }

    /** Logs with a log revision below this may be in a missing directory; 0 if no directory is missing. */
    void missingBefore(long revision) {
        missingBefore = revision;
    }

    /**
     * Whether the log that the metadata relies on was in a missing directory. Locally that looks like a log not yet
     * created, or like an unfinished future log. Neither that copy nor a new log may be used until the controller has
     * recorded the loss.
     */
    boolean checkMissing(Role role, int broker) {
        PartitionId id = role.id();
        boolean lost = missingBefore > 0
                && role.partition().logRevision(broker) < missingBefore
                && logManager.mayBeInMissingDirectory(id);
        if (lost) {
            revisions.put(id, role.partition().logRevision(broker));
            missing.add(id);
        } else if (!missing.isEmpty()) {
            missing.remove(id);
        }
        return lost;
    }

    /** Lost logs with a log revision below this are reported again if they are still empty; 0 disables that. */
    void emptyBefore(long revision) {
        emptyBefore = revision;
    }

    /**
     * Whether the controller must first learn that a log lost by an earlier incarnation is still empty. It would
     * otherwise assume that the restart brought the log back, and prefer it in an automatic unclean election.
     */
    boolean checkStillEmpty(Role role, int broker) {
        PartitionId id = role.id();
        LocalPartition local = role.partition();
        boolean empty = local.settings().uncleanLeaderElection()
                && local.hasLostLog(broker)
                && local.logRevision(broker) < emptyBefore
                && registry.find(id).isEmpty()
                && !isLost(id)
                && logManager
                        .log(id)
                        .map(open -> open.log().view().logEnd() == 0)
                        .orElse(true);
        if (empty) {
            stillEmpty.put(id, local.logRevision(broker));
        } else {
            stillEmpty.remove(id);
        }
        return empty;
    }

    /** Whether the log is unreadable, so that its replica can neither lead nor follow. */
    private boolean isOffline(PartitionId id) {
        return (logManager.isLost(id) && !logManager.isReplaceable(id)) || registry.isOffline(id);
    }

    void remove(PartitionId id) {
        revisions.remove(id);
        stillEmpty.remove(id);
        missing.remove(id);
    }

    /** Whether the log is lost, its directory is online, and the controller has issued a newer log revision. */
    private boolean mayBeReplaced(PartitionId id, long logRevision) {
        Long localRevision = revisions.get(id);
        return localRevision != null && localRevision < logRevision && logManager.isReplaceable(id);
    }

    /** Lost logs of replicas that the applied metadata assigns to this broker. */
    List<LostLog> all() {
        TreeSet<PartitionId> lost = new TreeSet<>(logManager.lostLogs());
        lost.addAll(registry.offline());
        lost.addAll(missing);
        List<LostLog> known = new ArrayList<>();
        for (PartitionId id : lost) {
            Long revision = revisions.get(id);
            if (revision != null && isLost(id)) { // it may have been replaced since
                known.add(new LostLog(id, revision));
            }
        }
        stillEmpty.forEach((id, revision) -> known.add(new LostLog(id, revision, true)));
        return known;
    }

    private boolean isLost(PartitionId id) {
        return logManager.isLost(id) || registry.isOffline(id) || missing.contains(id);
    }
}
