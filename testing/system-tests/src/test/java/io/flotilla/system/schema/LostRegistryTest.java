package io.flotilla.system.schema;

import static io.flotilla.system.support.Subjects.avro;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.chaos.workload.GrpcBrokers;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Subjects;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Records outlive the registry that gave them their ids, as in Apicurio/apicurio-registry#4255 and
 * confluentinc/schema-registry#1975. A new cluster stands for one that has lost its schemas.
 */
class LostRegistryTest {
    private static final String SUBJECT = "orders-value";

    @Test
    void registeringAgainInAnyOrderMakesOldRecordsReadable() {
        int intId;
        int longId;
        try (var first = InProcessCluster.ofNodes(1).start()) {
            var subjects = new Subjects(first.admin().schemas());
            intId = subjects.register(SUBJECT, avro("'int'"));
            longId = subjects.register(SUBJECT, avro("'long'"));
        }
        try (var second = InProcessCluster.ofNodes(1).start();
                var brokers = new GrpcBrokers(second.address(1))) {
            var streams = StreamServiceGrpc.newBlockingStub(brokers.channel(0));
            var subjects = new Subjects(second.admin().schemas());
            second.createTopic(new NewTopic("orders", 1, 1));
            var publish = PublishRequest.newBuilder().setTopic("orders");
            for (int id : List.of(intId, longId, 20)) {
                byte[] seven = ByteBuffer.allocate(6)
                        .put((byte) 0)
                        .putInt(id)
                        .put((byte) 14)
                        .array();
                publish.addRecordsBuilder().setValue(ByteString.copyFrom(seven));
            }
            streams.publish(publish.build());
            subjects.setLevel(SUBJECT, Compatibility.COMPATIBILITY_NONE);
            subjects.register(SUBJECT, avro("'string'"));
            assertThat(decode(streams))
                    .hasSize(3)
                    .allMatch(record -> record.getDecodeError().contains("not found"));

            assertThat(subjects.register(SUBJECT, avro("'long'"))).isEqualTo(longId);
            assertThat(subjects.register(SUBJECT, avro("'int'"))).isEqualTo(intId);
            subjects.importAs(SUBJECT, 20, avro("'int'")); // an id from another registry's counter

            assertThat(decode(streams)).map(ConsumedRecord::getValueJson).containsExactly("7", "7", "7");
        }
    }

    private static List<ConsumedRecord> decode(StreamServiceGrpc.StreamServiceBlockingStub streams) {
        List<ConsumedRecord> records = new ArrayList<>();
        streams.read(ReadRequest.newBuilder()
                        .setTopic("orders")
                        .setStopAtEnd(true)
                        .setDecode(true)
                        .build())
                .forEachRemaining(response -> records.addAll(response.getRecordsList()));
        return records;
    }
}
