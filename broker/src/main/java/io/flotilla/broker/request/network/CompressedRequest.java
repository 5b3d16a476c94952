package io.flotilla.broker.request.network;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.KnownLength;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Collects and decompresses one request, in reserved memory. Only decompression reveals the size, so the first pass has
 * room for a typical ratio and merely counts any further bytes. A larger request then waits for its memory, and takes a
 * second pass. Called on the event loop; its {@link RequestReader} takes the reservation or calls {@link #abort}.
 *
 * <p>A request within {@link MemoryBudget#GUARANTEED_BYTES} waits for no more memory than it would uncompressed. So a
 * body of that size is charged instead of reserved, and if memory is short its first pass only counts.
 */
final class CompressedRequest {
    private static final int TYPICAL_RATIO = 8;

    /** Up to this size, a first pass costs less than a thread hand-off. */
    private static final int ON_LOOP_BYTES_MAX = 16 << 10;

    private static final int COUNTING_BUFFER_BYTES = 16 << 10;
    private static final byte[] NO_BYTES = {};

    private final ClientConnection connection;
    private final CallMemory account;
    private final MessageEncoding encoding;
    private final int length;

    /** The length, or 0 if the body is charged. */
    private final int reservedBodyBytes;

    private final IntUnaryOperator memoryForSize;
    private final Runnable resume;

    private MemoryBudget.Reservation reservation;

    /** Replaces {@link #reservation} once it is granted. */
    private MemoryBudget.@Nullable Reservation larger;

    private byte[] body = NO_BYTES;
    private int receivedBytes;

    /** The latest pass on another thread. Until it is done, it owns the next three fields. */
    private @Nullable CompletableFuture<?> pass;

    private int capacity;
    private int size;
    private byte[] output = NO_BYTES;

    private volatile boolean aborted;

    /**
     * @param length of the compressed message
     * @param memoryForSize the memory that an uncompressed request of a given size reserves
     * @param resume called on any thread after a wait
     */
    CompressedRequest(
            ClientConnection connection,
            CallMemory account,
            MessageEncoding encoding,
            int length,
            IntUnaryOperator memoryForSize,
            Runnable resume) {
        this.connection = connection;
        this.account = account;
        this.encoding = encoding;
        this.length = length;
        this.reservedBodyBytes = length <= MemoryBudget.GUARANTEED_BYTES ? 0 : length;
        this.memoryForSize = memoryForSize;
        this.resume = resume;
        this.capacity = (int)
                Math.min((long) length * TYPICAL_RATIO, connection.transport().messageBytesMax());
        this.reservation = connection.memory().reserve(reservedBodyBytes + memoryForSize.applyAsInt(capacity), resume);
        if (reservedBodyBytes == 0 && !reservation.isGranted()) {
            reservation.release();
            capacity = 0;
            reservation = connection.memory().reserve(memoryForSize.applyAsInt(0), resume);
        }
    }

    MemoryBudget.Reservation reservation() {
        return reservation;
    }

    /** The reservation must be granted. */
    void append(ByteBuf data) {
        if (body.length < length) {
            account.charge(length - reservedBodyBytes);
            body = new byte[length];
        }
        data.getBytes(data.readerIndex(), body, receivedBytes, data.readableBytes());
        receivedBytes += data.readableBytes();
    }

    /**
     * Continues to decompress the complete body. Returns null if it has to wait, and throws a FlotillaException if the
     * request is corrupt or too large.
     */
    @Nullable
    ByteArrayInputStream poll() {
        if (pass == null) {
            if (capacity <= ON_LOOP_BYTES_MAX) {
                decompress(capacity);
                if (size <= capacity) {
                    return finish();
                }
            }
            startPass();
        } else if (pass.isDone()) {
            checkResult(pass);
            if (size <= capacity) {
                return finish();
            }
            retryWithMoreMemory();
        }
        return null;
    }

    private ByteArrayInputStream finish() {
        account.release(length - reservedBodyBytes);
        return new Decompressed(output, size);
    }

    private void checkResult(CompletableFuture<?> done) {
        try {
            done.join();
        } catch (CompletionException e) {
            throw StatusErrors.ofFailure(e).exception();
        }
        int limit = connection.transport().messageBytesMax();
        if (size > limit) {
            throw FlotillaError.notApplied(
                            ErrorCode.MESSAGE_TOO_LARGE,
                            "the request of " + length + " bytes decompresses to more than the limit of " + limit
                                    + "; send smaller batches, or fewer per request")
                    .exception();
        }
    }

    private void retryWithMoreMemory() {
        if (larger == null) {
            output = NO_BYTES;
            reservation.shrink(reservedBodyBytes);
            larger = reservation.successor(reservedBodyBytes + memoryForSize.applyAsInt(size));
        }
        if (larger.isGranted()) {
            reservation.release();
            reservation = larger;
            larger = null;
            capacity = size;
            startPass();
        }
    }

    private void startPass() {
        pass = connection
                .decompression()
                .submit(() -> decompress(connection.transport().messageBytesMax()));
        var unused = pass.whenComplete((done, failure) -> resume.run());
    }

    /** Fills the output, and counts further bytes until the size exceeds the limit. */
    private void decompress(int limit) {
        if (aborted || length == 0) {
            return;
        }
        output = new byte[capacity];
        try (InputStream input = encoding.decompress(new ByteArrayInputStream(body))) {
            size = input.readNBytes(output, 0, capacity);
            if (input.read() >= 0 && ++size <= limit) {
                byte[] discarded = new byte[COUNTING_BUFFER_BYTES];
                for (int bytes = 0; bytes >= 0 && size <= limit; bytes = input.read(discarded)) {
                    size += bytes;
                }
            }
        } catch (IOException e) {
            throw corrupt(e.getMessage() == null ? "it ends too early" : e.getMessage());
        } catch (StackOverflowError e) { // GZIPInputStream recurses for each empty member
            throw corrupt("it has too many members");
        }
    }

    private FlotillaException corrupt(String reason) {
        return FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        "the request of " + length + " bytes is not valid " + encoding.getMessageEncoding() + ": "
                                + reason + "; check that grpc-encoding names the client's compression")
                .exception();
    }

    /** Releases the reservation as soon as no pass uses it. A charge ends with the stream. */
    void abort() {
        aborted = true;
        if (larger != null) {
            larger.release();
        }
        if (pass == null) {
            reservation.release();
        } else {
            var unused = pass.whenComplete((done, failure) -> reservation.release());
        }
    }

    private static final class Decompressed extends ByteArrayInputStream implements KnownLength {
        Decompressed(byte[] bytes, int size) {
            super(bytes, 0, size);
        }
    }
}
