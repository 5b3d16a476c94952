package io.flotilla.broker.request.api.transaction;

import com.google.re2j.Pattern;
import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.transaction.TransactionCoordinatorService;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.v1.EndTransactionRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The transaction requests of Kafka's clients. This broker must be the id's coordinator. Futures fail with a
 * FlotillaException. Thread-safe; never blocks.
 */
public final class KafkaTransactionApi {
    private final TransactionCoordinatorService coordinator;
    private final Router<ForwardTransactionRequest, ForwardTransactionResponse> router;
    private final InternalTopicCreator offsetsTopic;
    private final Authorizer authorizer;

    public KafkaTransactionApi(
            TransactionCoordinatorService coordinator,
            Router<ForwardTransactionRequest, ForwardTransactionResponse> router,
            InternalTopicCreator offsetsTopic,
            Authorizer authorizer) {
        this.coordinator = coordinator;
        this.router = router;
        this.offsetsTopic = offsetsTopic;
        this.authorizer = authorizer;
    }

    /** Returns the coordinator's broker id. Served by any broker; needs DESCRIBE on the id. */
    public CompletableFuture<Integer> findCoordinator(String id, CallContext caller) {
        return authorizer.ifAllowed(
                caller,
                AclOperation.DESCRIBE,
                Resource.transactionalId(id),
                () -> router.ensureTopicExists()
                        .thenApply(created -> router.coordinatorOf(id)
                                .orElseThrow(() ->
                                        router.locator().notCoordinator(id).exception())));
    }

    /** @param expected see {@link TransactionCore#init} */
    public CompletableFuture<ProducerIdAndEpoch> init(
            String id, int timeoutMs, ProducerIdAndEpoch expected, CallContext caller) {
        return write(id, caller, reply -> coordinator.init(id, timeoutMs, expected, 0, caller.principal(), reply));
    }

    /** The caller has checked that the partitions exist at the revision, and that the client may write to them. */
    public CompletableFuture<Long> addPartitions(
            String id, ProducerIdAndEpoch producer, List<PartitionId> partitions, long revision, CallContext caller) {
        var request = new Enlistment(id, producer, Participants.ofPartitions(partitions), false);
        return write(id, caller, reply -> coordinator.add(request, revision, reply));
    }

    /** Needs READ on the group. Creates __consumer_offsets, without which the group's marker could not be written. */
    public CompletableFuture<Long> addGroup(String id, ProducerIdAndEpoch producer, String group, CallContext caller) {
        Optional<FlotillaError> invalid = GroupRequestValidation.group(group, true);
        if (invalid.isPresent()) {
            return CompletableFuture.failedFuture(invalid.get().exception());
        }
        var request = new Enlistment(id, producer, Participants.ofGroup(group), false);
        return authorizer.ifAllowed(
                caller,
                AclOperation.WRITE,
                Resource.transactionalId(id),
                () -> authorizer.ifAllowed(
                        caller,
                        AclOperation.READ,
                        Resource.group(group),
                        () -> offsetsTopic
                                .ensureExists()
                                .thenCompose(image -> write(
                                        id, caller, reply -> coordinator.add(request, image.revision(), reply)))));
    }

    public CompletableFuture<ProducerIdAndEpoch> end(TransactionCore.End request, CallContext caller) {
        return write(request.id(), caller, reply -> coordinator.end(request, reply));
    }

    /**
     * Aborts a producer's whole transaction, and fences it. Served by any broker; needs ALTER on the cluster. The
     * forwarded request has no transactional id, which is not allowed in the request of a client.
     */
    public CompletableFuture<?> abort(ProducerIdAndEpoch producer, CallContext caller) {
        int partition = TransactionalProducerIds.partitionOf(producer.id());
        var end = EndTransactionRequest.newBuilder()
                .setProducer(TransactionSerde.message("", producer))
                .build();
        return authorizer.ifAllowed(caller, AclOperation.ALTER, Resource.CLUSTER, () -> {
            if (!TransactionalProducerIds.contains(producer.id())
                    || router.locator()
                            .topic()
                            .flatMap(topic -> topic.partition(partition))
                            .isEmpty()) {
                return CompletableFuture.<ForwardTransactionResponse>failedFuture(FlotillaError.notApplied(
                                ErrorCode.INVALID_PRODUCER_ID_MAPPING,
                                "no transactional id has producer id " + producer.id())
                        .exception());
            }
            var request = ForwardTransactionRequest.newBuilder().setEnd(end).build();
            return authorizer.audit().change(caller, end, router.toShard(partition, request, Router.TIMEOUT_MS));
        });
    }

    /** Needs DESCRIBE on the id. */
    public CompletableFuture<TransactionalIdState> describe(String id, CallContext caller) {
        return submit(AclOperation.DESCRIBE, id, caller, reply -> coordinator.describe(id, reply));
    }

    /**
     * Lists the ids that this broker coordinates, without checking ACLs. If a shard cannot respond, fails with
     * COORDINATOR_LOAD_IN_PROGRESS, the only error on which Kafka's clients retry.
     */
    public CompletableFuture<List<TransactionalIdState>> list() {
        return CallbackFuture.of(reply -> coordinator.list((states, errors) -> {
            if (errors.isEmpty()) {
                reply.onResult(states);
            } else {
                reply.onFailure(FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, errors.get(0).message()));
            }
        }));
    }

    /** Compiles an RE2 pattern for whole ids. Throws a FlotillaException beyond the limits of a subscription's. */
    public static Predicate<String> idFilter(String regex) {
        GroupRequestValidation.regex(regex).ifPresent(error -> {
            throw error.exception();
        });
        return Pattern.compile(regex)::matches;
    }

    private <R> CompletableFuture<R> write(String id, CallContext caller, Consumer<ResultCallback<R>> request) {
        return submit(AclOperation.WRITE, id, caller, request);
    }

    private <R> CompletableFuture<R> submit(
            AclOperation operation, String id, CallContext caller, Consumer<ResultCallback<R>> request) {
        return authorizer.ifAllowed(
                caller,
                operation,
                Resource.transactionalId(id),
                () -> TransactionErrors.checkFeatureLevel(router.locator().featureLevel())
                        .or(() -> TransactionErrors.checkId(id))
                        .map(error -> CompletableFuture.<R>failedFuture(error.exception()))
                        .orElseGet(() -> CallbackFuture.of(request)));
    }
}
