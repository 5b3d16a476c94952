package io.flotilla.broker.coordinator.group.core.classic;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Failed;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Joined;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.MemberIdRequired;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Synced;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One group of Kafka's classic protocol, with the transitions of Kafka's {@code ClassicGroup}. A generation is stored
 * only once it has an assignment or no members. A failover returns to the last stored one, and members of a later
 * generation then rejoin. The stored generation is rewritten when one of its static members gets a new id. One thread.
 */
public final class ClassicGroup {
    private static final long NEVER = Long.MAX_VALUE;

    private ClassicSettings settings;
    private long initialDelayNanos;
    private final ClassicMembers members = new ClassicMembers();
    /** The generation that a new coordinator would load. */
    private Generation stored;

    private ClassicState state;
    private String protocolType;
    private int generation;
    private String protocol;
    private String leader;
    private long emptySinceMs;

    /** The deadline for the members' JoinGroup requests in PREPARING_REBALANCE, and for their SyncGroup after it. */
    private long deadlineNanos = NEVER;

    /** The latest end of an empty group's initial rebalance delay; NEVER outside that delay. */
    private long initialDelayLimitNanos = NEVER;

    /** Resumes a stored generation. Each member has its session timeout to find the new coordinator. */
    public ClassicGroup(Generation stored, ClassicSettings settings, int initialDelayMs, long nowNanos) {
        this.settings = settings;
        this.stored = stored;
        this.initialDelayNanos = TimeUnit.MILLISECONDS.toNanos(initialDelayMs);
        this.state = stored.members().isEmpty() ? ClassicState.EMPTY : ClassicState.STABLE;
        this.protocolType = stored.protocolType();
        this.generation = stored.id();
        this.protocol = stored.protocol();
        this.leader = stored.leader();
        this.emptySinceMs = stored.emptySinceMs();
        stored.members().forEach(member -> members.add(member, nowNanos));
    }

    public void configure(ClassicSettings updated, int initialDelayMs) {
        settings = updated;
        initialDelayNanos = TimeUnit.MILLISECONDS.toNanos(initialDelayMs);
    }

    public ClassicState state() {
        return state;
    }

    public int memberCount() {
        return members.count();
    }

    /** Whether it has members, or clients that are about to join with an id it gave them. */
    public boolean isActive() {
        return members.count() > 0 || members.hasPending();
    }

    public long sizeBytes() {
        return members.sizeBytes();
    }

    public String protocolType() {
        return protocolType;
    }

    /** The current generation, stored or not. */
    public Generation current() {
        return generation(leader, true);
    }

    private Generation generation(String leaderId, boolean withMembers) {
        List<ClassicMember> listed = withMembers
                ? members.all().stream().map(session -> session.member).toList()
                : List.of();
        return new Generation(protocolType, generation, protocol, leaderId, listed, emptySinceMs);
    }

    /** Handles JoinGroup. The response goes to the effects, now or during a later input. */
    public void join(ClassicJoin join, long requestId, ClassicEffects effects) {
        ClassicMember sent = join.member();
        MemberSession known = sent.id().isEmpty() ? members.ofInstance(sent.instanceId()) : members.get(sent.id());
        Optional<FlotillaError> error = validateJoin(join, known, effects);
        if (error.isPresent()) {
            effects.respond(requestId, new Failed(error.get()));
        } else if (known != null && sent.id().isEmpty()) {
            replaceStaticMember(known, join, requestId, effects);
        } else if (known != null) {
            rejoin(known, sent, requestId, effects);
        } else if (sent.id().isEmpty() && sent.instanceId().isEmpty() && join.requiresMemberId()) {
            long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(sent.sessionTimeoutMs());
            members.addPending(join.newMemberId(), effects.nowNanos() + timeoutNanos);
            effects.respond(requestId, new MemberIdRequired(join.newMemberId()));
        } else {
            members.removePending(sent.id());
            protocolType = join.protocolType();
            members.add(named(join, ByteString.EMPTY), effects.nowNanos()).joinRequest = requestId;
            if (initialDelayLimitNanos != NEVER) {
                deadlineNanos = Math.min(effects.nowNanos() + initialDelayNanos, initialDelayLimitNanos);
            }
            rebalance(effects);
        }
    }

    private static ClassicMember named(ClassicJoin join, ByteString assignment) {
        return join.member()
                .with(
                        join.member().id().isEmpty()
                                ? join.newMemberId()
                                : join.member().id(),
                        assignment);
    }

