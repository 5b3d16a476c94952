package io.flotilla.mirror.fetch;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What the fetchers of all mirrors share.
 *
 * @param loop owns all their state
 * @param converters validate and convert fetched batches
 * @param memory holds each response until its batches are in the logs
 */
public record FetcherPorts(
        Sources sources,
        MirrorLogs logs,
        ControllerForwarder controller,
        Supplier<MetadataImage> image,
        ControlLoop loop,
        Executor converters,
        MemoryPool memory,
        Clock clock) {
    /** Runs one of the callbacks on the loop. */
    <T> void whenDone(CompletionStage<T> stage, Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
        var unused = stage.whenComplete((value, failure) -> loop.execute(() -> {
            if (failure == null) {
                onSuccess.accept(value);
            } else {
                onFailure.accept(failure);
            }
        }));
    }
}
