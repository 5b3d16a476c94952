package io.flotilla.broker.replication.replica;

import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The view of this broker's logs that registration and heartbeats need. Thread-safe. */
public interface LocalLogs {
    /**
     * Records this incarnation in every online log directory and blocks until that is durable.
     *
     * @return the incarnations stored in each directory, including this one
     */
    List<DirectoryMark> recordIncarnation(IncarnationId incarnation);

    /** Stores the broker epoch of this incarnation and blocks until that is durable. */
    void recordBrokerEpoch(long brokerEpoch);

    /**
     * Logs that are corrupt, missing, or in a directory that has failed since startup. Covers every partition that the
     * applied metadata assigns to this broker.
     */
    List<LostLog> lostLogs();

    /** Directories that have failed since startup. */
    List<DirectoryId> failedDirectories();

    /**
     * Hands off leaderships for a controlled shutdown (R14): rejects new appends and completes pending acknowledgements
     * first. Completes when nothing is left to drain, which may never happen.
     */
    CompletionStage<Void> drain();

    /**
     * The incarnation history of one directory.
     *
     * @param incarnations the incarnations that used it, oldest first
     * @param unused it holds no log, and has recorded no registration
     */
    record DirectoryMark(DirectoryId directory, List<IncarnationId> incarnations, boolean unused) {
        /** A directory that has been used. */
        public DirectoryMark(DirectoryId directory, List<IncarnationId> incarnations) {
            this(directory, incarnations, false);
        }

        public DirectoryMark {
            incarnations = List.copyOf(incarnations);
        }
    }
}
