package io.flotilla.client.internal.transaction;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Call;
import io.flotilla.client.internal.group.GroupTransport.CommitErrors;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.LockToken;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends the requests of one transactional id. Called by the producer's loop, which also runs the listeners. */
public interface TransactionTransport {
    /** Sends InitTransactions to any broker. */
    void init(Endpoint broker, @Nullable LockToken lock, long timeoutMs, ResponseListener<NextEpoch> listener);

    /** Sends EndTransaction to any broker. */
    void end(Endpoint broker, Identity producer, boolean commit, long timeoutMs, ResponseListener<NextEpoch> listener);

    /** Looks up a group's coordinator at any broker. */
    void findCoordinator(Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener);

    /** Adds offsets to the producer's current transaction. */
    void commitOffsets(
            Call call,
            Identity producer,
            Committer author,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener);

    /**
     * The producer id and epoch for the next transaction.
     *
     * @param coordinator the transaction coordinator's "host:port"; empty if unknown
     */
    record NextEpoch(Identity producer, String coordinator) {}
}
