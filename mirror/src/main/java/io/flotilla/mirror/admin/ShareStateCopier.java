package io.flotilla.mirror.admin;

import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Progress;
import io.flotilla.mirror.compare.ShareGroupComparison;
import io.flotilla.mirror.compare.ShareGroupComparison.Change;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.internal.v1.ImportShareState;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.ShareSlice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Copies the state of one share group's records from a Flotilla source, one slice at a time. */
record ShareStateCopier(Pass pass, ShareGroupComparison comparison, String group) {
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(20, 200);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The heads in the source; empty unless both clusters can copy states. */
    CompletableFuture<Optional<ExportedShareState>> readHeads() {
        return isEnabled(pass) ? readSource(export()) : CompletableFuture.completedFuture(Optional.empty());
    }

    static boolean isEnabled(Pass pass) {
        return pass.local().image().featureLevel() >= FeatureRange.MIRRORED_SHARE_STATE;
    }

    CompletableFuture<ExportedShareState> readHere() {
        return call(ShareRequest.newBuilder().setExportState(export())).thenApply(ShareResponse::getExported);
    }

    /** Compares again if another pass copies the group at the same time, as a promotion's does. */
    CompletableFuture<Void> copy(ExportedShareState source) {
        return retry(
                ErrorCode.FENCED_STATE_EPOCH,
                () -> readHere().thenCompose(here -> {
                    List<Change> changes = comparison.compareStates(group, here, source);
                    if (!pass.mode().applies()) {
                        return AsyncTask.done();
                    }
                    return AsyncTask.forEach(changes, change -> copyFrom(change, 0, change.previous()))
                            .thenCompose(done -> AsyncTask.forEach(
                                    comparison.compareRedrives(here, source),
                                    position -> store(ImportShareState.newBuilder()
                                                    .setRedriven(position))
                                            .thenAccept(head -> {})));
                }));
    }

    private CompletableFuture<Void> copyFrom(Change change, long offset, ShareHead previous) {
        return readSource(export().setFrom(change.source().toBuilder().setOffset(offset)))
                .thenCompose(response -> {
                    ExportedShareState state = response.orElseThrow(
                            () -> SourceErrors.exception("the source no longer returns job states"));
                    ShareSlice slice =
                            state.getSlicesCount() == 0 ? ShareSlice.getDefaultInstance() : state.getSlices(0);
                    var request = ImportShareState.newBuilder()
                            .setSlice(slice.toBuilder()
                                    .setFrom(change.here().toBuilder().setOffset(offset)))
                            .setPrevious(previous)
                            .setEndOffset(change.end());
                    String deadLetters =
                            pass.local().image().shareGroupConfig(group).deadLetterTopic();
                    return awaitCopied(comparison.movedTo(group, deadLetters, change, slice.getHead()))
                            .thenCompose(done -> store(request.setLeaderEpoch(leaderEpoch(change))))
                            .thenCompose(head -> head.getOrigin().getPartial()
                                    ? copyFrom(change, slice.getEndOffset(), head)
                                    : AsyncTask.done());
                });
    }

    /** Never one from after the promotion, which would pass the coordinator's fence. */
    private int leaderEpoch(Change change) {
        return pass.local()
                .image()
                .topics()
                .withId(Ids.topic(change.here().getTopicId()))
                .filter(TopicImage::isMirrored)
                .flatMap(topic -> topic.partition(change.partition().number()))
                .orElseThrow(() -> SourceErrors.exception(change.partition() + " is no longer mirrored"))
                .leaderEpoch();
    }

    /** Waits for the records that the source has now. */
    private CompletableFuture<Void> awaitCopied(List<PartitionName> partitions) {
        return partitions.isEmpty()
                ? AsyncTask.done()
                : pass.source()
                        .logs(partitions)
                        .thenCompose(logs -> retry(ErrorCode.OFFSET_NOT_AVAILABLE, () -> requireCopied(logs)));
    }

    private CompletableFuture<Void> requireCopied(Map<PartitionName, Source.Log> source) {
        Progress known = comparison.groups().progress();
        if (source.entrySet().stream()
                .allMatch(log -> known.end(log.getKey()) >= log.getValue().stable())) {
            return AsyncTask.done();
        }
        return pass.local()
                .progress(pass.task(), pass.mirror(), false)
                .thenAccept(progress -> source.forEach((partition, log) -> {
                    if (progress.end(partition) < log.stable()) {
                        throw FlotillaError.notApplied(
                                        ErrorCode.OFFSET_NOT_AVAILABLE,
                                        "its state waits until " + partition
                                                + ", to which it has moved jobs, is copied up to offset "
                                                + log.stable())
                                .exception();
                    }
                }));
    }

    private CompletableFuture<Void> retry(ErrorCode retried, Supplier<CompletableFuture<Void>> step) {
        return retry(
                retried, step, new RetryState(new Backoff(BACKOFF), pass.task().nowNanos() + RETRY_NANOS));
    }

    private CompletableFuture<Void> retry(ErrorCode retried, Supplier<CompletableFuture<Void>> step, RetryState state) {
        return step.get().exceptionallyCompose(failure -> {
            FlotillaError error = StatusErrors.ofFailure(failure);
            state.onFailure(error);
            long nowNanos = pass.task().nowNanos();
            return error.code() == retried && state.hasTimeToRetry(nowNanos)
                    ? pass.task().delay(state.waitNanos(nowNanos)).thenCompose(due -> retry(retried, step, state))
                    : CompletableFuture.failedFuture(failure);
        });
    }

    private ExportShareState.Builder export() {
        return ExportShareState.newBuilder().setGroup(group);
    }

    private CompletableFuture<Optional<ExportedShareState>> readSource(ExportShareState.Builder request) {
        return pass.source().shareState(pass.mirror().sourceClusterId(), request.build());
    }

    private CompletableFuture<ShareHead> store(ImportShareState.Builder request) {
        return call(ShareRequest.newBuilder().setImportState(request)).thenApply(ShareResponse::getImported);
    }

    private CompletableFuture<ShareResponse> call(ShareRequest.Builder request) {
        return pass.task()
                .call(pass.local()
                        .shares()
                        .router()
                        .toCoordinator(group, request.setGroup(group).build()));
    }
}
