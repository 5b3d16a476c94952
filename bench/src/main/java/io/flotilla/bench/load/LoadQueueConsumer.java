package io.flotilla.bench.load;

import java.util.List;

/** A member of the share group that has its topic's name. Used by one thread at a time. */
public interface LoadQueueConsumer {
    /** Receives the outcome of acknowledgements, on any thread. */
    interface Listener {
        /** The broker has confirmed that the records with these values are accepted. */
        void onConfirmed(List<byte[]> values);

        void onFailure(Throwable failure);
    }

    /** Waits for up to 100 ms for records, and accepts them. Returns their number. */
    int acceptNext();
}
