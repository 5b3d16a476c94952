package io.flotilla.example;

import io.flotilla.client.OffsetAndMetadata;
import java.util.OptionalInt;

/**
 * A partition's position in the database.
 *
 * @param nextOffset the offset of the first record that is not yet stored
 * @param leaderEpoch the leader epoch of the last stored record; -1 if there is none
 */
record Position(long nextOffset, int leaderEpoch) {
    static final int NO_EPOCH = -1;

    /** Includes the leader epoch, so that the consumer detects log truncation. */
    OffsetAndMetadata toSeek() {
        return new OffsetAndMetadata(
                nextOffset, leaderEpoch == NO_EPOCH ? OptionalInt.empty() : OptionalInt.of(leaderEpoch), "");
    }
}
