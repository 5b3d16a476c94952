package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.system.support.StubClient;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/** Registers schemas, and publishes and reads JSON, through one broker's generated stubs. The test closes it. */
final class JsonClient implements AutoCloseable {
    static final String AVRO = json("""
            {'type':'record','name':'Order','fields':[
              {'name':'id','type':'long'}, {'name':'note','type':['null','string'],'default':null}]}""");

    final StubClient stubs;

    JsonClient(String broker) {
        stubs = new StubClient(broker);
    }

    static String json(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }

    static String order(int id, String note) {
        return json("{'id':" + id + ",'note':'" + note + "'}");
    }

    static PublishRecord.Builder record(String valueJson) {
        return PublishRecord.newBuilder().setValueJson(valueJson);
    }

    /** A record in Confluent's wire format. */
    static PublishRecord.Builder record(int schemaId, byte... payload) {
        return PublishRecord.newBuilder().setValue(framed(schemaId, payload));
    }

    static ByteString framed(int schemaId, byte... payload) {
        return ByteString.copyFrom(ByteBuffer.allocate(5 + payload.length)
                .put((byte) 0)
                .putInt(schemaId)
                .put(payload)
                .flip());
    }

    static PublishRequest.Builder request(String topic, PublishRecord.Builder... records) {
        var request = PublishRequest.newBuilder().setTopic(topic);
        Stream.of(records).forEach(request::addRecords);
        return request;
    }

    SchemaVersion register(String subject, SchemaType type, String text) {
        return SchemaServiceGrpc.newBlockingStub(stubs.channel())
                .registerSchema(RegisterSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setSchema(Schema.newBuilder().setType(type).setText(text))
                        .build())
                .getVersion();
    }

    int register(String subject, String avro) {
        return register(subject, SchemaType.SCHEMA_TYPE_AVRO, avro).getId();
    }

    void publish(String topic, PublishRecord.Builder... records) {
        assertThat(stubs.streams()
                        .publish(request(topic, records).build())
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    List<ReadResponse> read(ReadRequest.Builder request) {
        return ImmutableList.copyOf(
                stubs.streams().read(request.setStopAtEnd(true).build()));
    }

    List<ConsumedRecord> read(String topic, boolean decode) {
        return read(ReadRequest.newBuilder().setTopic(topic).setDecode(decode)).stream()
                .flatMap(response -> response.getRecordsList().stream())
                .toList();
    }

    @Override
    public void close() {
        stubs.close();
    }
}
