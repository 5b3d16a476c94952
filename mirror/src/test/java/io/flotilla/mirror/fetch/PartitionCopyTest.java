package io.flotilla.mirror.fetch;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.time.SystemClock;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class PartitionCopyTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();

    private final ControlLoop loop = new ControlLoop() {
        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public Timer after(long delayNanos, Runnable task) {
            return Timer.NONE;
        }
    };

    @Test
    void nothingIsAppendedBeforeTheTailIsCompared() {
        var ports = new FetcherPorts(
                null, null, null, () -> MetadataImage.EMPTY, loop, Runnable::run, null, new SystemClock());
        var owner = new MirrorFetcher(ports, new Mirror("dr", "source", Mirror.Settings.DEFAULT, false));
        TopicImage topic = TopicImage.empty("orders", new TopicId(new UUID(1, 1)))
                .withPartition(0, new PartitionState(List.of(), List.of(), List.of(), 1, 1, 1, -1, PartitionPlan.NONE))
                .withMirror(Optional.of(TopicMirror.created("dr", Optional.empty(), 0)));
        var fetched = new PartitionData()
                .setRecords(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[1])));

        var unused = new PartitionCopy(owner, ports, topic, 0).onFetched(fetched, true);

        assertThatThrownBy(tasks.remove()::run)
                .isInstanceOf(InvariantBroken.class)
                .hasMessage("orders-0 appends the source's offset 0 at offset -1, in phase LOAD");
    }
}