    private Optional<FlotillaError> validateJoin(
            ClassicJoin join, @Nullable MemberSession known, ClassicEffects effects) {
        ClassicMember sent = join.member();
        boolean pending = members.isPending(sent.id()) && sent.instanceId().isEmpty();
        Optional<FlotillaError> unknown = sent.id().isEmpty() || pending
                ? Optional.empty()
                : validateMember(new MemberIdentity(sent.id(), sent.instanceId()));
        if (unknown.isPresent()) {
            return unknown;
        }
        if (members.count() > 0
                && !(join.protocolType().equals(protocolType)
                        && sent.protocols().stream().anyMatch(members::allSupport))) {
            return error(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "the member shares no protocol with the group");
        }
        if (known == null && members.count() >= settings.membersMax()) {
            return error(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    "the group has " + members.count() + " members, the limit set by group.max.size");
        }
        return checkGrowth(
                known == null
                        ? named(join, ByteString.EMPTY).sizeBytes()
                                - (pending ? ClassicMembers.pendingBytes(sent.id()) : 0)
                        : named(join, known.member.assignment()).sizeBytes() - known.member.sizeBytes(),
                effects);
    }

    private Optional<FlotillaError> checkGrowth(long bytes, ClassicEffects effects) {
        if (bytes > 0 && members.sizeBytes() + bytes > ClassicSettings.GROUP_BYTES_MAX) {
            return error(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    "the group's subscriptions and assignments would take " + (members.sizeBytes() + bytes)
                            + " bytes; the limit is " + ClassicSettings.GROUP_BYTES_MAX + "; split the group");
        }
        return effects.checkGrowth(bytes);
    }

    /** After the join phase, an unchanged JoinGroup starts no rebalance, unless a stable group's leader sends it. */
    private void rejoin(MemberSession session, ClassicMember sent, long requestId, ClassicEffects effects) {
        boolean unchanged = sent.protocols().equals(session.member.protocols());
        boolean leads = session.id().equals(leader);
        session.completeJoin(rebalancing(), effects);
        session.joinRequest = requestId;
        if (unchanged && (state == ClassicState.COMPLETING_REBALANCE || (state == ClassicState.STABLE && !leads))) {
            session.completeJoin(new Joined(session.id(), generation(leader, leads), false), effects);
            return;
        }
        ClassicMember old = session.member;
        members.update(
                session,
                new ClassicMember(
                        old.id(),
                        old.instanceId(),
                        sent.client(),
                        sent.sessionTimeoutMs(),
                        sent.rebalanceTimeoutMs(),
                        sent.protocols(),
                        old.assignment()));
        rebalance(effects);
    }

    /** KIP-345: in a stable group the new process inherits the assignment without a rebalance. */
    private void replaceStaticMember(MemberSession old, ClassicJoin join, long requestId, ClassicEffects effects) {
        old.failRequests(fenced(old.id()), effects);
        members.remove(old);
        MemberSession session = members.add(named(join, old.member.assignment()), effects.nowNanos());
        session.joinRequest = requestId;
        String oldLeader = leader;
        boolean leads = old.id().equals(leader);
        if (leads) {
            leader = session.id();
        }
        if (state != ClassicState.STABLE || !members.selectProtocol().equals(protocol)) {
            rebalance(effects);
            return;
        }
        store(current(), effects);
        // A leader without KIP-814 is told the old leader id, or it would compute an assignment that is never sent.
        boolean skip = leads && join.canSkipAssignment();
        session.completeJoin(new Joined(session.id(), generation(skip ? leader : oldLeader, skip), skip), effects);
    }

    /** Starts a rebalance unless one is being prepared, and completes its join phase if no member is missing. */
    private void rebalance(ClassicEffects effects) {
        if (state != ClassicState.PREPARING_REBALANCE) {
            for (MemberSession session : members.all()) {
                session.completeSync(rebalancing(), effects);
                session.awaitingSync = false;
            }
            deadlineNanos = effects.nowNanos() + members.rebalanceTimeoutNanos();
            if (state == ClassicState.EMPTY && initialDelayNanos > 0) {
                initialDelayLimitNanos = deadlineNanos;
                deadlineNanos = Math.min(deadlineNanos, effects.nowNanos() + initialDelayNanos);
            }
            state = ClassicState.PREPARING_REBALANCE;
        }
        maybeCompleteJoin(effects);
    }

    private void maybeCompleteJoin(ClassicEffects effects) {
        if (state == ClassicState.PREPARING_REBALANCE
                && (members.count() == 0 || (initialDelayLimitNanos == NEVER && members.allJoined()))) {
            completeJoin(effects);
        }
    }

