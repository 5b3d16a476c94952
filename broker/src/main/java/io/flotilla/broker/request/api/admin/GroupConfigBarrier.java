package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AwaitRevisionRequest;
import io.flotilla.proto.internal.v1.AwaitRevisionResponse;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterConfigsResult;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Delays the response to a change of group configs until every unfenced broker has applied it, so that a new filter or
 * a pause holds for all records that are written afterwards. A fenced broker applies a later revision before it leads a
 * partition again. Thread-safe; never blocks.
 */
record GroupConfigBarrier(
        int self,
        PeerMethod<AwaitRevisionRequest, AwaitRevisionResponse> peers,
        RevisionWaiter revisions,
        Supplier<MetadataImage> image,
        ControlLoop loop) {
    /** How soon a failed call is repeated, and a broker's fencing is noticed. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A broker that lags responds after 2 s. */
    private static final long CALL_TIMEOUT_MS = 5_000;

    /** Shortly before the caller's deadline, gives each altered group an error that says that its change is stored. */
    CompletableFuture<AlterConfigsResponse> await(
            AlterConfigsRequest request, AlterConfigsResponse response, CallContext caller) {
        if (request.getValidateOnly()
                || response.getResultsList().stream().noneMatch(GroupConfigBarrier::isAlteredGroup)
                || image.get().featureLevel() < FeatureRange.BOUND_QUEUES
                || caller.principal().equals(CallContext.INTERNAL)) { // a mirror's groups have no consumers yet
            return CompletableFuture.completedFuture(response);
        }
        var wait = new Wait(response);
        loop.execute(() -> wait.start(caller));
        return wait.result;
    }

    private static boolean isAlteredGroup(AlterConfigsResult result) {
        return result.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP && !result.hasError();
    }

    /** Confined to the loop. */
    private final class Wait {
        final CompletableFuture<AlterConfigsResponse> result = new CompletableFuture<>();
        private final AlterConfigsResponse response;
        private final SortedSet<Integer> unconfirmed = new TreeSet<>();
        private final Map<Integer, CompletableFuture<AwaitRevisionResponse>> calls = new TreeMap<>();
        private ControlLoop.Timer deadline = ControlLoop.Timer.NONE;
        private ControlLoop.Timer nextTick = ControlLoop.Timer.NONE;

        Wait(AlterConfigsResponse response) {
            this.response = response;
        }

        /** This broker comes first, because only an image of that revision names all brokers that were unfenced. */
        void start(CallContext caller) {
            unconfirmed.add(self);
            deadline = loop.after(revisions.timeoutNanos(caller), () -> finish(notInForce()));
            var unused = revisions.await(response.getRevision(), caller).thenAcceptAsync(this::onApplied, loop);
        }

        private void onApplied(MetadataImage applied) {
            applied.brokers().all().stream()
                    .filter(broker -> !broker.fenced())
                    .map(BrokerRegistration::brokerId)
                    .forEach(unconfirmed::add);
            unconfirmed.remove(self);
            tick();
        }

        private void tick() {
            MetadataImage now = image.get();
            if (now.revision() >= response.getRevision()) {
                unconfirmed.removeIf(id ->
                        now.brokers().broker(id).map(BrokerRegistration::fenced).orElse(true));
            }
            if (unconfirmed.isEmpty()) {
                finish(response);
            } else if (!result.isDone()) {
                nextTick = loop.after(TICK_NANOS, this::tick);
                unconfirmed.stream()
                        .filter(id -> !calls.containsKey(id))
                        .toList()
                        .forEach(this::ask);
            }
        }

        private void ask(int broker) {
            var request = AwaitRevisionRequest.newBuilder().setRevision(response.getRevision());
            CompletableFuture<AwaitRevisionResponse> call = peers.call(broker, request.build(), CALL_TIMEOUT_MS);
            calls.put(broker, call);
            var unused = call.whenCompleteAsync(
                    (answer, failure) -> {
                        calls.remove(broker);
                        if (failure == null && answer.getAppliedRevision() >= response.getRevision()) {
                            unconfirmed.remove(broker);
                        }
                        if (unconfirmed.isEmpty()) {
                            finish(response);
                        }
                    },
                    loop);
        }

        private void finish(AlterConfigsResponse outcome) {
            deadline.cancel();
            nextTick.cancel();
            result.complete(outcome);
            List.copyOf(calls.values()).forEach(call -> call.cancel(false));
        }

        private AlterConfigsResponse notInForce() {
            FlotillaError error = FlotillaError.unknown(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "the change is stored, but not yet in force everywhere: brokers " + unconfirmed
                            + " have not confirmed metadata revision " + response.getRevision()
                            + "; repeat the request to wait for them");
            AlterConfigsResponse.Builder failed = response.toBuilder();
            failed.getResultsBuilderList().stream()
                    .filter(each -> isAlteredGroup(each.build()))
                    .forEach(each -> each.setError(Errors.toMessage(error)));
            return failed.build();
        }
    }
}
