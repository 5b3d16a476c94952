package io.flotilla.kafka.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;

class KafkaRequestTest {
    private static final short VERSION = 12;

    @Test
    void aRequestTruncatedAnywhereIsInvalid() {
        ByteBuffer frame = metadata(3);

        assertThat(KafkaRequest.decode(frame.duplicate())
                        .body(MetadataRequestData.class)
                        .topics())
                .hasSize(3);
        for (int length = KafkaRequest.FRAME_BYTES_MIN; length < frame.limit(); length++) {
            ByteBuffer truncated = frame.slice(0, length);
            assertThatThrownBy(() -> KafkaRequest.decode(truncated))
                    .isInstanceOf(InvalidFrameException.class)
                    .hasMessageStartingWith("invalid Metadata version 12 request");
        }
    }

    @Test
    void decodingStopsAtTheFieldLimit() {
        var topic = new FetchTopic().setPartitions(Collections.nCopies(10_000, new FetchPartition()));
        ByteBuffer frame = frame(new FetchRequestData().setTopics(Collections.nCopies(8, topic)));

        assertThatThrownBy(() -> KafkaRequest.decode(frame)).hasMessageContaining("more than 500000 fields");
    }

    @Test
    void anArrayOfMoreThan10000EntriesIsRejected() {
        assertThat(KafkaRequest.decode(metadata(10_000))
                        .body(MetadataRequestData.class)
                        .topics())
                .hasSize(10_000);
        assertThatThrownBy(() -> KafkaRequest.decode(metadata(10_001))).hasMessageContaining("more than 10000 entries");
    }

    @Test
    void theErrorNamesAnUnsupportedApiOrVersion() {
        assertThatThrownBy(() -> KafkaRequest.decode(metadata(0).putShort(0, ApiKeys.WRITE_SHARE_GROUP_STATE.id)))
                .hasMessageStartingWith("WriteShareGroupState version 12 is not supported");
        assertThatThrownBy(() -> KafkaRequest.decode(metadata(0).putShort(0, ApiKeys.PUSH_TELEMETRY.id)))
                .hasMessageContaining("does not collect client metrics");
        assertThatThrownBy(() -> KafkaRequest.decode(metadata(0).putShort(2, (short) 99)))
                .hasMessage("Metadata version 99 is not supported; use version 0 to 13");
    }

    /** franz-go infers the broker's Kafka version from the API that is furthest behind. */
    @Test
    void everyApiIsServedInItsNewestStableVersion() {
        assertThat(SupportedApi.values())
                .allSatisfy(api -> assertThat(api.maxVersion())
                        .as("%s", api)
                        .isEqualTo(api.key().latestVersion(false)));
    }

    @Test
    void theManualListsTheSupportedVersions() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("../docs/develop/kafka-clients.md")).stream()
                .filter(line -> line.matches("\\| \\w+ \\| \\d+ \\| .*"))
                .toList();

        assertThat(rows)
                .containsExactlyElementsOf(Stream.of(SupportedApi.values())
                        .map(api -> "| %s | %d | %d-%d |"
                                .formatted(api.key().name, api.key().id, api.minVersion(), api.maxVersion()))
                        .toList());
    }

    private static ByteBuffer metadata(int topics) {
        return frame(new MetadataRequestData()
                .setTopics(Collections.nCopies(topics, new MetadataRequestTopic().setName("t"))));
    }

    private static ByteBuffer frame(ApiMessage body) {
        var header = new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion(VERSION);
        return RequestUtils.serialize(
                header, ApiKeys.forId(body.apiKey()).requestHeaderVersion(VERSION), body, VERSION);
    }
}
