package io.flotilla.chaos.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Op.Act;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryTailTest {
    @Test
    void anOperationIsReturnedOnceWhenItsLineIsComplete(@TempDir Path directory) throws IOException {
        Op op = new Op(0, 1, OpType.OK, Act.POLL, List.of(), 5);
        String line = OpLines.line(op) + "\n";
        Path file = Files.writeString(directory.resolve("history"), line.substring(0, 10));
        try (HistoryTail tail = new HistoryTail(file)) {
            assertThat(tail.poll()).isEmpty();

            Files.writeString(file, line.substring(10), StandardOpenOption.APPEND);

            assertThat(tail.poll()).containsExactly(op);
            assertThat(tail.poll()).isEmpty();
        }
    }
}
