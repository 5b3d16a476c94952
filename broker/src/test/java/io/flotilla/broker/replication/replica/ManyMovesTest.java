package io.flotilla.broker.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Several logs that move to the second directory of a broker at the same time. */
class ManyMovesTest {
    private static final int PARTITIONS = 5;
    private static final int CHUNK_BYTES = 1 << 20;

    private final MovingReplicas broker = new MovingReplicas(PARTITIONS);

    private void produceToEach(int batches, int bytes) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (int i = 0; i < batches; i++) {
                assertThat(broker.produce(partition, bytes)).hasSize(1);
            }
        }
    }

    private void moveAll() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(broker.move(partition, "/data/2")).isEmpty();
        }
    }

    private long moved() {
        return broker.node.directories.get(1).logs().size();
    }

    @Test
    void onlyOneLogIsPausedAtATimeAndOtherCopiesWaitForIt() {
        produceToEach(4, 900_000);
        moveAll();
        for (int i = 0; i < 10 * PARTITIONS && moved() < PARTITIONS; i++) {
            broker.rounds(1);
            produceToEach(1, 10);
        }
        assertThat(moved()).isEqualTo(PARTITIONS);
        assertThat(broker.concurrentPausesMax()).isOne();
        assertThat(broker.writtenDuringPauseMax()).isLessThanOrEqualTo(CHUNK_BYTES);
    }

    @Test
    void movesShareTheThrottle() {
        produceToEach(50, 1_000);
        broker.limit(5_000);
        moveAll();
        broker.rounds(150);
        assertThat(broker.copies())
                .hasSize(PARTITIONS)
                .allSatisfy(copy -> assertThat(copy.offsetLag())
                        .as("of 50; 75 KB in 15 s for all")
                        .isLessThanOrEqualTo(40));
    }

    @Test
    void stopInterruptsTheCurrentRoundAndARestartResumesTheMoves() {
        produceToEach(4, 900_000);
        moveAll();
        broker.rounds(PARTITIONS); // checks every future log for divergence, but copies nothing yet
        long[] written = {0};
        broker.afterWrites = () -> {
            written[0]++;
            broker.node.moves.stop();
        };
        long before = moved();
        broker.rounds(5);
        assertThat(written[0]).isOne();
        assertThat(moved()).isEqualTo(before).isLessThan(PARTITIONS);
        produceToEach(1, 10);

        broker.afterWrites = () -> {};
        broker.restart();
        broker.rounds(10 * PARTITIONS);
        assertThat(moved()).isEqualTo(PARTITIONS);
    }
}
