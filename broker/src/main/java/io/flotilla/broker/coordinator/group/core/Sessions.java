package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The soft state of all groups: member sessions, and when each group's target assignment is due. A new coordinator
 * rebuilds it after loading. One thread.
 */
final class Sessions {
    /** A member's deadline or, if {@code memberId} is null, the time at which a group's target assignment is due. */
    record Timer(
            long nanos,
            long sequence,
            String group,
            @Nullable String memberId) implements Comparable<Timer> {
        @Override
        public int compareTo(Timer other) {
            return nanos != other.nanos ? Long.compare(nanos, other.nanos) : Long.compare(sequence, other.sequence);
        }
    }

    private final Map<String, Map<String, Session>> byGroup = new TreeMap<>();
    private final Map<String, Long> targetsDue = new TreeMap<>();
    private final PriorityQueue<Timer> timers = new PriorityQueue<>();
    private long sequence;

    /** The member's session; every member has one from {@link GroupCore#loaded} on. */
    @Nullable
    Session of(String group, String memberId) {
        Map<String, Session> members = byGroup.get(group);
        return members == null ? null : members.get(memberId);
    }

    /** The member's session; null unless this is its current stream. */
    @Nullable
    Session on(MemberStreamId stream) {
        Session session = of(stream.group(), stream.memberId());
        return session != null && session.isOn(stream.connection()) ? session : null;
    }

    Session begin(String group, String memberId, long nowNanos) {
        Session session = new Session(group, memberId, nowNanos);
        byGroup.computeIfAbsent(group, none -> new TreeMap<>()).put(memberId, session);
        return session;
    }

    void end(String group, String memberId) {
        byGroup.computeIfPresent(group, (same, members) -> {
            members.remove(memberId);
            return members.isEmpty() ? null : members;
        });
    }

    /** Call after a session's deadlines change. Ensures that its timer fires no later than the earliest of them. */
    void schedule(Session session) {
        if (session.dueNanos() < session.timerNanos()) {
            session.timerAt(session.dueNanos());
            timers.add(new Timer(session.dueNanos(), sequence++, session.group(), session.memberId()));
        }
    }

    /** Schedules the computation of the group's target assignment, unless it is already scheduled. */
    void targetsDueAt(String group, long nanos) {
        if (targetsDue.putIfAbsent(group, nanos) == null) {
            timers.add(new Timer(nanos, sequence++, group, null));
        }
    }

    /** Returns whether the group's target assignment is due, and if so unschedules it. */
    boolean takeTargetsDue(String group, long nanos) {
        Long due = targetsDue.get(group);
        if (due == null || due > nanos) {
            return false;
        }
        targetsDue.remove(group);
        return true;
    }

    /** Removes and returns the earliest expired timer; null if none has expired. */
    @Nullable
    Timer takeTimer(long nowNanos) {
        Timer first = timers.peek();
        return first == null || first.nanos() > nowNanos ? null : timers.poll();
    }

    /** The timer's session; null if the session has ended or a newer timer has replaced this one. */
    @Nullable
    Session of(Timer timer) {
        Session session = timer.memberId() == null ? null : of(timer.group(), timer.memberId());
        if (session == null || session.timerNanos() != timer.nanos()) {
            return null;
        }
        session.timerAt(Session.NEVER);
        return session;
    }

    long nextNanos() {
        Timer first = timers.peek();
        return first == null ? Session.NEVER : first.nanos();
    }
}
