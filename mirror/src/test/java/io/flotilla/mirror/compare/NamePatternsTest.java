package io.flotilla.mirror.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NamePatternsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "a,b; b; true",
                "a, b,; b; true",
                "a,b; ab; false",
                "a,b; a,b; true",
                "x{1,2},b; xx; true",
                "[a,b]c,d; a; false",
                "a\\,b,c; a; false",
                "a\\,b,c; a,b; true",
                "my group,b; my group; true",
                "a,*; a,,; true"
            })
    void commasSeparatePatternsOutsideBrackets(String list, String name, boolean matches) {
        assertThat(NamePatterns.of(list).matches(name)).isEqualTo(matches);
    }

    @Test
    void eachItemMustMatch() {
        assertThat(NamePatterns.of("a.*,typo").unmatched(List.of("ab", "a,b"))).containsExactly("typo");
        assertThat(NamePatterns.of("a,b").unmatched(List.of("a,b"))).isEmpty();
        assertThat(NamePatterns.ALL.unmatched(List.of())).isEmpty();
    }
}
