package io.flotilla.kafka.api.handler;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.LargeResponses;
import io.flotilla.kafka.protocol.EncodedResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** Keeps the response to one request off the event loop if it describes many partitions. Thread-safe. */
public record ResponseEncoder(LargeResponses large, CallMemory memory, short version) {
    /** Builds and serializes the response in its turn. Cancel the result to stop waiting. */
    public CompletableFuture<ApiMessage> submit(int partitions, Supplier<? extends ApiMessage> builder) {
        return large.submit(partitions, () -> encode(partitions, builder.get()));
    }

    /** Serializes a large response on the calling thread. */
    public ApiMessage encode(int partitions, ApiMessage response) {
        if (!LargeResponses.isLarge(partitions)) {
            return response;
        }
        EncodedResponse encoded =
                response instanceof EncodedResponse shared ? shared : EncodedResponse.of(response, version);
        memory.charge(encoded.sizeBytes());
        return encoded;
    }

    /** See {@link LargeResponses#share}. */
    public ApiMessage share(Object key, Supplier<ApiMessage> builder) {
        return large.share(
                List.of(version, key), EncodedResponse.class, () -> EncodedResponse.of(builder.get(), version));
    }
}
