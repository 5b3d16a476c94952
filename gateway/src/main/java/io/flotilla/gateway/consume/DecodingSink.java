package io.flotilla.gateway.consume;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.error.FlotillaError;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Parses responses for a receiver in this process. An {@link EncodedRecord} stays encoded. */
record DecodingSink<R extends MessageLite>(ResponseSink<R> target, Parser<R> parser)
        implements ResponseSink<RecordsResponse<R>> {
    @Override
    public void send(RecordsResponse<R> response) {
        target.send(response.hasSerializedRecords() ? parse(response) : response.fields());
    }

    private R parse(RecordsResponse<R> response) {
        try (InputStream bytes = response.serialize()) {
            return parser.parseFrom(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public boolean isReady() {
        return target.isReady();
    }

    @Override
    public void onSkipped(long bytes) {
        target.onSkipped(bytes);
    }

    @Override
    public void complete() {
        target.complete();
    }

    @Override
    public void fail(FlotillaError error) {
        target.fail(error);
    }

    @Override
    public @Nullable Executor eventLoop() {
        return target.eventLoop();
    }

    @Override
    public CallMemory memory() {
        return target.memory();
    }
}
