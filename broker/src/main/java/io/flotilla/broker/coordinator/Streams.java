package io.flotilla.broker.coordinator;

import io.flotilla.broker.group.request.Assignment;
import io.flotilla.broker.group.request.MemberNotification;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams of a shard's members, by the numbers of their connections. A stream's first message is its welcome: what
 * is pushed to it before that is held back. Loop thread only.
 */
final class Streams {
    private static final Logger LOG = LoggerFactory.getLogger(Streams.class);

    private final Map<Long, Open> open = new TreeMap<>();

    private static final class Open {
        final MemberStream stream;
        boolean welcome;
        /**
         * The newest assignment that came before the welcome; it says all that those before it did, for only what the
         * member's hello has said that it holds can be taken back from it so far.
         */
        @Nullable
        Assignment held;

        Open(MemberStream stream) {
            this.stream = stream;
        }
    }

    void add(long connection, MemberStream stream) {
        open.put(connection, new Open(stream));
    }

    /** Accepts the hello of a stream, unless that is gone. */
    void onJoined(long connection, Assignment assignment) {
        Open member = open.get(connection);
        if (member != null) {
            member.welcome = true;
            member.stream.onJoined(assignment);
            if (member.held != null) {
                member.stream.assign(member.held);
                member.held = null;
            }
        }
    }

    /** Whether it was there. */
    boolean remove(long connection) {
        return open.remove(connection) != null;
    }

    int count() {
        return open.size();
    }

    /** Tells members what they have not asked for; those whose streams are gone hear it when they come back. */
    void push(List<MemberNotification> pushes) {
        for (MemberNotification push : pushes) {
            if (push instanceof MemberNotification.Assigned assigned) {
                assign(push.connection(), assigned.assignment());
            } else if (push instanceof MemberNotification.Ended ended) {
                end(push.connection(), ended.error());
            }
        }
    }

    private void assign(long connection, Assignment assignment) {
        Open member = open.get(connection);
        if (member != null && member.welcome) {
            member.stream.assign(assignment);
        } else if (member != null) {
            member.held = assignment;
        }
    }

    private void end(long connection, FlotillaError error) {
        Open member = open.remove(connection);
        if (member != null) {
            LOG.info("Closing a member stream: {}", error);
            member.stream.end(error);
        }
    }

    /** Ends all of them. */
    void endAll(FlotillaError error) {
        List<Open> ended = new ArrayList<>(open.values());
        open.clear();
        ended.forEach(member -> member.stream.end(error));
    }
}
