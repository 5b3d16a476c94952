package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.model.error.ErrorCode.FENCED_MEMBER_EPOCH;
import static io.flotilla.model.error.ErrorCode.GROUP_MAX_SIZE_REACHED;
import static io.flotilla.model.error.ErrorCode.INVALID_REQUEST;
import static io.flotilla.model.error.ErrorCode.STALE_MEMBER_EPOCH;
import static io.flotilla.model.error.ErrorCode.UNKNOWN_MEMBER_ID;
import static io.flotilla.model.error.ErrorCode.UNRELEASED_INSTANCE_ID;

import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Validates the member id, epoch and instance id of joins and offset requests against the group's state. Stateless. */
final class MemberValidation {
    private MemberValidation() {}

    /** Checks a join that has passed {@link GroupRequestValidation}. */
    static Optional<FlotillaError> validateJoin(JoinParams join, GroupContext context, long nowNanos) {
        Group group = context.groups().named(join.group());
        if (group != null && group.hasClassicGeneration() && join.memberEpoch() == 0) {
            return validateSize(group, context).or(() -> new ClassicUpgrade(group, context).validate());
        }
        StoredMember member = group == null ? null : group.member(join.memberId());
        if (join.memberEpoch() > 0) {
            return member == null || group == null
                    ? Optional.of(unknownMember(join.group(), join.memberId()))
                    : validateRejoin(join, member, context);
        }
        String owner = instanceOwner(join, group);
        if (group != null && owner != null) {
            // A static classic member never sends LeaveGroup, so its successor fences it.
            return Objects.requireNonNull(group.member(owner)).config().classic()
                    ? Optional.empty()
                    : validateInstanceReleased(join, owner, context, nowNanos);
        }
        return group == null || member != null ? Optional.empty() : validateSize(group, context);
    }

    private static Optional<FlotillaError> validateSize(Group group, GroupContext context) {
        return group.memberCount() >= context.settings().membersMax()
                ? Optional.of(GroupRequestValidation.error(
                        GROUP_MAX_SIZE_REACHED,
                        "group " + group.name() + " has " + group.memberCount()
                                + " members, the limit set by group.consumer.max.size"))
                : Optional.empty();
    }

    /** The id of another member that owns the join's instance id, or null. */
    static @Nullable String instanceOwner(JoinParams join, @Nullable Group group) {
        if (group == null || join.instanceId().isEmpty()) {
            return null;
        }
        String owner = group.memberOfInstance(join.instanceId().get());
        return owner == null || owner.equals(join.memberId()) ? null : owner;
    }

    /** As {@link #validateCommit}, but as in Kafka it accepts a non-member, and a group that is rebalancing. */
    static Optional<FlotillaError> validateTransactionalCommit(
            OffsetCommit commit, @Nullable Group group, long nowNanos) {
        boolean hasJoined = commit.memberEpoch() >= (commit.kafka() ? 0 : 1);
        boolean hasMembers = group != null && group.memberCount() > 0;
        if (!hasJoined && (commit.memberId().isEmpty() || (commit.kafka() && !hasMembers))) {
            return Optional.empty();
        } else if (commit.kafka() && group == null) {
            return Optional.of(unknownGroup(commit.group()));
        } else if (commit.kafka() && commit.memberId().isEmpty()) {
            return Optional.of(GroupRequestValidation.error(
                    UNKNOWN_MEMBER_ID,
                    "group " + commit.group() + " has no such member in generation " + commit.memberEpoch()));
        }
        return validateCommit(commit, group, nowNanos).filter(error -> error.code() != ErrorCode.REBALANCE_IN_PROGRESS);
    }

