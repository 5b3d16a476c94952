package io.flotilla.quorum.raft;

import io.flotilla.quorum.liveness.SilenceDetector;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.RaftTuning;
import java.io.File;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Read;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.Snapshot;
import org.apache.ratis.server.RaftServerConfigKeys.Write;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Every Ratis setting that we depend on, with the reason; what is not listed keeps its default on purpose. */
final class RaftSettings {

    /** Adding a voter fails if it is silent for this long. It may first have to load a snapshot. */
    static final int STAGING_SECONDS = 60;

    static final int SNAPSHOTS_KEPT = 3;

    private RaftSettings() {}

    /** The configured upper bound of the election timeout. */
    static int electionTimeoutMsMax(RaftProperties properties) {
        return Rpc.timeoutMax(properties).toIntExact(TimeUnit.MILLISECONDS);
    }

    /** @param lowOnSpace retain no log for lagging followers, to save space; Ratis reads this only at startup */
    static RaftProperties of(RaftConfig config, boolean lowOnSpace) {
        RaftProperties properties = new RaftProperties();
        storage(properties, config);
        log(properties, lowOnSpace ? 0 : config.tuning().snapshots().preservedEntries());
        elections(properties, config.tuning().election(), config.voters().size());
        requests(properties);
        transport(properties, config);
        return properties;
    }

    private static void storage(RaftProperties properties, RaftConfig config) {
        File directory = config.raftDirectory().toFile();
        RaftServerConfigKeys.setStorageDir(properties, List.of(directory));
        // The default is in /tmp. Groups are never removed, but Ratis must not write there.
        RaftServerConfigKeys.setRemovedGroupsDir(properties, new File(directory, "removed-groups"));
    }

    private static void log(RaftProperties properties, long preservedEntries) {
        // Ratis would log its commit index after each commit, doubling entries and fsyncs, just for use at restart.
        Log.setLogMetadataEnabled(properties, false);
        // The default waits 1 ms between two appends to the same follower.
        Log.Appender.setWaitTimeMin(properties, TimeDuration.valueOf(0, TimeUnit.MILLISECONDS));
        // A returning follower waits out the leader's backoff, by default up to 5 s. Meanwhile it starts elections, its
        // broker stays fenced, and any majority that needs it stalls. After the last count, Ratis stops backing off.
        Log.Appender.setRetryPolicy(properties, "1ms,10, 100ms," + Integer.MAX_VALUE);
        Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(RaftConfig.APPENDER_BYTES_MAX));
        // Ratis keeps the open segment and two closed ones on the heap, where small entries take several times their
        // size.
        long segmentBytes = Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 256);
        Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segmentBytes));
        Log.setSegmentCacheNumMax(properties, 2);
        Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf(4 * segmentBytes));
        // Otherwise a stopped follower prevents purging forever; it catches up from a snapshot instead.
        Log.setPurgeUptoSnapshotIndex(properties, true);
        Log.setPurgePreservationLogNum(properties, preservedEntries);
        // Purge after every snapshot; the default gap retains 1,024 entries of up to 1 MiB each.
        Log.setPurgeGap(properties, 1);
        // A corrupt log must prevent startup: the other policy silently drops committed entries.
        Log.setCorruptionPolicy(properties, Log.CorruptionPolicy.EXCEPTION);
        // An acknowledgement must imply an fsync, so never enable either of these.
        Log.setUnsafeFlushEnabled(properties, false);
        Log.setAsyncFlushEnabled(properties, false);
        // Ratis's append queue acknowledges, without writing it, a request that starts at the same index as a queued
        // one, even if it has more entries or a newer term. OrderedAppends replaces the queue.
        Log.setAppendEntriesComposeEnabled(properties, false);
        Snapshot.setRetentionFileNum(properties, SNAPSHOTS_KEPT);
        Snapshot.setAutoTriggerEnabled(properties, true);
        Snapshot.setAutoTriggerThreshold(properties, 100_000);
        // takeSnapshot only publishes a file that is already written, so RaftNode.close takes the final snapshot.
        Snapshot.setTriggerWhenStopEnabled(properties, false);
    }

    private static void elections(RaftProperties properties, RaftTuning.ElectionTiming timing, int voters) {
        Rpc.setTimeoutMin(properties, millis(timing.timeoutMsMin()));
        Rpc.setTimeoutMax(properties, millis(timing.timeoutMsMax()));
        // A starting cluster has no leader to disrupt, so elect early. Not immediately, though: connecting to a voter
        // that is not listening yet costs gRPC's one-second reconnect backoff. A sole voter need not wait.
        Rpc.setFirstElectionTimeoutMin(properties, millis(voters == 1 ? 10 : Math.min(300, timing.timeoutMsMin())));
        Rpc.setFirstElectionTimeoutMax(properties, millis(voters == 1 ? 20 : Math.min(800, timing.timeoutMsMax())));
        // A leader steps down after a JVM pause this long, by when the others have started an election anyway.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                properties, millis(timing.timeoutMsMax() + SilenceDetector.ELECTION_EXTENSION_MS_MAX));
        // The default gives a new voter three election timeouts.
        RaftServerConfigKeys.setStagingTimeout(properties, TimeDuration.valueOf(STAGING_SECONDS, TimeUnit.SECONDS));
        // After a JVM pause this long, Ratis closes the group permanently. Raft is safe under any pause, and a laptop
        // or VM may be suspended for days.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(Long.MAX_VALUE, TimeUnit.NANOSECONDS));
    }

    private static void requests(RaftProperties properties) {
        Read.setOption(properties, Read.Option.LINEARIZABLE);
        Read.setTimeout(properties, TimeDuration.valueOf(3, TimeUnit.SECONDS));
        Write.setElementLimit(properties, 4096);
        Write.setByteLimit(properties, SizeInBytes.valueOf("16MB"));
    }

    private static void transport(RaftProperties properties, RaftConfig config) {
        RaftConfigKeys.Rpc.setType(properties, new QuorumRpc());
        // Without a host Ratis listens on every interface.
        GrpcConfigKeys.Server.setHost(properties, config.listen().getHostString());
        GrpcConfigKeys.Server.setPort(properties, config.listen().getPort());
    }

    private static TimeDuration millis(int millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
