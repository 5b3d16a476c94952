package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestGroupTest {
    private static final String PLAIN = "topic: 'orders' records { value: 'a' }";

    private final PublishFixture gateway = new PublishFixture();
    private final PublishSession session = open(gateway);

    @Test
    void eachRequestGetsTheResponseThatItWouldGetAlone() {
        var other = new PublishFixture();
        other.elect(1, 2);
        gateway.elect(1, 2);
        List<RawPublishRequest> requests =
                IntStream.range(0, 30).mapToObj(RequestGroupTest::keyed).toList();
        var alone = requests.stream().map(open(other)::publish).toList();
        var group = new RequestGroup(session, requests.get(0));
        assertThat(requests.subList(1, requests.size())).allMatch(group::tryAdd);

        var together = group.publish();
        rejectOnBroker2(gateway);
        rejectOnBroker2(other);

        assertThat(split(group, together))
                .isEqualTo(alone.stream().map(response -> response.getNow(null)).toList())
                .extracting(response -> response.getError().getOutcomeValue())
                .contains(0, 1, 2);
    }

    @Test
    void aRejectionBeforeSendingReachesEveryRequest() throws Exception {
        gateway.configure("cleanup.policy", "compact");
        PublishResponse alone = session.publish(parse(PLAIN)).join();
        var group = new RequestGroup(session, parse(PLAIN));
        assertThat(group.tryAdd(parse(PLAIN))).isTrue();

        assertThat(split(group, group.publish())).containsExactly(alone, alone);
        assertThat(alone.getError().getMessage()).contains("key is missing");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic: 'orders'",
                "topic: 'other' records {}",
                "topic: 'orders' records {} timeout_ms: 1",
                "topic: 'orders' records {} sequence: 0",
                "topic: 'orders' records {} producer_token: 'x'",
                "topic: 'orders' records { key: 'k' }",
                "topic: 'orders' records {} records { key: 'k' }",
                "topic: 'orders' records {} records { partition: 9 }",
                "topic: 'orders' records {} records { timestamp_ms: 1 }",
                "topic: 'orders' records {} records { delay_ms: 1 }",
                "topic: 'orders' records { headers { key: '" + RecordDelay.HEADER + "' value: '1' } }"
            })
    void aRequestThatCouldFailAloneStaysAlone(String text) throws Exception {
        assertThat(new RequestGroup(session, parse(PLAIN)).tryAdd(parse(text))).isFalse();
        assertThat(new RequestGroup(session, parse(text)).tryAdd(parse(PLAIN))).isFalse();
    }

    @Test
    void aTopicWithSmallBatchesGetsNoGroups() throws Exception {
        gateway.configure("max.message.bytes", "1024");

        assertThat(new RequestGroup(session, parse(PLAIN)).tryAdd(parse(PLAIN))).isFalse();
    }

    @Test
    void aTopicWithSchemaValidationGetsNoGroups() throws Exception {
        gateway.configure("confluent.value.schema.validation", "true");

        assertThat(new RequestGroup(session, parse(PLAIN)).tryAdd(parse(PLAIN))).isFalse();
    }

    private static PublishSession open(PublishFixture fixture) {
        return fixture.api.open(CallContext.internal("test"));
    }

    private static RawPublishRequest parse(String text) throws TextFormat.ParseException {
        return RawPublishRequest.of(TextFormat.parse(text, PublishRequest.class));
    }

    private static RawPublishRequest keyed(int number) {
        var request = PublishRequest.newBuilder().setTopic(PublishFixture.TOPIC).setTimeoutMs(9_000);
        for (int i = 0; i <= number % 3; i++) {
            request.addRecords(PublishRecord.newBuilder().setKey(ByteString.copyFromUtf8(number + "/" + i)));
        }
        return RawPublishRequest.of(request.build());
    }

    private static void rejectOnBroker2(PublishFixture fixture) {
        long offset = 0;
        fixture.pass(0);
        for (int i = 0; i < fixture.sent.size(); i++) {
            PublishFixture.Sent sent = fixture.sent.get(i);
            if (sent.broker() == 2) {
                sent.reject(ErrorCode.INVALID_RECORD);
            } else {
                sent.acknowledge(offset);
                offset +=
                        sent.batches().stream().mapToInt(BatchView::recordCount).sum();
            }
        }
    }

    private static List<PublishResponse> split(RequestGroup group, CompletableFuture<PublishResponse> response) {
        List<PublishResponse> responses = new ArrayList<>();
        group.split(response.getNow(null), responses::add);
        return responses;
    }
}
