package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Handles classic protocol requests for a group with server-side assignment, as in KIP-848's online migration. A
 * classic member counts as connected only during its JoinGroup, which reports its owned partitions and reconciles it
 * with its target. It is never the group's leader, and its generation is its member epoch. Created per decision.
 * Rejecting either kind of member instead would stop a group during its rolling restart.
 *
 * <p>Unlike in Kafka, the group becomes classic again only when it is empty. Classic members keep working in it, so a
 * rollback needs no second conversion.
 */
record MixedGroup(Group group, GroupContext context, EventTime now) {
    Decision<Optional<ClassicResponse>> join(ClassicJoin join) {
        ClassicMember sent = join.member();
        var subscription = ConsumerProtocol.subscription(sent.protocols().get(0).metadata());
        Optional<FlotillaError> error = validateProtocol(join, subscription.isPresent());
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        if (sent.id().isEmpty() && sent.instanceId().isEmpty() && join.requiresMemberId()) {
            return DecisionBuilder.readOnly(Optional.of(new ClassicResponse.MemberIdRequired(join.newMemberId())));
        }
        return join(sent, sent.id().isEmpty() ? join.newMemberId() : sent.id(), subscription.orElseThrow());
    }

    private Decision<Optional<ClassicResponse>> join(
            ClassicMember sent, String memberId, ConsumerProtocol.Subscription subscription) {
        StoredMember known = group.member(memberId);
        var config = StoredMember.MemberConfig.of(sent, subscription);
        var params = new JoinParams(
                group.name(),
                memberId,
                known == null ? 0 : known.epoch(),
                config.instanceId(),
                config.rack(),
                config.subscription(),
                config.assignor(),
                config.sessionTimeoutMs(),
                config.rebalanceTimeoutMs(),
                NamedPartitions.of(subscription.owned()),
                new JoinParams.Peer(
                        Session.POLL, sent.client().id(), sent.client().host()));
        // Ids sent with MEMBER_ID_REQUIRED are not stored. A member that owns partitions cannot be new: it was removed.
        boolean isNew = sent.id().isEmpty()
                || (known == null
                        && sent.instanceId().isEmpty()
                        && context.topics().existing(params.owned()).isEmpty());
        Optional<FlotillaError> error = (isNew
                        ? Optional.<FlotillaError>empty()
                        : validateMember(new MemberIdentity(memberId, sent.instanceId())))
                .or(() -> MemberValidation.validateJoin(params, context, now.nanos()))
                .or(() -> Admission.join(params, context));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        var builder = new DecisionBuilder(context);
        int epoch =
                new Membership(context, builder, now).handleJoin(params, config).memberEpoch();
        session(memberId).endPoll();
        var generation = new Generation(
                ConsumerProtocol.TYPE, epoch, sent.protocols().get(0).name(), "", List.of(), 0);
        return builder.build(Optional.of(new ClassicResponse.Joined(memberId, generation, false)));
    }

    private Optional<FlotillaError> validateProtocol(ClassicJoin join, boolean hasSubscription) {
        int level = context.topics().featureLevel();
        if (level >= FeatureRange.KAFKA_PARITY
                && hasSubscription
                && join.protocolType().equals(ConsumerProtocol.TYPE)) {
            return Optional.empty();
        }
        String need = level < FeatureRange.KAFKA_PARITY
                ? "feature level " + FeatureRange.KAFKA_PARITY + ", and the cluster is at " + level
                : "the protocol type 'consumer' and a subscription of at most "
                        + ConsumerProtocol.SUBSCRIPTION_BYTES_MAX + " bytes";
        return Optional.of(FlotillaError.notApplied(
                ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
                "group " + group.name() + " is not classic; to join it, a classic member needs " + need));
    }

    Decision<Optional<ClassicResponse>> sync(ClassicSync sync) {
        Optional<FlotillaError> error = validate(sync.member(), sync.generation());
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        Map<String, List<Integer>> assigned = new TreeMap<>();
        context.topics()
                .names(renewSession(sync.member().memberId()).assigned())
                .forEach(topic -> assigned.put(topic.topic(), topic.partitions()));
        return DecisionBuilder.readOnly(Optional.of(new ClassicResponse.Synced(
                ConsumerProtocol.TYPE, sync.protocol().orElse(""), ConsumerProtocol.assignment(assigned))));
    }

    /** Requests a rejoin only if the member's partitions change, since an eager rebalance interrupts consumption. */
    Decision<Nothing> heartbeat(MemberIdentity sender, int generation) {
        Optional<FlotillaError> error = validate(sender, generation);
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        StoredMember member = renewSession(sender.memberId());
        Session session = session(sender.memberId());
        PartitionSet target = group.target(sender.memberId());
        boolean mustRevoke = !member.revoking().isEmpty() || !target.containsAll(member.assigned());
        if (mustRevoke) {
            session.revokeBy(
                    now.nanos() + TimeUnit.MILLISECONDS.toNanos(member.config().rebalanceTimeoutMs()));
            context.sessions().schedule(session);
        } else {
            session.onRevoked();
        }
        return mustRevoke || !target.all().stream().allMatch(group::isOwned)
                ? DecisionBuilder.reject(FlotillaError.notApplied(
                        ErrorCode.REBALANCE_IN_PROGRESS, "the member's assignment has changed"))
                : DecisionBuilder.readOnly(Nothing.NOTHING);
    }

    /** An admin client may remove members of any protocol, and names a static one by its instance id alone. */
    Decision<List<Optional<FlotillaError>>> leave(List<MemberIdentity> leaving) {
        var builder = new DecisionBuilder(context);
        List<Optional<FlotillaError>> errors = new ArrayList<>();
        for (MemberIdentity named : leaving) {
            String memberId = named.memberId().isEmpty()
                    ? named.instanceId().map(group::memberOfInstance).orElse("")
                    : named.memberId();
            Optional<FlotillaError> error = validateIdentity(new MemberIdentity(memberId, named.instanceId()));
            if (error.isEmpty()) {
                new Membership(context, builder, now)
                        .remove(group, memberId, MemberValidation.unknownMember(group.name(), memberId));
            }
            errors.add(error);
        }
        return builder.build(errors);
    }

    private StoredMember renewSession(String memberId) {
        StoredMember member = member(memberId);
        Session session = session(memberId);
        session.onPolled(session.host());
        session.expireAt(
                now.nanos() + TimeUnit.MILLISECONDS.toNanos(member.config().sessionTimeoutMs()));
        return member;
    }

    private Optional<FlotillaError> validate(MemberIdentity sender, int generation) {
        return validateMember(sender)
                .or(() -> ClassicGroup.validateGeneration(
                        member(sender.memberId()).epoch(), generation));
    }

    private Optional<FlotillaError> validateMember(MemberIdentity sender) {
        return validateIdentity(sender)
                .or(() -> member(sender.memberId()).config().classic()
                        ? Optional.empty()
                        : Optional.of(ClassicGroup.unknownMember()));
    }

    private Optional<FlotillaError> validateIdentity(MemberIdentity named) {
        String memberId = named.instanceId().isPresent()
                ? group.memberOfInstance(named.instanceId().get())
                : named.memberId();
        if (memberId == null || group.member(memberId) == null) {
            return Optional.of(ClassicGroup.unknownMember());
        }
        return memberId.equals(named.memberId())
                ? Optional.empty()
                : Optional.of(ClassicGroup.fenced(named.memberId()));
    }

    private StoredMember member(String memberId) {
        return Objects.requireNonNull(group.member(memberId));
    }

    private Session session(String memberId) {
        return Objects.requireNonNull(context.sessions().of(group.name(), memberId));
    }
}
