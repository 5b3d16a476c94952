package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Each fetch stays in flight. The streams share a pool of 32 MiB. */
class BudgetedFetchTransportTest implements FetchTransport, FetchTransport.StreamListener {
    private static final Endpoint SELF = new Endpoint("localhost", 1);
    private static final Endpoint DISTANT = new Endpoint("localhost", 2);

    private final Clock clock = new SystemClock();
    private final ConsumeMemory memory = ConsumeMemory.of(new MemoryBudget(256 << 20, 10_000, clock));
    private final List<Integer> sentSizes = new ArrayList<>();
    private final List<Long> announced = new ArrayList<>();

    @Test
    void onlyFetchesFromOtherBrokersGrow() {
        fetch(SELF);
        fetch(DISTANT);
        assertThat(sentSizes).containsExactly(1 << 20, BudgetedFetchTransport.distantFetchBytes(memory));
    }

    @Test
    void grownFetchesLeaveMemoryToOtherStreams() {
        for (int i = 0; i < 8; i++) {
            fetch(i < 4 ? DISTANT : SELF);
        }
        assertThat(sentSizes).hasSize(8);
        assertThat(sentSizes.subList(0, 2)).allMatch(bytes -> bytes > 12 << 20);
    }

    @Test
    void streamPipelinesOneFetchOfHalfTheSize() {
        fetch(DISTANT, 3);
        int largest = BudgetedFetchTransport.distantFetchBytes(memory);
        assertThat(sentSizes).containsExactly(largest, largest / 2);
        assertThat(announced).containsExactly(1L, 2L);
    }

    private void fetch(Endpoint leader) {
        fetch(leader, 1);
    }

    /** Sends the fetches on a new stream. */
    private void fetch(Endpoint leader, int count) {
        var transport = new BudgetedFetchTransport(this, SELF, memory, clock, () -> {}, Runnable::run);
        var where = new Location(new TopicId(new UUID(0, 1)), 0, new BrokerNode(1, leader, "", false), 0);
        int bytes = BudgetedFetchTransport.distantFetchBytes(memory);
        FetchStream stream = transport.open(leader, this);
        for (int id = 0; id <= count; id++) { // the first is always a small poll
            stream.send(new FetchCommand(id, where, 0, bytes, new MaxWait(1, 0), MESSAGE_BYTES_MAX, "", false));
            transport.advance(clock.nanos(), true, 0);
        }
    }

    @Override
    public FetchStream open(Endpoint broker, StreamListener listener) {
        return new FetchStream() {
            @Override
            public void send(FetchCommand command) {
                if (command.correlationId() == 0) {
                    listener.onResponse(new FetchResult(0, ByteBuffer.allocate(0), 0, null));
                } else {
                    sentSizes.add(command.bytesMax());
                }
                if (command.announceNextOffset()) {
                    listener.onNextOffset(command.correlationId(), 1);
                }
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs) {}

    @Override
    public void endOfEpoch(Location where, int epoch, long timeoutMs, EpochListener listener) {}

    @Override
    public void onNextOffset(long correlationId, long nextOffset) {
        announced.add(correlationId);
    }

    @Override
    public void onResponse(FetchResult response) {}

    @Override
    public void broken(FlotillaError error) {}
}