    /** Static members that have not rejoined stay in the generation until their session expires. */
    private void completeJoin(ClassicEffects effects) {
        initialDelayLimitNanos = NEVER;
        removeIf(session -> !session.hasJoined() && session.member.instanceId().isEmpty(), effects);
        deadlineNanos = NEVER;
        if (members.count() == 0) {
            generation++;
            state = ClassicState.EMPTY;
            protocol = "";
            leader = "";
            emptySinceMs = effects.wallMs();
            store(current(), effects);
            return;
        }
        List<MemberSession> joined =
                members.all().stream().filter(MemberSession::hasJoined).toList();
        deadlineNanos = effects.nowNanos() + Math.max(TimeUnit.SECONDS.toNanos(1), members.rebalanceTimeoutNanos());
        if (joined.isEmpty()) {
            return;
        }
        if (joined.stream().noneMatch(session -> session.id().equals(leader))) {
            leader = joined.get(0).id();
        }
        generation++;
        state = ClassicState.COMPLETING_REBALANCE;
        protocol = members.selectProtocol();
        storeStaticMemberIds(effects);
        for (MemberSession session : joined) {
            session.awaitingSync = true;
            session.completeJoin(
                    new Joined(session.id(), generation(leader, session.id().equals(leader)), false), effects);
        }
    }

    /**
     * Stores the new ids of restarted static members before they learn them. Otherwise the next coordinator would load
     * the old id and reject the member with FENCED_INSTANCE_ID, which clients treat as fatal.
     */
    private void storeStaticMemberIds(ClassicEffects effects) {
        List<ClassicMember> renamed = new ArrayList<>();
        String storedLeader = stored.leader();
        for (ClassicMember member : stored.members()) {
            MemberSession successor = members.ofInstance(member.instanceId());
            String id = successor == null ? member.id() : successor.id();
            renamed.add(member.with(id, member.assignment()));
            storedLeader = member.id().equals(stored.leader()) ? id : storedLeader;
        }
        if (!renamed.equals(stored.members())) {
            store(stored.with(storedLeader, renamed), effects);
        }
    }

    private void store(Generation next, ClassicEffects effects) {
        stored = next;
        effects.store(next);
    }

    /** Handles SyncGroup. The response goes to the effects, now or when the leader has sent the assignment. */
    public void sync(ClassicSync sync, long requestId, ClassicEffects effects) {
        Optional<FlotillaError> error = validateSync(sync, effects);
        if (error.isPresent()) {
            effects.respond(requestId, new Failed(error.get()));
            return;
        }
        MemberSession sender = session(sync.member());
        sender.completeSync(rebalancing(), effects);
        sender.syncRequest = requestId;
        sender.awaitingSync = false;
        if (isAssignment(sync)) {
            for (MemberSession session : members.all()) {
                members.update(session, session.member.with(session.id(), assignment(sync, session)));
            }
            state = ClassicState.STABLE;
            store(current(), effects);
            members.all().forEach(session -> session.completeSync(synced(session), effects));
        } else if (state == ClassicState.STABLE) {
            sender.completeSync(synced(sender), effects);
        }
    }

    private Optional<FlotillaError> validateSync(ClassicSync sync, ClassicEffects effects) {
        Optional<FlotillaError> error = validate(sync.member(), sync.generation());
        if (error.isPresent()) {
            return error;
        }
        if (!sync.protocolType().orElse(protocolType).equals(protocolType)
                || !sync.protocol().orElse(protocol).equals(protocol)) {
            return error(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "the protocol is not that of the generation");
        }
        if (state == ClassicState.PREPARING_REBALANCE) {
            return Optional.of(rebalancing().error());
        }
        return isAssignment(sync)
                ? checkGrowth(
                        members.all().stream()
                                .mapToLong(session ->
                                        (long) assignment(sync, session).size()
                                                - session.member.assignment().size())
                                .sum(),
                        effects)
                : Optional.empty();
    }

    private boolean isAssignment(ClassicSync sync) {
        return state == ClassicState.COMPLETING_REBALANCE
                && sync.member().memberId().equals(leader);
    }

    private static ByteString assignment(ClassicSync sync, MemberSession session) {
        return sync.assignments().getOrDefault(session.id(), ByteString.EMPTY);
    }

    private Synced synced(MemberSession session) {
        return new Synced(protocolType, protocol, session.member.assignment());
    }

    /** Handles Heartbeat. REBALANCE_IN_PROGRESS asks the member to rejoin. */
    public Optional<FlotillaError> heartbeat(MemberIdentity member, int memberGeneration, long nowNanos) {
        return acceptUnless(ClassicState.PREPARING_REBALANCE, member, memberGeneration, nowNanos);
    }

