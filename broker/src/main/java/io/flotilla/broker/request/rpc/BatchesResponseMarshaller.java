package io.flotilla.broker.request.rpc;

import io.flotilla.model.wire.OutgoingMarshaller;
import io.flotilla.model.wire.SplicedMessage;
import java.io.InputStream;

/** Copies a response's batches from the segment file into the outgoing frames. Thread-safe. */
public final class BatchesResponseMarshaller extends OutgoingMarshaller<BatchesResponse> {
    @Override
    public InputStream stream(BatchesResponse response) {
        return new SplicedMessage(response.fields().toByteArray(), response.batches());
    }
}
