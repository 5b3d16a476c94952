package io.flotilla.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LineFormatTest {
    @Test
    void wholeLineIsTheValueByDefault() throws CommandFailure {
        ProducerRecord record = LineFormat.of("songs", Map.of()).record(bytes("a\tb"), 1);

        assertThat(record.key()).isNull();
        assertThat(record.value()).asString(StandardCharsets.UTF_8).isEqualTo("a\tb");
    }

    @Test
    void headersComeFirstThenTheKey() throws CommandFailure {
        ProducerRecord record = LineFormat.of(
                        "songs",
                        Map.of(
                                "parse.headers",
                                "true",
                                "parse.key",
                                "true",
                                "key.separator",
                                "=",
                                "null.marker",
                                "NULL"))
                .record(bytes("a:1,b:NULL\tkey=NULL"), 1);

        assertThat(record.headers()).extracting(RecordHeader::key).containsExactly("a", "b");
        assertThat(record.headers()).extracting(RecordHeader::value).last().isNull();
        assertThat(record.key()).asString(StandardCharsets.UTF_8).isEqualTo("key");
        assertThat(record.value()).isNull();
    }

    @Test
    void missingSeparatorFailsUnlessErrorsAreIgnored() throws CommandFailure {
        LineFormat strict = LineFormat.of("songs", Map.of("parse.key", "true"));
        LineFormat lenient = LineFormat.of("songs", Map.of("parse.key", "true", "ignore.error", "true"));

        assertThatThrownBy(() -> strict.record(bytes("value"), 17))
                .hasMessageContaining("line 17 has no key.separator");
        assertThat(lenient.record(bytes("value"), 17).key()).isNull();
        assertThat(lenient.record(bytes("value"), 17).headers()).isEqualTo(List.of());
    }

    @Test
    void unknownPropertyIsRejectedWithSuggestion() {
        assertThatThrownBy(() -> LineFormat.of("songs", Map.of("parse.kye", "true")))
                .hasMessageContaining("parse.key is");
    }

    @Test
    void headersFollowKafkasRules() throws CommandFailure {
        LineFormat format = LineFormat.of("songs", Map.of("parse.headers", "true ", "ignore.error", "true"));

        assertThat(format.record(bytes("a:ÿ,b,\tv"), 1).headers())
                .containsExactly(new RecordHeader("a", ByteBuffer.wrap(new byte[] {-1})), new RecordHeader("b", null));
        assertThatThrownBy(() -> format.record(bytes("ÿ:1\tv"), 1)).hasMessageContaining("valid UTF-8");
        assertThatThrownBy(() -> LineFormat.of("songs", Map.of("parse.headers", "true", "headers.separator", ":")))
                .hasMessageContaining("must all differ");
    }

    @Test
    void anEmptyValueIsNullOnlyWithAnEmptyNullMarker() throws CommandFailure {
        assertThat(LineFormat.of("songs", Map.of()).record(bytes(""), 1).value())
                .isEmpty();
        assertThat(LineFormat.of("songs", Map.of("null.marker", ""))
                        .record(bytes(""), 1)
                        .value())
                .isNull();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
