package io.flotilla.mirror.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FindingsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "offsets:a; a; false",
                "offsets; a; false",
                "offsets:a; ab; true",
                "members:a; a; true",
                "offsets:; a; true",
                "jobs, offsets:a; a; false",
                "offsets:a,b; a,b; false",
                "offsets:a,b; a; true"
            })
    void differenceBlocksAPromotionUnlessItIsAccepted(String accepted, String group, boolean blocked) {
        var findings = new Findings(Difference.accepted(List.of(accepted)));

        findings.difference(Difference.OFFSETS.of(group), "group", "problem", "remedy");

        assertThat(findings.isBlocked()).isEqualTo(blocked);
    }

    @Test
    void acceptingADifferenceDoesNotAcceptAFailureToCopy() {
        var findings = new Findings(Difference.accepted(List.of("offsets")));

        findings.failed(Difference.OFFSETS.of("billing"), "group billing", "timed out");

        assertThat(findings.summary()).contains("--accept error:offsets:billing");
        assertThat(findings.isIncomplete()).isTrue();
    }

    @Test
    void acceptedDifferencesDoNotCrowdOutAnother() {
        var findings = new Findings(Difference.accepted(List.of("records")));
        for (int i = 0; i < 2_000; i++) {
            findings.difference(Difference.RECORDS.of("t" + i), "topic", "problem", "remedy");
        }

        findings.difference(Difference.OFFSETS.of("billing"), "group", "problem", "remedy");

        assertThat(findings.list().get(0).getDifference()).isEqualTo("offsets:billing");
        assertThat(findings.list().size() + findings.omitted()).isEqualTo(2_001);
    }
}
