package io.flotilla.system.hosts;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.Broker;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.testkit.internal.Await;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Writes to both brokers of {@link TwoNetworksTest} with the Java client and with a stub, then prints what a group
 * reads. The arguments are a topic, the bootstrap server and, on the listener with a login, the password.
 */
final class ListenerClients {
    static final String USER = "alice";
    static final String PASSWORD = "secret";

    private ListenerClients() {}

    public static void main(String[] arguments) {
        String topic = arguments[0];
        Map<String, String> config = new HashMap<>(Map.of("bootstrap.servers", arguments[1]));
        var headers = new Metadata();
        if (arguments.length > 2) {
            config.put("security.protocol", "SASL_PLAINTEXT");
            config.put("sasl.mechanism", "PLAIN");
            config.put("sasl.jaas.config", "M required username=" + USER + " password=" + arguments[2] + ";");
            headers.put(
                    Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                    "Basic "
                            + Base64.getEncoder()
                                    .encodeToString((USER + ":" + arguments[2]).getBytes(StandardCharsets.UTF_8)));
        }
        try (var admin = new Admin(config)) {
            Await.until(
                    "both brokers are live",
                    Duration.ofSeconds(60),
                    () -> admin.describeCluster().brokers().stream()
                                    .filter(broker -> !broker.fenced())
                                    .count()
                            == 2);
            admin.createTopics(List.of(new NewTopic(topic, 0, 0, Map.of(), Map.of(0, List.of(1), 1, List.of(2)))));
            if (arguments.length == 2) {
                admin.security().setPassword(USER, PASSWORD, 4096);
            }
        }
        produce(topic, config);
        publishOnEachBroker(topic, arguments[1], headers);
        try (var kv = new Kv(config)) {
            System.out.println("kv-" + kv.add(topic, 1));
        }
        consume(topic, config);
    }

    private static void produce(String topic, Map<String, String> shared) {
        Map<String, String> config = new HashMap<>(shared);
        config.put("transactional.id", topic);
        try (var producer = new Producer(config)) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int partition = 0; partition < 2; partition++) {
                var unused = producer.send(new ProducerRecord(
                        topic, partition, null, ("java-" + partition).getBytes(StandardCharsets.UTF_8)));
            }
            producer.commitTransaction();
        }
    }

    private static void publishOnEachBroker(String topic, String bootstrap, Metadata headers) {
        ManagedChannel first = channel(bootstrap, headers);
        for (Broker broker : MetadataServiceGrpc.newBlockingStub(first)
                .describe(MetadataServiceDescribeRequest.getDefaultInstance())
                .getBrokersList()) {
            ManagedChannel channel = channel(broker.getEndpoint(), headers);
            var record = PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("stub-" + broker.getId()));
            var unused = StreamServiceGrpc.newBlockingStub(channel)
                    .publish(PublishRequest.newBuilder()
                            .setTopic(topic)
                            .addRecords(record)
                            .build());
            channel.shutdownNow();
        }
        first.shutdownNow();
    }

    private static ManagedChannel channel(String address, Metadata headers) {
        return ManagedChannelBuilder.forTarget(address)
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
    }

    private static void consume(String topic, Map<String, String> shared) {
        Map<String, String> config = new HashMap<>(shared);
        config.put("group.id", topic);
        config.put("auto.offset.reset", "earliest");
        try (var consumer = new Consumer(config)) {
            consumer.subscribe(List.of(topic));
            List<ConsumerRecord> records = new ArrayList<>();
            while (records.size() < 4) {
                records.addAll(consumer.poll(Duration.ofSeconds(1)));
            }
            consumer.commitSync();
            records.forEach(record ->
                    System.out.println(new String(Objects.requireNonNull(record.value()), StandardCharsets.UTF_8)));
        }
    }
}
