package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.classic.ClassicEffects;
import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the classic groups of one offsets partition: their records, timers and share of the quota. One thread. */
final class ClassicGroups {
    /** Limited here because even an empty group stores its protocol type, and the quota does not count it. */
    private static final int PROTOCOL_TYPE_BYTES_MAX = 1_024;

    private final Supplier<GroupContext> context;
    private final Groups groups;

    /** At most one timer per group. It may fire before the group's next deadline, but never after it. */
    private final NavigableSet<Timer> timers =
            new TreeSet<>(Comparator.comparingLong(Timer::nanos).thenComparing(Timer::group));

    private final Map<String, Timer> timerByGroup = new TreeMap<>();

    private record Timer(long nanos, String group) {}

    /** @param context supplies the current settings and topics */
    ClassicGroups(Supplier<GroupContext> context) {
        this.context = context;
        this.groups = context.get().groups();
    }

    private GroupSettings settings() {
        return context.get().settings();
    }

    /** Resumes the stored generation of a loaded group, if it has one. */
    void restore(Group group, EventTime now) {
        Generation stored = group.storedGeneration();
        if (stored != null) {
            group.resume(newGroup(stored, now));
            afterInput(group.name());
        }
    }

    private ClassicGroup newGroup(Generation stored, EventTime now) {
        return new ClassicGroup(stored, settings().classic(), settings().initialRebalanceDelayMs(), now.nanos());
    }

    Decision<Optional<ClassicResponse>> join(String name, ClassicJoin join, long requestId, EventTime now) {
        Group group = groups.named(name);
        Optional<FlotillaError> error = groups.usage().checkGroup(name, group);
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        var effects = new Effects(name, requestId, new DecisionBuilder(context.get()), now);
        ClassicGroup classic = find(name);
        if (classic != null) {
            classic.configure(settings().classic(), settings().initialRebalanceDelayMs());
            classic.join(join, requestId, effects);
        } else {
            var first = new Generation(join.protocolType(), 0, "", "", List.of(), now.wallMs());
            ClassicGroup created = newGroup(first, now);
            created.join(join, requestId, effects);
            if (created.isActive()) {
                effects.store(first);
                Objects.requireNonNull(groups.named(name)).resume(created);
            }
        }
        afterInput(name);
        return effects.builder.build(effects.response);
    }

    /** The checks that do not depend on the group. */
    Optional<FlotillaError> validate(ClassicJoin join) {
        ClassicMember member = join.member();
        ClassicSettings limits = settings().classic();
        int timeoutMs = member.sessionTimeoutMs();
        if (timeoutMs < limits.sessionTimeoutMsMin() || timeoutMs > limits.sessionTimeoutMsMax()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.INVALID_SESSION_TIMEOUT,
                    "the session timeout is " + timeoutMs + " ms; use group.min.session.timeout.ms="
                            + limits.sessionTimeoutMsMin() + " to group.max.session.timeout.ms="
                            + limits.sessionTimeoutMsMax()));
        }
        if (join.protocolType().isEmpty() || member.protocols().isEmpty()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "a member needs a protocol type and at least one protocol"));
        }
        int bytes = GroupRequestValidation.bytes(join.protocolType());
        return bytes <= PROTOCOL_TYPE_BYTES_MAX
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        "the protocol type has " + bytes + " bytes; use at most " + PROTOCOL_TYPE_BYTES_MAX));
    }

    Decision<Optional<ClassicResponse>> sync(String name, ClassicSync sync, long requestId, EventTime now) {
        ClassicGroup classic = find(name);
        if (classic == null) {
            return notFound(name);
        }
        var effects = new Effects(name, requestId, new DecisionBuilder(context.get()), now);
        classic.sync(sync, requestId, effects);
        afterInput(name);
        return effects.builder.build(effects.response);
    }

    Decision<Nothing> heartbeat(String name, MemberIdentity member, int generation, EventTime now) {
        ClassicGroup classic = find(name);
        if (classic == null) {
            return notFound(name);
        }
        return classic.heartbeat(member, generation, now.nanos())
                .<Decision<Nothing>>map(DecisionBuilder::reject)
                .orElseGet(() -> DecisionBuilder.readOnly(Nothing.NOTHING));
    }

    Decision<List<Optional<FlotillaError>>> leave(String name, List<MemberIdentity> members, EventTime now) {
        ClassicGroup classic = find(name);
        if (classic == null) {
            return name.isEmpty()
                    ? notFound(name)
                    : DecisionBuilder.readOnly(
                            Collections.nCopies(members.size(), Optional.of(ClassicGroup.unknownMember())));
        }
        var effects = new Effects(name, Effects.NO_REQUEST, new DecisionBuilder(context.get()), now);
        List<Optional<FlotillaError>> errors = classic.leave(members, effects);
        afterInput(name);
        return effects.builder.build(errors);
    }

    void tick(DecisionBuilder builder, EventTime now) {
        while (nextNanos() <= now.nanos() && builder.size() < GroupSettings.RECORDS_PER_TICK_MAX) {
            String name = timers.first().group();
            ClassicGroup classic = find(name);
            if (classic != null) {
                classic.tick(new Effects(name, Effects.NO_REQUEST, builder, now));
            }
            afterInput(name);
        }
    }

    long nextNanos() {
        return timers.isEmpty() ? Long.MAX_VALUE : timers.first().nanos();
    }

    private void afterInput(String name) {
        Timer old = timerByGroup.remove(name);
        if (old != null) {
            timers.remove(old);
        }
        Group group = groups.named(name);
        ClassicGroup classic = find(name);
        if (group != null && classic != null) {
            groups.usage().chargeClassic(group, classic);
            var timer = new Timer(classic.nextDeadlineNanos(), name);
            if (timer.nanos() != Long.MAX_VALUE) {
                timers.add(timer);
                timerByGroup.put(name, timer);
            }
        }
    }

    private @Nullable ClassicGroup find(String name) {
        Group group = groups.named(name);
        return group == null ? null : group.classic();
    }

    private static <R> Decision<R> notFound(String name) {
        return DecisionBuilder.reject(GroupRequestValidation.group(name).orElseGet(ClassicGroup::unknownMember));
    }

    /**
     * Adds a classic group's effects to a decision. The response to the request being handled becomes the decision's
     * result, which is sent only after the coordinator's leadership is confirmed.
     */
    private final class Effects implements ClassicEffects {
        static final long NO_REQUEST = -1;

        private final String group;
        private final long ownRequestId;
        private final DecisionBuilder builder;
        private final EventTime now;
        private Optional<ClassicResponse> response = Optional.empty();

        Effects(String group, long ownRequestId, DecisionBuilder builder, EventTime now) {
            this.group = group;
            this.ownRequestId = ownRequestId;
            this.builder = builder;
            this.now = now;
        }

        @Override
        public long nowNanos() {
            return now.nanos();
        }

        @Override
        public long wallMs() {
            return now.wallMs();
        }

        @Override
        public void store(Generation generation) {
            builder.addSubscription(new StateChange.Classic(group, generation), now);
        }

        @Override
        public void respond(long requestId, ClassicResponse result) {
            if (requestId == ownRequestId) {
                response = Optional.of(result);
            } else {
                builder.addNotification(new MemberNotification.Responded(requestId, result));
            }
        }

        @Override
        public Optional<FlotillaError> checkGrowth(long bytes) {
            return groups.usage().admitClassic(group, bytes);
        }
    }
}
