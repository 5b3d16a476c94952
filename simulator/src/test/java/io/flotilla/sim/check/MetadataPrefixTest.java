package io.flotilla.sim.check;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataPrefixTest {
    private final HandMadeCluster cluster = new HandMadeCluster();
    private final MetadataPrefix predicate = new MetadataPrefix();

    private void touched() {
        predicate.afterEvent(cluster, cluster.nodesTouched(2));
    }

    @Test
    void brokerMayLag() {
        cluster.node(2).applied = cluster.image();
        cluster.committed(HandMadeCluster.state(1, 1, 2, List.of(1), List.of()));
        assertThatCode(this::touched).doesNotThrowAnyException();
    }

    @Test
    void imageThatWasNeverCommittedIsAViolation() {
        cluster.committed(HandMadeCluster.state(1, 1, 2, List.of(1), List.of()));
        cluster.node(2).applied = cluster.at(cluster.image().revision() - 1)
                .orElseThrow()
                .withRevision(cluster.image().revision());
        assertThatThrownBy(this::touched).isInstanceOf(Violation.class);
    }

    @Test
    void revisionAheadOfTheControllerIsAViolation() {
        cluster.node(2).applied = cluster.image().withRevision(cluster.image().revision() + 1);
        assertThatThrownBy(this::touched).isInstanceOf(Violation.class);
    }

    @Test
    void regressingRevisionIsAViolation() {
        cluster.node(2).applied = cluster.image();
        touched();
        cluster.node(2).applied = cluster.at(cluster.image().revision() - 1).orElseThrow();
        assertThatThrownBy(this::touched).isInstanceOf(Violation.class);
    }

    @Test
    void newIncarnationMayStartAtALowerRevision() {
        cluster.node(2).applied = cluster.image();
        touched();
        cluster.node(2).run = 2;
        cluster.node(2).applied = cluster.at(1).orElseThrow();
        assertThatCode(this::touched).doesNotThrowAnyException();
    }
}
