package io.flotilla.bench.drive;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.github.luben.zstd.Zstd;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class PayloadTest {
    @Test
    void jsonEventsAreValidAndCompressAsTheBenchmarkPageSays() throws IOException {
        Payload payload = Payload.json(400);
        ObjectMapper json = new ObjectMapper();
        var batch = new ByteArrayOutputStream();
        for (int i = 0; i < 1_000; i++) {
            assertThat(payload.value(i)).hasSize(400);
            assertThat(json.readTree(payload.value(i)).has("query")).isTrue();
            batch.write(payload.value(i));
        }

        assertThat((double) batch.size() / Zstd.compress(batch.toByteArray()).length)
                .isBetween(5.3, 6.0);
    }
}
