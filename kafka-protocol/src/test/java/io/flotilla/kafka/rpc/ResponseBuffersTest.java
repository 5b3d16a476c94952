package io.flotilla.kafka.rpc;

import static io.flotilla.kafka.rpc.ResponseBuffers.BUFFER_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ResponseBuffersTest {
    @AutoClose
    private final ResponseBuffers buffers = new ResponseBuffers(4L * BUFFER_BYTES);

    @Test
    void buffersAreFreedAfterAWholePeriodWithoutUse() {
        allocate(3).forEach(ByteBuf::release);
        buffers.freeUnused();
        assertThat(buffers.idleBytes()).isEqualTo(3L * BUFFER_BYTES);

        allocate(1).forEach(ByteBuf::release);
        buffers.freeUnused();
        assertThat(buffers.idleBytes()).isEqualTo(BUFFER_BYTES);

        buffers.freeUnused();
        assertThat(buffers.idleBytes()).isZero();
    }

    @Test
    void aTrimmedPoolFillsAgainUpToItsLimit() {
        allocate(6).forEach(ByteBuf::release);
        buffers.trim(2L * BUFFER_BYTES - 1);
        assertThat(buffers.idleBytes()).isEqualTo(BUFFER_BYTES);

        allocate(6).forEach(ByteBuf::release);
        assertThat(buffers.idleBytes()).isEqualTo(4L * BUFFER_BYTES);
    }

    @Test
    void aBufferInUseOutlivesThePool() {
        List<ByteBuf> two = allocate(2);
        two.get(0).release();
        two.get(1).writeLong(7);

        buffers.close();

        assertThat(two.get(1).readLong()).isEqualTo(7);
        two.get(1).release();
        assertThat(buffers.idleBytes()).isZero();
    }

    private List<ByteBuf> allocate(int count) {
        return Stream.generate(() -> buffers.allocate(ByteBufAllocator.DEFAULT, BUFFER_BYTES))
                .limit(count)
                .toList();
    }
}
