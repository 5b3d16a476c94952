package io.flotilla.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.StandbyChecker.Contents;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StandbyCheckerTest {
    /** Offsets 2 and 3 hold an aborted record and its marker. */
    private static final Contents SOURCE = contents(6, 4, 0, 1, 4, 5);

    @Test
    void aPrefixMayEndAnywhere() {
        assertThat(check(contents(3, 3, 0, 1))).isEmpty();
        assertThat(check(SOURCE)).isEmpty();
    }

    @Test
    void missingRecordsAreFoundUpToTheEnd() {
        assertThat(check(contents(6, 0, 0, 4))).containsExactly("records missing: 2, first at offset 1");
    }

    @Test
    void anAbortedRecordIsFound() {
        assertThat(check(contents(3, 0, 0, 1, 2)))
                .containsExactly("records not committed in the source: 1, first at offset 2");
    }

    @Test
    void aChangedRecordIsFound() {
        Contents standby = contents(2, 0, 0, 1);
        standby.records().put(1L, 99L);

        assertThat(check(standby)).containsExactly("records different: 1, first at offset 1");
    }

    @Test
    void theEndNeitherPassesTheSourceNorMovesBack() {
        assertThat(check(contents(7, 0, 0, 1, 4, 5)))
                .containsExactly("the standby ends at 7, after the source's end 6");
        assertThat(StandbyChecker.check(SOURCE, contents(2, 0, 0, 1), 3))
                .containsExactly("the standby's end moved back from 3 to 2");
    }

    @Test
    void aGroupThatWouldSkipRecordsIsFound() {
        assertThat(check(contents(2, 3, 0, 1))).containsExactly("group g is at 3, after the standby's end 2");
        assertThat(check(contents(5, 5, 0, 1, 4))).containsExactly("group g is at 5, but at 4 in the source");
    }

    @Test
    void aStandbyThatCopiedNoRecordsOrOffsetsFails() {
        assertThat(check(contents(0, 0))).singleElement().asString().startsWith("vacuous");
        assertThat(check(new Contents(SOURCE.records(), 6, Map.of()))).containsExactly("group g has no offset");
    }

    @Test
    void aSourceWithoutTransactionsFails() {
        assertThat(StandbyChecker.check(contents(2, 0, 0, 1), contents(1, 0, 0), 0))
                .containsExactly("vacuous: the source has no transaction markers or aborted records");
    }

    private static List<String> check(Contents standby) {
        return StandbyChecker.check(SOURCE, standby, 0);
    }

    private static Contents contents(long endOffset, long groupOffset, long... offsets) {
        NavigableMap<Long, Long> records = new TreeMap<>();
        LongStream.of(offsets).forEach(offset -> records.put(offset, offset));
        return new Contents(records, endOffset, Map.of("g", groupOffset));
    }
}
