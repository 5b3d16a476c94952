package io.flotilla.quorum.feed;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.FollowResponse;

/** The outbound stream of one subscriber. Called only on the feed's executor. */
public interface FeedSink {
    /** Whether flow control allows another message. When this becomes true, call {@code Subscription.pump}. */
    boolean ready();

    void send(FollowResponse message);

    /** Ends the stream with an error. */
    void fail(FlotillaError error);
}
