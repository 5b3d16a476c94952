package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class JournalTest {
    private static final Inventory EMPTY = inventory(Map.of());
    private static final String STORED = "0@7 CreateTime=1 []";

    private long nowMs;
    private final Journal journal = new Journal(() -> Instant.ofEpochMilli(++nowMs));

    @Test
    void acknowledgedRecordIsStoredOnceAtItsOffset() {
        journal.acknowledged("a", Inventory.storedAt(0, 7));

        assertThat(journal.unexplained(EMPTY, inventory(Map.of("a", STORED)))).isEmpty();
        for (String wrong : List.of(Inventory.ABSENT, "0@70 CreateTime=1 []", STORED + " and 0@8 CreateTime=1 []")) {
            assertThat(journal.unexplained(EMPTY, inventory(Map.of("a", wrong))))
                    .singleElement()
                    .asString()
                    .startsWith("a: is " + wrong + ", but a client was told 0@7");
        }
    }

    @Test
    void promotionExplainsOnlyRepeatsAndOmissionsFromBeforeTheCutOff() {
        journal.acknowledged("earlier", Inventory.storedAt(0, 8));
        journal.acknowledged("key earlier", "1");
        journal.notCopied("key .*");
        journal.repeatedAt(Instant.ofEpochMilli(++nowMs));
        journal.acknowledged("spanning", Inventory.storedAt(0, 8));
        journal.acknowledged("later", Inventory.storedAt(0, 8));
        journal.acknowledged("key later", "1");
        String twice = "0@7 CreateTime=1 [] and 0@8 CreateTime=1 []";

        assertThat(journal.unexplained(
                        EMPTY,
                        inventory(Map.of(
                                "earlier", twice, "spanning", twice, "later", twice.replace("=1", "=" + nowMs)))))
                .map(finding -> finding.replaceFirst(":.*", ""))
                .containsExactly("earlier", "key later", "later");
    }

    @Test
    void factThatNoClientWroteIsADifference() {
        assertThat(journal.unexplained(EMPTY, inventory(Map.of("a", "1")))).containsExactly("a: is 1, but was absent");
    }

    @Test
    void printedLossCoversOnlyTheWorkBetweenBackupAndRestore() {
        journal.acknowledged("earlier", "1");
        Instant backup = Instant.ofEpochMilli(++nowMs);
        journal.acknowledged("between", "1");
        journal.delivered("job", 3);
        journal.finished("job", 3);
        journal.lostSince(backup);
        journal.acknowledged("later", "1");
        journal.delivered("job", 3);

        assertThat(journal.unexplained(inventory(Map.of("old", "1")), EMPTY))
                .map(finding -> finding.substring(0, finding.indexOf(':')))
                .containsExactly("earlier", "later", "old");
    }

    @Test
    void printedChangeMustHappen() {
        Inventory before = inventory(Map.of("level", "15"));
        journal.printed("level", "16");

        assertThat(journal.unexplained(before, inventory(Map.of("level", "16"))))
                .isEmpty();
        assertThat(journal.unexplained(before, before)).containsExactly("level: is 15, but the command printed 16");
    }

    @Test
    void readerNeitherSkipsARecordNorGetsAFinishedOne() {
        journal.published("a", 0, 7);
        journal.delivered("b", 3);
        journal.finished("b", 3);
        journal.delivered("b", 3);

        assertThat(journal.unexplained(EMPTY, inventory(Map.of("a", STORED))))
                .containsExactly("a: was never delivered", "b at 3: was delivered after it was finished");
    }

    @Test
    void recordThatIsStoredTwiceIsDeliveredOnceAtEachOffset() {
        journal.delivered("a", 7);
        journal.finished("a", 7);
        journal.delivered("a", 8);

        assertThat(journal.unexplained(EMPTY, EMPTY)).isEmpty();
    }

    @Test
    void notesExplainANewDefaultButNotALostSetting() {
        Inventory oldDefault = inventory(Map.of("config broker 1 k", "1 from DEFAULT_CONFIG"));
        Inventory setting = inventory(Map.of("config broker 1 k", "1 from STATIC_BROKER_CONFIG"));
        Inventory after = inventory(Map.of("config broker 1 k", "2 from DEFAULT_CONFIG"));
        assertThat(journal.unexplained(EMPTY, after)).isEmpty();
        assertThat(journal.unexplained(oldDefault, after)).hasSize(1);

        journal.defaultMayChange("k");

        assertThat(journal.unexplained(oldDefault, after)).isEmpty();
        assertThat(journal.unexplained(setting, after)).hasSize(1);
    }

    private static Inventory inventory(Map<String, String> facts) {
        return new Inventory(new TreeMap<>(facts));
    }
}
