package io.flotilla.broker.replication.partition.request;

import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import java.util.function.LongConsumer;

/**
 * A participant's calls to transaction coordinators, without retries. Thread-safe; never blocks. Callbacks run on any
 * thread.
 */
public interface TransactionClient {
    /**
     * The result is the transaction's number, once the coordinator's record lists the participants and is committed.
     *
     * @param onPermitted may get the number earlier. The participant may then write, but acknowledges only after the
     *     result
     */
    void enlist(Enlistment request, LongConsumer onPermitted, ResultCallback<Long> callback);

    /** The result is true if the writes must be aborted, and false if the coordinator will send a marker. */
    void resolve(OpenWrites writes, ResultCallback<Boolean> callback);
}
