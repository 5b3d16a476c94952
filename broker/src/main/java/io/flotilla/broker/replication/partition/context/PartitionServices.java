package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.isr.Eligibility;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestSender;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.time.Clock;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The broker-wide services that all partitions share.
 *
 * @param eligibility which brokers may join an ISR, according to the applied metadata
 * @param contacts when this broker last heard from other nodes
 * @param readers read what a loop must not wait for
 * @param logFiles runs blocking segment deletion; never a loop
 * @param validators validate compressed and large requests; never a loop
 * @param transactions calls transaction coordinators
 * @param tiering notified when a tiered leader starts, ends or has work; must not block
 */
public record PartitionServices(
        int brokerId,
        Clock clock,
        IsrProposer proposer,
        ReplicaRequestSender leaders,
        Eligibility eligibility,
        LastContactTimes contacts,
        ReplicaSessionIds sessions,
        RejectedProducers.Shared rejectedProducers,
        BrokerEndpoints endpoints,
        PartitionListener listener,
        LogReaders readers,
        Executor logFiles,
        Validators validators,
        SchemaIdChecker schemas,
        TransactionClient transactions,
        Consumer<TieredLeader> tiering) {}
