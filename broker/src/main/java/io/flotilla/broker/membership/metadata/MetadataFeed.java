package io.flotilla.broker.membership.metadata;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;

/** Opens metadata streams to quorum nodes. */
@FunctionalInterface
public interface MetadataFeed {
    /** Opens a stream without blocking. Connection failures are reported to the sink. */
    Stream open(Endpoint node, ResumePoint from, Sink sink);

    /**
     * The position from which a follower resumes.
     *
     * @param historyId of the applied image, or empty
     * @param revision of the applied image, or 0
     */
    record ResumePoint(String historyId, long revision) {}

    /** An open stream; its follower's loop owns and closes it. */
    interface Stream {
        /** One message was processed; another may be sent. */
        void processed();

        /** Closes the stream. Messages in flight may still reach the sink. */
        void close();
    }

    /** Receives a stream's messages in order, on any thread. */
    interface Sink {
        void onMessage(FeedMessage message);

        /** The stream ended; nothing follows. */
        void onClosed(FlotillaError reason);
    }
}
