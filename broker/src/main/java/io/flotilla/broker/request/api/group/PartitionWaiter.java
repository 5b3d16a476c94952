package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Delays an offset fetch for a partition that this broker has not learned of yet. A consumer that assigns partitions
 * itself may know of one first, and would reset its position just before the coordinator commits offset 0. Thread-safe.
 *
 * @param image the metadata that the coordinator has been given
 * @param controllerRevision negative if no controller responds
 */
public record PartitionWaiter(
        Supplier<MetadataImage> image, Supplier<CompletableFuture<Long>> controllerRevision, RevisionWaiter revisions) {

    /** Completes once each partition is known, or known not to exist. Otherwise fails with a retriable error. */
    CompletableFuture<Void> await(List<NamedPartitions> wanted, CallContext caller) {
        if (allExist(wanted)) {
            return CompletableFuture.completedFuture(null);
        }
        return controllerRevision
                .get()
                .thenCompose(revision -> revisions
                        .awaitBestEffort(revision, caller)
                        .thenAccept(unused -> requireCurrent(wanted, revision)));
    }

    private void requireCurrent(List<NamedPartitions> wanted, long revision) {
        if ((revision < 0 || image.get().revision() < revision) && !allExist(wanted)) {
            throw FlotillaError.notApplied(
                            ErrorCode.COORDINATOR_NOT_AVAILABLE,
                            "the coordinator does not know all of the partitions, and its metadata may be stale; retry")
                    .exception();
        }
    }

    private boolean allExist(List<NamedPartitions> wanted) {
        var topics = image.get().topics();
        return wanted.stream()
                .allMatch(named -> named.topic()
                        .id()
                        .map(topics::withId)
                        .orElseGet(() -> topics.named(named.topic().name()))
                        .filter(topic -> named.partitions().stream()
                                .allMatch(number -> number < topic.partitions().size()))
                        .isPresent());
    }
}
