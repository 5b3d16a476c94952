package io.flotilla.quorum.raft;

import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.network.PeerNameResolverProvider;
import io.flotilla.quorum.raft.network.RaftListenerWiring;
import io.flotilla.quorum.raft.network.RaftTraffic;
import io.flotilla.quorum.raft.storage.DirectoryLock;
import io.flotilla.quorum.raft.storage.StoragePreflight;
import io.flotilla.quorum.raft.storage.StorageSync;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.ExitUtils;

/**
 * Starts a node in the only safe order: lock the directory, check the storage, wait until the node may join the quorum,
 * open the storage, mark it formatted, bind the port.
 */
final class RaftStart {

    private final RaftConfig config;
    private final FreeSpace space;
    private final Submissions submissions;
    private final RaftRuntime runtime;
    private final JoinGate joinGate;

    RaftStart(RaftConfig config, FreeSpace space, Submissions submissions, RaftRuntime runtime, JoinGate joinGate) {
        this.joinGate = joinGate;
        this.config = config;
        this.space = space;
        this.submissions = submissions;
        this.runtime = runtime;
    }

    /**
     * Starts the node, or releases everything on failure.
     *
     * @throws StorageRefusedException when starting would endanger the cluster
     */
    RaftNode start(ReplicatedCore core) throws IOException {
        RatisProcess.disableExit();
        PeerNameResolverProvider.install();
        DirectoryLock lock = DirectoryLock.take(config.directory());
        try {
            space.releaseInodeForRepair();
            StoragePreflight preflight = new StoragePreflight(config);
            return start(core, preflight, lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private RaftNode start(ReplicatedCore core, StoragePreflight preflight, DirectoryLock lock) throws IOException {
        StartupOption option = preflight.check();
        RaftConfig own = preflight.config();
        RaftGroupId group = RaftGroupId.valueOf(own.self().quorumId());
        space.refresh();
        Snapshots snapshots = new Snapshots(own.tuning().snapshots(), runtime.pool());
        LeadershipEvents leadership = new LeadershipEvents(runtime.leadership(), runtime.pool());
        CoreStateMachine machine = new CoreStateMachine(
                core,
                submissions,
                snapshots,
                new StorageSync(own.groupDirectory()),
                leadership,
                runtime.fatal(),
                preflight::markFormatted);
        var traffic = new RaftTraffic();
        RaftServer server = RaftServer.newBuilder()
                .setServerId(Peers.id(own.self().nodeId()))
                .setGroup(RaftGroup.valueOf(
                        group, own.voters().stream().map(Peers::of).toList()))
                .setOption(option)
                .setProperties(RaftSettings.of(own, space.isShort()))
                .setParameters(RaftListenerWiring.addTo(
                        runtime.tls().isPresent() ? runtime.tls().get().parameters() : new Parameters(),
                        own.self().nodeId(),
                        traffic))
                .setStateMachine(machine)
                .build();
        try {
            RaftServer.Division division = server.getDivision(group);
            ElectionTimeouts timeouts = ElectionTimeouts.install(division);
            joinGate.await();
            probePort();
            space.releaseInodesForStart(); // as late as possible, since others can take them
            server.start();
            RaftNode.Parts parts =
                    new RaftNode.Parts(server, division, machine, snapshots, leadership, lock, timeouts, traffic);
            RaftNode node = new RaftNode(parts, submissions, runtime);
            snapshots.whenPrepared(node::requestSnapshot);
            return node;
        } catch (IOException | RuntimeException e) {
            server.close();
            throw failure(e);
        }
    }

    /** Fails before Ratis does, which logs several stack traces when it cannot bind. */
    private void probePort() throws BindException {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(
                    config.listen().getHostString(), config.listen().getPort()));
        } catch (IOException e) {
            throw new BindException(e.getMessage());
        }
    }

    /** Unwraps Ratis's nested exceptions; it reports a port in use as an ExitException. */
    private IOException failure(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ExitUtils.ExitException || cause instanceof BindException) {
                InetSocketAddress listen = config.listen();
                return new IOException(
                        ("The Raft port %s:%d cannot be bound: %s. Stop the process that uses it, or change this"
                                        + " node's port.")
                                .formatted(listen.getHostString(), listen.getPort(), deepestMessage(e)),
                        e);
            }
        }
        return new IOException(
                "The metadata quorum could not start in " + config.raftDirectory() + ": " + deepestMessage(e)
                        + space.shortage().map(". "::concat).orElse(""),
                e);
    }

    private static String deepestMessage(Throwable e) {
        String message = e.toString();
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause.getMessage() != null) {
                message = cause.getMessage();
            }
        }
        return message;
    }
}
