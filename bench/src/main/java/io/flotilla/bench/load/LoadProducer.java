package io.flotilla.bench.load;

/** A producer for one topic. Used by one thread. */
public interface LoadProducer extends AutoCloseable {
    /** The callback of a send. Runs on the client's own thread. */
    @FunctionalInterface
    interface Done {
        /** Called once per record, with null if it was acknowledged. */
        void ended(@org.jspecify.annotations.Nullable Throwable failure);
    }

    /** Sends a record, blocking while the client's buffer is full. The value must not change until the callback. */
    void send(int partition, byte[] value, Done done);

    /** Waits until all sent records have completed. */
    void flush();

    @Override
    void close();
}
