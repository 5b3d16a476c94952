package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataPrefixTest {
    private final FakeCluster cluster = new FakeCluster();
    private final MetadataPrefix predicate = new MetadataPrefix();

    private void verify() {
        predicate.afterEvent(cluster, cluster.nodesChanged(2));
    }

    @Test
    void brokerMayLag() {
        cluster.node(2).applied = cluster.image();
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1), List.of()));
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void imageThatWasNeverCommittedIsAViolation() {
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1), List.of()));
        cluster.node(2).applied = cluster.at(cluster.image().revision() - 1)
                .orElseThrow()
                .withRevision(cluster.image().revision());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void revisionAheadOfTheControllerIsAViolation() {
        cluster.node(2).applied = cluster.image().withRevision(cluster.image().revision() + 1);
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void regressingRevisionIsAViolation() {
        cluster.node(2).applied = cluster.image();
        verify();
        cluster.node(2).applied = cluster.at(cluster.image().revision() - 1).orElseThrow();
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void newIncarnationMayStartAtALowerRevision() {
        cluster.node(2).applied = cluster.image();
        verify();
        cluster.node(2).run = 2;
        cluster.node(2).applied = cluster.at(1).orElseThrow();
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
