package io.flotilla.broker.request.network;

import static io.flotilla.broker.request.network.RequestReader.PREFIX_BYTES;

import io.netty.buffer.ByteBuf;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Small requests of one stream that arrived together, and pass gRPC and the memory budget as one message. Only a
 * service that has called {@link CallControl#joinRequests} gets them. Confined to the event loop.
 */
public final class JoinedRequests extends InputStream {
    private static final int REQUESTS_MAX = 64;
    private static final int BYTES_MAX = 16 << 10;

    /** A request of this size reserves no overhead when it is admitted alone either. */
    private static final int REQUEST_BYTES_MAX = MemoryBudget.GUARANTEED_BYTES / 2;

    private final int count;
    private final int wireBytes;
    private final List<byte[]> requests;

    private JoinedRequests(int count, int wireBytes) {
        this.count = count;
        this.wireBytes = wireBytes;
        this.requests = new ArrayList<>(count);
    }

    /**
     * Measures the whole, uncompressed messages with which the data starts. Returns null if there are fewer than two.
     */
    static @Nullable JoinedRequests find(ByteBuf data) {
        int at = data.readerIndex();
        int limit = at + Math.min(data.readableBytes(), BYTES_MAX);
        int count = 0;
        for (; count < REQUESTS_MAX && at + PREFIX_BYTES <= limit && data.getByte(at) == 0; count++) {
            long end = data.getUnsignedInt(at + 1) + at + PREFIX_BYTES;
            if (end > Math.min(limit, at + REQUEST_BYTES_MAX)) {
                break;
            }
            at = (int) end;
        }
        return count < 2 ? null : new JoinedRequests(count, at - data.readerIndex());
    }

    int count() {
        return count;
    }

    int wireBytes() {
        return wireBytes;
    }

    /** Consumes the messages that {@link #find} measured. */
    void readFrom(ByteBuf data) {
        for (int i = 0; i < count; i++) {
            byte[] request = new byte[data.skipBytes(1).readInt()];
            data.readBytes(request);
            requests.add(request);
        }
    }

    /** The serialized requests, in order. The caller owns the arrays. */
    public List<byte[]> requests() {
        return requests;
    }

    /** The total size of the requests, which is what quotas count. */
    @Override
    public int available() {
        return wireBytes - count * PREFIX_BYTES;
    }

    @Override
    public int read() {
        throw new UnsupportedOperationException("joined requests must be parsed one by one");
    }
}
