package io.flotilla.broker.request.api.data;

import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.model.error.ErrorCode;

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

    /** A fetch read this many bytes, possibly none, from one partition of the topic. */
    default void onPartitionRead(TopicReference topic, long bytes) {}

    /** A produce request to one partition was rejected. */
    default void onProduceFailed(ErrorCode code) {}

    /**
     * A request of Kafka's protocol has completed.
     *
     * @param api Kafka's name for it, such as OffsetCommit
     * @param nanos since it was read
     */
    default void onKafkaRequest(String api, short version, long nanos) {}

    /** A response with this many bytes of batches was passed to the transport. */
    default void onSent(long bytes) {}

    /** This many Kafka-encoded batches were converted for a gRPC client that reads only the protobuf encoding. */
    default void onConverted(int batches) {}
}
