package io.flotilla.sim.run;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.sim.run.QueueFixture.LETTERS;
import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static io.flotilla.sim.run.QueueFixture.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.sim.net.Links;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two brokers cannot reach each other. Both reach the third, which is the controller, and keep their partitions. */
class FailedLinkTest {
    private final QueueFixture queue = new QueueFixture();
    private final Links links = queue.cluster.env().network().links();
    private final int controller = queue.cluster.leader().orElseThrow();
    private final int leader = controller % 3 + 1;
    private final int unreachable = leader % 3 + 1;

    @BeforeEach
    void createQueue() {
        queue.useBroker(controller - 1);
        queue.create();
        place(QUEUE, leader, controller, unreachable);
    }

    /** After an idle period, the coordinator's next request is a read, which the unreachable replica cannot confirm. */
    @ParameterizedTest
    @ValueSource(ints = {0, 8})
    void jobsAreDoneWhileTheLeaderCannotReachTheCoordinator(int idleSeconds) {
        place(InternalTopics.CONSUMER_OFFSETS, unreachable, controller, leader);
        assertJobIsDone("before");

        cutLink();
        long cutNanos = queue.world.nowNanos();
        queue.run(Duration.ofSeconds(idleSeconds));
        assertJobIsDone("during");
        assertThat(Duration.ofNanos(queue.world.nowNanos() - cutNanos)).isLessThan(Duration.ofSeconds(15));
        assertThat(leaderOf(QUEUE)).isEqualTo(leader);
        assertThat(leaderOf(InternalTopics.CONSUMER_OFFSETS)).isEqualTo(unreachable);

        links.heal();
        queue.run(Duration.ofSeconds(20));
        queue.cluster.machines().get(controller - 1).kill();
        queue.run(Duration.ofSeconds(5));
        queue.useBroker(leader - 1);
        assertJobIsDone("after");
    }

    @Test
    void deadLettersReachTheirLeader() {
        place(InternalTopics.CONSUMER_OFFSETS, controller, leader, unreachable);
        place(LETTERS, unreachable, controller, leader);
        cutLink();

        queue.publish(job("bad"));
        assertThat(queue.work(ACKNOWLEDGE_TYPE_REJECT)).containsExactly("bad");
        queue.run(Duration.ofSeconds(20));

        assertThat(queue.describe().getDeadLetters()).isEqualTo(1);
        assertThat(queue.describe().getDepth()).isZero();
    }

    @Test
    void transactionsCommitWhileTheLeaderCannotReachTheCoordinator() {
        transact(0);
        place(InternalTopics.TRANSACTION_STATE, unreachable, controller, leader);
        cutLink();

        transact(1);
        transact(2); // begins only after the markers of the previous one

        assertThat(leaderOf(QUEUE)).isEqualTo(leader);
        assertThat(leaderOf(InternalTopics.TRANSACTION_STATE)).isEqualTo(unreachable);
    }

    private void transact(long sequence) {
        var request = TransactRequest.newBuilder().setTransactionalId("writer").setSequence(sequence);
        request.addTopicsBuilder().setTopic(QUEUE).addRecords(job("job" + sequence));
        assertThat(queue.errorOf(StreamServiceGrpc.getTransactMethod(), request.build()))
                .isEmpty();
    }

    private void assertJobIsDone(String value) {
        queue.publish(job(value));
        assertThat(queue.work(ACKNOWLEDGE_TYPE_ACCEPT)).containsExactly(value);
    }

    private void cutLink() {
        links.cut(leader, unreachable);
        links.cut(unreachable, leader);
    }

    private void place(String topic, Integer... replicas) {
        queue.operator.reassign(topic, 0, List.of(replicas));
        queue.run(Duration.ofSeconds(1));
        queue.operator.electPreferred();
        queue.run(Duration.ofSeconds(1));
        assertThat(leaderOf(topic)).isEqualTo(replicas[0]);
    }

    private int leaderOf(String topic) {
        return queue.topic(topic).orElseThrow().partitions().get(0).leader();
    }
}