    /** Returns an error that applies to the whole commit. */
    static Optional<FlotillaError> validateCommit(OffsetCommit commit, @Nullable Group group, long nowNanos) {
        if (commit.memberId().isEmpty()) {
            return group == null || group.memberCount() == 0
                    ? Optional.empty()
                    : Optional.of(GroupRequestValidation.error(
                            UNKNOWN_MEMBER_ID,
                            "group " + commit.group() + " has "
                                    + group.memberCount()
                                    + " members and only members may commit; stop them, or pass a member"
                                    + " id and epoch"));
        } else if (group == null && commit.kafka()) {
            return Optional.of(unknownGroup(commit.group()));
        }
        ClassicGroup classic = group == null ? null : group.classic();
        if (classic != null) {
            var sender = new MemberIdentity(commit.memberId(), commit.instanceId());
            return classic.validateCommit(sender, commit.memberEpoch(), nowNanos);
        }
        StoredMember member = group == null ? null : group.member(commit.memberId());
        if (member == null) {
            return Optional.of(unknownMember(commit.group(), commit.memberId()));
        }
        if (member.config().classic()) {
            return ClassicGroup.validateGeneration(member.epoch(), commit.memberEpoch());
        } else if (commit.classicOnly()) {
            return Optional.of(GroupRequestValidation.error(
                    ErrorCode.UNSUPPORTED_VERSION, "a member of the consumer protocol needs OffsetCommit 9 or later"));
        }
        // A commit can race with the heartbeat that bumps the member epoch, and Kafka's consumer does not retry it.
        if (commit.memberEpoch() == member.epoch()
                || commit.isConditional()
                || (commit.kafka() && commit.memberEpoch() == member.previousEpoch())) {
            return Optional.empty();
        }
        return Optional.of(
                commit.memberEpoch() < member.epoch()
                        ? GroupRequestValidation.error(
                                STALE_MEMBER_EPOCH,
                                "member " + commit.memberId() + " committed with stale epoch " + commit.memberEpoch()
                                        + ", the current epoch is " + member.epoch()
                                        + "; wait for the new assignment, then commit the partitions"
                                        + " still assigned")
                        : GroupRequestValidation.error(
                                FENCED_MEMBER_EPOCH,
                                "member " + commit.memberId() + " committed with epoch " + commit.memberEpoch()
                                        + ", ahead of its current epoch " + member.epoch() + "; rejoin with epoch 0"));
    }

    /** Checks the member that an OffsetFetch names. As in Kafka, a classic group accepts any. */
    static Optional<FlotillaError> validateFetch(@Nullable Group group, String memberId, int epoch) {
        if (epoch < 0 || group == null || !group.hasMembers()) {
            return Optional.empty();
        }
        StoredMember member = group.member(memberId);
        if (member == null) {
            return Optional.of(unknownMember(group.name(), memberId));
        }
        return epoch == member.epoch() || epoch == member.previousEpoch()
                ? Optional.empty()
                : Optional.of(GroupRequestValidation.error(
                        STALE_MEMBER_EPOCH, "member " + memberId + " has epoch " + member.epoch() + ", not " + epoch));
    }

    private static FlotillaError unknownGroup(String group) {
        return GroupRequestValidation.error(ErrorCode.GROUP_ID_NOT_FOUND, "there is no group " + group + "; join it");
    }

    static FlotillaError unknownMember(String group, String memberId) {
        return GroupRequestValidation.error(
                UNKNOWN_MEMBER_ID, "group " + group + " has no member " + memberId + "; join with member epoch 0");
    }

    private static Optional<FlotillaError> validateRejoin(JoinParams join, StoredMember member, GroupContext context) {
        if (!member.config().instanceId().equals(join.instanceId())) {
            return Optional.of(GroupRequestValidation.error(
                    INVALID_REQUEST,
                    "member " + join.memberId() + " has the instance id "
                            + member.config().instanceId().orElse("(none)")
                            + "; to change it, join with member epoch 0"));
        }
        boolean currentEpoch = join.memberEpoch() == member.epoch();
        boolean missedLastBump = join.memberEpoch() == member.previousEpoch()
                && member.held().containsAll(context.topics().existing(join.owned()));
        return currentEpoch || missedLastBump
                ? Optional.empty()
                : Optional.of(GroupRequestValidation.error(
                        FENCED_MEMBER_EPOCH,
                        "member " + join.memberId() + " reconnected with epoch " + join.memberEpoch()
                                + ", but its current epoch is " + member.epoch()
                                + "; release all partitions and join with member epoch 0"));
    }

    /**
     * An instance id cannot be taken from a member that is connected, or that may still be finding a new coordinator.
     */
    private static Optional<FlotillaError> validateInstanceReleased(
            JoinParams join, String owner, GroupContext context, long nowNanos) {
        Session session = context.sessions().of(join.group(), owner);
        if (session == null) {
            return Optional.empty();
        }
        long graceMs = session.wasContacted()
                ? 0
                : GroupSettings.RECONNECT_GRACE_MS - TimeUnit.NANOSECONDS.toMillis(nowNanos - session.startNanos());
        if (!session.isLive() && graceMs <= 0) {
            return Optional.empty();
        }
        FlotillaError error = GroupRequestValidation.error(
                UNRELEASED_INSTANCE_ID,
                "instance id " + join.instanceId().orElse("") + " is in use by member " + owner
                        + ", which is still active");
        return Optional.of(session.isLive() ? error : error.withRetryAfterMs(graceMs));
    }
}
