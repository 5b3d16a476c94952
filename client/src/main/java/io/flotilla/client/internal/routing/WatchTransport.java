package io.flotilla.client.internal.routing;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.util.Collection;
import java.util.List;

/** Opens metadata watches. Listeners run on the loop that owns the follower. */
public interface WatchTransport {
    /** Opens a watch. All failures, including a failure to connect, go to the listener. */
    Watch open(Endpoint broker, Request request, Listener listener);

    /** Opens a watch of the brokers only. Does nothing if the client runs inside a broker, whose metadata it reads. */
    default Watch openStandby(Endpoint broker, Listener listener) {
        return () -> {};
    }

    /** Checks that a broker responds within the timeout. Exactly one listener method is called. */
    void probe(Endpoint broker, long timeoutMs, ProbeListener listener);

    /** Fails all of this client's calls to the broker. Does nothing if the client has no connections of its own. */
    default void disconnect(Endpoint broker) {}

    /**
     * The parameters of a watch.
     *
     * @param topics the topic names; empty means all
     * @param resume the revision to resume from; {@link MetadataUpdate.Point#NONE} starts with a snapshot
     */
    record Request(Collection<String> topics, MetadataUpdate.Point resume) {
        /** Not a valid topic name. A watch without any name would get all topics. */
        public static final List<String> NO_TOPICS = List.of("(none)");
    }

    /** An open watch. */
    interface Watch {
        /** Closes the watch. The listener is not called again. */
        void close();
    }

    /** Receives a watch's messages. */
    interface Listener {
        void updated(MetadataUpdate update);

        /** The watch has ended. The listener is not called again. */
        void broken(FlotillaError error);
    }

    /** Receives the result of a probe. */
    interface ProbeListener {
        void alive();

        void silent();
    }
}
