package io.flotilla.testkit.internal;

/** A node that a test can stop and start again on the same ports and data. */
public interface TestNode extends AutoCloseable {
    /** Starts the node without waiting until it is ready. */
    void start();

    boolean isRunning();

    /** Shuts the node down gracefully and waits until it has stopped. */
    void shutDown();

    /** The end of the node's log, for failure reports. */
    String tail();

    /** Stops the node, if it is running, as quickly as possible. Its files stay. */
    @Override
    void close();
}
