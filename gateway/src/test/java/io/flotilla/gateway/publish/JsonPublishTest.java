package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.gateway.json.HeldSchemas;
import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Publishes JSON, beside a registry that the test controls. */
class JsonPublishTest {
    private final PublishFixture gateway = new PublishFixture();
    private final FakeRegistry registry = gateway.registry;
    private final PublishSession session = gateway.api.open(CallContext.internal("test"));

    @BeforeEach
    void register() {
        String schema = """
                {"type":"record","name":"R","fields":[{"name":"s","type":"string","default":"%s"}]}""";
        registry.register("orders-value", 1, schema.formatted("x".repeat(10_000)));
    }

    @Test
    void aPlainRequestWaitsBehindOneWhoseSchemaIsLoadingAndTheGrowthIsCharged() {
        CompletableFuture<Boolean> available = registry.pause();
        var first = publish(json(), 0);
        var second = publish(PublishRecord.newBuilder(), 0);
        assertThat(gateway.sent).isEmpty();

        available.complete(true);
        run();
        assertThat(gateway.budget.usedBytes()).isBetween(9_900L, 10_100L);
        assertThat(gateway.sent.get(0).command().sizeBytes()).isGreaterThan(10_000);
        for (int i = 0; i < gateway.sent.size(); i++) {
            gateway.sent.get(i).acknowledge(i);
            run();
        }

        assertThat(first.join().getResults(0).getOffset()).isZero();
        assertThat(second.join().getResults(0).getOffset()).isEqualTo(1);
        assertThat(gateway.budget.usedBytes()).isZero();
    }

    @Test
    void aRequestThatTimesOutWhileItsSchemaIsLoadingIsNeverSent() {
        CompletableFuture<Boolean> available = registry.pause();
        var response = publish(json(), 1_000);
        gateway.pass(1_001);
        assertRejected(response, ErrorCode.REQUEST_TIMED_OUT);

        available.complete(true);
        run();

        assertThat(gateway.sent).isEmpty();
        assertThat(gateway.budget.usedBytes()).isZero();
    }

    @Test
    void aRecordThatAwaitsItsLeaderDoesNotHoldUpTheEncodingOfOthers() {
        var unacknowledged = publish(json(), 0);

        var other = publish(json().setValueJson("7"), 0);

        assertThat(unacknowledged).isNotDone();
        assertRejected(other, ErrorCode.INVALID_RECORD);
    }

    @Test
    void aForwardedHeaderCannotNameAnotherSchemaThanTheEncodedValue() {
        PublishRecord.Builder record = json();
        for (String name : List.of("before", SchemaKey.VALUE_HEADER, SchemaKey.KEY_HEADER)) {
            record.addHeadersBuilder().setKey(name).setValue(ByteString.copyFrom(new byte[] {0, 0, 0, 0, 9}));
        }

        var unused = publish(record, 0);

        RecordReader stored = RecordReader.of(gateway.sent.get(0).batches().get(0));
        assertThat(stored.next()).isTrue();
        assertThat(stored.headers()).extracting(RecordHeader::key).containsExactly("before", SchemaKey.KEY_HEADER);
    }

    @Test
    void aMismatchReleasesItsMemory() {
        assertRejected(publish(json().setValueJson("7"), 0), ErrorCode.INVALID_RECORD);
        assertThat(gateway.budget.usedBytes()).isZero();
    }

    @Test
    void noMoreSchemasAreLoadedOnceTheyFillTheirShareOfTheHeap() {
        String large = "{\"type\":\"string\",\"doc\":\"" + "x".repeat(10_000) + "\"}";
        var request = PublishRequest.newBuilder().setTopic(PublishFixture.TOPIC);
        for (int id = 2; id < 32; id++) {
            registry.register("large" + id, id, large);
            request.addRecordsBuilder().setSchemaId(id).setValueJson("\"s\"");
        }

        var response = session.publish(RawPublishRequest.of(request.build()));
        run();

        assertRejected(response, ErrorCode.INVALID_REQUEST);
        assertThat(registry.requests).hasSizeBetween(2, 20);
    }

    @Test
    void aLargeSchemaIsRefusedOnlyWhileOtherRequestsHoldAnother() {
        for (int id = 2; id < 4; id++) {
            registry.register("large" + id, id, "{\"type\":\"int\",\"doc\":\"" + "x".repeat(100_000) + "\"}");
        }
        HeldSchemas held = registry.context(gateway.budget).held();
        CallContext caller = CallContext.internal("test");
        ResolvedSchema one = registry.version("large2", 0, caller).join();
        ResolvedSchema other = registry.version("large3", 0, caller).join();
        List<ResolvedSchema> first = new ArrayList<>();
        List<ResolvedSchema> second = new ArrayList<>();
        held.hold(first, one);
        held.hold(second, one);

        held.release(first);
        assertThatThrownBy(() -> held.hold(new ArrayList<>(), other)).hasMessageContaining("retry later");
        held.release(second);
        held.hold(new ArrayList<>(), other);
    }

    @Test
    void jsonNeedsItsFeatureLevel() {
        gateway.setFeatureLevel(FeatureRange.SCHEMAS - 1);

        assertRejected(publish(json(), 0), ErrorCode.UNSUPPORTED_VERSION);
        assertThat(registry.requests).isEmpty();
    }

    @Test
    void anExplicitDefaultOnTheWireIsNoJsonField() throws IOException {
        byte[] zeroIdAndEmptyName = {0x12, 4, 0x40, 0, 0x4A, 0};

        assertThat(RawPublishRequest.parse(zeroIdAndEmptyName).hasAnyJson()).isFalse();
    }

    private static PublishRecord.Builder json() {
        return PublishRecord.newBuilder().setValueJson("{}");
    }

    private CompletableFuture<PublishResponse> publish(PublishRecord.Builder record, int timeoutMs) {
        var response = session.publish(RawPublishRequest.of(PublishRequest.newBuilder()
                .setTopic(PublishFixture.TOPIC)
                .addRecords(record)
                .setTimeoutMs(timeoutMs)
                .build()));
        run();
        return response;
    }

    private void run() {
        gateway.pass(0);
        registry.runWorkers();
        gateway.pass(0);
    }

    private static void assertRejected(CompletableFuture<PublishResponse> response, ErrorCode code) {
        assertThat(response).isCompleted();
        FlotillaError error = PublishApi.callError(response.join()).orElseThrow();
        assertThat(error.code()).isEqualTo(code);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }
}
