package io.flotilla.quorum.feed;

import io.flotilla.proto.internal.v1.FollowRequest;
import io.flotilla.proto.internal.v1.FollowResponse;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;

/** One subscriber's position and unsent messages. Owned by the feed's executor. */
final class Subscriber {
    final FeedSink sink;
    final int brokerId;
    /** Empty if the subscriber has no metadata yet. */
    String historyId;
    /** The subscriber's revision once {@link #pending} is sent. */
    long revision;
    /** The unsent chunks of the current delta or snapshot. */
    Iterator<FollowResponse> pending = Collections.emptyIterator();
    /** Whether anything was sent since the last tick. */
    boolean sentSinceTick;
    /** The voters in the last progress message. */
    Map<Integer, String> voters = Map.of();

    Subscriber(FollowRequest request, FeedSink sink) {
        this.sink = sink;
        this.brokerId = request.getBrokerId();
        this.historyId = request.getHistoryId();
        this.revision = request.getFromRevision();
    }
}
