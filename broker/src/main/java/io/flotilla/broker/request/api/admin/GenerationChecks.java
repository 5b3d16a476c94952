package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TieringRules;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.DescribeRemoteStorageResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The preconditions of requests that depend on the object store, which the controller cannot read. Thread-safe.
 *
 * @param store empty if this broker has no store
 */
record GenerationChecks(
        RevisionWaiter revisions, Supplier<MetadataImage> image, Clock clock, Optional<GenerationPorts> store) {
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    CompletableFuture<?> checkAdoption(CallContext caller) {
        return revisions.await(1, caller).thenCompose(loaded -> {
            List<String> inherited = loaded.remote().inherited();
            if (store.isEmpty() && !inherited.isEmpty()) {
                throw FlotillaError.notApplied(
                                ErrorCode.POLICY_VIOLATION,
                                "this broker needs remote.storage.uri to check that the earlier generations are unused")
                        .exception();
            }
            return store.map(GenerationPorts::requireUnused)
                    .orElse(none -> DONE)
                    .apply(inherited);
        });
    }

    CompletableFuture<DescribeRemoteStorageResponse> withBlockingPins(DescribeRemoteStorageResponse response) {
        return store.map(ports -> ports.blockingPins().apply(image.get()))
                .orElseGet(() -> CompletableFuture.completedFuture(List.of()))
                .handle((pins, failure) -> {
                    if (failure != null) {
                        throw FlotillaError.notApplied(
                                        ErrorCode.POLICY_VIOLATION,
                                        "cannot list the pins of the earlier generations: "
                                                + StatusErrors.unwrap(failure).getMessage())
                                .exception();
                    }
                    return response.toBuilder().addAllBlockingPins(pins).build();
                });
    }

    /** Waits for a generation if any of the configs enable tiering. Leaves time for the controller to refuse them. */
    CompletableFuture<?> awaitIfTiered(Stream<Map<String, String>> configs, CallContext caller) {
        if (store.isEmpty() || configs.noneMatch(TieringRules::isEnabled)) {
            return DONE;
        }
        long nowNanos = clock.nanos();
        long leftNanos = caller.until(nowNanos + 2 * WAIT_NANOS).deadlineNanos() - nowNanos;
        return awaitGeneration(image.get(), caller.until(nowNanos + leftNanos / 2))
                .handle((begun, timeout) -> true);
    }

    private CompletableFuture<?> awaitGeneration(MetadataImage seen, CallContext caller) {
        boolean unsupported = seen.revision() > 0 && seen.featureLevel() < FeatureRange.REMOTE_STORAGE;
        return unsupported || !seen.remote().current().isEmpty()
                ? DONE
                : revisions.await(seen.revision() + 1, caller).thenCompose(next -> awaitGeneration(next, caller));
    }
}
