package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.RangeAck;
import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.ShareHeartbeat;
import io.flotilla.broker.coordinator.share.core.ShareMembers;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.StatusErrors;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests of Kafka's share consumer, for the groups that this broker coordinates and the partitions that it leads.
 * Futures fail with a FlotillaException. Thread-safe; never blocks.
 */
public record KafkaShareApi(
        GroupCoordinatorService coordinator,
        SharePartitionManager partitions,
        Authorizer acls,
        Supplier<MetadataImage> image,
        ShareWorkers workers) {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaShareApi.class);

    /** Needs READ on the group, and DESCRIBE on the topics that the heartbeat names. */
    public CompletableFuture<ShareHeartbeat.Result> heartbeat(
            String group, ShareHeartbeat heartbeat, CallContext caller) {
        Optional<FlotillaError> error = checkGroup(group, caller)
                .or(() -> Objects.requireNonNullElse(heartbeat.topics(), List.<String>of()).stream()
                        .flatMap(topic -> acls.check(caller, AclOperation.DESCRIBE, Resource.topic(topic)).stream())
                        .findFirst());
        int sessionTimeoutMs = image.get().shareGroupConfig(group).sessionTimeoutMs();
        return error.isPresent()
                ? CompletableFuture.failedFuture(error.get().exception())
                : CallbackFuture.of(reply -> coordinator.submitShare(
                        group,
                        caller.principal(),
                        (groups, now) -> groups.heartbeat(
                                group, heartbeat, topic -> acls.mayDescribeTopic(caller, topic), sessionTimeoutMs, now),
                        reply));
    }

    /** Needs DESCRIBE on the group and on all topics that are assigned to its members. */
    public CompletableFuture<ShareMembers.Description> describe(String group, CallContext caller) {
        Optional<FlotillaError> error = acls.check(caller, AclOperation.DESCRIBE, Resource.group(group))
                .or(() -> GroupRequestValidation.group(group));
        if (error.isPresent()) {
            return CompletableFuture.failedFuture(error.get().exception());
        }
        return CallbackFuture.<ShareMembers.Description>of(
                        reply -> coordinator.submitShare(group, (groups, now) -> groups.describeMembers(group), reply))
                .thenApply(found -> {
                    if (found.members().stream()
                            .flatMap(member -> member.assigned().stream())
                            .anyMatch(topic -> !acls.mayDescribeTopic(caller, topic.name()))) {
                        throw FlotillaError.notApplied(
                                        ErrorCode.TOPIC_AUTHORIZATION_FAILED,
                                        "the group has topics that this client may not describe")
                                .exception();
                    }
                    return found;
                });
    }

    /** Whether the caller may consume as this group. The methods below check only the topics. */
    public Optional<FlotillaError> checkGroup(String group, CallContext caller) {
        return ShareErrors.checkFeatureLevel(image.get().featureLevel())
                .or(() -> acls.check(caller, AclOperation.READ, Resource.group(group)));
    }

    private Optional<FlotillaError> checkTopic(TopicId topic, CallContext caller) {
        return acls.checkTopic(caller, AclOperation.READ, "", Optional.of(topic));
    }

    /** See {@link SharePartitionManager#acquire}. The ACLs are checked again after the wait. */
    public CompletableFuture<AcquireResult> acquire(
            String group,
            String memberId,
            Collection<PartitionId> wanted,
            AcquireParams params,
            int waitMs,
            CallContext caller) {
        Map<TopicId, Optional<FlotillaError>> denials = new TreeMap<>();
        Map<PartitionId, FlotillaError> errors = new TreeMap<>();
        List<PartitionId> allowed = new ArrayList<>();
        for (PartitionId id : wanted) {
            denials.computeIfAbsent(id.topic(), topic -> checkTopic(topic, caller))
                    .ifPresentOrElse(error -> errors.put(id, error), () -> allowed.add(id));
        }
        if (!allowed.isEmpty()) {
            workers.onRequest(group, ShareWorkers.worker("Kafka", caller, memberId.hashCode()));
        }
        CompletableFuture<AcquireResult> acquired = partitions.acquire(group, allowed, params, waitMs);
        var result = new CompletableFuture<AcquireResult>();
        var unused = result.whenComplete((done, failure) -> acquired.cancel(false));
        var delivered = acquired.thenAccept(found -> {
            AcquireResult.Locked locked = found.locked();
            errors.putAll(found.errors());
            boolean deliver = locked != null
                    && checkGroup(group, caller)
                            .or(() -> checkTopic(locked.partition().topic(), caller))
                            .isEmpty();
            boolean completed = result.complete(new AcquireResult(deliver ? locked : null, null, errors));
            if (locked != null && !(deliver && completed)) {
                undo(group, locked, 0);
            }
        });
        CompletableFutures.logFailure(delivered, LOG, "delivering records to share group", group);
        return result;
    }

    /** Returns the records from this offset on without counting their delivery. If that fails, their locks expire. */
    public void undo(String group, AcquireResult.Locked locked, long fromOffset) {
        List<LockAck> unsent = locked.acquisition().records().stream()
                .filter(record -> record.offset() >= fromOffset)
                .map(record -> new LockAck(record.offset(), locked.acquisition().lockId(), LockAction.UNDO))
                .toList();
        if (!unsent.isEmpty()) {
            var unused = partitions.update(group, locked.partition(), (state, now) -> {
                unsent.forEach(ack -> state.locks().acknowledge(ack, now));
                return Nothing.NOTHING;
            });
        }
    }

    /** Applies all of the ranges or none. Completes once that is durable, with the error if any; never fails. */
    public CompletableFuture<Optional<FlotillaError>> acknowledge(
            String group, String member, PartitionId id, List<RangeAck> ranges, CallContext caller) {
        Optional<FlotillaError> denied = checkTopic(id.topic(), caller);
        return denied.isPresent() || ranges.isEmpty()
                ? CompletableFuture.completedFuture(denied)
                : partitions
                        .update(group, id, (state, now) -> state.locks().acknowledge(member, ranges, now))
                        .exceptionally(failure -> Optional.of(StatusErrors.ofFailure(failure)));
    }

    /** Ends a member's locks. As in Kafka, their deliveries stay counted. If this fails, the locks expire. */
    public void release(String group, String member, PartitionId id) {
        var unused = partitions.update(group, id, (state, now) -> {
            state.locks().releaseAll(member, now);
            return Nothing.NOTHING;
        });
    }
}
