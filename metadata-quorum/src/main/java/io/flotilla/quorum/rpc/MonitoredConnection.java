package io.flotilla.quorum.rpc;

/** An idle connection that shows whether the remote process is alive. Closed by its creator. */
interface MonitoredConnection extends AutoCloseable {
    /** Whether it is connected; if not, this triggers a reconnect. */
    boolean isUp();

    @Override
    void close();
}
