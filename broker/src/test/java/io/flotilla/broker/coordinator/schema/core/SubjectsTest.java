package io.flotilla.broker.coordinator.schema.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.v1.Subject;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SubjectsTest {
    @Test
    void aNameHasUpTo1024BytesAndNoControlCharacterOrContext() {
        Subjects.checkName("x".repeat(1_024));

        for (String name : List.of("", "x".repeat(1_025), "a\n", ":.context:a")) {
            assertThatThrownBy(() -> Subjects.checkName(name), name).hasMessageContaining("INVALID_REQUEST");
        }
    }

    @Test
    void theLatestVersionIsNumberZeroOrMinusOne() {
        var subject = Subject.newBuilder();
        IntStream.rangeClosed(1, 3)
                .forEach(i -> subject.addVersionsBuilder().setVersion(i).setDeleted(i == 3));

        assertThat(List.of(-1, 0, 1))
                .map(number -> Subjects.version(subject.build(), number, false).getVersion())
                .containsExactly(2, 2, 1);
        assertThatThrownBy(() -> Subjects.version(subject.build(), -2, false)).hasMessageContaining("INVALID_REQUEST");
    }
}
