package io.flotilla.model.record.share;

import static io.flotilla.model.record.share.FailureReasons.shorten;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class FailureReasonsTest {
    @Test
    void reasonThatFitsLosesOnlyUnpairedSurrogates() {
        assertThat(shorten("x".repeat(256))).isEqualTo("x".repeat(256));
        assertThat(shorten("a" + Character.MIN_HIGH_SURROGATE)).isEqualTo("a?");
    }

    @Test
    void pythonTracebackKeepsItsInnermostFrameAndTheStartOfItsException() {
        String trace = "Traceback (most recent call last):\n" + "  File \"a.py\", line 1\n    f()\n".repeat(20)
                + "  File \"b.py\", line 7\n    send()\nValueError: " + "x".repeat(500);

        assertThat(shorten(trace)).startsWith("File \"b.py\", line 7\n    send() ... ValueError: xxx");
    }

    @Test
    void javaStackTraceKeepsItsExceptionAndItsRootCause() {
        String frames = "\n\tat Job.run(Job.java:1)".repeat(20);

        assertThat(shorten("Failed" + frames + "\nCaused by: A" + frames + "\nCaused by: B" + frames))
                .startsWith("Failed\n\tat Job.run")
                .endsWith(" ... Caused by: B");
    }

    @Test
    void otherTextKeepsBothEndsAndWholeCharacters() {
        for (int codePoint : List.of(0x78, 0xE9, 0x20AC, 0x1F600)) {
            for (String edge : List.of("a", "ab", "abc", "abcd")) {
                String shortened = shorten(edge + Character.toString(codePoint).repeat(255) + edge);

                assertThat(shortened).startsWith(edge).endsWith(edge).doesNotContain("?");
                assertThat(shortened.getBytes(UTF_8).length).isBetween(253, 256);
            }
        }
    }
}
