package io.flotilla.bench.load;

import java.util.List;
import java.util.concurrent.ExecutionException;

/** Writes records without keys to one topic, and leaves the choice of partitions to the system. */
public interface LoadPublisher extends AutoCloseable {
    /** Sends the values. A synchronous publisher also waits for their acknowledgements, and is thread-safe. */
    void publish(List<byte[]> values) throws InterruptedException, ExecutionException;

    /** Waits until all records have completed. */
    default void flush() throws InterruptedException {}

    @Override
    void close();
}
