package io.flotilla.server.broker;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.registration.PartitionProposals;
import io.flotilla.broker.replication.fetcher.FetcherSettings;
import io.flotilla.broker.replication.fetcher.FollowerThrottle;
import io.flotilla.broker.replication.fetcher.GrpcReplicaTransport;
import io.flotilla.broker.replication.fetcher.ImagePeers;
import io.flotilla.broker.replication.fetcher.ReplicaFetcher;
import io.flotilla.broker.replication.isr.IsrSettings;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.replication.FollowerPartition;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.replication.replica.BrokerTrash;
import io.flotilla.broker.replication.replica.LogDirMover;
import io.flotilla.broker.replication.replica.LogDirState;
import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.replication.replica.ReplicaChanges;
import io.flotilla.broker.replication.replica.ReplicaManager;
import io.flotilla.broker.replication.replica.ReplicaRegistry;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.request.api.schema.SchemaIdValidator;
import io.flotilla.broker.request.api.schema.SubjectIdCache;
import io.flotilla.broker.request.rpc.replication.GrpcFailureProbe;
import io.flotilla.broker.request.rpc.replication.ReplicaStreams;
import io.flotilla.model.id.PartitionId;
import io.flotilla.server.config.NodeConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** The partition loops, their partitions and the replication streams. Closed before the log directories. */
final class ReplicaEngine {
    private static final long MS = 1_000_000L;

    private final List<PartitionLoop> loops = new ArrayList<>();
    private final LogManager logs;
    private final ReplicaStreams streams;
    private final ReplicaFetcher fetcher;
    private final FollowerThrottle throttle;
    private final ReplicaRegistry registry;
    private final ReplicaManager replicas;
    private final LogDirMover moves;

    /** @param mover copies logs between directories; shut down before the directories are closed */
    ReplicaEngine(
            BrokerContext base, LogManager logs, Executor mover, StreamLimits rpc, TransactionClient transactions) {
        this.logs = logs;
        this.registry = base.registry;
        this.streams = new ReplicaStreams(
                base.admission,
                new GrpcFailureProbe(
                        base.ports.channels(), base.image, base.ports.control(), GrpcFailureProbe.TIMEOUT_MS),
                base.ports.control(),
                base.clock,
                rpc);
        base.incarnation.attach(streams);
        this.fetcher = new ReplicaFetcher(new ReplicaFetcher.FetcherContext(
                FetcherSettings.withCredit(base.config.replication().windowBytes(), base.budget.limitBytes() / 4),
                new GrpcReplicaTransport(base.replicaChannels, base.ports.messages()),
                new ImagePeers(base.image, base.config.nodeId(), base.ports.incarnation()),
                this::follower,
                base.ports.control(),
                base.clock));
        this.throttle =
                new FollowerThrottle(fetcher, base.image, base.config.nodeId(), base.ports.control(), base.clock);
        for (int number = 0; number < base.config.threads().partitionLoops(); number++) {
            loops.add(new PartitionLoop(LoopSettings.defaults(), base.clock));
        }
        this.replicas = new ReplicaManager(
                new ReplicaManager.Context(
                        base.ports.metadataLoop(),
                        base.ports.logFiles(),
                        logs,
                        base.registry,
                        loops,
                        services(base, transactions),
                        settings(base.config.replication())),
                new ReplicaChanges(base.config.nodeId(), base.ports.incarnation()));
        this.moves = new LogDirMover(
                new LogDirMover.Context(base.config.nodeId(), logs, base.registry, base.image, mover, base.clock));
    }

    private Optional<FollowerPartition> follower(PartitionId id) {
        return registry.find(id).map(partition -> throttle.counted(id, partition));
    }

    private PartitionServices services(BrokerContext base, TransactionClient transactions) {
        return new PartitionServices(
                base.config.nodeId(),
                base.clock,
                new PartitionProposals(base.ports.control(), base.controller, base.incarnation::epoch, base.image),
                base.ports.requestInterceptor().apply(throttle),
                base.image,
                base.incarnation,
                new ReplicaSessionIds(),
                new RejectedProducers.Shared(),
                base.image,
                base.traffic.ofPartitions(
                        base.ports.eventInterceptor().apply(new OfflineReplicas(base.incarnation::onLogsLost))),
                base.ports.readers(),
                base.ports.logFiles(),
                base.ports.validators(),
                new SchemaIdValidator(
                        new SubjectIdCache<>(base.schemaStore::idsOf, base.ports.lookups(), base.clock),
                        new SubjectIdCache<>(
                                subject -> base.recordSubjects.thenCompose(subjects -> subjects.find(subject)),
                                base.ports.lookups(),
                                base.clock)),
                transactions,
                leader -> base.tiering.accept(leader));
    }

    private static PartitionSettings settings(NodeConfig.Replication replication) {
        PartitionSettings defaults = PartitionSettings.defaults();
        IsrSettings isr = defaults.isr();
        return new PartitionSettings(
                new IsrSettings(
                        replication.replicaLagTimeMaxMs() * MS,
                        isr.sampleNanos(),
                        replication.sessionTimeoutMs() * MS,
                        isr.retryNanos(),
                        isr.drainNanosMax()),
                defaults.pendingAcksMax(),
                defaults.pendingFetchesMax(),
                Math.min(replication.fetchBytesMax(), PartitionSettings.REPLICA_FETCH_BYTES_LIMIT),
                defaults.retryBackoffNanos(),
                defaults.diskFullBackoffNanos(),
                defaults.logEndQueryNanosMax());
    }

    ReplicaStreams streams() {
        return streams;
    }

    ReplicaFetcher fetcher() {
        return fetcher;
    }

    ReplicaManager replicas() {
        return replicas;
    }

    List<PartitionLoop> loops() {
        return List.copyOf(loops);
    }

    /** The number of tasks queued on the partition loops. */
    int queued() {
        return loops.stream().mapToInt(PartitionLoop::queued).sum();
    }

    BrokerTrash trash() {
        return logs.trash();
    }

    LogDirMover moves() {
        return moves;
    }

    /** The state of each log directory. Blocks on the disks. */
    List<LogDirState> directories() {
        return logs.describeLogDirs();
    }

    /** Completes once every partition has stopped. */
    CompletionStage<Void> stop() {
        moves.stop();
        streams.close();
        fetcher.close();
        return replicas.stop();
    }
}
