package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open streams of a shard's members, by connection id. The join response is always a stream's first message; an
 * earlier assignment is withheld until then. Loop thread only.
 */
final class MemberStreams {
    private static final Logger LOG = LoggerFactory.getLogger(MemberStreams.class);

    private final Map<Long, Open> open = new TreeMap<>();

    private static final class Open {
        final MemberStream stream;
        boolean joined;
        /**
         * The latest assignment that arrived before the join response. It supersedes earlier ones, because until then
         * only partitions that the member reported in its join can be revoked.
         */
        @Nullable
        Assignment withheld;

        Open(MemberStream stream) {
            this.stream = stream;
        }
    }

    void add(long connection, MemberStream stream) {
        open.put(connection, new Open(stream));
    }

    /** Sends the join response, unless the stream has closed. */
    void onJoined(long connection, Assignment assignment) {
        Open member = open.get(connection);
        if (member != null) {
            member.joined = true;
            member.stream.onJoined(assignment);
            if (member.withheld != null) {
                member.stream.assign(member.withheld);
                member.withheld = null;
            }
        }
    }

    /** Returns whether the stream was open. */
    boolean remove(long connection) {
        return open.remove(connection) != null;
    }

    /** Sends notifications. A member without an open stream gets its assignment when it reconnects. */
    void push(List<MemberNotification> notifications) {
        for (MemberNotification notification : notifications) {
            if (notification instanceof MemberNotification.Assigned assigned) {
                assign(notification.connection(), assigned.assignment());
            } else if (notification instanceof MemberNotification.Ended ended) {
                end(notification.connection(), ended.error());
            }
        }
    }

    private void assign(long connection, Assignment assignment) {
        Open member = open.get(connection);
        if (member != null && member.joined) {
            member.stream.assign(assignment);
        } else if (member != null) {
            member.withheld = assignment;
        }
    }

    private void end(long connection, FlotillaError error) {
        Open member = open.remove(connection);
        if (member != null) {
            LOG.info("Closing a member stream: {}", error);
            member.stream.end(error);
        }
    }

    void endAll(FlotillaError error) {
        List<Open> ended = new ArrayList<>(open.values());
        open.clear();
        if (!ended.isEmpty()) {
            LOG.info("Closing {} member streams: {}", ended.size(), error);
        }
        ended.forEach(member -> member.stream.end(error));
    }
}