    /** Checks a member's OffsetCommit. It may commit before it rejoins, but not while it awaits its assignment. */
    public Optional<FlotillaError> validateCommit(MemberIdentity member, int memberGeneration, long nowNanos) {
        return acceptUnless(ClassicState.COMPLETING_REBALANCE, member, memberGeneration, nowNanos);
    }

    private Optional<FlotillaError> acceptUnless(
            ClassicState rebalance, MemberIdentity member, int memberGeneration, long nowNanos) {
        return validate(member, memberGeneration).or(() -> {
            session(member).renew(nowNanos);
            return state == rebalance ? Optional.of(rebalancing().error()) : Optional.empty();
        });
    }

    /** Handles LeaveGroup and returns each member's error. An admin client names a static member by instance id. */
    public List<Optional<FlotillaError>> leave(List<MemberIdentity> leaving, ClassicEffects effects) {
        int countBefore = members.count();
        List<Optional<FlotillaError>> errors = new ArrayList<>();
        for (MemberIdentity named : leaving) {
            MemberSession instance = members.ofInstance(named.instanceId());
            MemberIdentity member = named.memberId().isEmpty() && instance != null
                    ? new MemberIdentity(instance.id(), named.instanceId())
                    : named;
            if (members.isPending(member.memberId())) {
                members.removePending(member.memberId());
                errors.add(Optional.empty());
                continue;
            }
            Optional<FlotillaError> error = validateMember(member);
            if (error.isEmpty()) {
                remove(session(member), effects);
            }
            errors.add(error);
        }
        afterRemovals(countBefore, effects);
        return errors;
    }

    /** Removes the members whose session or rebalance timeout has expired. */
    public void tick(ClassicEffects effects) {
        long nowNanos = effects.nowNanos();
        int countBefore = members.count();
        boolean overdue = deadlineNanos <= nowNanos;
        members.expirePending(nowNanos);
        removeIf(session -> session.expiryNanos() <= nowNanos || (overdue && session.awaitingSync), effects);
        if (overdue && state == ClassicState.PREPARING_REBALANCE) {
            completeJoin(effects);
            return;
        }
        if (overdue) {
            deadlineNanos = NEVER;
        }
        afterRemovals(countBefore, effects);
    }

    /** When to call {@link #tick}; Long.MAX_VALUE for never. Heartbeats and commits only postpone it. */
    public long nextDeadlineNanos() {
        return Math.min(deadlineNanos, members.nextExpiryNanos());
    }

    private void afterRemovals(int countBefore, ClassicEffects effects) {
        if (members.count() < countBefore) {
            rebalance(effects);
        } else {
            maybeCompleteJoin(effects);
        }
    }

    private void removeIf(Predicate<MemberSession> condition, ClassicEffects effects) {
        members.all().stream().filter(condition).toList().forEach(session -> remove(session, effects));
    }

    private void remove(MemberSession session, ClassicEffects effects) {
        session.failRequests(unknownMember(), effects);
        members.remove(session);
    }

    private Optional<FlotillaError> validate(MemberIdentity member, int memberGeneration) {
        return validateMember(member).or(() -> validateGeneration(generation, memberGeneration));
    }

    /** Rejects a request from any generation but the current one. */
    public static Optional<FlotillaError> validateGeneration(int generation, int memberGeneration) {
        return memberGeneration == generation
                ? Optional.empty()
                : error(
                        ErrorCode.ILLEGAL_GENERATION,
                        "the generation is " + generation + ", not " + memberGeneration + "; rejoin");
    }

    private Optional<FlotillaError> validateMember(MemberIdentity member) {
        MemberSession known = member.instanceId().isPresent()
                ? members.ofInstance(member.instanceId())
                : members.get(member.memberId());
        if (known == null) {
            return Optional.of(unknownMember());
        }
        return known.id().equals(member.memberId()) ? Optional.empty() : Optional.of(fenced(member.memberId()));
    }

    private MemberSession session(MemberIdentity validated) {
        return Objects.requireNonNull(members.get(validated.memberId()));
    }

    public static FlotillaError unknownMember() {
        return FlotillaError.notApplied(ErrorCode.UNKNOWN_MEMBER_ID, "the group has no such member; rejoin");
    }

    public static FlotillaError fenced(String memberId) {
        return FlotillaError.notApplied(
                ErrorCode.FENCED_INSTANCE_ID, "another client has taken the group.instance.id of member " + memberId);
    }

    private static Failed rebalancing() {
        return new Failed(FlotillaError.notApplied(ErrorCode.REBALANCE_IN_PROGRESS, "the group is rebalancing"));
    }

    private static Optional<FlotillaError> error(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
