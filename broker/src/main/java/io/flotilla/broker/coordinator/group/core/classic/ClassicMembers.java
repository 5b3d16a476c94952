package io.flotilla.broker.coordinator.group.core.classic;

import io.flotilla.broker.coordinator.group.core.classic.ClassicMember.Protocol;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The members of a classic group, indexed by id, instance id and protocol. One thread. */
final class ClassicMembers {
    /** In the order of joining. */
    private final Map<String, MemberSession> byId = new LinkedHashMap<>();

    private final Map<String, MemberSession> byInstanceId = new TreeMap<>();

    /** How many members support each protocol. */
    private final Map<String, Integer> support = new TreeMap<>();

    /** Ids that were handed out and have not joined yet, with their deadlines. */
    private final Map<String, Long> pending = new TreeMap<>();

    private long sizeBytes;

    Collection<MemberSession> all() {
        return Collections.unmodifiableCollection(byId.values());
    }

    int count() {
        return byId.size();
    }

    long sizeBytes() {
        return sizeBytes;
    }

    @Nullable
    MemberSession get(String id) {
        return byId.get(id);
    }

    @Nullable
    MemberSession ofInstance(Optional<String> instanceId) {
        return instanceId.map(byInstanceId::get).orElse(null);
    }

    MemberSession add(ClassicMember member, long nowNanos) {
        var session = new MemberSession(member, nowNanos);
        byId.put(member.id(), session);
        member.instanceId().ifPresent(instance -> byInstanceId.put(instance, session));
        index(member, 1);
        return session;
    }

    /** The id and instance id stay the same. */
    void update(MemberSession session, ClassicMember member) {
        index(session.member, -1);
        session.member = member;
        index(member, 1);
    }

    void remove(MemberSession session) {
        byId.remove(session.id());
        session.member.instanceId().ifPresent(byInstanceId::remove);
        index(session.member, -1);
    }

    private void index(ClassicMember member, int sign) {
        sizeBytes += sign * member.sizeBytes();
        member.protocols().stream()
                .map(Protocol::name)
                .distinct()
                .forEach(name -> support.merge(name, sign, (a, b) -> a + b == 0 ? null : a + b));
    }

    boolean allSupport(Protocol protocol) {
        return support.getOrDefault(protocol.name(), 0) == byId.size();
    }

    /** Each member votes for its first protocol that all support. Requires a member. */
    String selectProtocol() {
        Map<String, Integer> votes = new LinkedHashMap<>();
        for (MemberSession session : byId.values()) {
            session.member.protocols().stream()
                    .filter(this::allSupport)
                    .findFirst()
                    .ifPresent(protocol -> votes.merge(protocol.name(), 1, Integer::sum));
        }
        return Collections.max(votes.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    long rebalanceTimeoutNanos() {
        return TimeUnit.MILLISECONDS.toNanos(byId.values().stream()
                .mapToInt(session -> session.member.rebalanceTimeoutMs())
                .max()
                .orElse(0));
    }

    boolean allJoined() {
        return pending.isEmpty() && byId.values().stream().allMatch(MemberSession::hasJoined);
    }

    static long pendingBytes(String id) {
        return ClassicMember.OVERHEAD_BYTES + ClassicMember.sizeOf(id);
    }

    boolean isPending(String id) {
        return pending.containsKey(id);
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    void addPending(String id, long deadlineNanos) {
        pending.put(id, deadlineNanos);
        sizeBytes += pendingBytes(id);
    }

    void removePending(String id) {
        if (pending.remove(id) != null) {
            sizeBytes -= pendingBytes(id);
        }
    }

    void expirePending(long nowNanos) {
        pending.entrySet().stream()
                .filter(entry -> entry.getValue() <= nowNanos)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::removePending);
    }

    /** When the next member or pending id expires; Long.MAX_VALUE for never. */
    long nextExpiryNanos() {
        return LongStream.concat(
                        byId.values().stream().mapToLong(MemberSession::expiryNanos),
                        pending.values().stream().mapToLong(Long::longValue))
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
