package io.flotilla.quorum.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.Quorum;
import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("system")
class RejoinMarkerTest {
    @ParameterizedTest
    @CsvSource({"-1, true", "1000, false"})
    void onlyAConfigurationAfterTheRemovalCounts(long removedAt, boolean added, @TempDir Path directory)
            throws IOException {
        try (Quorum quorum = Quorum.of(1, directory)) {
            RaftConfig config = quorum.config(1);
            quorum.stopAll();
            RejoinMarker.begin(config, removedAt);
            assertThat(RejoinMarker.holdsAddition(config)).isFalse();

            quorum.start(1);
            quorum.leader().apply("a");
            quorum.stopAll();
            assertThat(RejoinMarker.holdsAddition(config)).isEqualTo(added);

            RejoinMarker.markObsolete(config.directory());
            assertThat(RejoinMarker.holdsAddition(config)).isFalse();
        }
    }
}
