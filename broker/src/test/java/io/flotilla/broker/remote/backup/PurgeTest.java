package io.flotilla.broker.remote.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Deleted records leave the objects of the newest checkpoint, although the other logs never change. */
class PurgeTest {
    private static final String SECRET = "a secret";

    private SavedDirectory leader = new SavedDirectory(2, 1 << 20);

    private void putSecret() {
        leader.put(0, 0, SECRET.getBytes(ISO_8859_1));
    }

    private boolean isSecretStored() {
        return leader.store.objects.values().stream()
                .anyMatch(object -> new String(object, ISO_8859_1).contains(SECRET));
    }

    private void shareAPackAndDeleteTheTopic() {
        putSecret();
        leader.append(1, 100_000);
        leader.checkpoint();
        leader.deleted.add(SavedDirectory.id(0));
        IntStream.range(0, 40).forEach(i -> leader.checkpoint());
        assertThat(isSecretStored()).isTrue();
    }

    /** A checkpoint in the next period, and the one that purges. */
    private void pass(long periodMs) {
        leader.nowMs += periodMs;
        leader.checkpoint();
        leader.checkpoint();
    }

    @Test
    void deletedTopicLeavesASharedPackWithinADay() {
        leader.retentionMs = 30 * Purge.DAY_MS;
        shareAPackAndDeleteTheTopic();
        pass(Purge.DAY_MS);

        assertThat(isSecretStored()).isFalse();
        leader.assertRestores();
    }

    @Test
    void shorterRetentionOfCheckpointsShortensThePeriod() {
        leader.retentionMs = Purge.DAY_MS / 12;
        shareAPackAndDeleteTheTopic();
        pass(leader.retentionMs);

        assertThat(isSecretStored()).isFalse();
    }

    @Test
    void newLeaderInEveryRoundDoesNotDelayIt() {
        shareAPackAndDeleteTheTopic();
        leader.nowMs += Purge.DAY_MS;
        for (int i = 0; i < 2; i++) {
            leader.changeLeader();
            leader.checkpoint();
        }
        assertThat(isSecretStored()).isFalse();
    }

    @Test
    void staleLogLeavesThePackToo() {
        shareAPackAndDeleteTheTopic();
        leader.offline.add(SavedDirectory.id(1));
        leader.stale.add(SavedDirectory.id(1));
        pass(Purge.DAY_MS);

        assertThat(isSecretStored()).isFalse();
        assertThat(leader.saved().get(0).hasStaleSinceMs()).isTrue();
        leader.assertRestores();
    }

    @Test
    void purgeCopiesNothingIfNothingWasDeleted() {
        leader.compact(0, Purge.DAY_MS);
        leader.put(0, 0, new byte[100_000]);
        leader.append(1, 100_000);
        leader.checkpoint();
        long before = leader.uploadedBytes();
        pass(Purge.DAY_MS);

        assertThat(leader.uploadedBytes() - before).isLessThan(1_000);
    }

    @Test
    void recordBelowTheLogStartLeavesWithinTwoPeriods() {
        putSecret();
        leader.append(0, 100_000);
        leader.append(1, 200_000);
        leader.checkpoint();
        leader.log(0).advanceLogStart(1);
        pass(Purge.DAY_MS);
        pass(Purge.DAY_MS);

        assertThat(isSecretStored()).isFalse();
        leader.assertRestores();
    }

    @Test
    void compactedRecordLeavesWithinADayAndAPeriod() {
        leader.compact(0, Purge.DAY_MS);
        putSecret();
        IntStream.range(1, 20).forEach(key -> leader.put(0, key, new byte[1_500]));
        leader.append(1, 200_000);
        leader.checkpoint();
        IntStream.range(0, 2).forEach(key -> leader.put(0, key, new byte[1_500]));
        leader.clean();
        leader.clean();
        leader.checkpoint();
        assertThat(isSecretStored()).isTrue();
        pass(Purge.DAY_MS);
        pass(Purge.DAY_MS);

        assertThat(isSecretStored()).isFalse();
        leader.assertRestores();
    }

    @Test
    void largePurgeTakesManyRoundsSurvivesRestartsAndReachesRangesInPages() {
        leader = new SavedDirectory(2, 4_000);
        for (int round = 0; round < 100; round++) {
            leader.put(0, 0, (SECRET + "x".repeat(500)).getBytes(ISO_8859_1));
            leader.append(1, 1_500);
            leader.checkpoint();
        }
        assertThat(Pages.of(leader.indexed().get(1))).isNotEmpty();
        leader.deleted.add(SavedDirectory.id(0));
        leader.nowMs += Purge.DAY_MS;
        for (int round = 0; round < 12; round++) {
            if (round % 3 == 0) {
                leader.changeLeader();
            }
            assertThat(leader.checkpointBytes()).isLessThan((Repacker.PACKS_PER_ROUND + 1) * 4_000L);
        }

        assertThat(isSecretStored()).isFalse();
        assertThat(Pages.of(leader.indexed().get(0))).isNotEmpty();
        leader.assertRestores();
    }
}
