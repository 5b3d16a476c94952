package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.ShareProgress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Loads a share partition from its group's coordinator, and checks it against the local log. */
final class ShareStateLoader {

    private ShareStateLoader() {}

    /** @param logEnd the records that the last leader scanned from this offset on are not in the log */
    record Loaded(LoadedShareState state, long logEnd) {}

    /**
     * @param first the request that creates the state if there is none; null to fail then
     * @param sweeping creates the state even without a request, if the topic is retained for the group or the group has
     *     read it. It creates the group only for a retained topic and a group with a filter that is not a queue's
     */
    static CompletableFuture<Loaded> load(
            ShareContext context,
            ShareLogReader reader,
            ShareGroupConfig config,
            @Nullable AcquireParams first,
            boolean sweeping,
            long reservedBytes) {
        var request = LoadShareState.newBuilder()
                .setPartition(ShareGroups.message(context.id))
                .setReservedBytes(reservedBytes)
                .setPrincipal(first == null ? "" : first.principal())
                .setLeaderEpoch(context.leaderEpoch);
        boolean retained = isRetained(context);
        boolean filtered = !config.filter().isEmpty();
        boolean creates = first != null || (sweeping && (retained || filtered));
        if (first == null && creates) {
            request.setExistingGroup(!(retained && filtered && config.source().isEmpty()))
                    .setExistingTopic(!retained);
        }
        if (creates && config.offsetReset().isEmpty()) { // as in Kafka, Kafka's consumers start at the end by default
            request.setEarliestOffset(reader.log().logStart())
                    .setFromEarliest(first != null && (first.member() == null || filtered));
        }
        String offsetReset = retained ? "earliest" : config.offsetReset().isEmpty() ? "latest" : config.offsetReset();
        long nowMs = context.ports.clock().wallMs();
        return (!creates
                        ? ShareLogReader.async(context.ports.readers().cached(), () -> request)
                        : reader.initialOffset(context.ports.readers(), offsetReset, nowMs)
                                .thenApply(request::setInitialOffset))
                .thenCompose(load ->
                        context.ports.coordinator().apply(context.request().setLoad(load)))
                .thenCompose(response -> logEnd(
                                context, response.getLoaded().getHead().getProgress())
                        .thenApply(end -> new Loaded(response.getLoaded(), end)));
    }

    /** Such a group must not skip records, since retention would take them for finished. */
    private static boolean isRetained(ShareContext context) {
        return context.ports
                .image()
                .get()
                .topics()
                .withId(context.id.topic())
                .filter(topic -> Queues.retainingGroups(topic.configs()).contains(context.group))
                .isPresent();
    }

    /** After an unclean election, new records may already have taken the lost offsets. Their leader epoch shows it. */
    private static CompletableFuture<Long> logEnd(ShareContext context, ShareProgress progress) {
        var end = new CompletableFuture<Long>();
        Consumer<FlotillaError> onFailure = error -> end.completeExceptionally(error.exception());
        context.partition.findBounds(
                context.leaderEpoch,
                ResultCallback.of(
                        bounds -> {
                            if (!progress.hasScannedEpoch() || progress.getScannedEpoch() >= context.leaderEpoch) {
                                end.complete(bounds.logEnd());
                            } else {
                                context.partition.findEpochEnd(
                                        new EpochEndParams(
                                                context.leaderEpoch, progress.getScannedEpoch(), Long.MAX_VALUE),
                                        ResultCallback.of(
                                                found ->
                                                        end.complete(found.end().endOffset()),
                                                onFailure));
                            }
                        },
                        onFailure));
        return end;
    }
}
