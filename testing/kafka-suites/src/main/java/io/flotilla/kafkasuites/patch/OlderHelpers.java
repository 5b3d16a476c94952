package io.flotilla.kafkasuites.patch;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import kafka.integration.KafkaServerTestHarness;
import kafka.utils.TestUtils$;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.test.TestUtils;
import org.junit.jupiter.params.provider.Arguments;
import scala.Option;

/**
 * Helpers of Kafka's older tests, with the signatures that they had. {@link OlderTests} redirects each call that has
 * the name and the types of one of these, with its receiver as the first argument.
 */
public final class OlderHelpers {
    private OlderHelpers() {}

    public static Stream<Arguments> classic() {
        return Stream.of(Arguments.of("kraft", "classic"));
    }

    public static Stream<Arguments> consumer() {
        return Stream.of(Arguments.of("kraft", "consumer"));
    }

    public static Stream<Arguments> both() {
        return Stream.concat(classic(), consumer());
    }

    public static scala.collection.immutable.Map<Object, Object> createTopic(
            Object self,
            String topic,
            int partitions,
            int replicas,
            Properties configs,
            ListenerName listener,
            Properties admin) {
        return ((KafkaServerTestHarness) self)
                .createTopic(topic, partitions, replicas, Utils.propsToStringMap(configs), listener, admin);
    }

    public static Properties createTopic$default$4(Object self) {
        return new Properties();
    }

    public static ProducerRecord<byte[], byte[]> producerRecordWithExpectedTransactionStatus(
            Object self, String topic, Integer partition, String key, String value, boolean commit) {
        return TestUtils$.MODULE$.producerRecordWithExpectedTransactionStatus(
                topic, partition, key.getBytes(UTF_8), value.getBytes(UTF_8), commit);
    }

    public static KafkaProducer<?, ?> createProducer(
            Object self,
            String brokers,
            int acks,
            long maxBlockMs,
            long bufferBytes,
            int retries,
            int deliveryTimeoutMs,
            int lingerMs,
            int batchBytes,
            String codec,
            int requestTimeoutMs,
            SecurityProtocol protocol,
            Option<File> trustStore,
            Option<Properties> sasl,
            Serializer<Object> keys,
            Serializer<Object> values,
            boolean idempotent) {
        return TestUtils$.MODULE$.createProducer(
                brokers,
                acks,
                maxBlockMs,
                bufferBytes,
                retries,
                deliveryTimeoutMs,
                lingerMs,
                batchBytes,
                codec,
                requestTimeoutMs,
                protocol,
                trustStore,
                sasl,
                keys,
                values,
                idempotent,
                Option.empty());
    }

    public static Throwable assertFutureThrows(Future<?> future, Class<Throwable> type) {
        return TestUtils.assertFutureThrows(type, future);
    }
}
