package io.flotilla.broker.request.api.data;

/** Records a listener's request metrics. Called on the data path by any thread; must be cheap and not block. */
public interface RequestEvents {
    /** Records nothing. */
    RequestEvents NONE = new RequestEvents() {};

    /**
     * A produce request is in the leader's log.
     *
     * @param nanos since it arrived
     */
    default void onAppended(long nanos) {}

    /**
     * A produce request was acknowledged or rejected. Not called for acks=0.
     *
     * @param nanos since it arrived
     */
    default void onProduced(long nanos) {}

    /**
     * A fetch completed or failed.
     *
     * @param nanos since it arrived, including the wait for records
     */
    default void onFetched(long nanos) {}

    /** A response with this many bytes of batches was passed to the transport. */
    default void onSent(long bytes) {}

    /** This many Kafka-encoded batches were converted for a gRPC client that reads only the protobuf encoding. */
    default void onConverted(int batches) {}
}
