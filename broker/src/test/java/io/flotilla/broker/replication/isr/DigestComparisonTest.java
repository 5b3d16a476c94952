package io.flotilla.broker.replication.isr;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Only a majority of all replicas can identify a corrupt replica (R19). */
class DigestComparisonTest {
    @Test
    void equalDigestsMatchEvenIfSomeReplicasAreUnreachable() {
        assertThat(of(3, "aaa").allMatch()).isTrue();
        assertThat(of(3, "aa").allMatch()).isTrue();
        assertThat(of(3, "-a").allMatch()).isTrue();
        assertThat(of(3, "").allMatch()).isTrue();
        assertThat(of(3, "aaa").mustRefetch(1, 1)).isFalse();
    }

    @Test
    void followerThatDiffersFromTheOtherTwoMustRefetch() {
        DigestComparison follower = of(3, "aba");
        assertThat(follower).isEqualTo(new DigestComparison(List.of(2), true));
        assertThat(follower.allMatch()).isFalse();
        assertThat(follower.mustRefetch(2, 1)).isTrue();
        assertThat(follower.mustRefetch(1, 1)).isFalse();
        assertThat(follower.mustRefetch(3, 1)).isFalse();
    }

    @Test
    void leaderMustRefetchIfOutvotedByTwoFollowersButNotByOne() {
        assertThat(of(3, "baa").mustRefetch(1, 1)).isTrue();
        assertThat(of(3, "ba").mustRefetch(1, 1)).isFalse();
        assertThat(of(2, "ba").mustRefetch(1, 1)).isFalse();
    }

    @Test
    void withoutAMajorityNoReplicaRefetches() {
        for (String copies : new String[] {"ab", "ab-", "abc", "aabb", "aab--", "aabbc"}) {
            DigestComparison status = of(copies.length(), copies);
            assertThat(status.hasMajority()).as(copies).isFalse();
            assertThat(status.mismatched())
                    .as(copies)
                    .hasSize(copies.replace("-", "").length());
            for (int broker = 1; broker <= copies.length(); broker++) {
                assertThat(status.mustRefetch(broker, 1)).as(copies).isFalse();
            }
        }
    }

    @Test
    void followerDoesNotRefetchFromACorruptLeader() {
        DigestComparison status = of(5, "bbaaa");
        assertThat(status.mismatched()).containsExactly(1, 2);
        assertThat(status.mustRefetch(1, 1)).isTrue();
        assertThat(status.mustRefetch(2, 1)).isFalse();
        assertThat(status.mustRefetch(2, 3)).isTrue();
    }

    /** One letter per broker is its digest; "-" means unreachable. */
    private static DigestComparison of(int replicas, String copies) {
        TreeMap<Integer, String> byBroker = new TreeMap<>();
        for (int i = 0; i < copies.length(); i++) {
            if (copies.charAt(i) != '-') {
                byBroker.put(i + 1, copies.substring(i, i + 1));
            }
        }
        return DigestComparison.of(replicas, byBroker);
    }
}
